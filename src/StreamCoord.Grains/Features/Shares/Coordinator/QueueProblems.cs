using StreamCoord.Clocks;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>Says where a share group loses jobs or needs an operator, and what helps. Pure.</summary>
internal static class QueueProblems
{
    // A loss is listed this long, unless its cause is removed.
    private const long ListedMs = TimeSpan.MillisecondsPerDay;

    public static IEnumerable<string> Of(string group, string topic, ShareHead[] heads, ShareSettings settings, ClockReading now)
    {
        if (settings.DeadLetterTopic is null && heads.Any(head => IsRecent(head.DroppedMs, now)))
        {
            yield return $"Queue '{group}' has no dead letter topic, and has dropped {Jobs(heads.Sum(head => head.Dropped))} of '{topic}' "
                + $"that failed. Keep further ones with 'streamcoord queues create {group} --topic {topic} --adopt'.";
        }
        if (heads.Any(head => IsRecent(head.DeletedMs, now)))
        {
            (string? queue, long count) = (ShareIds.QueueOf(group), heads.Sum(head => head.Deleted));
            yield return $"Up to {Count(count, queue is null ? "job" : "dead letter")} of queue '{queue ?? group}' disappeared from "
                + $"'{topic}' unfinished. "
                + (
                    settings.DelaysRetention
                        ? $"Unless someone deleted them, {(queue is null ? "add workers" : "redrive sooner")}, or raise the limit with "
                            + $"'streamcoord queues config {group} --set {ShareConfigs.RetainedBytesMax}=BYTES'."
                        : $"Let retention wait with 'streamcoord queues config {group} --set {ShareConfigs.RetentionWaits}=true'."
                );
        }
        if (heads.Sum(head => head.Undated) is > 0 and var undated)
        {
            yield return $"Queue '{group}' holds back {Jobs(undated)} of '{topic}' whose header {QueueHeaders.NotBefore} is not a time "
                + $"within 366 days. List them with 'streamcoord queues jobs {group} --state waiting', and then run or cancel them.";
        }
    }

    public static IEnumerable<string> Of(string group, IEnumerable<ShareProgress> partitions) =>
        partitions
            .Where(each =>
                each is { Archiving: > 0, Problem: { } problem } && problem.StartsWith(DeadLetterWriter.Failure, StringComparison.Ordinal)
            )
            .Take(1)
            .Select(each => $"Queue '{group}' keeps failed jobs in {each.Partition.Named}. {each.Problem}");

    private static bool IsRecent(long timestampMs, ClockReading now) => timestampMs > 0 && now.AgeMs(timestampMs) < ListedMs;

    private static string Jobs(long count) => Count(count, "job");

    private static string Count(long count, string noun) => count == 1 ? $"1 {noun}" : $"{count} {noun}s";
}

using StreamCoord.Clocks;
using StreamCoord.Events;
using StreamCoord.Problems;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>Says where a share group loses jobs or needs an operator, and what helps. Pure.</summary>
internal static class QueueProblems
{
    /// <summary>How long jobs can be ready without a worker, and how old a dead letter can be, before that is listed.</summary>
    public const long PatienceMs = 5 * TimeSpan.MillisecondsPerMinute;

    // A loss is listed this long, unless its cause is removed.
    private const long ListedMs = TimeSpan.MillisecondsPerDay;

    private static readonly ProblemKind Losing = new("queue-lost-jobs", SubjectKinds.Queue, "They were never processed.", true);
    private static readonly ProblemKind Undated = new(
        "queue-holds-jobs-back",
        SubjectKinds.Queue,
        "They wait until you run or cancel them."
    );
    private static readonly ProblemKind Stuck = new("dead-letters-stuck", SubjectKinds.Queue, "The jobs stay unfinished.");
    private static readonly ProblemKind Idle = new("queue-idle", SubjectKinds.Queue, "They wait until you start a worker.");
    private static readonly ProblemKind Dead = new("dead-letters", SubjectKinds.Queue, "They wait until you redrive or purge them.");
    private static readonly ProblemKind DeadOfGroup = Dead with { SubjectKind = SubjectKinds.Group };

    /// <summary>Finds the dead letters of a consumer group in the progress of their reader.</summary>
    public static IEnumerable<ClusterProblem> OfConsumers(string group, string topic, ShareProgress[] partitions)
    {
        if (partitions.Max(each => each.OldestAgeMs) is >= PatienceMs and var oldestMs)
        {
            string message = $"Group '{group}' has {Count(partitions.Sum(each => each.Depth), "dead letter")} in '{topic}'.";
            yield return DeadOfGroup.Of(group, message, ForeignText.Command("groups dead", group)) with
            {
                AgeMs = oldestMs,
                Topic = topic,
            };
        }
    }

    public static IEnumerable<ClusterProblem> Of(string group, string topic, ShareHead[] heads, ShareSettings settings, ClockReading now) =>
        FindLosses(group, topic, heads, settings, now).Select(problem => problem with { Topic = topic });

    /// <summary>
    /// Finds what the progress in one topic shows. <paramref name="idleMs"/> is how long no worker has been active there.
    /// </summary>
    public static IEnumerable<ClusterProblem> Of(string group, string topic, ShareProgress[] partitions, long idleMs) =>
        FindDelays(group, topic, partitions, idleMs).Select(problem => problem with { Topic = topic });

    private static IEnumerable<ClusterProblem> FindLosses(
        string group,
        string topic,
        ShareHead[] heads,
        ShareSettings settings,
        ClockReading now
    )
    {
        if (heads.Any(head => IsRecent(head.DeletedMs, now)))
        {
            string? queue = ShareIds.QueueOf(group);
            string lost = Count(heads.Sum(head => head.Deleted), queue is null ? "job" : "dead letter");
            yield return Losing.Of(
                queue ?? group,
                $"Up to {lost} of queue '{queue ?? group}' disappeared from '{topic}' unfinished. If no one deleted them, "
                    + (settings.DelaysRetention ? "add workers or raise the limit." : "let retention wait."),
                ForeignText.Command(
                    "queues config",
                    group,
                    settings.DelaysRetention ? $"--set {ShareConfigs.RetainedBytesMax}=BYTES" : $"--set {ShareConfigs.RetentionWaits}=true"
                )
            );
        }
        if (heads.Sum(head => head.Undated) is > 0 and var undated)
        {
            yield return Undated.Of(
                group,
                $"Queue '{group}' holds back {Count(undated)} of '{topic}' whose {QueueHeaders.NotBefore} is not a time within 366 days.",
                ForeignText.Command("queues jobs", group, "--state waiting")
            );
        }
    }

    private static IEnumerable<ClusterProblem> FindDelays(string group, string topic, ShareProgress[] partitions, long idleMs)
    {
        if (
            partitions.FirstOrDefault(each =>
                each is { Archiving: > 0, Problem: { } problem } && problem.StartsWith(DeadLetterWriter.Failure, StringComparison.Ordinal)
            ) is
            { } stuck
        )
        {
            yield return Stuck.Of(
                group,
                $"Queue '{group}' keeps failed jobs in {stuck.Partition.Named}. {stuck.Problem}",
                ForeignText.Command("explain group", group)
            );
        }
        (long ready, long oldestMs) = (partitions.Sum(each => each.Ready), partitions.Max(each => each.OldestAgeMs));
        if (ShareIds.QueueOf(group) is { } queue)
        {
            if (oldestMs >= PatienceMs)
            {
                string letters = Count(partitions.Sum(each => each.Depth), "dead letter");
                yield return Dead.Of(queue, $"Queue '{queue}' has {letters} in '{topic}'.", ForeignText.Command("queues dead", queue)) with
                {
                    AgeMs = oldestMs,
                };
            }
        }
        else if (ready > 0 && idleMs >= PatienceMs)
        {
            yield return Idle.Of(
                group,
                $"No worker of queue '{group}' takes the {Count(ready)} in '{topic}'.",
                ForeignText.Command("explain group", group)
            ) with
            {
                AgeMs = idleMs,
            };
        }
    }

    private static bool IsRecent(long timestampMs, ClockReading now) => timestampMs > 0 && now.AgeMs(timestampMs) < ListedMs;

    private static string Count(long count, string noun = "job") => count == 1 ? $"1 {noun}" : $"{count} {noun}s";
}

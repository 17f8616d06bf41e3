using System.Globalization;
using StreamCoord.Partitions;
using StreamCoord.Shares;

namespace StreamCoord.Gateway.Http.Queues;

/// <summary>The offsets between which a queue's jobs were counted, so that a change reaches no others.</summary>
internal static class JobCutoff
{
    // A queue can have no partitions, and an empty text would look like none was given.
    private const string Lead = "at";

    /// <summary>Finds the partitions' ends. It stops at an open transaction, whose jobs are not counted.</summary>
    public static async Task<IReadOnlyDictionary<SharePartitionId, long>> TakeAsync(IGrainFactory grains, SharePartitionId[] partitions) =>
        (
            await partitions.SelectAsync(async partition =>
            {
                OffsetReply end = await TopicLookup
                    .Leader(grains, partition.Topic, partition.Partition)
                    .FindOffset(OffsetTimestamps.Latest, IsolationLevel.ReadCommitted);
                RequestException.ThrowIfFailed(end.Error, end.Message);
                return KeyValuePair.Create(partition, end.Offset.Value);
            })
        ).ToDictionary();

    /// <summary>Writes the ends, and the offsets below which the queue has finished all jobs if they are given.</summary>
    public static string Write(
        IReadOnlyDictionary<SharePartitionId, long> ends,
        IReadOnlyDictionary<SharePartitionId, long>? starts = null
    ) => string.Join(',', [Lead, .. ends.Select(end => $"{KeyOf(end.Key)}:{starts?.GetValueOrDefault(end.Key) ?? 0}:{end.Value}")]);

    /// <summary>Returns the ends, or null for a null text. A partition that was added since ends at 0.</summary>
    /// <exception cref="RequestException">The offsets now stand for other jobs.</exception>
    public static IReadOnlyDictionary<SharePartitionId, long>? Read(
        string? text,
        SharePartitionId[] partitions,
        IReadOnlyDictionary<SharePartitionId, long>? starts = null
    )
    {
        if (text is null)
        {
            return null;
        }
        Dictionary<string, SharePartitionId> present = partitions.ToDictionary(KeyOf);
        Dictionary<SharePartitionId, long> ends = partitions.ToDictionary(partition => partition, _ => 0L);
        foreach (string entry in text.Split(',') is [Lead, .. var entries] ? entries : throw Malformed())
        {
            (string key, long start, long end) = entry.Split(':') is [var name, var from, var to]
                ? (name, OffsetOf(from), OffsetOf(to))
                : throw Malformed();
            if (!present.TryGetValue(key, out SharePartitionId partition))
            {
                throw Conditions.Outdated("The jobs' topic was deleted, or the queue no longer reads it.");
            }
            ends[partition] =
                starts?[partition] < start
                    ? throw Conditions.Outdated("The queue was reset or created again, so it has older jobs too.")
                    : end;
        }
        return ends;
    }

    private static long OffsetOf(string text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long offset) ? offset : throw Malformed();

    private static string KeyOf(SharePartitionId partition) => $"{partition.TopicId}-{partition.Partition}";

    private static RequestException Malformed() => new(GatewayErrors.InvalidRequest("'cutoff' must be the 'cutoff' of a count."));
}

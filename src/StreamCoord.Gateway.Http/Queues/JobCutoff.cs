using System.Globalization;
using StreamCoord.Partitions;
using StreamCoord.Shares;

namespace StreamCoord.Gateway.Http.Queues;

/// <summary>The ends of a queue's partitions when its jobs were counted, so that a change can spare later ones.</summary>
internal static class JobCutoff
{
    // A queue can have no partitions, and an empty text would look like none was given.
    private const string Start = "at";

    /// <summary>Stops at an open transaction, whose jobs are not counted.</summary>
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

    public static string Write(IReadOnlyDictionary<SharePartitionId, long> ends) =>
        string.Join(',', [Start, .. ends.Select(end => $"{KeyOf(end.Key)}:{end.Value}")]);

    /// <summary>Returns null for a null text. A partition that it lacks, or whose topic was created again, ends at 0.</summary>
    public static IReadOnlyDictionary<SharePartitionId, long>? Read(string? text, SharePartitionId[] partitions)
    {
        if (text is null)
        {
            return null;
        }
        Dictionary<string, long> ends = [];
        foreach (string entry in text.Split(',') is [Start, .. var entries] ? entries : throw Malformed())
        {
            ends[entry.Split(':')[0]] =
                entry.Split(':') is [_, var end] && long.TryParse(end, NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
                    ? offset
                    : throw Malformed();
        }
        return partitions.ToDictionary(partition => partition, partition => ends.GetValueOrDefault(KeyOf(partition)));
    }

    private static string KeyOf(SharePartitionId partition) => $"{partition.TopicId}-{partition.Partition}";

    private static RequestException Malformed() => new(GatewayErrors.InvalidRequest("'cutoff' must be the 'cutoff' of a count."));
}

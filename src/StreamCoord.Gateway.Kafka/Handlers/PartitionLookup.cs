using StreamCoord.Topics;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>
/// Checks the partitions of offset commits and transactions. It asks a topic's grain only about those that this silo has not cached,
/// because that grain may be on a slow silo. Thread-safe.
/// </summary>
internal sealed class PartitionLookup(ITopicNames names, IGrainFactory grains)
{
    /// <summary>Returns an error for each partition that does not exist. A failed lookup maps to an error that clients retry.</summary>
    public async ValueTask<Dictionary<TopicPartition, ErrorCode>> FindMissingAsync(IEnumerable<TopicPartition> partitions)
    {
        Dictionary<TopicPartition, ErrorCode> missing = [];
        foreach (IGrouping<string, TopicPartition> topic in partitions.Where(each => !names.Contains(each)).GroupBy(each => each.Topic))
        {
            TopicReply found = await TopicLookup.FindAsync(grains, topic.Key);
            foreach (
                TopicPartition partition in topic.Where(each =>
                    found.Topic is null || !TopicLookup.HasPartition(found.Topic, each.Partition)
                )
            )
            {
                missing[partition] = found.Error is ErrorCode.None or ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidTopicException
                    ? ErrorCode.UnknownTopicOrPartition
                    : ErrorCode.CoordinatorNotAvailable;
            }
        }
        return missing;
    }

    /// <summary>Returns a topic's partition count, or null if it is unknown.</summary>
    public async ValueTask<int?> CountAsync(string topic) =>
        (names.Describe(topic) ?? (await TopicLookup.FindAsync(grains, topic)).Topic)?.Partitions.Count;
}

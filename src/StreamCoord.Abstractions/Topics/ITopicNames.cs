namespace StreamCoord.Topics;

/// <summary>
/// This silo's topic metadata cache. Lets gateways resolve topic ids and report leaders without a grain call, even while the topic grain's
/// silo is down. Can be slightly stale. Thread-safe.
/// </summary>
internal interface ITopicNames
{
    /// <summary>The name of a topic, or null.</summary>
    string? FindName(TopicId topicId);

    /// <summary>The id of a topic, or null.</summary>
    TopicId? FindId(string name);

    /// <summary>The names of all topics, unordered; empty until the cache is complete.</summary>
    IReadOnlyCollection<string> List();

    /// <summary>Describes a topic without its configs; null if it does not exist or not all its partitions are cached.</summary>
    TopicDescription? Describe(string name);

    /// <summary>True if the partition is cached. One that has just been created may not be.</summary>
    bool Contains(TopicPartition partition) =>
        partition.Partition >= 0 && partition.Partition < Describe(partition.Topic)?.Partitions.Count;
}

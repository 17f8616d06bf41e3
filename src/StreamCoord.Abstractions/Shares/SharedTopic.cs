namespace StreamCoord.Shares;

/// <summary>A topic that a share group reads. Progress is kept by id, so a recreated topic has none.</summary>
internal sealed record SharedTopic(string Name, TopicId TopicId, int PartitionCount)
{
    /// <summary>All of its partitions.</summary>
    public IEnumerable<SharePartitionId> Partitions =>
        Enumerable.Range(0, PartitionCount).Select(index => new SharePartitionId(Name, TopicId, index));

    /// <summary>Returns a partition, or null if it does not exist.</summary>
    public SharePartitionId? Find(int partition) => partition >= 0 && partition < PartitionCount ? new(Name, TopicId, partition) : null;
}

/// <summary>A partition of a <see cref="SharedTopic"/>.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.SharePartitionId")]
public readonly record struct SharePartitionId(
    [property: Id(0)] string Topic,
    [property: Id(1)] TopicId TopicId,
    [property: Id(2)] int Partition
)
{
    /// <summary>The partition by its topic's name.</summary>
    public TopicPartition Named => new(Topic, Partition);
}

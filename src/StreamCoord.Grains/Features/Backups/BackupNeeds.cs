namespace StreamCoord.Grains.Backups;

/// <summary>What a running backup has yet to copy. It copies one topic after the other, and their partitions in order. Immutable.</summary>
/// <param name="Topics">The topics that it has not finished, in that order.</param>
/// <param name="Partition">The partition of the first of them that it is copying.</param>
/// <param name="From">Where it is in that partition.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.BackupNeeds")]
internal sealed record BackupNeeds([property: Id(0)] TopicId[] Topics, [property: Id(1)] int Partition, [property: Id(2)] Offset From)
{
    /// <summary>If set, all that is needed, because partitions are copied side by side.</summary>
    [Id(3)]
    public (TopicId TopicId, int Partition, Offset From)[]? Partitions { get; init; }

    /// <summary>Returns a function that finds the first offset that is needed of a partition, or null.</summary>
    public Func<TopicId, int, Offset?> ToLookup()
    {
        if (Partitions?.ToDictionary(each => (each.TopicId, each.Partition), each => (Offset?)each.From) is { } needed)
        {
            return (topicId, partition) => needed.GetValueOrDefault((topicId, partition));
        }
        HashSet<TopicId> topics = [.. Topics];
        return (topicId, partition) =>
            !topics.Contains(topicId) ? null
            : topicId != Topics[0] || partition > Partition ? Offset.Zero
            : partition == Partition ? From
            : null;
    }
}

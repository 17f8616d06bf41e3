namespace StreamCoord.Partitions;

/// <summary>The leader and follower replicas on this silo. Thread-safe.</summary>
internal interface ILocalReplicas
{
    /// <summary>The size of a replica; null if this silo has none.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    ValueTask<ReplicaSize?> MeasureAsync(TopicId topicId, int partition);

    /// <summary>The producers in a replica's log, which on a follower can be behind; null if this silo has no replica.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    ValueTask<IReadOnlyList<ProducerDescription>?> ReadProducersAsync(TopicId topicId, int partition);

    /// <summary>Counts the local replicas known to be out of sync. Commits do not wait for them, and they cannot become leader.</summary>
    int CountBehind();

    /// <summary>True if this silo should be in sync for partitions that other silos have too, and is for none of them.</summary>
    bool IsBehindEverywhere();
}

/// <summary>A replica's size and lag.</summary>
/// <param name="SizeBytes">The log's size on disk, excluding indexes.</param>
/// <param name="LagRecords">The number of committed records that the replica is known to lack.</param>
internal readonly record struct ReplicaSize(long SizeBytes, long LagRecords);

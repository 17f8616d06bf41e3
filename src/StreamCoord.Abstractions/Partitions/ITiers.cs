using StreamCoord.Topics;

namespace StreamCoord.Partitions;

/// <summary>
/// Shows and checks a cluster's tiered storage. Thread-safe. Calls throw <see cref="IOException"/> while the znode tree is unavailable.
/// </summary>
internal interface ITiers
{
    /// <summary>Asks all silos for the tiered partitions that they lead, of one topic or of all.</summary>
    Task<TierStatus> DescribeAsync(string? topic);

    /// <summary>Returns why tiering cannot be turned on for a topic now, or null.</summary>
    /// <exception cref="OperationRefusedException">A silo has not answered, so the caller may try again.</exception>
    Task<string?> FindObstacleAsync();

    /// <summary>Downloads and checks all objects of a partition. Uploads a damaged one again if a disk has its records.</summary>
    Task<TierCheck> VerifyAsync(TopicId topicId, int partition, CancellationToken cancellationToken);

    /// <summary>Like <see cref="VerifyAsync"/>, but gives up the damaged records that no disk has, so that readers skip them.</summary>
    Task<TierCheck> DiscardDamagedAsync(TopicId topicId, int partition, CancellationToken cancellationToken);

    /// <summary>Returns which records a topic would lose by turning tiering off, although a replica's disk has them, or null.</summary>
    /// <exception cref="OperationRefusedException">A replica has not answered, so the caller may try again.</exception>
    Task<string?> FindLossAsync(TopicDescription topic, IReadOnlyDictionary<string, string> wanted);

    /// <summary>Records the decision to delete the objects of a topic that is being deleted.</summary>
    Task DeleteTopicAsync(TopicId topicId);

    /// <summary>Returns the sizes of the objects that nothing in this cluster accounts for, by key.</summary>
    /// <param name="removes">Whether to record the decision to delete them.</param>
    /// <param name="cancellationToken">Cancels the listing.</param>
    Task<IDictionary<string, long>> FindUnexplainedAsync(bool removes, CancellationToken cancellationToken);

    /// <summary>Stops keeping objects for the backups that have disappeared from their target.</summary>
    Task ReleaseMissingBackupsAsync();

    /// <summary>Stops keeping objects for the existing backups, which may then no longer be restored.</summary>
    Task ReleaseBackupsAsync();
}

/// <summary>
/// The state of the tier. The location is null if this silo has none. Backups counts those that keep objects from being deleted.
/// </summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.TierStatus")]
internal sealed record TierStatus(
    [property: Id(0)] string? Location,
    [property: Id(1)] TieredPartition[] Partitions,
    [property: Id(2)] string[] Problems,
    [property: Id(3)] int Backups = 0
)
{
    /// <summary>Whether another cluster owns the folder, so that this one only reads it.</summary>
    [Id(4)]
    public bool HasOtherOwner { get; init; }
}

/// <summary>Where a partition's records are.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Start">The first readable offset.</param>
/// <param name="LocalStart">The first offset on the leader's disk.</param>
/// <param name="RemoteEnd">The offset after the last upload.</param>
/// <param name="LocalBytes">The size on the leader's disk.</param>
/// <param name="RemoteBytes">The size in the tier.</param>
/// <param name="PendingBytes">What is not uploaded.</param>
/// <param name="Reason">Why bytes are still local.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.TieredPartition")]
internal sealed record TieredPartition(
    [property: Id(0)] TopicPartition Partition,
    [property: Id(1)] Offset Start,
    [property: Id(2)] Offset LocalStart,
    [property: Id(3)] Offset RemoteEnd,
    [property: Id(4)] long LocalBytes,
    [property: Id(5)] long RemoteBytes,
    [property: Id(6)] long PendingBytes,
    [property: Id(7)] string Reason
);

/// <summary>The intact objects of a partition, and the first problems with the others.</summary>
internal sealed record TierCheck(int Objects, long SizeBytes, IReadOnlyList<string> Problems)
{
    /// <summary>How many of the problems were repaired or given up.</summary>
    public int Resolved { get; init; }
}

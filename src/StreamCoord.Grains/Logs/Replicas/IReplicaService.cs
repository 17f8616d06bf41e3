using Orleans.Services;
using StreamCoord.Grains.Leadership;
using StreamCoord.Partitions;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>The replication API between silos. One per silo, reached by the silo's address.</summary>
[Alias("StreamCoord.IReplicaService")]
internal interface IReplicaService : IGrainService
{
    /// <summary>
    /// Delivers pushes to this silo's replicas. Returns the replies in the same order, with null for a push that could not be applied.
    /// </summary>
    [Alias("Push"), ResponseTimeout("00:00:05")]
    Task<IReadOnlyList<PushReply?>> Push(IReadOnlyList<ReplicaPush> pushes);

    /// <summary>Renews the shared lease that a <see cref="PushReply"/> named. Returns false if it has ended.</summary>
    [Alias("Renew"), ResponseTimeout("00:00:05")]
    Task<bool> Renew(Guid grant);

    /// <summary>Announces changed leadership rows.</summary>
    [Alias("Announce"), ResponseTimeout("00:00:05")]
    Task Announce(IReadOnlyList<LeadershipNews> rows);

    /// <summary>Deletes this silo's replica of a deleted topic's partition.</summary>
    [Alias("Delete"), ResponseTimeout("00:00:30")]
    Task Delete(TopicId topicId, int partition);

    /// <summary>
    /// Reports that the leaders have resigned and this silo's replicas are fully caught up, so they may take over immediately.
    /// </summary>
    [Alias("Release"), ResponseTimeout("00:00:05")]
    Task Release(IReadOnlyList<ReleasedTerm> terms);

    /// <summary>Transfers a partition's leadership from this node to another. Returns true on success.</summary>
    [Alias("MoveLeadership"), ResponseTimeout("00:00:10")]
    Task<bool> MoveLeadership(TopicId topicId, int partition, NodeId wanted);

    /// <summary>Returns the end of the local replica's log, or null if there is no local replica.</summary>
    [Alias("FindEnd"), ResponseTimeout("00:00:30")]
    Task<ReplicaEnd?> FindEnd(TopicId topicId, int partition);

    /// <summary>Reads committed batches from the local replica; null if it has none there.</summary>
    [Alias("ReadCommitted"), ResponseTimeout("00:00:30")]
    Task<byte[]?> ReadCommitted(TopicId topicId, int partition, Offset from, int maxBytes);

    /// <summary>Reports that a node's disk is full or failing or, with null, that it is not.</summary>
    [Alias("ReportDisk"), ResponseTimeout("00:00:05")]
    Task ReportDisk(NodeId node, string? problem);

    /// <summary>Reports that a node's disk has stalled or, with null, that it works again.</summary>
    [Alias("ReportStall"), ResponseTimeout("00:00:05")]
    Task ReportStall(NodeId node, string? problem);
}

/// <summary>
/// The end of a replica's log. Under Kafka's commit rule, that is the end of its part before any corruption. Immutable.
/// </summary>
/// <param name="LastEpoch">The leader epoch of its last batch.</param>
/// <param name="EndOffset">The log end offset.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.ReplicaEnd")]
internal readonly record struct ReplicaEnd([property: Id(0)] LeaderEpoch LastEpoch, [property: Id(1)] Offset EndOffset)
{
    /// <summary>The replica has all records below this offset, and knows that they are committed.</summary>
    [Id(2)]
    public Offset CommittedOffset { get; init; }

    /// <summary>The newest leader epoch that the replica knows. It acknowledges no records of older ones.</summary>
    [Id(3)]
    public LeaderEpoch? KnownEpoch { get; init; }

    /// <summary>True if the replica would lead, but waits for another to compare logs with.</summary>
    [Id(4)]
    public bool IsWaiting { get; init; }

    /// <summary>True if the replica refuses its leader, which lacks committed records.</summary>
    [Id(5)]
    public bool IsContesting { get; init; }

    /// <inheritdoc cref="LogEnd.IsVerified"/>
    [Id(6)]
    public bool IsVerified { get; init; }

    /// <inheritdoc cref="LogEnd.IsImpaired"/>
    [Id(7)]
    public bool IsImpaired { get; init; }

    /// <summary>For how long a leader of an older epoch may still rely on the lease that the replica has granted.</summary>
    [Id(8)]
    public int LeaseLeftMs { get; init; }

    public LogEnd Of(ReplicaId replica) =>
        new(replica, LastEpoch, EndOffset, CommittedOffset) { IsVerified = IsVerified, IsImpaired = IsImpaired };
}

/// <summary>A push addressed to one replica. Immutable. <see cref="PooledPushCodec"/> must handle every member.</summary>
/// <param name="TopicId">The topic id.</param>
/// <param name="Partition">The partition index.</param>
/// <param name="Push">The push.</param>
/// <param name="Data">Its batches.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.ReplicaPush")]
internal sealed record ReplicaPush(
    [property: Id(0)] TopicId TopicId,
    [property: Id(1)] int Partition,
    [property: Id(2)] Push Push,
    [property: Id(3)] RecordData Data
);

/// <summary>A leader epoch whose leader has resigned. Immutable.</summary>
/// <param name="TopicId">The topic id.</param>
/// <param name="Partition">The partition index.</param>
/// <param name="Epoch">The leader epoch.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.ReleasedTerm")]
internal readonly record struct ReleasedTerm(
    [property: Id(0)] TopicId TopicId,
    [property: Id(1)] int Partition,
    [property: Id(2)] LeaderEpoch Epoch
);

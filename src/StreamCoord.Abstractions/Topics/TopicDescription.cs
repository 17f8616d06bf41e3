namespace StreamCoord.Topics;

/// <summary>A partition's leader and replicas.</summary>
/// <param name="Partition">The partition's number.</param>
/// <param name="Leader">The current or last leader, which may be down.</param>
/// <param name="Replicas">All replicas, preferred leader first.</param>
/// <param name="InSyncReplicas">The in-sync replicas.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.PartitionAssignment")]
public sealed record PartitionAssignment(
    [property: Id(0)] int Partition,
    [property: Id(1)] NodeId Leader,
    [property: Id(2)] IReadOnlyList<NodeId> Replicas,
    [property: Id(3)] IReadOnlyList<NodeId> InSyncReplicas
)
{
    /// <summary>The leader epoch; <see cref="LeaderEpoch.Unknown"/> if the partition has never had a leader.</summary>
    [Id(4)]
    public LeaderEpoch Epoch { get; init; } = LeaderEpoch.Unknown;

    /// <summary>The <see cref="Replicas"/> being added by a reassignment (KIP-455).</summary>
    [Id(5)]
    public IReadOnlyList<NodeId> Adding { get; init; } = [];

    /// <summary>The <see cref="Replicas"/> to remove once all others are in sync.</summary>
    [Id(6)]
    public IReadOnlyList<NodeId> Removing { get; init; } = [];

    /// <summary>How many of the <see cref="InSyncReplicas"/> a write does not wait for, because a majority commits it.</summary>
    [Id(7)]
    public int LaggingMax { get; init; }

    /// <summary>Whether a reassignment is in progress.</summary>
    public bool IsMoving => Adding.Count > 0 || Removing.Count > 0;
}

/// <summary>A snapshot of a topic.</summary>
/// <param name="Name">The topic's name.</param>
/// <param name="TopicId">The topic id.</param>
/// <param name="Partitions">The partitions, indexed by partition number.</param>
/// <param name="ReplicationFactor">The number of replicas per partition.</param>
/// <param name="Configs">The configurations set for this topic, by name; everything else has its default.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.TopicDescription")]
public sealed record TopicDescription(
    [property: Id(0)] string Name,
    [property: Id(1)] TopicId TopicId,
    [property: Id(2)] IReadOnlyList<PartitionAssignment> Partitions,
    [property: Id(3)] short ReplicationFactor,
    [property: Id(4)] IReadOnlyDictionary<string, string> Configs
);

/// <summary>The outcome of a request about a topic.</summary>
/// <param name="Error"><see cref="ErrorCode.None"/> on success.</param>
/// <param name="Message">The error message; null on success.</param>
/// <param name="Topic">The topic after the request; null on failure and after a deletion.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.TopicReply")]
public sealed record TopicReply(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] TopicDescription? Topic
)
{
    /// <summary>
    /// The topic's configurations together with the broker defaults that it inherits. Set when a topic is described; null in other replies.
    /// </summary>
    [Id(3)]
    public IReadOnlyDictionary<string, string>? EffectiveConfigs { get; init; }

    /// <summary>The version of the configuration that changes were validated against. Zero in other replies.</summary>
    [Id(4)]
    internal Zxid ConfigZxid { get; init; }

    /// <summary>When a described topic was created, or returned by an undo. Zero in other replies.</summary>
    [Id(5)]
    internal Zxid CreatedZxid { get; init; }

    /// <summary>Creates an error response. Nothing was changed.</summary>
    public static TopicReply Refused(ErrorCode error, string message) => new(error, message, null);

    /// <summary>Success.</summary>
    public static TopicReply Done(TopicDescription? topic) => new(ErrorCode.None, null, topic);
}

using StreamCoord.Quorum.Storage;

namespace StreamCoord.Quorum.Discovery;

/// <summary>What each side of a connection first says about itself.</summary>
/// <param name="Node">Its node id.</param>
/// <param name="Process">Random for each start, so that a silo recognizes itself under any address.</param>
/// <param name="MemberId">The id that it has, or will have, in the store.</param>
/// <param name="Address">Its listener.</param>
/// <param name="Origin">What its data directory holds.</param>
/// <param name="ClusterId">Its cluster, if it has one.</param>
/// <param name="Store">The store that it has a copy of.</param>
/// <param name="Founder">The process that should create the store, in this silo's view.</param>
/// <param name="HasLeader">Whether it knows a Raft leader.</param>
/// <param name="IsRunning">Whether it has passed its startup checks, and so may lead partitions.</param>
/// <param name="Peers">The addresses of the other silos that it knows.</param>
/// <param name="Comparison">How far it has compared its data with the others', while it waits for a silent voter.</param>
/// <param name="ServedMs">When a silo last ran on its store, according to its file at startup. Milliseconds since 1970.</param>
/// <param name="RecoveryMs">When the recovery that created its store was requested. Milliseconds since 1970.</param>
/// <param name="IsRecovering">Whether that recovery still waits for reports, so that its store has not served yet.</param>
internal sealed record Hello(
    int Node,
    Guid Process,
    Guid MemberId,
    string Address,
    Origin Origin,
    string? ClusterId = null,
    StoreIdentity? Store = null,
    Guid? Founder = null,
    bool HasLeader = false,
    bool IsRunning = false,
    IReadOnlyList<string>? Peers = null,
    Comparison? Comparison = null,
    long? ServedMs = null,
    long? RecoveryMs = null,
    bool IsRecovering = false
)
{
    public bool IsForeignTo(Hello other) => ClusterId is not null && other.ClusterId is not null && ClusterId != other.ClusterId;

    public bool SharesStoreWith(Hello other) => Store is not null && Store == other.Store;

    public override string ToString() => $"node {Node} at {Address}";
}

/// <summary>What a data directory held when its silo started.</summary>
internal enum Origin
{
    Empty,

    /// <summary>The data of a standalone silo, or a restored backup.</summary>
    Standalone,

    /// <summary>Replicas of a cluster.</summary>
    Cluster,

    /// <summary>Replicas of a cluster that is moving out of PostgreSQL.</summary>
    Database,
}

using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Grains.Recovery;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Cluster;

/// <summary>
/// What the silos must agree on, in SQLite, PostgreSQL or the quorum. Thread-safe. A completed call is durable, and an outage throws
/// <see cref="System.Data.Common.DbException"/>.
/// </summary>
internal interface IClusterStore
{
    /// <summary>What messages call the store, without an article.</summary>
    string Name { get; }

    /// <summary>True when other silos may use it too.</summary>
    bool IsShared { get; }

    /// <summary>True if the store has continued without a voter that may know later changes.</summary>
    bool MayHaveForked => false;

    ILeadershipTable Leadership { get; }

    /// <summary>Only for a shared store.</summary>
    IRecoveryTable Recovery { get; }

    /// <summary>Only for a shared store.</summary>
    IFinalLogTable FinalLogs { get; }

    /// <inheritdoc cref="ClusterRegistry.EnterAsync"/>
    Task<Incarnation?> EnterAsync(string clusterId, ReplicaId replica);

    /// <summary>Lists every node that has ever registered, with its data directory.</summary>
    Task<IReadOnlyList<ReplicaId>> ListDirectoriesAsync();

    /// <summary>Returns the key that signs login cookies. The first caller creates it.</summary>
    Task<byte[]> AgreeOnLoginSecretAsync();

    /// <summary>Lists the state that Orleans keeps here, which is that of its stream subscriptions.</summary>
    Task<IReadOnlyList<StoredGrain>> ListGrainsAsync();

    /// <summary>Makes Orleans keep grain state here, and membership if the store is shared.</summary>
    void AddProviders(ISiloBuilder silo);
}

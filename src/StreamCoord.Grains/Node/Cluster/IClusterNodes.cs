using StreamCoord.Replication;

namespace StreamCoord.Grains.Cluster;

/// <summary>This silo's view of the live nodes. Thread-safe.</summary>
internal interface IClusterNodes
{
    /// <summary>Raised after <see cref="Alive"/> changes. Handlers must not block.</summary>
    event Action? Changed;

    /// <summary>This node.</summary>
    NodeId Self { get; }

    /// <summary>The live nodes, including this one, each with the incarnation of its data directory.</summary>
    IReadOnlySet<ReplicaId> Alive { get; }

    /// <summary>The ids of the live nodes, including this one.</summary>
    IEnumerable<NodeId> Running => Alive.Select(replica => replica.Node).Distinct();

    /// <summary>
    /// False for a short time after this node joins, while nodes that started with it (as after a power failure) may not be visible yet.
    /// </summary>
    bool IsSettled { get; }

    /// <summary>Returns a node's silo address, or null if it is offline.</summary>
    SiloAddress? Find(NodeId node);
}

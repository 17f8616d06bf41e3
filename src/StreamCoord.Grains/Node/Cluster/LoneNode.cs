using StreamCoord.Replication;

namespace StreamCoord.Grains.Cluster;

/// <summary>The membership of a standalone silo, which has no shared database. Immutable.</summary>
internal sealed class LoneNode(ClusterIdentity identity, ILocalSiloDetails silo) : IClusterNodes
{
    /// <inheritdoc/>
    public event Action? Changed
    {
        add { }
        remove { }
    }

    /// <inheritdoc/>
    public NodeId Self => identity.NodeId;

    /// <inheritdoc/>
    public IReadOnlySet<ReplicaId> Alive { get; } = new HashSet<ReplicaId> { identity.Replica };

    /// <inheritdoc/>
    public bool IsSettled => true;

    /// <inheritdoc/>
    public SiloAddress? Find(NodeId node) => node == identity.NodeId ? silo.SiloAddress : null;
}

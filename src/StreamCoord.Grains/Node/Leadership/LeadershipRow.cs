using StreamCoord.Replication;

namespace StreamCoord.Grains.Leadership;

/// <summary>One partition's row in the leadership table. Immutable.</summary>
/// <param name="TopicId">The topic id.</param>
/// <param name="Partition">The partition index.</param>
/// <param name="Assignment">The replicas, including those being added or removed.</param>
/// <param name="LeaderEpoch">The latest leader epoch; <see cref="LeaderEpoch.Unknown"/> if the partition has never had a leader.</param>
/// <param name="LeaderNode">The node that claimed that epoch, or null.</param>
/// <param name="InSync">The in-sync replicas, the eligible replicas and the row's version.</param>
internal sealed record LeadershipRow(
    TopicId TopicId,
    int Partition,
    Assignment Assignment,
    LeaderEpoch LeaderEpoch,
    NodeId? LeaderNode,
    InSyncSet InSync
)
{
    /// <summary>All assigned nodes, including those being added, preferred leader first.</summary>
    public IReadOnlyList<NodeId> Replicas => Assignment.Replicas;

    /// <summary>True if the partition has exactly one replica, which is in sync.</summary>
    public bool HasOneCopy =>
        Replicas.Count == 1 && InSync is { Members.Count: 1, Eligible.Count: 0 } && InSync.Members[0].Node == Replicas[0];

    /// <summary>True if the replica is still needed: it is assigned, in sync or eligible.</summary>
    public bool Keeps(ReplicaId replica) => Replicas.Contains(replica.Node) || InSync.MayLead(replica);
}

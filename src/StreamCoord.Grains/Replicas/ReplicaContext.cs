using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Embedding;
using StreamCoord.Grains.Events;
using StreamCoord.Grains.Leadership;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>The services shared by all replicas on this silo. Immutable.</summary>
/// <param name="Self">This node and the incarnation of its data directory.</param>
/// <param name="Nodes">The live nodes.</param>
/// <param name="Rows">The cached leadership rows.</param>
/// <param name="Table">The authoritative leadership table.</param>
/// <param name="Changes">Writes in-sync changes.</param>
/// <param name="Claims">Claims leader epochs.</param>
/// <param name="Peers">Sends messages to other replicas.</param>
/// <param name="Clock">The monotonic clock.</param>
/// <param name="CatchUp">The rate limit for out-of-sync replicas.</param>
/// <param name="Metrics">The replication metrics.</param>
/// <param name="Logger">Logs role changes.</param>
internal sealed record ReplicaContext(
    ReplicaId Self,
    IClusterNodes Nodes,
    LeadershipCache Rows,
    ILeadershipTable Table,
    InSyncChanges Changes,
    ClaimBatcher Claims,
    IPeers Peers,
    MonotonicClock Clock,
    CatchUpLimit CatchUp,
    ReplicaMetrics Metrics,
    ILogger<PartitionReplica> Logger
)
{
    /// <summary>Runs thread pool callbacks.</summary>
    public CallbackGuard Callbacks { get; init; } = CallbackGuard.None;

    public PartitionEvents? Events { get; init; }

    /// <summary>Schedules the replicas' periodic work.</summary>
    public ReplicaTicks Ticks { get; } = new(Peers, Nodes, Clock);

    /// <summary>
    /// True if the last or initial leader may be starting along with this node. It gets the first chance to claim the partition, because
    /// competing claims only add delay.
    /// </summary>
    public bool AwaitsLeader(LeadershipRow row) => (row.LeaderNode ?? row.Replicas[0]) != Self.Node && !Nodes.IsSettled;

    /// <summary>True if nothing can be sent to a node.</summary>
    public bool IsOffline(NodeId node) => Nodes.Find(node) is null;

    /// <summary>Marks offline peers as unreachable. Call under the replica's lock.</summary>
    public void MarkUnreachable(LeaderReplica leader)
    {
        foreach (NodeId node in leader.Peers)
        {
            if (IsOffline(node))
            {
                leader.Unreachable(node);
            }
        }
    }
}

using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Embedding;
using StreamCoord.Grains.Events;
using StreamCoord.Grains.Leadership;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>The services shared by all replicas on this silo. Thread-safe.</summary>
/// <param name="Self">This node and the incarnation of its data directory.</param>
/// <param name="Nodes">The nodes that can lead and follow.</param>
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
    WorkingNodes Nodes,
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

    /// <summary>Names topics in messages.</summary>
    public TopicLabels Topics { get; init; } = new(new(() => null));

    /// <summary>
    /// Completes when this silo can read the znode tree, and so can serve clients. Set once, when its replica is created.
    /// </summary>
    public Task TreeReadable { get; set; } = Task.CompletedTask;

    /// <summary>Answers <see cref="Log.ILogOwner.KeepsTombstones"/> for a user's topic. Set once, before any is configured.</summary>
    public Func<TopicId, bool>? KeepsTombstones { get; set; }

    /// <summary>The logs of the silos that were stopped cleanly.</summary>
    public FinalLogs FinalLogs { get; init; } = new(null);

    /// <inheritdoc cref="Cluster.IClusterStore.MayHaveForked"/>
    public Func<bool> MayHaveForked { get; init; } = () => false;

    /// <summary>The other nodes whose disks are full.</summary>
    public FullDisks FullDisks { get; } = new(Clock);

    public PushMemory PushMemory { get; } = new(new ReplicationOptions());

    /// <summary>Schedules the replicas' periodic work.</summary>
    public ReplicaTicks Ticks { get; } = new(Peers, Nodes, Clock);

    /// <summary>
    /// True if the last or initial leader may be starting along with this node. It gets the first chance to claim the partition, because
    /// competing claims only add delay.
    /// </summary>
    public bool AwaitsLeader(LeadershipRow row) => (row.LeaderNode ?? row.Replicas[0]) != Self.Node && !Nodes.IsSettled;

    /// <summary>True while the cluster is starting, so that no client can use this partition yet.</summary>
    public bool IsStarting(LeadershipRow row) => !Nodes.IsSettled || (row.TopicId != TreePartition.TopicId && !TreeReadable.IsCompleted);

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

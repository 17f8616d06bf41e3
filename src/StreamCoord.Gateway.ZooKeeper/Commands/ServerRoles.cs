using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.ZooKeeper.Commands;

/// <summary>Determines this silo's role. Thread-safe.</summary>
internal sealed class ServerRoles(ZooKeeperListener listener, Lazy<IGrainFactory> grains)
{
    /// <summary>Returns the current role.</summary>
    public async Task<ServerRole> FindAsync()
    {
        if (!listener.IsInCluster)
        {
            return ServerRole.Standalone;
        }
        try
        {
            TopicReply tree = await grains.Value.GetGrain<ITopicGrain>(IZNodeTreeGrain.TreeName).Describe();
            return tree.Topic is { } topic ? ServerRole.Of(listener.NodeId, topic.Partitions[0]) : ServerRole.Unknown;
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            return ServerRole.Unknown;
        }
    }
}

/// <summary>This silo's role among the tree's replicas, in ZooKeeper's terms. Immutable.</summary>
/// <param name="State"><c>standalone</c>, <c>leader</c>, <c>follower</c> or <c>observer</c>.</param>
/// <param name="FollowerCount">The number of follower replicas of the tree.</param>
/// <param name="SyncedFollowerCount">The number of in-sync followers.</param>
internal sealed record ServerRole(string State, int FollowerCount, int SyncedFollowerCount)
{
    private const string Follower = "follower";

    /// <summary>A silo without a cluster.</summary>
    public static ServerRole Standalone { get; } = new("standalone", 0, 0);

    /// <summary>Whether this silo is the tree's leader.</summary>
    public bool IsLeader => State == "leader";

    /// <summary>Derives a node's role from the replica assignment of the tree's log.</summary>
    public static ServerRole Of(NodeId node, PartitionAssignment tree) =>
        new(
            tree.Leader == node ? "leader"
                : tree.Replicas.Contains(node) ? Follower
                : "observer",
            tree.Replicas.Count - 1,
            tree.InSyncReplicas.Count(replica => replica != tree.Leader)
        );

    /// <summary>The role while the leader is not known.</summary>
    public static ServerRole Unknown { get; } = new(Follower, 0, 0);
}

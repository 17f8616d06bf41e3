using StreamCoord.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Placement;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Storage;
using StreamCoord.Replication;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>Places partitions on nodes and manages their leadership rows. Thread-safe.</summary>
internal sealed class TopicPlaces(
    ILeadershipTable table,
    LeadershipCache rows,
    ReplicaRegistry replicas,
    WorkingNodes nodes,
    DiskWatch disks,
    IBrokers brokers,
    IClusterStore store
)
{
    /// <summary>The ids of the drained nodes, which get new partitions only if there are too few others. Replaced whole.</summary>
    public IReadOnlyList<int> Avoided { get; set; } = [];

    /// <summary>The live nodes.</summary>
    public IReadOnlyCollection<NodeId> LiveNodes => [.. nodes.Alive.Select(replica => replica.Node)];

    /// <summary>The live nodes with their racks.</summary>
    public PlacedNode[] LivePlaces => [.. LiveNodes.Select(node => new PlacedNode(node, brokers.Find(node)?.Rack))];

    /// <summary>The nodes that have not been removed, including those that are down or still starting.</summary>
    public IReadOnlyCollection<NodeId> RegisteredNodes =>
        [
            .. LiveNodes
                .Union(rows.Find(TreePartition.TopicId, 0)?.Assignment.Target ?? [])
                .Union((store as QuorumClusterStore)?.Voters ?? []),
        ];

    /// <summary>A counter that increases when the leadership of a topic's partitions changes.</summary>
    public long ChangesOf(TopicId topicId) => rows.ChangesOf(topicId);

    /// <summary>Whether this silo's cache shows that a topic was purged, or has lost its name since it was read.</summary>
    public bool IsDeleted(StoredTopic topic, string name, bool hadRows) =>
        (hadRows && rows.ChangesOf(topic.TopicId) == 0)
        || (!rows.Bindings.Allows(topic.TopicId, name) && rows.Bindings.FindLastChange(topic.TopicId) > topic.Czxid);

    /// <summary>Returns the replicas and leaders of a topic's partitions from this silo's cache.</summary>
    public IReadOnlyList<PartitionAssignment> Describe(TopicId topicId) => [.. rows.RowsOf(topicId).Select(PartitionAssignments.Of)];

    /// <summary>Describes a topic's partitions, using the stored assignment for those without a leadership row.</summary>
    public IReadOnlyList<PartitionAssignment> Describe(StoredTopic topic)
    {
        IReadOnlyList<PartitionAssignment> found = Describe(topic.TopicId);
        return found.Count >= topic.PartitionCount
            ? found
            :
            [
                .. found,
                .. topic
                    .Assignments.Skip(found.Count)
                    .Select(
                        (assignment, i) =>
                            new PartitionAssignment(found.Count + i, assignment.Replicas[0], assignment.Replicas, assignment.Replicas)
                    ),
            ];
    }

    /// <summary>Returns the reason why the leadership table is unavailable, or null if it is available.</summary>
    public async Task<string?> FindOutageAsync()
    {
        try
        {
            await table.FindAsync(TreePartition.TopicId, 0);
            return null;
        }
        catch (Exception failure) when (failure.IsUnavailable() || failure is DatabaseException)
        {
            return failure.Brief();
        }
    }

    /// <summary>Reads the topic's rows from the table.</summary>
    public Task<IReadOnlyList<LeadershipRow>> ReadAsync(TopicId topicId) => table.ReadAsync(topicId);

    /// <summary>Creates a topic's missing rows and announces them to all silos.</summary>
    /// <exception cref="TreeRefusedException">All nodes assigned to a partition are offline.</exception>
    public async Task SettleAsync(StoredTopic topic)
    {
        IReadOnlyList<LeadershipRow> found = await table.ReadAsync(topic.TopicId);
        if (found.Count < topic.PartitionCount)
        {
            await table.CreateAsync(
                topic.TopicId,
                found.Count,
                [.. topic.Assignments.Skip(found.Count).Select(assignment => PlaceNew(assignment.Replicas))]
            );
            found = await table.ReadAsync(topic.TopicId);
        }
        await replicas.NotifyAsync(found);
    }

    /// <summary>Deletes the topic's rows.</summary>
    public Task DeleteAsync(TopicId topicId) => table.DeleteAsync(topicId);

    /// <summary>Assigns replicas for new partitions. As in KRaft, offline nodes are used only if too few are live.</summary>
    /// <param name="topicId">The topic id, which determines the first node.</param>
    /// <param name="present">The current partition count.</param>
    /// <param name="count">The number of partitions to add.</param>
    /// <param name="factor">The replication factor, from 1 to the number of registered nodes.</param>
    public IReadOnlyList<IReadOnlyList<NodeId>> Assign(TopicId topicId, int present, int count, int factor)
    {
        PlacedNode[] staying = [.. LivePlaces.ExceptBy(Avoided, place => place.Node.Value)];
        PlacedNode[] writable = [.. staying.Where(place => !disks.IsRefusing(place.Node))];
        PlacedNode[] live =
            writable.Length >= factor ? writable
            : staying.Length >= factor ? staying
            : LivePlaces;
        // A drained node that has not been removed yet comes last.
        NodeId[] offline =
        [
            .. RegisteredNodes
                .Except(live.Select(place => place.Node))
                .OrderByDescending(node => rows.All.Count(row => row.Replicas.Contains(node)))
                .Take(factor - live.Length),
        ];
        return
        [
            .. ReplicaAssignment
                .Make(live, count, Math.Min(factor, live.Length), topicId.GetHashCode() + present)
                .Select(assigned => assigned.Concat(offline).ToArray()),
        ];
    }

    // A new partition is empty, so every replica on a live node starts in sync.
    private PartitionReplicas PlaceNew(IReadOnlyList<NodeId> assigned)
    {
        ReplicaId[] alive = [.. assigned.SelectMany(node => nodes.Alive.Where(replica => replica.Node == node))];
        return alive.Length > 0
            ? new PartitionReplicas(assigned, alive)
            : throw new TreeRefusedException($"None of the nodes {string.Join(", ", assigned)} assigned to a new partition is running.");
    }
}

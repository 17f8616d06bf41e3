using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Placement;

namespace StreamCoord.Grains.Backups;

/// <summary>Places the partitions of a backup on a set of nodes. The same nodes always give the same placement. Immutable.</summary>
internal sealed class RestorePlan(BackupManifest manifest)
{
    // A joining silo adds itself to the internal topics.
    private readonly BackupManifest.Topic[] _topics =
    [
        .. manifest.Topics.Where(topic => topic.ReplicationFactor > 0 && !TopicName.IsInternal(topic.Name)),
    ];

    /// <summary>
    /// Returns the replicas of a coordinator topic in an order that spreads its leaders. A joining silo adds itself as the last replica, so
    /// the restored silo would lead every partition.
    /// </summary>
    public static IEnumerable<(LeadershipRow Row, IReadOnlyList<NodeId> Target)> SpreadLeaders(IEnumerable<LeadershipRow> rows)
    {
        LeadershipRow[] settled = [.. rows.Where(row => !row.Assignment.IsMoving).OrderBy(row => row.Partition)];
        NodeId[][] sorted = Array.ConvertAll(settled, row => row.Replicas.OrderBy(node => node.Value).ToArray());
        IEnumerable<IReadOnlyList<NodeId>> targets = LeaderOrder.Level(sorted, sorted.SelectMany(replicas => replicas).Distinct());
        return settled.Zip(targets);
    }

    /// <summary>The number of nodes that gives every topic its replication factor; 0 if there is nothing to place.</summary>
    public int NodesNeeded => _topics.Select(topic => topic.ReplicationFactor).DefaultIfEmpty().Max();

    /// <summary>The ids of the topics that it places.</summary>
    public IEnumerable<TopicId> TopicIds => _topics.Select(topic => new TopicId(topic.TopicId));

    /// <summary>
    /// Returns the replicas that partitions have in the last layout. Omits partitions that match no layout: an operator has moved those.
    /// </summary>
    public IEnumerable<(LeadershipRow Row, IReadOnlyList<NodeId> Target)> FindTargets(
        IEnumerable<LeadershipRow> rows,
        IReadOnlyList<PlacedNode[]> layouts
    )
    {
        ILookup<Guid, LeadershipRow> byTopic = rows.ToLookup(row => row.TopicId.Value);
        int start = 0;
        foreach (BackupManifest.Topic topic in _topics)
        {
            int count = topic.Partitions.Count;
            var placements = layouts
                .Select(nodes => ReplicaAssignment.Make(nodes, count, Math.Min(topic.ReplicationFactor, nodes.Length), start))
                .ToList();
            foreach (LeadershipRow row in byTopic[topic.TopicId].Where(row => row.Partition < count))
            {
                if (placements.Exists(placement => placement[row.Partition].SequenceEqual(row.Assignment.Target)))
                {
                    yield return (row, placements[^1][row.Partition]);
                }
            }
            start += count;
        }
    }
}

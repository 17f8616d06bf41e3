using StreamCoord.Grains.Leadership;

namespace StreamCoord.Grains.Placement;

/// <summary>Assigns a topic's replicas to nodes. Pure.</summary>
internal static class ReplicaAssignment
{
    /// <summary>
    /// Returns each partition's replicas, preferred leader first. A partition spans as many racks as possible. Within that constraint,
    /// replicas and leaders are spread evenly, and each node shares partitions equally with the others, so that they split its load if it
    /// fails.
    /// </summary>
    /// <param name="nodes">The live nodes, in any order.</param>
    /// <param name="count">The partition count.</param>
    /// <param name="factor">The replication factor, from 1 to the number of nodes.</param>
    /// <param name="start">Any number; selects the first node.</param>
    public static IReadOnlyList<IReadOnlyList<NodeId>> Make(IReadOnlyCollection<PlacedNode> nodes, int count, int factor, int start)
    {
        Invariant.Holds(factor >= 1 && factor <= nodes.Count);
        PlacedNode[] ring = [.. nodes.OrderBy(node => node.Node.Value)];
        int first = (int)((uint)start % ring.Length);
        ring = [.. ring[first..], .. ring[..first]];
        var planner = new PlacementPlanner(ring, []);

        // The first replica is on the start node, which varies by topic, so that single-partition topics spread across the nodes.
        planner.Count(ring[0].Node, []);
        NodeId[][] placed = [.. Enumerable.Range(0, count).Select(partition => planner.Fill(partition == 0 ? [ring[0].Node] : [], factor))];
        return LeaderOrder.Level(placed, ring.Select(node => node.Node));
    }

    /// <summary>
    /// Returns new replicas for the partitions that have too few and are not being reassigned. They keep the replicas that they have, and
    /// their preferred leaders are spread.
    /// </summary>
    public static IReadOnlyList<(LeadershipRow Row, IReadOnlyList<NodeId> Target)> Raise(
        IReadOnlyCollection<LeadershipRow> rows,
        IReadOnlyList<PlacedNode> nodes,
        int factor
    )
    {
        var planner = new PlacementPlanner(nodes, rows.Select(row => row.Replicas));
        LeadershipRow[] lacking = [.. rows.Where(row => !row.Assignment.IsMoving && row.Replicas.Count < factor)];
        NodeId[][] placed = Array.ConvertAll(lacking, row => planner.Fill(row.Replicas, factor));
        IEnumerable<IReadOnlyList<NodeId>> targets = LeaderOrder.Level(placed, placed.SelectMany(replicas => replicas).Distinct());
        return [.. lacking.Zip(targets)];
    }
}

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
        var copies = new ReplicaBalance([.. ring[first..], .. ring[..first]]);
        int[][] placed = [.. Enumerable.Range(0, count).Select(_ => copies.Place(factor))];
        ReplicaPlacement.Level(placed, ring.Length);
        return [.. placed.Select(partition => partition.Select(place => copies.Nodes[place].Node).ToArray())];
    }
}

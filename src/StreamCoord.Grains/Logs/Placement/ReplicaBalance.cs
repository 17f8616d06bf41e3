namespace StreamCoord.Grains.Placement;

/// <summary>
/// Spreads one topic's replicas across nodes, which are identified by their index in <see cref="Nodes"/>. No I/O; not thread-safe.
/// </summary>
/// <remarks>
/// Racks get replicas in proportion to their node count, spread evenly within each rack. With equally sized racks, the replica counts of
/// any two nodes differ by at most one.
/// </remarks>
internal sealed class ReplicaBalance
{
    private readonly int[] _rackOf;
    private readonly int[] _rackSizes;
    private readonly int[] _rackReplicas;
    private readonly int[] _copies;
    private readonly int[,] _shared;

    /// <summary>Starts with no replicas assigned.</summary>
    /// <param name="nodes">The nodes. Earlier nodes win ties.</param>
    public ReplicaBalance(IReadOnlyList<PlacedNode> nodes)
    {
        Nodes = nodes;
        List<string> racks = [.. nodes.Select(RackOf).Distinct()];
        _rackOf = [.. nodes.Select(node => racks.IndexOf(RackOf(node)))];
        _rackSizes = [.. racks.Select((_, rack) => _rackOf.Count(other => other == rack))];
        _rackReplicas = new int[racks.Count];
        _copies = new int[nodes.Count];
        _shared = new int[nodes.Count, nodes.Count];
    }

    /// <summary>The nodes.</summary>
    public IReadOnlyList<PlacedNode> Nodes { get; }

    /// <summary>Returns the indexes of the nodes for the next partition.</summary>
    /// <param name="factor">The replication factor.</param>
    public int[] Place(int factor)
    {
        List<int> chosen = [];
        while (chosen.Count < factor)
        {
            int place = Next(chosen);
            foreach (int other in chosen)
            {
                _shared[place, other]++;
                _shared[other, place]++;
            }
            chosen.Add(place);
            _copies[place]++;
            _rackReplicas[_rackOf[place]]++;
        }
        return [.. chosen];
    }

    // Real rack names are never empty.
    private static string RackOf(PlacedNode node) => node.Rack ?? "";

    private int Next(List<int> chosen)
    {
        if (chosen.Count == 0 && _copies.All(copies => copies == 0))
        {
            // Use the start node, which varies by topic, so that single-partition topics spread across the nodes.
            return 0;
        }
        bool hasFreshRack = chosen.Select(place => _rackOf[place]).Distinct().Count() < _rackSizes.Length;
        return Enumerable
            .Range(0, Nodes.Count)
            .Where(place => !chosen.Contains(place) && !(hasFreshRack && chosen.Any(other => _rackOf[other] == _rackOf[place])))
            .MinBy(place => (FillOf(_rackOf[place]), _copies[place], chosen.Sum(other => _shared[place, other])));
    }

    // The replicas per node after adding one more, which favors larger racks.
    private double FillOf(int rack) => (_rackReplicas[rack] + 1.0) / _rackSizes[rack];
}

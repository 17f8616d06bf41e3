namespace StreamCoord.Grains.Placement;

/// <summary>
/// Chooses the node of every new replica: for new and restored topics, drained and lost nodes, and raised replication factors. Pure
/// and deterministic; not thread-safe.
/// </summary>
/// <remarks>
/// Among the nodes that do not have the partition, these rules decide, in order:
/// <list type="number">
/// <item>The node can serve the topic.</item>
/// <item>Its rack has no replica of the partition.</item>
/// <item>If the plan began with empty nodes: its rack has the fewest replicas per node. Otherwise the small racks would fill first, and
/// the last partitions could not be spread evenly.</item>
/// <item>It has the fewest replicas.</item>
/// <item>It shares the fewest partitions with the other replicas' nodes, so that many nodes split the load of one that fails.</item>
/// <item>It comes first in the list of nodes.</item>
/// </list>
/// </remarks>
internal sealed class PlacementPlanner
{
    private readonly Host[] _nodes;
    private readonly Dictionary<NodeId, Host> _byId;
    private readonly bool _beganEmpty;

    // How many partitions two nodes have in common.
    private readonly int[,] _shared;

    /// <summary>Starts a plan.</summary>
    /// <param name="nodes">The nodes that may get replicas.</param>
    /// <param name="partitions">The replicas of each existing partition. Those on other nodes are ignored.</param>
    public PlacementPlanner(IReadOnlyList<PlacedNode> nodes, IEnumerable<IReadOnlyList<NodeId>> partitions)
    {
        // Real rack names are never empty.
        var racks = nodes.CountBy(node => node.Rack ?? "").ToDictionary(rack => rack.Key, rack => new RackLoad(rack.Value));
        _nodes = [.. nodes.Select((node, i) => new Host(node.Node, i, racks[node.Rack ?? ""]))];
        _shared = new int[nodes.Count, nodes.Count];
        _byId = _nodes.ToDictionary(node => node.Id);
        foreach (IReadOnlyList<NodeId> replicas in partitions)
        {
            for (int i = 0; i < replicas.Count; i++)
            {
                Count(replicas[i], replicas.Take(i));
            }
        }
        _beganEmpty = _nodes.All(node => node.Replicas == 0);
    }

    /// <summary>Returns the best node for a further replica of a partition, or null if every node has one.</summary>
    public NodeId? Choose(IEnumerable<NodeId> replicas, Func<NodeId, bool>? canServe = null)
    {
        Host[] hosts = [.. Find(replicas)];
        (Host? best, (int Drawbacks, double, int, int) bestRank) = (null, (int.MaxValue, 0, 0, 0));
        // Without LINQ, because a plan for a large cluster compares millions of nodes.
        foreach (Host node in _nodes)
        {
            // A node with more replicas cannot beat one without drawbacks.
            if (!_beganEmpty && bestRank.Drawbacks == 0 && node.Replicas > best?.Replicas)
            {
                continue;
            }
            (bool isHost, bool sharesRack, int shared) = (false, false, 0);
            foreach (Host host in hosts)
            {
                (isHost, sharesRack, shared) = (
                    isHost || host == node,
                    sharesRack || host.Rack == node.Rack,
                    shared + _shared[host.Index, node.Index]
                );
            }
            (int Drawbacks, double, int, int) rank = (
                sharesRack ? 1 : 0,
                _beganEmpty ? (node.Rack.Replicas + 1.0) / node.Rack.NodeCount : 0,
                node.Replicas,
                shared
            );
            if (isHost || rank.CompareTo(bestRank) >= 0)
            {
                continue;
            }
            // Asked last, because it is the slowest rule.
            rank.Drawbacks += canServe?.Invoke(node.Id) == false ? 2 : 0;
            if (rank.CompareTo(bestRank) < 0)
            {
                (best, bestRank) = (node, rank);
            }
        }
        return best?.Id;
    }

    /// <summary>Counts a new replica of a partition that has other replicas, or with -1 a removed one, for later choices.</summary>
    public void Count(NodeId replica, IEnumerable<NodeId> others, int change = 1)
    {
        if (_byId.TryGetValue(replica, out Host? node))
        {
            node.Replicas += change;
            node.Rack.Replicas += change;
            foreach (Host other in Find(others))
            {
                _shared[other.Index, node.Index] = _shared[node.Index, other.Index] += change;
            }
        }
    }

    /// <summary>Adds and counts replicas until a partition has the replication factor. There must be enough nodes.</summary>
    public NodeId[] Fill(IEnumerable<NodeId> replicas, int factor)
    {
        List<NodeId> filled = [.. replicas];
        while (filled.Count < factor)
        {
            NodeId added = Choose(filled)!.Value;
            Count(added, filled);
            filled.Add(added);
        }
        return [.. filled];
    }

    private IEnumerable<Host> Find(IEnumerable<NodeId> ids) => ids.Where(_byId.ContainsKey).Select(id => _byId[id]);

    private sealed class RackLoad(int nodeCount)
    {
        public int NodeCount => nodeCount;

        public int Replicas { get; set; }
    }

    private sealed class Host(NodeId id, int index, RackLoad rack)
    {
        public NodeId Id => id;

        public RackLoad Rack => rack;

        public int Replicas { get; set; }

        public int Index => index;
    }
}

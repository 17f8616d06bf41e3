namespace StreamCoord.Grains.Placement;

/// <summary>
/// Chooses the node of every new replica: for new and restored topics, drained nodes and raised replication factors. Pure and
/// deterministic; not thread-safe.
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
    private readonly NodeLoad[] _nodes;
    private readonly Dictionary<NodeId, NodeLoad> _byId;
    private readonly bool _beganEmpty;

    /// <summary>Starts a plan.</summary>
    /// <param name="nodes">The nodes that may get replicas.</param>
    /// <param name="partitions">The replicas of each existing partition. Those on other nodes are ignored.</param>
    public PlacementPlanner(IReadOnlyList<PlacedNode> nodes, IEnumerable<IReadOnlyList<NodeId>> partitions)
    {
        // Real rack names are never empty.
        var racks = nodes.CountBy(node => node.Rack ?? "").ToDictionary(rack => rack.Key, rack => new RackLoad(rack.Value));
        _nodes = [.. nodes.Select(node => new NodeLoad(node.Node, racks[node.Rack ?? ""]))];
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
        NodeLoad[] hosts = [.. Find(replicas)];
        return _nodes
            .Where(node => !hosts.Contains(node))
            .MinBy(node =>
                (
                    canServe?.Invoke(node.Id) == false,
                    hosts.Any(host => host.Rack == node.Rack),
                    _beganEmpty ? (node.Rack.Replicas + 1.0) / node.Rack.NodeCount : 0,
                    node.Replicas,
                    hosts.Sum(host => node.Shared.GetValueOrDefault(host))
                )
            )
            ?.Id;
    }

    /// <summary>Counts a new replica of a partition that has other replicas, so that later choices consider it.</summary>
    public void Count(NodeId added, IEnumerable<NodeId> others)
    {
        if (_byId.TryGetValue(added, out NodeLoad? node))
        {
            node.Replicas++;
            node.Rack.Replicas++;
            foreach (NodeLoad other in Find(others))
            {
                node.Shared[other] = other.Shared[node] = node.Shared.GetValueOrDefault(other) + 1;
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

    private IEnumerable<NodeLoad> Find(IEnumerable<NodeId> ids) => ids.Where(_byId.ContainsKey).Select(id => _byId[id]);

    private sealed class RackLoad(int nodeCount)
    {
        public int NodeCount => nodeCount;

        public int Replicas { get; set; }
    }

    private sealed class NodeLoad(NodeId id, RackLoad rack)
    {
        public NodeId Id => id;

        public RackLoad Rack => rack;

        public int Replicas { get; set; }

        /// <summary>How many partitions this node has in common with each other node.</summary>
        public Dictionary<NodeLoad, int> Shared { get; } = [];
    }
}

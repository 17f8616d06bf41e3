using StreamCoord.Grains.Placement;

namespace StreamCoord.Grains.Balancing;

/// <summary>
/// Remembers since when each node has been running or away. Every silo does so, and a new controller thus need not start the wait for a
/// lost node again. Pure; not thread-safe.
/// </summary>
internal sealed class NodePresence(BalanceOptions options)
{
    /// <summary>A new cluster's first silo leads all internal partitions. Moving them costs least before clients use them.</summary>
    private const int NewClusterWaitMs = 5_000;

    private Dictionary<NodeId, (bool IsAlive, long SinceMs)> _nodes = [];

    /// <summary>Notes the nodes of the cluster and returns their states.</summary>
    public Roster See(IEnumerable<NodeId> known, IReadOnlySet<NodeId> alive, BalancePolicy policy, long nowMs, bool isNewCluster = false)
    {
        _nodes = known
            .Union(alive)
            .Union(policy.Drained.Select(id => new NodeId(id)))
            .ToDictionary(
                node => node,
                node =>
                    _nodes.TryGetValue(node, out (bool IsAlive, long) seen) && seen.IsAlive == alive.Contains(node)
                        ? seen
                        : (alive.Contains(node), nowMs)
            );
        Dictionary<NodeId, NodeState> states = _nodes.ToDictionary(
            node => node.Key,
            node =>
                policy.Maintenance.Contains(node.Key.Value) ? NodeState.Maintenance
                : !node.Value.IsAlive && nowMs - node.Value.SinceMs >= options.HealAfterMs ? NodeState.Lost
                : policy.Drained.Contains(node.Key.Value) ? NodeState.Drained
                : node.Value.IsAlive ? NodeState.Active
                : NodeState.Away
        );
        NodeId[] members = [.. states.Keys.Where(node => !policy.Drained.Contains(node.Value)).OrderBy(node => node.Value)];
        NodeId[] down = [.. members.Except(alive)];
        NodeId[] awaited = [.. down.Where(node => states[node] != NodeState.Lost)];
        int waitMs = Math.Min(options.IntervalMs, isNewCluster ? NewClusterWaitMs : int.MaxValue);
        bool isSettled = _nodes.Values.All(node => !node.IsAlive || nowMs - node.SinceMs >= waitMs);
        return new Roster(states, alive)
        {
            // So many failures are more likely a cut network than lost machines, and rebuilding could fill the remaining disks.
            Halt =
                down.Length * 100 > members.Length * options.AwayPercentMax
                    ? $"Nothing moves while over {options.AwayPercentMax}% of the brokers are down. "
                        + $"Start or drain these: {string.Join(", ", down)}."
                    : null,
            Delay =
                awaited.Length > 0 ? $"Balancing waits until these brokers return or count as lost: {string.Join(", ", awaited)}."
                : isSettled ? null
                : "A broker has just started. Balancing waits briefly for others that start with it.",
        };
    }
}

/// <summary>The nodes of the cluster at one moment. Immutable.</summary>
internal sealed record Roster(IReadOnlyDictionary<NodeId, NodeState> States, IReadOnlySet<NodeId> Alive)
{
    /// <summary>Why nothing may move, or null.</summary>
    public string? Halt { get; init; }

    /// <summary>Why only healing may move replicas, or null.</summary>
    public string? Delay { get; init; }

    public NodeId[] In(NodeState state) => [.. States.Keys.Where(node => States[node] == state).OrderBy(node => node.Value)];

    public bool IsSameAs(Roster other) =>
        (Halt, Delay) == (other.Halt, other.Delay) && Alive.SetEquals(other.Alive) && States.ToHashSet().SetEquals(other.States);
}

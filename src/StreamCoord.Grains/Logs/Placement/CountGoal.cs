namespace StreamCoord.Grains.Placement;

/// <summary>Evens out the number of replicas, or of leaders, per node. Not thread-safe; for one use.</summary>
internal sealed class CountGoal
{
    /// <summary>Nothing moves until a node is this far from the mean.</summary>
    private const double StartTolerance = 0.10;

    /// <summary>Moves then continue to this distance, so that the next new topic does not start them again.</summary>
    private const double EndTolerance = 0.05;

    private readonly Layout _layout;
    private readonly BalanceGoal _goal;
    private readonly double _mean;

    // All by the node's index: what it has, what it may give away (smallest first), and how many of those each other node has examined.
    private readonly int[] _counts;
    private readonly List<Layout.Partition>[] _offers;
    private readonly int[,] _examined;

    // By rack and giver: how many of the first offers no node in that rack may take. Otherwise each would examine them again.
    private readonly int[,] _crowding;

    private CountGoal(Layout layout, PartitionKind kind, BalanceGoal goal)
    {
        int nodeCount = layout.Active.Length;
        (_layout, _goal, _counts, _examined) = (layout, goal, new int[nodeCount], new int[nodeCount, nodeCount]);
        _crowding = new int[layout.Nodes.Count, nodeCount];
        _offers = Array.ConvertAll(layout.Active, _ => new List<Layout.Partition>());
        foreach (Layout.Partition partition in layout.Partitions.Where(partition => partition.Load.Kind == kind))
        {
            bool mayBalance = partition.MayBalance;
            foreach (Layout.Node node in partition.Replicas.AsSpan(0, goal == BalanceGoal.Leaders ? 1 : partition.Replicas.Length))
            {
                if (node.Index >= 0)
                {
                    _counts[node.Index]++;
                }
                if (mayBalance)
                {
                    _offers[node.Index].Add(partition);
                }
            }
        }
        _mean = _counts.DefaultIfEmpty().Average();
    }

    public static CountGoal OfReplicas(Layout layout, PartitionKind kind) => new(layout, kind, BalanceGoal.Replicas);

    public static CountGoal OfLeaders(Layout layout, PartitionKind kind) => new(layout, kind, BalanceGoal.Leaders);

    /// <summary>True if the nodes differ by enough to move something.</summary>
    public bool IsUneven => _counts.Length > 1 && Differ(_counts.Max(), _counts.Min(), StartTolerance);

    /// <summary>Lets the node with the fewest take from the node with the most, until no pair can or needs to.</summary>
    public void Level()
    {
        var takers = new PriorityQueue<int, (int Count, int Index)>(IsUneven ? _counts.Select((count, i) => (i, (count, i))) : []);
        while (takers.TryDequeue(out int taker, out _))
        {
            if (FindGiver(taker) is { } giver)
            {
                MoveOne(giver, taker);
                takers.Enqueue(taker, (_counts[taker], taker));
            }
        }
    }

    private bool Differ(int more, int fewer, double tolerance) =>
        more - fewer >= 2 && (more > _mean * (1 + tolerance) || fewer < _mean * (1 - tolerance));

    private int? FindGiver(int taker)
    {
        (int best, int most) = (-1, _counts[taker]);
        for (int giver = 0; giver < _counts.Length; giver++)
        {
            if (_counts[giver] > most && _examined[taker, giver] < _offers[giver].Count)
            {
                (best, most) = (giver, _counts[giver]);
            }
        }
        return Differ(most, _counts[taker], EndTolerance) ? best : null;
    }

    // Moves nothing if no further offer suits the taker.
    private void MoveOne(int giver, int taker)
    {
        (Layout.Node from, Layout.Node to) = (_layout.Active[giver], _layout.Active[taker]);
        ref int crowding = ref _crowding[to.Rack, giver];
        while (_goal == BalanceGoal.Replicas && crowding < _offers[giver].Count && _offers[giver][crowding].WouldCrowd(from, to))
        {
            crowding++;
        }
        _examined[taker, giver] = Math.Max(_examined[taker, giver], crowding);
        while (_examined[taker, giver] < _offers[giver].Count)
        {
            Layout.Partition partition = _offers[giver][_examined[taker, giver]++];
            if (TryMove(partition, from, to))
            {
                _counts[giver]--;
                _counts[taker]++;
                return;
            }
        }
    }

    private bool TryMove(Layout.Partition partition, Layout.Node from, Layout.Node to)
    {
        if (_goal == BalanceGoal.Leaders && partition.MayLead(from, to))
        {
            _layout.Lead(partition, to, _goal);
            return true;
        }
        if (_goal == BalanceGoal.Replicas && _layout.MayEvenOut(partition, from, to))
        {
            _layout.Replace(partition, from, to, _goal);
            return true;
        }
        return false;
    }
}

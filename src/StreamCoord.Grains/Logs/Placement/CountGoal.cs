namespace StreamCoord.Grains.Placement;

/// <summary>Evens out the number of replicas, or of leaders, per node. Not thread-safe; for one use.</summary>
internal sealed class CountGoal
{
    /// <summary>Nothing moves until a node is this far from the mean.</summary>
    private const double StartTolerance = 0.10;

    /// <summary>Moves then continue to this distance, so that the next new topic does not start them again.</summary>
    private const double EndTolerance = 0.05;

    /// <summary>How many offers a taker compares. Otherwise two takers that alternate would each get one of two topics.</summary>
    private const int ChoicesMax = 8;

    private readonly Layout _layout;
    private readonly BalanceGoal _goal;
    private readonly double _mean;

    // All by the node's index: what it has, what it may give away (smallest first), and how many of those each other node has examined.
    private readonly int[] _counts;
    private readonly List<Layout.Partition>[] _offers;
    private readonly int[,] _examined;

    // By topic and the node's index: what it has of that topic.
    private readonly Dictionary<(TopicId, int), int> _topicCounts = [];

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
                    Count(partition, node.Index, 1);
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
        List<Layout.Partition> offers = _offers[giver];
        ref int first = ref _examined[taker, giver];
        while (first < offers.Count && !MayMove(offers[first], from, to))
        {
            first++;
        }
        if (first == offers.Count)
        {
            return;
        }
        Layout.Partition best = offers[first];
        foreach (Layout.Partition other in offers.Skip(first + 1).Take(ChoicesMax - 1))
        {
            bool isAsCheap = _goal == BalanceGoal.Leaders || other.Load.SizeBytes == best.Load.SizeBytes;
            best = isAsCheap && SurplusOf(other) > SurplusOf(best) && MayMove(other, from, to) ? other : best;
        }
        if (_goal == BalanceGoal.Leaders)
        {
            _layout.Lead(best, to, _goal);
        }
        else
        {
            _layout.Replace(best, from, to, _goal);
        }
        Count(best, giver, -1);
        Count(best, taker, 1);

        int SurplusOf(Layout.Partition partition) =>
            _topicCounts.GetValueOrDefault((partition.Load.TopicId, giver))
            - _topicCounts.GetValueOrDefault((partition.Load.TopicId, taker));
    }

    private bool MayMove(Layout.Partition partition, Layout.Node from, Layout.Node to) =>
        _goal == BalanceGoal.Leaders ? partition.MayLead(from, to) : _layout.MayEvenOut(partition, from, to);

    private void Count(Layout.Partition partition, int node, int change)
    {
        _counts[node] += change;
        _topicCounts[(partition.Load.TopicId, node)] = _topicCounts.GetValueOrDefault((partition.Load.TopicId, node)) + change;
    }
}

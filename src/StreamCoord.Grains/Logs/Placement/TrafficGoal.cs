namespace StreamCoord.Grains.Placement;

/// <summary>
/// Evens out the bytes that nodes receive and send. A busy node trades a busy partition for a quiet one, so that the numbers of replicas
/// and leaders stay. Not thread-safe; for one use.
/// </summary>
internal sealed class TrafficGoal
{
    // The wide gap between these two keeps noise from starting moves again.
    private const double StartRatio = 1.3;
    private const double EndRatio = 1.1;

    /// <summary>No ratio is worth a move while the difference is this small.</summary>
    private const double ExcessBytesPerSecondMin = 1 << 20;

    private const int ThirdsMax = 3;

    private readonly Layout _layout;
    private readonly double _mean;

    // Both by the node's index.
    private readonly double[] _loads;
    private readonly Lazy<ILookup<int, Layout.Partition>> _smallestFirst;

    public TrafficGoal(Layout layout)
    {
        (_layout, _loads) = (layout, new double[layout.Active.Length]);
        Array.ForEach(layout.Partitions, partition => Count(partition, 1));
        _mean = _loads.DefaultIfEmpty().Average();
        _smallestFirst = new(() =>
            layout
                .Partitions.Where(partition => partition.Load.Kind == PartitionKind.Client && partition.MayBalance)
                .SelectMany(partition => partition.Replicas, (partition, node) => (partition, node))
                .ToLookup(pair => pair.node.Index, pair => pair.partition)
        );
    }

    /// <summary>What two nodes trade, the cheapest first.</summary>
    private enum Trade
    {
        Leadership,
        LeaderReplica,
        FollowerReplica,
    }

    /// <summary>The nodes with too much traffic.</summary>
    public Layout.Node[] Busy =>
        [.. _layout.Active.Where(node => _loads[node.Index] > Math.Max(_mean * StartRatio, _mean + ExcessBytesPerSecondMin))];

    public void Level()
    {
        Layout.Node[] busy = Busy;
        foreach (Trade trade in Enum.GetValues<Trade>())
        {
            foreach (Layout.Node giver in busy)
            {
                Relieve(trade, giver);
            }
        }
    }

    // What a leader sends: to consumers, and to each follower.
    private static double LeadingCost(Layout.Partition partition) =>
        partition.Load.Traffic.Out + (partition.Load.Traffic.In * (partition.Replicas.Length - 1));

    private static double CostOf(Trade trade, Layout.Partition partition) =>
        (trade == Trade.FollowerReplica ? 0 : LeadingCost(partition)) + (trade == Trade.Leadership ? 0 : partition.Load.Traffic.In);

    private bool IsWorthwhile(Layout.Node giver, Layout.Node taker) =>
        _loads[giver.Index] > _mean * EndRatio && _loads[taker.Index] < _mean;

    // If one partition alone makes a node busy, trading its small ones would gain nothing, and noise would keep it going.
    private double GainMin(Layout.Node giver) => _loads[giver.Index] / Math.Max(20, 2 * _smallestFirst.Value[giver.Index].Count());

    private void Relieve(Trade trade, Layout.Node giver)
    {
        // Not the busiest first: that would pick those whose average is too high by chance, and so relieve the node less than it seems.
        Layout.Partition[] busy = [.. _smallestFirst.Value[giver.Index].Where(each => CostOf(trade, each) >= GainMin(giver))];
        foreach (Layout.Node taker in _layout.Active.OrderBy(node => _loads[node.Index]).Where(node => IsWorthwhile(giver, node)))
        {
            Layout.Partition[] offers = Array.FindAll(busy, each => MayGive(trade, each, giver, taker));
            // The giver may be unable to take any partition of the taker. A third node can then pass one on.
            IEnumerable<Layout.Node[]> rings = FindThirds(trade, giver, taker).Select(third => new[] { giver, taker, third });
            foreach (Layout.Node[] ring in rings.Prepend([giver, taker]).TakeWhile(_ => offers.Length > 0 && IsWorthwhile(giver, taker)))
            {
                PassAround(trade, ring, offers);
            }
        }
    }

    private IEnumerable<Layout.Node> FindThirds(Trade trade, Layout.Node giver, Layout.Node taker)
    {
        IEnumerable<Layout.Node> able =
            trade == Trade.Leadership ? _smallestFirst.Value[giver.Index].Select(each => each.Leader) : _layout.Active;
        return able.Except([giver, taker]).Take(ThirdsMax);
    }

    // Each node of the ring gives a partition to the next: the first a busy one, and the others their quietest.
    private void PassAround(Trade trade, Layout.Node[] ring, Layout.Partition[] offers)
    {
        Queue<Layout.Partition>[] quiet =
        [
            .. Enumerable
                .Range(1, ring.Length - 1)
                .Select(i => new Queue<Layout.Partition>(OffersOf(i).OrderBy(each => CostOf(trade, each)))),
        ];
        foreach (
            Layout.Partition given in offers
                .Where(each => MayPass(each, 0))
                .TakeWhile(_ => quiet.All(queue => queue.Count > 0) && IsWorthwhile(ring[0], ring[1]))
        )
        {
            Layout.Partition[] passed = [given, .. quiet.Select(queue => queue.Peek())];
            if (Helps(ring, [.. passed.Select(each => CostOf(trade, each))]))
            {
                Array.ForEach(quiet, queue => queue.Dequeue());
                // Earlier trades may have filled a disk.
                if (passed.Select(MayPass).All(isAllowed => isAllowed))
                {
                    for (int i = 0; i < ring.Length; i++)
                    {
                        Give(trade, passed[i], ring[i], ring[(i + 1) % ring.Length]);
                    }
                }
            }
        }

        IEnumerable<Layout.Partition> OffersOf(int place) => _smallestFirst.Value[ring[place].Index].Where(each => MayPass(each, place));

        bool MayPass(Layout.Partition partition, int place) => MayGive(trade, partition, ring[place], ring[(place + 1) % ring.Length]);
    }

    // Every trade lowers the sum of the squared loads, so trading ends.
    private bool Helps(Layout.Node[] ring, double[] costs)
    {
        double[] before = [.. ring.Select(node => _loads[node.Index])];
        double[] after = [.. before.Select((load, i) => load - costs[i] + costs[(i + ring.Length - 1) % ring.Length])];
        double gain = before[0] - after[0];
        return gain >= Math.Max(GainMin(ring[0]), costs[^1])
            && after[1] <= before[0] - (gain / 2)
            && after.Sum(load => load * load) < before.Sum(load => load * load);
    }

    private bool MayGive(Trade trade, Layout.Partition partition, Layout.Node from, Layout.Node to) =>
        trade == Trade.Leadership
            ? partition.MayLead(from, to)
            : partition.Leader == from == (trade == Trade.LeaderReplica) && _layout.MayReplace(partition, from, to);

    private void Give(Trade trade, Layout.Partition partition, Layout.Node from, Layout.Node to)
    {
        Count(partition, -1);
        if (trade == Trade.Leadership)
        {
            _layout.Lead(partition, to, BalanceGoal.Traffic);
        }
        else
        {
            _layout.Replace(partition, from, to, BalanceGoal.Traffic);
        }
        Count(partition, 1);
    }

    private void Count(Layout.Partition partition, int sign)
    {
        foreach (Layout.Node node in partition.Replicas)
        {
            if (node.Index >= 0)
            {
                _loads[node.Index] += sign * CostOf(node == partition.Leader ? Trade.LeaderReplica : Trade.FollowerReplica, partition);
            }
        }
    }
}

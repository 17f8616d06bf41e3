namespace StreamCoord.Grains.Placement;

/// <summary>Orders each partition's replicas so that leadership is balanced, both normally and after a node fails. Pure.</summary>
internal static class LeaderOrder
{
    /// <summary>
    /// Puts each partition's preferred leader first and its failover successor second. Afterwards, no chain of leader swaps can narrow the
    /// gap between two nodes.
    /// </summary>
    /// <param name="replicas">The replicas of each partition.</param>
    /// <param name="candidates">The nodes of all those replicas. Earlier nodes win ties.</param>
    public static NodeId[][] Level(IEnumerable<NodeId[]> replicas, IEnumerable<NodeId> candidates)
    {
        // The steps below identify a node by its index in this list.
        List<NodeId> nodes = [.. candidates];
        int[][] partitions = [.. replicas.Select(partition => Array.ConvertAll(partition, nodes.IndexOf))];
        int nodeCount = nodes.Count;
        int[] led = Begin(partitions, nodeCount);
        foreach (int place in Enumerable.Range(0, nodeCount))
        {
            while (FindExchange(partitions, led, place) is { } exchange)
            {
                Carry(exchange, led);
            }
        }
        OrderHeirs(partitions, nodeCount);
        return Array.ConvertAll(partitions, partition => Array.ConvertAll(partition, place => nodes[place]));
    }

    // Greedy pass: picks the replica that leads the fewest partitions. Ties go to the least used leader-successor pair.
    private static int[] Begin(int[][] partitions, int nodeCount)
    {
        int[] led = new int[nodeCount];
        int[,] follows = new int[nodeCount, nodeCount];
        foreach (int[] partition in partitions)
        {
            (int leader, int heir) = partition
                .SelectMany(leader =>
                    partition.Where(heir => heir != leader || partition.Length == 1).Select(heir => (Leader: leader, Heir: heir))
                )
                .MinBy(pair => (led[pair.Leader], follows[pair.Leader, pair.Heir]));
            Lead(partition, leader);
            led[leader]++;
            follows[leader, heir]++;
        }
        return led;
    }

    // Breadth-first search for a chain of leader swaps from an overloaded node to one that leads at least two fewer partitions.
    private static List<(int[] Partition, int Heir)>? FindExchange(int[][] partitions, int[] led, int from)
    {
        Dictionary<int, (int[] Partition, int Before)> reached = [];
        ILookup<int, int[]> byLeader = partitions.ToLookup(partition => partition[0]);
        Queue<int> next = new([from]);
        while (next.TryDequeue(out int place))
        {
            if (led[place] <= led[from] - 2)
            {
                return Trace(reached, from, place);
            }
            foreach (int[] partition in byLeader[place])
            {
                foreach (int heir in partition.Where(heir => heir != from && reached.TryAdd(heir, (partition, place))))
                {
                    next.Enqueue(heir);
                }
            }
        }
        return null;
    }

    private static List<(int[] Partition, int Heir)> Trace(Dictionary<int, (int[] Partition, int Before)> reached, int from, int to)
    {
        List<(int[], int)> exchange = [];
        for (int place = to; place != from; place = reached[place].Before)
        {
            exchange.Add((reached[place].Partition, place));
        }
        return exchange;
    }

    private static void Carry(List<(int[] Partition, int Heir)> exchange, int[] led)
    {
        foreach ((int[] partition, int heir) in exchange)
        {
            led[partition[0]]--;
            led[heir]++;
            Lead(partition, heir);
        }
    }

    private static void OrderHeirs(int[][] partitions, int nodeCount)
    {
        int[,] follows = new int[nodeCount, nodeCount];
        foreach (int[] partition in partitions.Where(partition => partition.Length > 1))
        {
            int leader = partition[0];
            int[] heirs = [.. partition.Skip(1).OrderBy(heir => follows[leader, heir])];
            heirs.CopyTo(partition, 1);
            follows[leader, heirs[0]]++;
        }
    }

    private static void Lead(int[] partition, int place)
    {
        int at = Array.IndexOf(partition, place);
        (partition[0], partition[at]) = (partition[at], partition[0]);
    }
}

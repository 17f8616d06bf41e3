namespace StreamCoord.Grains.Placement;

/// <summary>The cluster as a plan has changed it so far, and the rules that every change must keep. Not thread-safe.</summary>
internal sealed class Layout
{
    /// <summary>A disk is filled only to this far below its limit, so that it does not soon give the same replicas away again.</summary>
    private const int DiskMarginPercent = 5;

    /// <summary>Disks whose usage differs by at most so many percentage points count as equally full.</summary>
    private const int EqualPercentMax = 1;

    private readonly List<(Partition Partition, BalanceGoal Goal, Node Cause)> _changed = [];

    public Layout(ClusterLoad cluster, int diskPercentMax)
    {
        DiskPercentMax = diskPercentMax;
        List<string?> racks = [.. cluster.Nodes.Select(node => node.Rack).Distinct()];
        Node[] nodes = [.. cluster.Nodes.OrderBy(node => node.Id.Value).Select(node => new Node(node, racks.IndexOf(node.Rack)))];
        Nodes = nodes.ToDictionary(node => node.Id);
        Active = [.. nodes.Where(node => node.State == NodeState.Active)];
        for (int i = 0; i < Active.Length; i++)
        {
            Active[i].Index = i;
        }
        RackCount = Active.DistinctBy(node => node.Rack).Count();
        // Among equal sizes, topics take turns, so that each of them spreads.
        Partitions =
        [
            .. cluster
                .Partitions.OrderBy(load => load.SizeBytes)
                .ThenBy(load => load.Partition)
                .Select(load => new Partition(load, [.. load.Replicas.Select(id => Nodes[id])])),
        ];
    }

    public IReadOnlyDictionary<NodeId, Node> Nodes { get; }

    /// <summary>The nodes that may take replicas.</summary>
    public Node[] Active { get; }

    /// <summary>The smallest first, because they are the cheapest to move.</summary>
    public Partition[] Partitions { get; }

    public int RackCount { get; }

    public int DiskPercentMax { get; }

    /// <summary>How full balancing may make a disk.</summary>
    public int FillPercent => DiskPercentMax - DiskMarginPercent;

    /// <summary>How full healing may make a disk. A missing replica is worse than an uneven disk.</summary>
    public int HealPercent => (DiskPercentMax + 100) / 2;

    public int ChangeCount { get; private set; }

    /// <summary>One move for each partition that differs from the input, however many steps led there.</summary>
    public IEnumerable<PlannedMove> Moves =>
        _changed
            .Select(each => new PlannedMove(
                each.Partition.Load,
                Array.ConvertAll(each.Partition.Replicas, node => node.Id),
                each.Goal,
                each.Cause.Id
            ))
            .Where(move => !move.Target.SequenceEqual(move.Partition.Replicas));

    /// <summary>True if moving a replica crowds no rack, fills no disk, and keeps the leader in its racks.</summary>
    public bool MayReplace(Partition partition, Node from, Node to) =>
        to.Fits(partition.Load.SizeBytes, FillPercent) && MayPlace(partition, from, to);

    /// <summary>
    /// Like <see cref="MayReplace"/>, but also to a disk that is fuller than balancing may make it, if the giver's is as full. Otherwise a
    /// new silo would get nothing where other files take most of each disk, as when silos share one.
    /// </summary>
    public bool MayEvenOut(Partition partition, Node from, Node to) =>
        (to.Fits(partition.Load.SizeBytes, FillPercent) || FitsAsWell(partition.Load.SizeBytes, from, to)) && MayPlace(partition, from, to);

    /// <summary>Moves a replica. The new one takes the old one's place in the order.</summary>
    public void Replace(Partition partition, Node from, Node to, BalanceGoal goal)
    {
        Note(partition, goal, from);
        partition.Replicas[Array.IndexOf(partition.Replicas, from)] = to;
        from.UsedBytes -= partition.Load.SizeBytes;
        to.UsedBytes += partition.Load.SizeBytes;
    }

    /// <summary>Adds a replica at the end of the order.</summary>
    public void Add(Partition partition, Node to, BalanceGoal goal)
    {
        Note(partition, goal, to);
        partition.Add(to);
        to.UsedBytes += partition.Load.SizeBytes;
    }

    /// <summary>Makes a replica the preferred leader, so that later elections keep it.</summary>
    public void Lead(Partition partition, Node leader, BalanceGoal goal)
    {
        Note(partition, goal, partition.Leader);
        partition.Replicas[Array.IndexOf(partition.Replicas, leader)] = partition.Leader;
        partition.Replicas[0] = leader;
    }

    private static bool MayPlace(Partition partition, Node from, Node to) =>
        !partition.WouldCrowd(from, to)
        && partition.Has(from)
        && !partition.Has(to)
        && (partition.Leader != from || partition.MayPassTo(to));

    // A disk that is within its limit stays there, or it would give the replica away again.
    private bool FitsAsWell(long sizeBytes, Node from, Node to) =>
        to.Fits(sizeBytes, to.Fits(0, DiskPercentMax) || from.Fits(0, DiskPercentMax) ? DiskPercentMax : HealPercent)
        && to.PercentWith(sizeBytes) <= from.PercentWith(-sizeBytes) + EqualPercentMax;

    private void Note(Partition partition, BalanceGoal goal, Node cause)
    {
        ChangeCount++;
        if (!partition.IsChanged)
        {
            partition.IsChanged = true;
            _changed.Add((partition, goal, cause));
        }
    }

    internal sealed class Node(NodeLoad load, int rack)
    {
        public NodeId Id => load.Id;

        public NodeState State { get; } = load.State;

        public bool IsLeaving => State is NodeState.Lost or NodeState.Drained;

        public int Rack => rack;

        public string? RackName => load.Rack;

        /// <summary>Its place in <see cref="Active"/>, or -1.</summary>
        public int Index { get; set; } = -1;

        public long UsedBytes { get; set; } = load.DiskUsedBytes;

        public double PercentWith(long sizeBytes) => 100.0 * (UsedBytes + sizeBytes) / load.DiskTotalBytes;

        public bool Fits(long sizeBytes, int percent) => UsedBytes + sizeBytes <= load.DiskTotalBytes / 100 * percent;
    }

    internal sealed class Partition(PartitionLoad load, Node[] replicas)
    {
        public PartitionLoad Load => load;

        public Node[] Replicas => replicas;

        public Node Leader => replicas[0];

        public bool IsChanged { get; set; }

        public bool MayBalance => load.IsOnline && !load.IsFixed && Array.TrueForAll(replicas, node => node.Index >= 0);

        public bool LacksReplicas => replicas.Length < load.ReplicasMin && MayBalance;

        public int RackCount
        {
            get
            {
                double racks = 0;
                foreach (Node node in replicas)
                {
                    racks += 1.0 / CountIn(node.Rack);
                }
                return (int)Math.Round(racks);
            }
        }

        public void Add(Node node) => replicas = [.. replicas, node];

        public bool Has(Node node) => Array.IndexOf(replicas, node) >= 0;

        public int CountIn(int rack)
        {
            int count = 0;
            foreach (Node node in replicas)
            {
                count += node.Rack == rack ? 1 : 0;
            }
            return count;
        }

        public bool WouldCrowd(Node from, Node to) => from.Rack != to.Rack && CountIn(to.Rack) >= CountIn(from.Rack);

        public bool Prefers(Node node) => load.LeaderRacks.Count == 0 || load.LeaderRacks.Contains(node.RackName);

        /// <summary>False if leadership would leave the racks that the topic prefers.</summary>
        public bool MayPassTo(Node node) => Prefers(node) || !Prefers(Leader);

        public bool MayLead(Node from, Node to) => Leader == from && Has(to) && MayPassTo(to);
    }
}

using StreamCoord.Grains.Placement;

namespace StreamCoord.Grains.Tests.Balancing;

/// <summary>A cluster in memory, in which moves complete at once. Its partitions belong to one topic, and node ids start at 0.</summary>
internal sealed class SimulatedCluster
{
    public const long DiskBytes = 1_000_000_000_000;

    public static readonly TopicId Topic = TopicId.NewId();

    public List<NodeLoad> Nodes { get; } = [];

    public List<PartitionLoad> Partitions { get; } = [];

    public SimulatedCluster AddNodes(int count, int racks = 1)
    {
        Nodes.AddRange(
            Enumerable
                .Range(Nodes.Count, count)
                .Select(id => new NodeLoad(new NodeId(id), NodeState.Active, $"r{id % racks}", 0, DiskBytes))
        );
        return this;
    }

    /// <summary>Places partitions on consecutive nodes, in turn.</summary>
    public SimulatedCluster AddPartitions(int count, int factor = 3, Func<PartitionLoad, PartitionLoad>? change = null)
    {
        foreach (int i in Enumerable.Range(Partitions.Count, count))
        {
            var partition = new PartitionLoad(Topic, i, [.. Enumerable.Range(i, factor).Select(n => new NodeId(n % Nodes.Count))])
            {
                SizeBytes = 10_000_000,
            };
            Partitions.Add(change?.Invoke(partition) ?? partition);
        }
        return this;
    }

    public void Set(int node, NodeState state) => Nodes[node] = Nodes[node] with { State = state };

    public long[] SumByNode(Func<PartitionLoad, NodeId, long> value)
    {
        long[] sums = new long[Nodes.Count];
        foreach (PartitionLoad partition in Partitions)
        {
            foreach (NodeId node in partition.Replicas)
            {
                sums[node.Value] += value(partition, node);
            }
        }
        return sums;
    }

    public long[] Replicas => SumByNode((_, _) => 1);

    public long[] Leaders => SumByNode((partition, node) => partition.Replicas[0] == node ? 1 : 0);

    public long[] UsedBytes => SumByNode((partition, _) => partition.SizeBytes);

    public ClusterLoad Load => new([.. Nodes.Zip(UsedBytes, (node, used) => node with { DiskUsedBytes = used })], [.. Partitions]);

    public int RacksOf(IEnumerable<NodeId> replicas) => replicas.DistinctBy(node => Nodes[node.Value].Rack).Count();

    /// <summary>Plans, and carries the plan out.</summary>
    public MovePlan Balance(bool balances = true)
    {
        MovePlan plan = BalancePlanner.Plan(Load, diskPercentMax: 80, balances);
        foreach (PlannedMove move in plan.Moves)
        {
            Partitions[move.Partition.Partition] = move.Partition with { Replicas = move.Target };
        }
        return plan;
    }
}

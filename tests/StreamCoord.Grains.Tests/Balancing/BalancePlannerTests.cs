using StreamCoord.Grains.Placement;
using StreamCoord.TestSupport;

namespace StreamCoord.Grains.Tests.Balancing;

public sealed class BalancePlannerTests
{
    private const int Megabyte = 1_000_000;

    [Theory]
    [InlineData(3, 5, 1, 300)]
    [InlineData(3, 6, 3, 300)]
    [InlineData(60, 100, 5, 100_000)]
    public void NewNodes_GetTheirShare_WithFewBytesMoved(int before, int after, int racks, int partitions)
    {
        SimulatedCluster cluster = new SimulatedCluster().AddNodes(before, racks).AddPartitions(partitions).AddNodes(after - before, racks);

        MovePlan plan = cluster.Balance();

        AssertEven(cluster.Replicas);
        AssertEven(cluster.Leaders);
        // No plan within 10% of even can give the new nodes less.
        double leastBytes = 0.9 * cluster.UsedBytes.Average() * (after - before);
        Assert.InRange(plan.Moves.Sum(move => move.SizeBytes), leastBytes, 1.1 * leastBytes);
        Assert.Empty(plan.Unmet);
        Assert.Empty(cluster.Balance().Moves);
    }

    [Fact]
    public void InternalPartitions_DoNotCountAsAShareOfTheOthers()
    {
        SimulatedCluster cluster = new SimulatedCluster().AddNodes(3).AddPartitions(8);
        cluster.AddPartitions(100, change: each => each with { Kind = PartitionKind.Internal, SizeBytes = 0 }).AddNodes(1).Balance();

        AssertEven(cluster.UsedBytes);
        AssertEven(cluster.Replicas);
    }

    [Theory]
    [InlineData(nameof(NodeState.Lost), 0)]
    [InlineData(nameof(NodeState.Drained), 0)]
    [InlineData(nameof(NodeState.Away), 30)]
    [InlineData(nameof(NodeState.Maintenance), 30)]
    public void OnlyLostAndDrainedNodes_LoseTheirReplicas_EvenExplicitOnes(string state, int left)
    {
        SimulatedCluster cluster = new SimulatedCluster()
            .AddNodes(6, racks: 3)
            .AddPartitions(60, change: each => each with { IsFixed = true });
        cluster.Set(0, Enum.Parse<NodeState>(state));

        Assert.Equal(30 - left, cluster.Balance(balances: false).Moves.Count);

        Assert.Equal(left, cluster.Replicas[0]);
        Assert.All(cluster.Partitions, partition => Assert.Equal(3, cluster.RacksOf(partition.Replicas)));
    }

    [Fact]
    public void TheTree_SpreadsOverRacks()
    {
        SimulatedCluster cluster = new SimulatedCluster()
            .AddNodes(3)
            .AddPartitions(1, change: each => each with { Kind = PartitionKind.Tree })
            .AddNodes(3, racks: 3);

        Assert.Equal(3, cluster.RacksOf(Assert.Single(cluster.Balance().Moves).Target));
        Assert.Empty(cluster.Balance().Moves);
    }

    [Fact]
    public void PartitionsThatLackReplicas_GetThemWhereThereIsRoom_UnlessAUserHasAssignedThem()
    {
        SimulatedCluster cluster = new SimulatedCluster()
            .AddNodes(3)
            .AddPartitions(4, change: each => each with { Replicas = [new(0)], ReplicasMin = 3 });
        cluster.Partitions[1] = cluster.Partitions[1] with { ReplicasMin = 0 };
        cluster.Partitions[2] = cluster.Partitions[2] with { IsFixed = true };
        cluster.Partitions[3] = cluster.Partitions[3] with { SizeBytes = cluster.Nodes[0].DiskTotalBytes / 100 * 95 };

        MovePlan plan = cluster.Balance();

        Assert.Equal([3, 1, 1, 1], cluster.Partitions.Select(each => each.Replicas.Count));
        Assert.Contains(plan.Unmet, goal => goal.StartsWith("Partitions lack replicas", StringComparison.Ordinal));
    }

    [Fact]
    public void InternalPartitions_GetFiveReplicasOnRequest_AndAtMostTwoInEachOfThreeRacks()
    {
        SimulatedCluster cluster = new SimulatedCluster()
            .AddNodes(3)
            .AddPartitions(50, change: each => each with { Kind = PartitionKind.Internal, ReplicasMin = 5 })
            .AddPartitions(1)
            .AddNodes(6, racks: 3);

        Assert.Empty(cluster.Balance().Unmet);

        Assert.All(cluster.Partitions[..50], each =>
            Assert.Equal([1, 2, 2], each.Replicas.CountBy(node => cluster.Nodes[node.Value].Rack!).Select(rack => rack.Value).Order())
        );
        Assert.Equal(3, cluster.Partitions[50].Replicas.Count);
        Assert.Empty(cluster.Balance().Moves);
    }

    [Fact]
    public void AFullDisk_GivesAwayNoMoreThanItMust_AndIsNotRefilled()
    {
        SimulatedCluster cluster = new SimulatedCluster().AddNodes(4).AddPartitions(120);
        cluster.Nodes[0] = cluster.Nodes[0] with { DiskTotalBytes = 1_000 * Megabyte };

        Assert.Equal(150 * Megabyte, cluster.Balance().Moves.Sum(move => move.SizeBytes));

        Assert.Equal(750 * Megabyte, cluster.UsedBytes[0]);
        Assert.Empty(cluster.Balance().Moves);
    }

    [Theory]
    [InlineData(78, 78, 18)]
    [InlineData(85, 85, 18)]
    [InlineData(91, 91, 0)]
    [InlineData(50, 78, 0)]
    public void ANewNode_TakesItsShare_IfOtherFilesFillItsDiskNoMoreThanTheOthers(int oldPercent, int newPercent, int replicas)
    {
        ClusterLoad load = new SimulatedCluster().AddNodes(3).AddPartitions(24).AddNodes(1).Load;
        NodeLoad[] nodes =
        [
            .. load.Nodes.Select(node =>
                node with
                {
                    DiskUsedBytes = node.DiskTotalBytes / 100 * (node.Id.Value == 3 ? newPercent : oldPercent),
                }
            ),
        ];

        MovePlan plan = BalancePlanner.Plan(load with { Nodes = nodes }, diskPercentMax: 80, balances: true);

        Assert.Equal(replicas, plan.Moves.Count(move => move.Target.Contains(new NodeId(3))));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    public void TheLeadersOfEachTopic_Spread_IfOneNodeHasAll(int topicCount)
    {
        ClusterLoad load = new SimulatedCluster().AddNodes(3).Load;
        NodeId[] nodes = [.. load.Nodes.Select(node => node.Id)];
        PartitionLoad[] partitions =
        [
            .. from topic in Enumerable.Range(0, topicCount).Select(_ => TopicId.NewId())
            from partition in Enumerable.Range(0, 50)
            select new PartitionLoad(topic, partition, nodes),
        ];

        MovePlan plan = BalancePlanner.Plan(load with { Partitions = partitions }, diskPercentMax: 80, balances: true);

        int[] taken = [.. plan.Moves.CountBy(move => (move.Partition.TopicId, move.Target[0])).Select(each => each.Value)];
        Assert.Equal(2 * topicCount, taken.Length);
        Assert.All(taken, count => Assert.InRange(count, 15, 18));
    }

    [Fact]
    public void Leaders_GoToTheirPreferredRack_AndSpreadWithinIt()
    {
        SimulatedCluster cluster = new SimulatedCluster()
            .AddNodes(8, racks: 4)
            .AddPartitions(80, change: each => each with { LeaderRacks = ["r1"] });

        cluster.Balance();

        Assert.Equal([0, 40, 0, 0, 0, 40, 0, 0], cluster.Leaders);
    }

    [Fact]
    public void GoalsThatCannotBeMet_AreExplained_AndMoveNothing()
    {
        AssertUnmet("only 2 racks", new SimulatedCluster().AddNodes(4, racks: 2).AddPartitions(12));
        AssertUnmet(
            "preferred racks",
            new SimulatedCluster().AddNodes(3).AddPartitions(3, change: each => each with { LeaderRacks = ["x"] })
        );
        AssertUnmet(
            "explicit assignments",
            new SimulatedCluster().AddNodes(3).AddPartitions(9, change: each => each with { IsFixed = true }).AddNodes(1)
        );
        SimulatedCluster full = new SimulatedCluster()
            .AddNodes(4)
            .AddPartitions(4, change: each => each with { SizeBytes = SimulatedCluster.DiskBytes * 28 / 100 });
        AssertUnmet("over 80% full", full);
        full.Set(0, NodeState.Lost);
        AssertUnmet("over 90% full", full);
        SimulatedCluster small = new SimulatedCluster()
            .AddNodes(3)
            .AddPartitions(3)
            .AddPartitions(1, 1, each => each with { IsOnline = false });
        small.Set(0, NodeState.Lost);
        AssertUnmet("Add a silo. Partitions affected: 3.", small);
        AssertUnmet("no in-sync replica is running", small);

        static void AssertUnmet(string text, SimulatedCluster cluster)
        {
            MovePlan plan = cluster.Balance();
            Assert.Empty(plan.Moves);
            Assert.Contains(plan.Unmet, sentence => sentence.Contains(text, StringComparison.Ordinal));
        }
    }

    [Fact]
    public void AnyCluster_ReachesAFixedPoint_AndKeepsTheRules()
    {
        ForSeeds(1_000, random =>
        {
            SimulatedCluster cluster = CreateRandom(random);
            long[] usedBefore = cluster.UsedBytes;

            foreach ((PartitionLoad before, IReadOnlyList<NodeId> after, _, _) in cluster.Balance().Moves)
            {
                NodeId[] staying = [.. before.Replicas.Where(node => StateOf(node) is not (NodeState.Lost or NodeState.Drained))];
                Assert.Equal(before.Replicas.Count, after.Distinct().Count());
                Assert.All(after.Except(before.Replicas), node => Assert.Equal(NodeState.Active, StateOf(node)));
                Assert.Empty(staying.Where(node => before.IsFixed || StateOf(node) != NodeState.Active).Except(after));
                Assert.True(cluster.RacksOf(after) >= cluster.RacksOf(staying));
            }
            Assert.All(cluster.UsedBytes, (used, node) =>
                Assert.True(used <= Math.Max(usedBefore[node], 0.9 * cluster.Nodes[node].DiskTotalBytes))
            );
            Assert.Empty(cluster.Balance().Moves);

            NodeState StateOf(NodeId node) => cluster.Nodes[node.Value].State;
        });
    }

    [Theory, RunsIn(TestTier.Soak)]
    [InlineData(1, 1)]
    [InlineData(3, 1)]
    [InlineData(1, 8)]
    [InlineData(3, 8)]
    public void NoisyTraffic_MovesNothingForAnHour_OnceALastingSkewIsEvenedOut(int factor, int skew)
    {
        ForSeeds(25, random => SimulateTraffic(random, factor, skew));
    }

    // A failure shows its seed.
    private static void ForSeeds(int count, Action<Random> test)
    {
        int first = TestSeed.Next();
        Assert.All(Enumerable.Range(0, count).Select(i => unchecked(first + i)), seed => test(new Random(seed)));
    }

    private static void SimulateTraffic(Random random, int factor, int skew)
    {
        SimulatedCluster cluster = new SimulatedCluster().AddNodes(5).AddPartitions(300, factor);
        // Node 0 starts as the leader of every fifth partition.
        long[] rates = [.. Enumerable.Range(0, 300).Select(i => (long)Megabyte * (i % 5 == 0 ? skew : 1))];
        long[] totals = new long[rates.Length];
        var history = new TrafficHistory(windowMs: 900_000);
        int minute = 0;

        Assert.Equal(0, Run(minutes: 15));
        Assert.Equal(skew > 1, Run(minutes: 15) > 0);
        Assert.Equal(0, Run(minutes: 60));

        long[] loads = cluster.SumByNode(
            (partition, node) => rates[partition.Partition] * (partition.Replicas[0] == node ? factor + 1 : 1)
        );
        Assert.InRange(loads.Max() / loads.Average(), 1, 1.3);
        AssertEven(cluster.Replicas);
        AssertEven(cluster.Leaders);

        // Each minute, each partition has between none and twice its usual traffic.
        int Run(int minutes) =>
            Enumerable
                .Range(0, minutes)
                .Sum(_ =>
                {
                    totals = [.. totals.Zip(rates, (total, rate) => total + random.NextInt64(2 * 60 * rate))];
                    history.Add(
                        minute++ * 60_000L,
                        cluster.Partitions.Select((each, i) => new TrafficCount(each.TopicId, i, each.Replicas[0], totals[i], totals[i]))
                    );
                    for (int i = 0; i < rates.Length; i++)
                    {
                        cluster.Partitions[i] = cluster.Partitions[i] with { Traffic = history.Of(SimulatedCluster.Topic, i) };
                    }
                    return cluster.Balance().Moves.Count;
                });
    }

    private static void AssertEven(long[] counts) => Assert.All(counts, count => Assert.InRange(count / counts.Average(), 0.9, 1.1));

    private static SimulatedCluster CreateRandom(Random random)
    {
        int racks = random.Next(1, 5);
        SimulatedCluster cluster = new SimulatedCluster().AddNodes(random.Next(3, 8), random.Next(1, racks + 1));
        for (int topic = random.Next(6); topic >= 0; topic--)
        {
            (PartitionKind kind, bool isFixed) = ((PartitionKind)(random.Next(4) / 3), random.Next(6) == 0);
            string[] preferred = random.Next(4) == 0 ? [$"r{random.Next(4)}"] : [];
            cluster.AddPartitions(random.Next(1, 40), random.Next(1, 4), each =>
                each with
                {
                    Kind = kind,
                    IsFixed = isFixed,
                    LeaderRacks = preferred,
                    SizeBytes = Skewed(),
                    Traffic = new Traffic(Skewed(), Skewed()),
                }
            );
            cluster.AddNodes(random.Next(3), racks);
        }
        long fullest = cluster.UsedBytes.Max() + Megabyte;
        for (int node = 0; node < cluster.Nodes.Count; node++)
        {
            NodeState state = random.Next(4) == 0 ? (NodeState)random.Next(5) : NodeState.Active;
            cluster.Nodes[node] = cluster.Nodes[node] with { State = state, DiskTotalBytes = random.NextInt64(fullest / 2, 2 * fullest) };
        }
        return cluster;

        long Skewed() => (long)(Math.Pow(random.NextDouble(), 6) * 100 * Megabyte);
    }
}

using System.Diagnostics;
using StreamCoord.Grains.Placement;
using StreamCoord.Grains.Tests.Balancing;

namespace StreamCoord.Benchmarks.Cluster;

/// <summary>Times the balancer's planner for 100 silos and 100,000 partitions of random sizes, with three replicas each.</summary>
internal static class PlanLoad
{
    public static void Run()
    {
        Report("60 silos grow to 100", Create(60, racks: 5).AddNodes(40, racks: 5));
        Report("nothing to do", Create(100, racks: 5));
        SimulatedCluster damaged = Create(100, racks: 5);
        damaged.Set(0, NodeState.Lost);
        Report("one silo is lost", damaged);
        Report(
            "ten silos lead the busy partitions",
            new SimulatedCluster()
                .AddNodes(100, racks: 5)
                .AddPartitions(100_000, change: each =>
                    each with
                    {
                        Traffic = each.Partition % 10 == 0 ? new(80_000, 80_000) : new(10_000, 10_000),
                    }
                )
        );
        Report("40 silos in one rack get 60 in three", Create(40, racks: 1).AddNodes(60, racks: 3));
    }

    private static SimulatedCluster Create(int nodes, int racks)
    {
        var random = new Random(1);
        return new SimulatedCluster()
            .AddNodes(nodes, racks)
            .AddPartitions(100_000, change: each => each with { SizeBytes = random.Next(100_000_000) });
    }

    private static void Report(string name, SimulatedCluster cluster)
    {
        var load = cluster.Load;
        for (int round = 0; round < 3; round++)
        {
            var watch = Stopwatch.StartNew();
            MovePlan plan = BalancePlanner.Plan(load, diskPercentMax: 80, balances: true);
            Console.WriteLine($"{name}: {plan.Moves.Count:N0} moves in {watch.Elapsed.TotalSeconds:N2} s");
        }
    }
}

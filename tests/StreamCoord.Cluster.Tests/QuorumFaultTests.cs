using System.Diagnostics;
using StreamCoord.Cluster.Tests.Faults;
using StreamCoord.Cluster.Tests.Load;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;

namespace StreamCoord.Cluster.Tests;

/// <summary>Tests client traffic during faults of the Raft leader, and after the loss of a majority.</summary>
[Collection(nameof(OneCluster))]
[Store(StoreKind.Quorum)]
public sealed class QuorumFaultTests(SharedCluster shared, ITestOutputHelper output)
{
    private static readonly TimeSpan FailOverLimit = TimeSpan.FromSeconds(15);

    [Fact]
    public Task CutsAtTheRaftLeader_StopWritesOnlyBriefly() => shared.RunAsync(StoreKind.Quorum, async cluster =>
        {
            if (cluster.Network is not { } network)
            {
                return;
            }
            Func<int, int, int, NetworkCut>[] cuts =
            [
                (leader, a, b) => new("Halves", [(leader, a), (a, leader), (leader, b), (b, leader)]),
                (leader, a, b) => new("The leader receives nothing", [(a, leader), (b, leader)]),
                (leader, a, _) => new("A bridge with the leader at one end", [(leader, a), (a, leader)]),
            ];
            using Traffic traffic = await Traffic.BeginAsync(cluster, "raft-cuts", TestSeed.Next());
            foreach (Func<int, int, int, NetworkCut> around in cuts)
            {
                int leader = await cluster.Quorum.FindLeaderAsync();
                int[] others = [.. cluster.Nodes.Select(node => node.Number).Except([leader])];
                NetworkCut cut = around(leader, others[0], others[1]);
                output.WriteLine($"{TimeProvider.System.GetUtcNow():HH:mm:ss.fff} {cut.What}: {string.Join(' ', cut.Ways)}");

                Func<Task> heal = await network.CutAsync(cut.Ways);
                await AwaitWritesAsync(traffic);
                await heal();
                await cluster.AwaitWholeAsync();
            }
            await traffic.AwaitProgressAsync();
            await traffic.CheckAsync();
        });

    [Fact]
    public Task RaftLeader_WithAJumpingClockAndASlowDisk_StopsWritesOnlyBriefly() => shared.RunAsync(StoreKind.Quorum, async cluster =>
        {
            using Traffic traffic = await Traffic.BeginAsync(cluster, "raft-slow", TestSeed.Next());
            ClusterNode leader = cluster.Node(await cluster.Quorum.FindLeaderAsync());
            foreach (int hours in new[] { 1, -1, 0 })
            {
                leader.SetClock(TimeSpan.FromHours(hours));
                await AwaitWritesAsync(traffic);
            }

            leader.DelayWrites(TimeSpan.FromMilliseconds(300));
            await cluster.CreateTopicAsync("on-a-slow-disk", 3);
            await AwaitWritesAsync(traffic);
            leader.DelayWrites(TimeSpan.Zero);

            await traffic.CheckAsync();
        });

    [Fact]
    public Task LostMajority_IsNamed_AndRecoveredFromTheSurvivor() => shared.RunAsync(StoreKind.Quorum, async cluster =>
        {
            using Traffic traffic = await Traffic.BeginAsync(cluster, "majority", TestSeed.Next());
            ClusterNode survivor = cluster.Node(await cluster.Quorum.FindLeaderAsync() % TestCluster.NodeCount + 1);
            var loss = new MajorityLoss(cluster, survivor);

            await loss.LoseAsync();
            await TestCluster.AwaitAnswerAsync(survivor, "/health/problems", "quorum is unreachable");
            var stopping = Stopwatch.StartNew();
            await survivor.TerminateAsync();
            RealTime.AssertUnder(TimeSpan.FromSeconds(10), stopping.Elapsed);
            await loss.RecoverAsync();

            await traffic.AwaitProgressAsync();
            await traffic.CheckAsync();
            await traffic.CheckDisksAsync();
        });

    private async Task AwaitWritesAsync(Traffic traffic)
    {
        TimeSpan down = await traffic.AwaitProgressAsync();
        output.WriteLine($"Znodes and every partition are written again after {down.TotalMilliseconds:0} ms.");
        RealTime.AssertUnder(FailOverLimit, down);
    }
}

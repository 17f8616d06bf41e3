using StreamCoord.Cluster.Tests.Load;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;

namespace StreamCoord.Cluster.Tests;

/// <summary>
/// Tests client traffic during network partitions between three silos. If the process lacks permission to partition the network, the tests
/// only report that in their output.
/// </summary>
[Collection(nameof(OneCluster))]
public sealed class CutTests(SharedCluster shared, ITestOutputHelper output)
{
    private static readonly TimeSpan FailOverLimit = TimeSpan.FromSeconds(15);

    [Fact, RunsIn(TestTier.Gate)]
    public Task ALeaderThatIsCutOffFromAllPeers_IsReplaced() =>
        shared.RunAsync(async cluster =>
        {
            if (cluster.Network is not { } network)
            {
                return;
            }
            using Traffic traffic = await Traffic.BeginAsync(cluster, "cut", TestSeed.Next());
            ClusterNode leader = await cluster.FindLeaderAsync(traffic.TopicId, 0);
            int[] others =
            [
                .. cluster.Nodes.Where(node => node != leader).Select(node => node.Number),
                ClusterNetwork.Database,
                ClusterNetwork.Clients,
            ];

            Func<Task> heal = await network.CutAsync([
                .. others.SelectMany(other => new[] { (leader.Number, other), (other, leader.Number) }),
            ]);
            TimeSpan down = await traffic.AwaitProgressAsync();
            output.WriteLine($"A leader was cut off: znodes and every partition are written again after {down.TotalMilliseconds:0} ms.");
            RealTime.AssertUnder(FailOverLimit, down);

            await heal();
            await traffic.CheckAsync();
        });
}

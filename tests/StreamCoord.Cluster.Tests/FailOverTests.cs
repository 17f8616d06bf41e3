using System.Diagnostics;
using StreamCoord.Cluster.Tests.Checking;
using StreamCoord.Cluster.Tests.Load;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;

namespace StreamCoord.Cluster.Tests;

/// <summary>Tests client traffic during a single fault in a three-silo cluster.</summary>
[Collection(nameof(OneCluster))]
public sealed class FailOverTests(SharedCluster shared, ITestOutputHelper output)
{
    private static readonly TimeSpan FailOverLimit = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan HandOverLimit = TimeSpan.FromSeconds(10);

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public Task ThreeSilos_StartedAtOnce_ServeATopicWithThreeReplicas() =>
        shared.RunAsync(async cluster =>
        {
            using Traffic traffic = await Traffic.BeginAsync(cluster, "whole", TestSeed.Next());

            await Task.Delay(TimeSpan.FromSeconds(2), Cancelled);

            await traffic.CheckAsync();
            Assert.DoesNotContain(traffic.Http.Failures, failure => !failure.Key.StartsWith("no answer", StringComparison.Ordinal));
        });

    /// <summary>The silo is also a follower of most other partitions, which it must catch up with.</summary>
    [Fact, RunsIn(TestTier.Gate)]
    public Task AKilledLeaderOfTheTree_IsReplaced_AndCatchesUp() =>
        shared.RunAsync(async cluster =>
        {
            using Traffic traffic = await Traffic.BeginAsync(cluster, "tree", TestSeed.Next());
            ClusterNode leader = await cluster.FindLeaderAsync(TestCluster.TreeTopicId, 0);
            await leader.KillAsync();

            TimeSpan down = await traffic.AwaitProgressAsync();
            output.WriteLine(
                $"Killed leader of the tree: znodes and every partition are written again after {down.TotalMilliseconds:0} ms."
            );
            RealTime.AssertUnder(FailOverLimit, down);
            // The list still includes the stopped silo, which is expected to return.
            await cluster.AwaitServerListAsync();
            leader.Start();
            await traffic.CheckAsync();
        });

    [Fact]
    public Task IdlePartitions_SendNoHeartbeats_AndStillFailOver() =>
        shared.RunAsync(async cluster =>
        {
            string topicId = await cluster.CreateTopicAsync("idle", 6);
            await AwaitLeadersAsync(except: null);
            ClusterNode leader = await cluster.FindLeaderAsync(topicId, 0);
            foreach (ClusterNode node in cluster.Nodes)
            {
                await TestCluster.AwaitAnswerAsync(node, "/metrics", @"streamcoord_replication_active\{[^}]*\} 0\b");
            }

            await leader.KillAsync();

            await AwaitLeadersAsync(except: leader);
            leader.Start();
            await cluster.AwaitWholeAsync();

            async Task AwaitLeadersAsync(ClusterNode? except)
            {
                await Poll.UntilAsync(
                    async () =>
                        !(await cluster.ReadRowsAsync()).Any(row =>
                            row.TopicId == topicId && (row.Leader < 1 || row.Leader == except?.Number)
                        ),
                    limit: FailOverLimit
                );
            }
        });

    [Fact]
    public Task APausedLeader_AcknowledgesNothingThatIsLost() =>
        shared.RunAsync(async cluster =>
        {
            using Traffic traffic = await Traffic.BeginAsync(cluster, "paused", TestSeed.Next());
            ClusterNode leader = await cluster.FindLeaderAsync(traffic.TopicId, 0);
            long since = Stopwatch.GetTimestamp();
            leader.Pause();
            await Task.Delay(TimeSpan.FromSeconds(8), Cancelled);

            leader.Resume();

            await traffic.AwaitAppendsAsync(since, "Paused leader of a partition", FailOverLimit);
            await traffic.CheckAsync();
        });

    [Fact, RunsIn(TestTier.Gate)]
    public Task ALeaderThatIsAskedToStop_HandsOver() =>
        shared.RunAsync(async cluster =>
        {
            using Traffic traffic = await Traffic.BeginAsync(cluster, "handed", TestSeed.Next());
            ClusterNode leader = await cluster.FindLeaderAsync(traffic.TopicId, 0);
            long since = Stopwatch.GetTimestamp();
            await leader.TerminateAsync();
            output.WriteLine($"The silo has ended {Stopwatch.GetElapsedTime(since).TotalMilliseconds:0} ms after SIGTERM.");

            await traffic.AwaitProgressAsync();
            for (int partition = 0; partition < Traffic.Partitions; partition++)
            {
                TimeSpan gap = traffic.Http.LongestGap(partition, since);
                output.WriteLine(
                    $"Hand-over: the longest time without an acknowledgement in partition {partition} was {gap.TotalMilliseconds:0} ms, "
                        + $"{traffic.Http.DescribeGap(partition, since)}."
                );
                RealTime.AssertUnder(HandOverLimit, gap);
            }
            output.WriteLine(cluster.FindLines(traffic.TopicId));
            leader.Start();
            await traffic.CheckAsync();
        });

    [Fact]
    public Task AWipedDirectory_IsFilledFromThePeers() =>
        shared.RunAsync(async cluster =>
        {
            using Traffic traffic = await Traffic.BeginAsync(cluster, "wiped", TestSeed.Next());
            ClusterNode leader = await cluster.FindLeaderAsync(traffic.TopicId, 0);
            await leader.KillAsync();
            leader.Wipe();
            leader.Start();
            long since = Stopwatch.GetTimestamp();

            await cluster.AwaitWholeAsync();

            output.WriteLine(
                $"A node with an empty disk is back in every in-sync set {Stopwatch.GetElapsedTime(since).TotalMilliseconds:0} ms "
                    + $"after its start."
            );
            await traffic.CheckAsync();
        });

    [Fact, RunsIn(TestTier.Gate)]
    public Task AClusterThatIsKilledAtOnce_LosesNothing_AndIsTheSameOnEveryDisk() =>
        shared.RunAsync(async cluster =>
        {
            using Traffic traffic = await Traffic.BeginAsync(cluster, "all", TestSeed.Next());
            await cluster.KillAllAsync();
            cluster.StartAll();
            long since = Stopwatch.GetTimestamp();
            await cluster.AwaitWholeAsync();
            output.WriteLine($"All silos are back {Stopwatch.GetElapsedTime(since).TotalMilliseconds:0} ms after their start.");
            await traffic.CheckAsync();

            // Each silo leads once.
            foreach (ClusterNode node in cluster.Nodes)
            {
                await node.TerminateAsync();
                await Task.WhenAll(
                    cluster
                        .Nodes.Where(other => other != node)
                        .Select(other => RecordsCheck.CheckAsync(other, traffic.Http, Traffic.Partitions))
                );
                node.Start();
                await cluster.AwaitWholeAsync();
            }
            await traffic.CheckDisksAsync();
        });
}

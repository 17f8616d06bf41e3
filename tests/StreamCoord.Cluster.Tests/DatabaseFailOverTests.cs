using System.Diagnostics;
using StreamCoord.Cluster.Tests.Load;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;

namespace StreamCoord.Cluster.Tests;

/// <summary>Tests client traffic during faults in a cluster over PostgreSQL.</summary>
[Collection(nameof(OneDatabaseCluster))]
public sealed class DatabaseFailOverTests(SharedCluster shared, ITestOutputHelper output)
{
    private static readonly TimeSpan FailOverLimit = TimeSpan.FromSeconds(15);

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public Task AKilledLeaderOfAPartition_IsReplaced() =>
        shared.RunAsync(TestCluster.SelectedStore ?? StoreKind.PostgreSql, async cluster =>
        {
            using Traffic traffic = await Traffic.BeginAsync(cluster, "killed", TestSeed.Next());
            ClusterNode leader = await cluster.FindLeaderAsync(traffic.TopicId, 0);
            long since = Stopwatch.GetTimestamp();
            await leader.KillAsync();

            await traffic.AwaitAppendsAsync(since, "Killed leader of a partition", FailOverLimit);
            leader.Start();
            await traffic.CheckAsync();
        });

    [Fact, Store(StoreKind.PostgreSql)]
    public Task WithoutItsDatabase_TheClusterKeepsServingPartitionsWithALeader() => shared.RunAsync(StoreKind.PostgreSql, async cluster =>
        {
            using Traffic traffic = await Traffic.BeginAsync(cluster, "database", TestSeed.Next());
            long since = Stopwatch.GetTimestamp();
            await cluster.Database.Server.StopAsync();
            try
            {
                for (int i = 0; i < 5; i++)
                {
                    await Task.Delay(TimeSpan.FromSeconds(1), Cancelled);
                    TimeSpan wait = await traffic.AwaitProgressAsync();
                    Assert.True(
                        wait < TimeSpan.FromSeconds(3),
                        $"After {Stopwatch.GetElapsedTime(since)} without a database writes are acknowledged after {wait} only."
                    );
                }
            }
            finally
            {
                await cluster.Database.Server.StartAgainAsync();
            }
            for (int partition = 0; partition < Traffic.Partitions; partition++)
            {
                output.WriteLine(
                    $"Without a database the longest time without an acknowledgement in partition {partition} was "
                        + $"{traffic.Http.LongestGap(partition, since).TotalMilliseconds:0} ms."
                );
            }
            await traffic.CheckAsync();
        });

    [Fact, Store(StoreKind.PostgreSql)]
    public Task RandomFaults_LoseNothingThatWasAcknowledged() =>
        ScheduleTests.RunAsync(shared, StoreKind.PostgreSql, TestSeed.Next(), schedules: 2, output);
}

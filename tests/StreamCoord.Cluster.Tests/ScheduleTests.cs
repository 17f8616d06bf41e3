using System.Globalization;
using StreamCoord.Cluster.Tests.Faults;
using StreamCoord.Cluster.Tests.Load;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;

namespace StreamCoord.Cluster.Tests;

/// <summary>
/// Runs random fault schedules, five in a row on the same topics, znodes, sessions and locks. After each, the cluster must be healthy and
/// accept writes. After the fifth, all acknowledged writes are checked. <c>STREAMCOORD_SCHEDULES</c> sets the count and
/// <c>STREAMCOORD_TEST_SEED</c> repeats a set of five. <c>tests/soak.sh</c> runs many.
/// </summary>
[Collection(nameof(OneCluster))]
public sealed class ScheduleTests(SharedCluster shared, ITestOutputHelper output)
{
    private const int SchedulesByDefault = 5;
    private const int SchedulesInTurn = 5;

    // Fewer than 20: connections that a fault has ended must not keep counting against the limit.
    private const string FewSiloConnections = @"streamcoord_limits_used\{[^}]*silo_connections[^}]*\} 1?\d\b";

    private static readonly int? Asked = int.TryParse(
        Environment.GetEnvironmentVariable("STREAMCOORD_SCHEDULES"),
        NumberStyles.None,
        CultureInfo.InvariantCulture,
        out int asked
    )
        ? asked
        : null;

    public static TheoryData<int> Seeds
    {
        get
        {
            var random = new Random(TestSeed.Next());
            int turns = ((Asked ?? SchedulesByDefault) + SchedulesInTurn - 1) / SchedulesInTurn;
            return [TestSeed.Next(), .. Enumerable.Range(1, turns - 1).Select(_ => random.Next())];
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public Task Faults_InAnyOrder_LoseNothingThatWasAcknowledged(int seed) =>
        RunAsync(shared, TestCluster.SelectedStore ?? StoreKind.Quorum, seed, SchedulesInTurn, output);

    internal static Task RunAsync(SharedCluster shared, StoreKind store, int seed, int schedules, ITestOutputHelper output) =>
        shared.RunAsync(store, async cluster =>
        {
            using Traffic traffic = await Traffic.BeginAsync(cluster, $"schedule-{seed}", seed);
            using TieredTraffic tiered = await TieredTraffic.BeginAsync(cluster, $"schedule-{seed}-tiered", seed);
            using var users = new ZNodeUsers(cluster, $"/schedule-{seed}-users", seed);
            await using var disks = new SmallDisks(cluster);
            await cluster.SetBalancingAsync(isOn: true);
            var logs = new LogWatch(cluster);
            var random = new Random(seed);
            for (int i = 0; i < schedules; i++)
            {
                var schedule = new Schedule(cluster, disks, traffic, tiered, random.Next());
                await RunAsync(schedule, output);
                await cluster.AwaitWholeAsync();
                Task progress = traffic.AwaitProgressAsync();
                await schedule.RestoreRightsAsync(progress);
                await progress;
            }
            await cluster.SetBalancingAsync(isOn: false);
            await Task.WhenAll(traffic.CheckAsync(), tiered.CheckAsync());
            output.WriteLine(await users.CheckAsync());
            Assert.DoesNotContain("lacks committed records", logs.Text, StringComparison.Ordinal);
            Assert.DoesNotContain("Too many silo connections", logs.Text, StringComparison.Ordinal);
            await Task.WhenAll(cluster.Nodes.Select(node => TestCluster.AwaitAnswerAsync(node, "/metrics", FewSiloConnections)));
            await traffic.CheckDisksAsync();
            await disks.MoveBackAsync();
        });

    private static async Task RunAsync(Schedule schedule, ITestOutputHelper output)
    {
        try
        {
            await schedule.RunAsync();
        }
        finally
        {
            output.WriteLine(schedule.Describe());
        }
    }
}

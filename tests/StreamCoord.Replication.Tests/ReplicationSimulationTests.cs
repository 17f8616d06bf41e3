using System.Globalization;
using StreamCoord.Replication.Tests.Simulation;
using StreamCoord.TestSupport;

namespace StreamCoord.Replication.Tests;

/// <summary>
/// Runs thousands of fault schedules: crashes with and without loss of unflushed data, paused processes, partitioned and lossy networks, a
/// slow leadership table, replaced and rolled-back disks, false failure detection and reassignments.
/// </summary>
[RunsIn(TestTier.Gate)]
public sealed class ReplicationSimulationTests(ITestOutputHelper output)
{
    private static int ScheduleCount =>
        int.TryParse(
            Environment.GetEnvironmentVariable("STREAMCOORD_SCHEDULES"),
            NumberStyles.Integer,
            CultureInfo.InvariantCulture,
            out int count
        )
            ? count
            : 2_000;

    [Fact]
    public void AnySchedule_LosesNothingAndComesBack()
    {
        int first = TestSeed.Next();
        long acknowledged = 0;
        long read = 0;
        long idleReads = 0;
        long takeOvers = 0;
        long moves = 0;
        long elections = 0;
        long rollBacks = 0;
        long withdrawals = 0;
        Parallel.For(0, ScheduleCount, i =>
        {
            SimulatedCluster cluster = Run(unchecked(first + i));
            Interlocked.Add(ref acknowledged, cluster.Checker.AcknowledgedCount);
            Interlocked.Add(ref read, cluster.Checker.ReadCount);
            Interlocked.Add(ref idleReads, cluster.IdleReadCount);
            Interlocked.Add(ref takeOvers, cluster.TakeOverCount);
            Interlocked.Add(ref moves, cluster.MoveCount);
            Interlocked.Add(ref elections, cluster.EligibleElectionCount);
            Interlocked.Add(ref rollBacks, cluster.RollBackCount);
            Interlocked.Add(ref withdrawals, cluster.WithdrawalCount);
        });
        output.WriteLine(
            $"{ScheduleCount} schedules from seed {first}: {acknowledged} acknowledgements, {read} reads ({idleReads} idle), "
                + $"{takeOvers} take-overs, {moves} moves, {elections} elections of eligible replicas, "
                + $"{rollBacks} rolled-back disks, {withdrawals} withdrawals."
        );
        // The schedules must have enough activity to be meaningful.
        Assert.True(
            acknowledged > 100L * ScheduleCount
                && read > 100L * ScheduleCount
                && idleReads > 50L * ScheduleCount
                && takeOvers > 2L * ScheduleCount
                && moves > ScheduleCount / 2
                && elections > ScheduleCount / 100
                && rollBacks > ScheduleCount / 2
                && withdrawals > ScheduleCount / 10
        );
    }

    /// <summary>About one schedule in several thousand catches the planted bug verified-by-any-push. This one does.</summary>
    [Fact]
    public void RestartedReplica_IsNotTrustedBeforeItHasCaughtUp() => Assert.True(Run(seed: 7392).Checker.AcknowledgedCount > 0);

    private static SimulatedCluster Run(int seed)
    {
        var cluster = new SimulatedCluster(seed);
        try
        {
            cluster.Run();
            return cluster;
        }
        catch (Exception exception)
        {
            throw new InvalidOperationException(
                $"The schedule of seed {seed} (STREAMCOORD_TEST_SEED={seed} STREAMCOORD_SCHEDULES=1) fails: {exception.Message} {cluster}",
                exception
            );
        }
    }
}

using StreamCoord.TestSupport;
using static StreamCoord.TestSupport.Simulation.SimulatorProcess;

namespace StreamCoord.Broker.Tests;

/// <summary>Simulates whole silos that take incremental backups.</summary>
public sealed class BackupSimulationTests
{
    [Fact]
    public Task EveryBackup_RestoresExactly() => RunAsync(TestSeed.Repetitions(8));

    [Fact, RunsIn(TestTier.Soak)]
    public Task EveryBackup_RestoresExactly_InManySchedules() => RunAsync(count: 100);

    private static async Task RunAsync(int count) =>
        Assert.InRange(ActivityIn(await SimulateAsync(TestSeed.Next(), count, "--backups"))["compared partitions"], count, long.MaxValue);
}

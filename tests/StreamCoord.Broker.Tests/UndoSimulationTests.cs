using StreamCoord.TestSupport;
using static StreamCoord.TestSupport.Simulation.SimulatorProcess;

namespace StreamCoord.Broker.Tests;

/// <summary>Simulates whole silos while topics are deleted, return and are purged.</summary>
public sealed class UndoSimulationTests
{
    [Fact]
    public Task ATopic_ReturnsWhole_OrIsPurged() => RunAsync(TestSeed.Repetitions(16));

    [Fact, RunsIn(TestTier.Soak)]
    public Task ATopic_ReturnsWhole_OrIsPurged_InManySchedules() => RunAsync(count: 100);

    private static async Task RunAsync(int count) =>
        Assert.InRange(ActivityIn(await SimulateAsync(TestSeed.Next(), count, "--undo"))["returned topics"], count, long.MaxValue);
}

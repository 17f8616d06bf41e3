using StreamCoord.TestSupport;
using static StreamCoord.TestSupport.Simulation.SimulatorProcess;

namespace StreamCoord.Broker.Tests;

/// <summary>Simulates whole silos, with ZooKeeper clients whose histories are checked.</summary>
public sealed class ZNodeSimulationTests
{
    private const string ZNodes = "--znodes";

    [Fact]
    public async Task AnySchedule_KeepsZooKeepersGuarantees()
    {
        int count = CountWithGrains(TestSeed.Repetitions(8));

        Assert.InRange(ActivityIn(await SimulateAsync(TestSeed.Next(), count, ZNodes))["znode calls"], 100 * count, long.MaxValue);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AHundredSchedules_LoseRepliesAndMoveSessions()
    {
        TestSeed.Next();

        Dictionary<string, long> activity = ActivityIn(await SimulateAsync(TestSeed.Next(), count: 100, ZNodes));

        Assert.All(["locks", "events", "resumed sessions", "unknown outcomes"], name => Assert.InRange(activity[name], 100, long.MaxValue));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public Task ASeed_RepeatsItsSchedule() => AssertRepeatsAsync(processCount: 4, ZNodes);
}

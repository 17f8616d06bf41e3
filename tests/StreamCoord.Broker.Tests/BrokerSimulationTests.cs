using StreamCoord.TestSupport;
using static StreamCoord.TestSupport.Simulation.SimulatorProcess;

namespace StreamCoord.Broker.Tests;

/// <summary>Simulates whole silos, with Kafka clients.</summary>
public sealed class BrokerSimulationTests
{
    private const string Brokers = "--brokers";

    [Fact]
    public async Task AnySchedule_GivesEveryClientTheRightResults()
    {
        int count = CountWithGrains(TestSeed.Repetitions(32));

        Dictionary<string, long> activity = ActivityIn(await SimulateAsync(TestSeed.Next(), count, Brokers));

        Assert.InRange(activity["reloaded coordinators"], count, long.MaxValue);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ThreeHundredSchedules_ReachEveryWorkloadAndFault()
    {
        TestSeed.Next();

        Dictionary<string, long> activity = ActivityIn(await SimulateAsync(TestSeed.Next(), count: 300, Brokers));

        Assert.All(activity, each => Assert.True(each.Value > 0, $"There were no {each.Key}."));
    }

    [Fact]
    public Task ASeed_RepeatsItsSchedule() => AssertRepeatsAsync(processCount: 2, Brokers);

    [Fact, RunsIn(TestTier.Soak)]
    public Task ASeed_RepeatsItsSchedule_InProcessesThatCompeteForTheCores() => AssertRepeatsAsync(processCount: 8, Brokers);
}

using StreamCoord.TestSupport;
using static StreamCoord.TestSupport.Simulation.SimulatorProcess;

namespace StreamCoord.Broker.Tests;

/// <summary>Simulates whole silos, one of which is cut off while clients hold locks.</summary>
public sealed class LeaseSimulationTests
{
    [Fact]
    public Task ALock_HasOneHolder() => RunAsync(count: 10);

    [Fact, RunsIn(TestTier.Soak)]
    public Task ALock_HasOneHolder_InManySchedules() => RunAsync(count: 100);

    private static async Task RunAsync(int count) =>
        Assert.InRange(ActivityIn(await SimulateAsync(TestSeed.Next(), count, "--leases"))["locks"], 9 * count, long.MaxValue);
}

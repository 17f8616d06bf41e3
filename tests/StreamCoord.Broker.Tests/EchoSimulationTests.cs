using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Simulation;
using static StreamCoord.TestSupport.Simulation.SimulatorProcess;

namespace StreamCoord.Broker.Tests;

/// <summary>Simulates whole silos whose grain calls arrive again, while topics, groups and queues are deleted and created.</summary>
public sealed class EchoSimulationTests
{
    [Fact, RunsIn(TestTier.Soak)]
    public async Task ACallThatArrivesAgain_ChangesNoResult()
    {
        string printed = await SimulateAsync(TestSeed.Next(), count: 100, "--echoes");

        Assert.All(GrainMethods.Echoed, method => Assert.Contains($"echoes of {method}", printed));
    }
}

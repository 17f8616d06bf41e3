using StreamCoord.TestSupport;
using static StreamCoord.TestSupport.Simulation.SimulatorProcess;

namespace StreamCoord.Broker.Tests;

/// <summary>Simulates whole silos that are added, removed, replaced, drained and restarted.</summary>
[RunsIn(TestTier.Soak)]
public sealed class SizeSimulationTests
{
    private static readonly string[] Changes =
    [
        "added silos",
        "removed silos",
        "removed voters",
        "replaced silos",
        "drains",
        "rolling restarts",
        "lost votes",
        "survived losses",
    ];

    [Fact]
    public async Task AfterAnyChange_TheClusterSurvivesTheLossOfAnySilo()
    {
        Dictionary<string, long> activity = ActivityIn(await SimulateAsync(TestSeed.Next(), count: 60, "--sizes"));

        Assert.All(Changes, change => Assert.True(activity.GetValueOrDefault(change) > 0, $"There were no {change}."));
    }
}

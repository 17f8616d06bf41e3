using StreamCoord.TestSupport;
using static StreamCoord.TestSupport.Simulation.SimulatorProcess;

namespace StreamCoord.Broker.Tests;

/// <summary>Simulates whole silos, and programs with the real C# client.</summary>
public sealed class AppSimulationTests
{
    private const string Apps = "--apps";

    private static readonly string[] Work =
    [
        "transactions with znodes",
        "fenced writes",
        "paused holders",
        "followed changes",
        "returned subtrees",
        "hosted records",
        "hosted jobs",
        "stranded consumers",
        "stranded workers",
        "deposed leaders",
        "unawaited sends",
        "failed sends",
        "sequential creates",
        "sends without idempotence",
        "records of grain calls",
        "events of observers",
        "keys refused for another partition",
        "administered topics",
        "administered groups",
        "exceeded quotas",
        "revisions",
    ];

    [Fact]
    public async Task AnySchedule_GivesEveryProgramTheRightResults()
    {
        int count = CountWithGrains(TestSeed.Repetitions(6));

        Dictionary<string, long> activity = ActivityIn(await SimulateAsync(TestSeed.Next(), count, Apps));

        Assert.InRange(Work.Sum(activity.GetValueOrDefault), count, long.MaxValue);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AHundredSchedules_ReachEveryProgram()
    {
        TestSeed.Next();

        Dictionary<string, long> activity = ActivityIn(await SimulateAsync(TestSeed.Next(), count: 100, Apps));

        Assert.All(Work, name => Assert.InRange(activity[name], 1, long.MaxValue));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public Task ASeed_RepeatsItsSchedule() => AssertRepeatsAsync(processCount: 4, Apps);
}

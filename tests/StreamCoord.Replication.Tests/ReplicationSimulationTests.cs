using System.Globalization;
using StreamCoord.TestSupport;
using static StreamCoord.TestSupport.Simulation.SimulatorProcess;

namespace StreamCoord.Replication.Tests;

/// <summary>Simulates silos that have only their logs, replicas and tree.</summary>
public sealed class ReplicationSimulationTests
{
    [Fact, RunsIn(TestTier.Gate)]
    public async Task AnySchedule_LosesNothingAndComesBack()
    {
        int count = Environment.GetEnvironmentVariable("STREAMCOORD_SCHEDULES") is { } named
            ? int.Parse(named, CultureInfo.InvariantCulture)
            : TestSeed.Repetitions(50);

        Dictionary<string, long> activity = ActivityIn(await SimulateAsync(TestSeed.Next(), count));

        // The checks mean nothing without this much to check.
        Assert.InRange(activity["acknowledgements"], 100L * count, long.MaxValue);
        Assert.InRange(activity["reads"], 50L * count, long.MaxValue);
        Assert.InRange(activity["znode writes"], 20L * count, long.MaxValue);
        Assert.InRange(activity["terms"], 5L * count, long.MaxValue);
    }

    // This seed has that ending. If a change of the simulator gives it another, search the traces for a new seed.
    [Fact, RunsIn(TestTier.Gate)]
    public Task FollowersThatFallSilentTogether_CanReplaceTheirLeader() => SimulateAsync(seed: 80, count: 1);

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AThousandSchedules_ReachEveryRareState()
    {
        TestSeed.Next();

        Dictionary<string, long> activity = ActivityIn(await SimulateAsync(TestSeed.Next(), count: 1_000));

        Assert.All(activity, each => Assert.True(each.Value >= 100, $"There were only {each.Value} {each.Key}."));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task CompetingWriters_LoseNoUpdate_AndKeysAreLinearizable()
    {
        const int Count = 100;

        Dictionary<string, long> activity = ActivityIn(await SimulateAsync(TestSeed.Next(), Count, "--keys"));

        Assert.InRange(activity["conditional writes"], 50L * Count, long.MaxValue);
        Assert.InRange(activity["conflicts"], 50L * Count, long.MaxValue);
        Assert.InRange(activity["reads by key"], 100L * Count, long.MaxValue);
        Assert.InRange(activity["retried writes"], Count, long.MaxValue);
    }

    [Fact, RunsIn(TestTier.Gate)]
    public Task ASeed_RepeatsItsSchedule() => AssertRepeatsAsync(processCount: 2);

    [Fact, RunsIn(TestTier.Soak)]
    public Task ASeed_RepeatsItsSchedule_InAHundredProcessesThatCompeteForTheCores() => AssertRepeatsAsync(processCount: 100);
}

using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using StreamCoord.TestSupport;

namespace StreamCoord.Replication.Tests;

/// <summary>Runs the simulator (docs/internals/simulator.md). It needs a process of its own, whose thread pool has one worker.</summary>
public sealed partial class ReplicationSimulationTests(ITestOutputHelper output)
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

    // Only one schedule in several hundred depends on this. If a change of the simulator lets tests/planted-bugs.sh miss
    // removes-lagging-followers-one-by-one, apply that patch and search for another seed.
    [Fact, RunsIn(TestTier.Gate)]
    public Task FollowersThatFallSilentTogether_CanReplaceTheirLeader() => SimulateAsync(seed: 1303, count: 1);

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

    private static Dictionary<string, long> ActivityIn(string printed) =>
        Activity()
            .Matches(printed.Split('\n', StringSplitOptions.RemoveEmptyEntries)[^2])
            .ToDictionary(match => match.Groups[2].Value, match => long.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture));

    [GeneratedRegex(@"(\d+) ([a-z ]+)")]
    private static partial Regex Activity();

    private async Task AssertRepeatsAsync(int processCount)
    {
        int seed = TestSeed.Next();
        List<string> fingerprints = [];
        foreach (int[] together in Enumerable.Range(0, processCount).Chunk(2 * Environment.ProcessorCount))
        {
            string[] printed = await Task.WhenAll(together.Select(_ => SimulateAsync(seed, count: 2)));
            fingerprints.AddRange(printed.Select(text => text[text.LastIndexOf("fingerprint", StringComparison.Ordinal)..]));
        }

        Assert.Single(fingerprints.Distinct());
    }

    private async Task<string> SimulateAsync(int seed, int count, params string[] options)
    {
        string program = Path.Combine(AppContext.BaseDirectory, "StreamCoord.Simulator.dll");
        var start = new ProcessStartInfo("dotnet", [program, FormattableString.Invariant($"--seed={seed}"), $"--count={count}", .. options])
        {
            RedirectStandardOutput = true,
        };
        // The test scripts postpone optimization, which suits short-lived processes. This one computes throughout.
        start.Environment.Remove("DOTNET_TC_CallCountingDelayMs");
        start.Environment.Remove("DOTNET_TC_CallCountThreshold");
        using Process process = Process.Start(start)!;
        try
        {
            string printed = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
            await process.WaitForExitAsync(TestContext.Current.CancellationToken);
            Assert.True(process.ExitCode == 0, printed);
            output.WriteLine(printed);
            return printed;
        }
        finally
        {
            process.Kill();
        }
    }
}

using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace StreamCoord.TestSupport.Simulation;

/// <summary>Runs the simulator (docs/internals/simulator.md). It needs a process of its own, whose thread pool has one worker.</summary>
internal static partial class SimulatorProcess
{
    /// <summary>Returns how many schedules of whole silos to run. The variable counts those without grains, which are shorter.</summary>
    public static int CountWithGrains(int byDefault) =>
        Environment.GetEnvironmentVariable("STREAMCOORD_SCHEDULES") is { } named
            ? (int.Parse(named, CultureInfo.InvariantCulture) + 1) / 2
            : byDefault;

    /// <summary>Reads how often each thing happened.</summary>
    public static Dictionary<string, long> ActivityIn(string printed) =>
        Activity()
            .Matches(printed.Split('\n', StringSplitOptions.RemoveEmptyEntries)[^2])
            .ToDictionary(match => match.Groups[2].Value, match => long.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture));

    [GeneratedRegex(@"(\d+) ([a-z ]+)")]
    private static partial Regex Activity();

    /// <summary>Asserts that separate processes give one seed the same fingerprint.</summary>
    public static async Task AssertRepeatsAsync(int processCount, params string[] options)
    {
        int seed = TestSeed.Next();
        List<string> fingerprints = [];
        foreach (int[] together in Enumerable.Range(0, processCount).Chunk(2 * Environment.ProcessorCount))
        {
            string[] printed = await Task.WhenAll(together.Select(_ => SimulateAsync(seed, count: 2, options)));
            fingerprints.AddRange(printed.Select(text => text[text.LastIndexOf("fingerprint", StringComparison.Ordinal)..]));
        }

        Assert.Single(fingerprints.Distinct());
    }

    /// <summary>Asserts that the schedules pass, and returns what the simulator has printed.</summary>
    public static async Task<string> SimulateAsync(int seed, int count, params string[] options)
    {
        string program = Path.Combine(AppContext.BaseDirectory, "StreamCoord.Simulator.dll");
        var start = new ProcessStartInfo("dotnet", [program, FormattableString.Invariant($"--seed={seed}"), $"--count={count}", .. options])
        {
            RedirectStandardOutput = true,
        };
        // The test scripts postpone optimization, which suits short-lived processes. This one computes throughout.
        start.Environment.Remove("DOTNET_TC_CallCountingDelayMs");
        start.Environment.Remove("DOTNET_TC_CallCountThreshold");
        // As in tests/simulate.sh, so that a seed names the same schedule on every machine.
        start.Environment["DOTNET_PROCESSOR_COUNT"] = "2";
        using Process process = Process.Start(start)!;
        try
        {
            string printed = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
            await process.WaitForExitAsync(TestContext.Current.CancellationToken);
            Assert.True(process.ExitCode == 0, printed);
            TestContext.Current.TestOutputHelper?.WriteLine(printed);
            return printed;
        }
        finally
        {
            process.Kill();
        }
    }
}

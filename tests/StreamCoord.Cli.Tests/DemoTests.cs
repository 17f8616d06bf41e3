using System.Diagnostics;
using System.IO.Pipelines;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Cli.Tests;

public sealed class DemoTests
{
    [Fact, RunsIn(TestTier.Soak)]
    public async Task ItsThreeSuggestions_Work_ItShowsErrors_AndItEndsOnCtrlC()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var pipe = new Pipe();
        await using var output = new StreamWriter(pipe.Writer.AsStream()) { AutoFlush = true };
        using var printed = new StreamReader(pipe.Reader.AsStream());
        Task<int> demo = RunAsync();
        try
        {
            string[] url = [];
            foreach (string expected in (string[])["averageCelsius", "This is not an address.", "worker-"])
            {
                string[] command = await ReadCommandAsync();
                await Poll.ForAsync(() => Tool.RunAsync(command), result => result.Out.Contains(expected, StringComparison.Ordinal));
                url = command[^2..];
            }
            // The reading behind an unreadable one raises an alert, whose average has an exponent.
            (await Tool.RunAsync(["produce", "sensor-readings", "--key", "boiler", .. url], "hello\n{\"celsius\":1e100}\n")).Done();
            await Poll.ForAsync(
                () => Tool.RunAsync(["consume", "sensor-alerts", "--from-beginning", "--exit", .. url]),
                alerts => alerts.Out.Contains("E+", StringComparison.Ordinal)
            );
            (await Tool.RunAsync(["topics", "alter", "sensor-readings", "--partitions", "3", "--yes", .. url])).Done();
            await Poll.ForAsync(
                () => printed.ReadLineAsync(stop.Token).AsTask(),
                line => line!.Contains("alerting cannot run", StringComparison.Ordinal)
            );
        }
        finally
        {
            await stop.CancelAsync();
            Assert.Equal(ExitCodes.Done, await demo);
        }

        async Task<int> RunAsync()
        {
            await using (output)
            {
                return await Tool.RunUntilAsync(["demo", "--free-ports"], output, output, "", stop.Token);
            }
        }

        async Task<string[]> ReadCommandAsync() =>
            (await printed.ReadLineAsync(stop.Token))!.Trim().Split(' ') is ["streamcoord", .. var words]
                ? words
                : await ReadCommandAsync();
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ItPrintsNoError_AndClosingItsTerminalDeletesItsData()
    {
        CancellationToken stop = TestContext.Current.CancellationToken;
        using var directory = new TemporaryDirectory();
        string tool = Path.Combine(AppContext.BaseDirectory, "streamcoord.dll");
        // Under nohup, the process would inherit that SIGHUP is ignored.
        string[] arguments = ["--default-signal=HUP", $"TMPDIR={directory.Path}", "dotnet", tool, "demo", "--free-ports"];
        using Process demo = Process.Start(
            new ProcessStartInfo("env", arguments) { RedirectStandardOutput = true, RedirectStandardError = true }
        )!;
        try
        {
            Assert.StartsWith("The demonstration is running.", await demo.StandardOutput.ReadLineAsync(stop), StringComparison.Ordinal);
            Assert.NotEmpty(Directory.GetDirectories(directory.Path));

            ProcessSignals.HangUp(demo.Id);
            await demo.WaitForExitAsync(stop);

            Assert.Equal((ExitCodes.Done, ""), (demo.ExitCode, await demo.StandardError.ReadToEndAsync(stop)));
            Assert.Empty(Directory.GetDirectories(directory.Path));
        }
        finally
        {
            demo.Kill();
            await demo.WaitForExitAsync(CancellationToken.None);
        }
    }
}

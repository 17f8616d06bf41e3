using System.IO.Pipelines;
using StreamCoord.TestSupport;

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
            (await Tool.RunAsync(["topics", "alter", "sensor-readings", "--partitions", "3", .. url])).Done();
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
}

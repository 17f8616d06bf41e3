using System.Collections.Concurrent;
using StreamCoord.Server;

namespace StreamCoord.Cli.Tests;

public sealed class LogLevelTests
{
    [Fact]
    public async Task ALevel_HoldsForItsNamespace_UntilItIsReset()
    {
        ConcurrentQueue<string> log = [];
        await using StreamCoordServer server = await StreamCoordServer.StartAsync(
            new() { Log = log.Enqueue },
            TestContext.Current.CancellationToken
        );
        const string Requests = "Microsoft.AspNetCore.Hosting.Diagnostics";

        Assert.Matches("INFO +yes +Microsoft.AspNetCore\n", (await RunAsync("1 --set Microsoft.AspNetCore=info")).Done().Out);
        Assert.Matches($"INFO +no +{Requests}\n", (await RunAsync("1")).Done().Out);
        Assert.Contains(log, line => line.Contains("Request starting", StringComparison.Ordinal));

        Assert.Contains(
            "no logger 'kafka.server'",
            (await RunAsync("1 --set root=DEBUG --set kafka.server=DEBUG")).Error,
            StringComparison.Ordinal
        );
        Assert.Contains("not a log level", (await RunAsync("1 --set root=LOUD")).Error, StringComparison.Ordinal);
        Assert.Contains("Broker 7 is not running", (await RunAsync("7")).Error, StringComparison.Ordinal);
        (await RunAsync("1 --reset Microsoft.AspNetCore")).Done();
        Assert.Matches($"(?s)WARN +no +{Requests}\n.*WARN +no +root\n", (await RunAsync("1")).Done().Out);

        Task<ToolResult> RunAsync(string line) =>
            Tool.RunAsync(["cluster", "log-levels", .. line.Split(' '), "--url", $"{server.HttpAddress}"]);
    }
}

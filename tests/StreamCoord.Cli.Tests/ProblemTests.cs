using System.IO.Compression;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Server;
using StreamCoord.Testing;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests;

/// <summary>Breaks the capabilities in turn, and finds each in the console's list, in the tool and in the health check.</summary>
public sealed class ProblemTests : IAsyncLifetime
{
    private const string Password = "not-for-bug-reports";

    private readonly TestClock _clock = new();
    private StreamCoordServer _server = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() =>
        _server = await new StreamCoordServerBuilder().WithClock(_clock).WithSetting("Kafka:SaslUsers", $"alice:{Password}").StartAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public async Task AQueue_IsListedWithoutWorkers_AndWithDeadLetters_AndShowsInItsTopic()
    {
        await RunAsync("queues create mailers --topic mails");
        await RunAsync("produce mails", "job");

        Problem idle = await UntilListedAsync("queue-idle");
        Assert.InRange(idle.AgeSeconds!.Value, 300, 3_600);
        Assert.Contains(
            "queue 'mailers', with 1 unfinished job",
            (await RunAsync("topics describe mails --long")).Out,
            StringComparison.Ordinal
        );
        Assert.Matches(@"\ndlq.mailers .* dead-letters\nmails +1 +1 +1 +0 +1 ", (await RunAsync("topics list --long")).Out);
        Assert.Contains(
            "'streamcoord queues describe mailers'",
            (await TryAsync("groups describe mailers")).Error,
            StringComparison.Ordinal
        );
        await RunAsync($"queues reject mailers {(await RunAsync("queues take mailers mails")).Out.Split('\t', ' ')[0]}");
        await UntilGoneAsync("queue-idle");

        Assert.Equal("streamcoord queues dead mailers", (await UntilListedAsync("dead-letters")).Command);
        await RunAsync("queues purge mailers --dead");
        await UntilGoneAsync("dead-letters");
    }

    [Fact]
    public async Task AMirrorWithoutItsSource_IsListed_AndHasNoKnownLag()
    {
        await using (StreamCoordServer source = await new StreamCoordServerBuilder().WithTopic("orders").StartAsync(Stop))
        {
            await RunAsync($"mirror create old --kafka {source.BootstrapServers} --topic orders");
            Assert.Contains("mirror 'old'", (await RunAsync("topics describe orders -o json")).Out, StringComparison.Ordinal);
        }

        await Poll.UntilAsync(async () => await AdvanceAsync("mirror status old") is { Code: ExitCodes.Refused });
        await UntilListedAsync("mirror-blocked");
        Assert.Matches(@"orders +disconnected +1 +unknown", (await TryAsync("mirror status")).Out);
        await RunAsync("mirror failover old --timeout 1m");
        await RunAsync("mirror delete old");
        await UntilGoneAsync("mirror-blocked");
    }

    [Fact]
    public async Task ABundle_HasTheOptionsAndTheLog_ButNoSecret()
    {
        using var folder = new TemporaryDirectory();
        string line = $"debug bundle {folder.Combine("bundle.zip")}";

        await RunAsync(line);

        await ZipFile.ExtractToDirectoryAsync(folder.Combine("bundle.zip"), folder.Combine("files"), Stop);
        ILookup<string?, string> files = Directory
            .GetFiles(folder.Combine("files"), "*", SearchOption.AllDirectories)
            .ToLookup(Path.GetFileName, File.ReadAllText);
        Assert.Contains("Kafka:SaslUsers=(hidden)", Assert.Single(files["options.txt"]), StringComparison.Ordinal);
        Assert.Contains("The znode tree is loaded", Assert.Single(files["log.txt"]), StringComparison.Ordinal);
        Assert.Contains("quorum.json", Assert.Single(files["missing.txt"]), StringComparison.Ordinal);
        Assert.DoesNotContain(Password, string.Concat(files.SelectMany(file => file)), StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Refused, (await TryAsync(line)).Code);
    }

    private Task<ToolResult> TryAsync(string line, string input = "") =>
        Tool.RunAsync([.. line.Split(' '), "--url", $"{_server.HttpAddress}"], input);

    private async Task<ToolResult> RunAsync(string line, string input = "") => (await TryAsync(line, input)).Done();

    private Task<ToolResult> AdvanceAsync(string line)
    {
        _clock.Advance(TimeSpan.FromSeconds(10));
        return TryAsync(line);
    }

    private async Task<Problem?> FindAsync(string kind)
    {
        _clock.Advance(TimeSpan.FromSeconds(10));
        using var api = new ApiClient(_server.HttpAddress, new SocketsHttpHandler());
        return (await api.GetAsync<Overview>("/v1/overview", Stop)).Problems.FirstOrDefault(problem => problem.Kind == kind);
    }

    private async Task<Problem> UntilListedAsync(string kind)
    {
        Problem problem = (await Poll.ForAsync(() => FindAsync(kind), found => found is not null))!;
        using var http = new HttpClient { BaseAddress = _server.HttpAddress };
        string advice = $"{problem.Effect} Run '{problem.Command}'. It has lasted";
        Assert.Contains(advice, (await RunAsync("problems")).Out, StringComparison.Ordinal);
        Assert.Contains(advice, await http.GetStringAsync("/health/problems", Stop), StringComparison.Ordinal);
        return problem;
    }

    private async Task UntilGoneAsync(string kind) => await Poll.ForAsync(() => FindAsync(kind), found => found is null);
}

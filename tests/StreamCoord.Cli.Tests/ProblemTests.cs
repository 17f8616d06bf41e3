using System.IO.Compression;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Win32.SafeHandles;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Tests.Consumers;
using StreamCoord.Client;
using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Server;
using StreamCoord.Testing;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Security;

namespace StreamCoord.Cli.Tests;

/// <summary>Breaks the capabilities in turn, and finds each in the console's list, in the tool and in the health check.</summary>
public sealed class ProblemTests : IAsyncDisposable
{
    private const string Password = "not-for-bug-reports";

    private readonly TestClock _clock = new();
    private readonly ServerFaults _faults = new();
    private readonly TemporaryDirectory _files = new();

    // Each test starts it.
    private StreamCoordServer _server = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        using (_files)
        {
            await (_server?.DisposeAsync() ?? default);
        }
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AQueue_IsListedWithoutWorkers_AndWithDeadLetters_AndShowsInItsTopic()
    {
        await StartAsync();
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
        await RunAsync("queues purge mailers --dead --yes");
        await UntilGoneAsync("dead-letters");
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AHostedConsumer_IsListedWithItsStuckRecord_AndWithItsDeadLetters()
    {
        await StartAsync(("Groups:ConsumerSessionTimeoutMs", "3600000"), ("Groups:ConsumerSessionTimeoutMsMax", "3600000"));
        await RunAsync("produce orders", "bad");
        await using BillingApp billing = await BillingApp.StartAsync(Connect, "billing", "orders");
        await using BillingApp shipping = await BillingApp.StartAsync(Connect, "shipping", "orders", options =>
            options.OnFailure = FailurePolicy.DeadLetter
        );

        Problem stuck = await UntilListedAsync("group-stuck");
        Assert.Equal("streamcoord groups stuck billing", stuck.Command);
        Assert.EndsWith($" at {Environment.MachineName}.", stuck.Message, StringComparison.Ordinal);
        billing.Mend();
        await UntilGoneAsync("group-stuck");

        Assert.Equal("streamcoord groups dead shipping", (await UntilListedAsync("dead-letters")).Command);
        await RunAsync("groups purge-dead shipping --yes");
        await UntilGoneAsync("dead-letters");

        void Connect(IServiceCollection services) => services.AddSingleton(_server.Client);
    }

    [Fact]
    public async Task AMirrorWithoutItsSource_IsListed_AndHasNoKnownLag()
    {
        await StartAsync();
        await using (StreamCoordServer source = await new StreamCoordServerBuilder().WithTopic("orders").StartAsync(Stop))
        {
            await RunAsync($"mirror create old --kafka {source.BootstrapServers} --topic orders");
            Assert.Contains("mirror 'old'", (await RunAsync("topics describe orders -o json")).Out, StringComparison.Ordinal);
            await Poll.ForAsync(
                async () =>
                {
                    // The source's clock does not jump. Steps in quick succession would time out every fetch that waits there.
                    await Poll.ForAsync(
                        () => TryAsync("figures --mirror old"),
                        now => now.Out.EndsWith(",0,0,0\n", StringComparison.Ordinal)
                    );
                    return await AdvanceAsync("figures --mirror old");
                },
                chart => chart.Out.Contains(",0,0,0\n2", StringComparison.Ordinal)
            );
        }

        await Poll.UntilAsync(async () => await AdvanceAsync("mirror status old") is { Code: ExitCodes.Refused });
        await UntilListedAsync("mirror-blocked");
        Assert.Matches(@"orders +disconnected +1 +unknown", (await TryAsync("mirror status")).Out);
        await Poll.ForAsync(() => AdvanceAsync("figures --mirror old"), chart => chart.Out.EndsWith(",,0,0\n", StringComparison.Ordinal));
        await RunAsync("mirror failover old --timeout 1m --yes");
        await RunAsync("mirror delete old");
        await UntilGoneAsync("mirror-blocked");
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AStuckGroup_AndAnOpenTransaction_AreListed()
    {
        await StartAsync(("Groups:ConsumerSessionTimeoutMs", "3600000"), ("Groups:ConsumerSessionTimeoutMsMax", "3600000"));
        await RunAsync("produce orders", "a");
        await using Producer producer = _server.Client.CreateProducer(new() { TransactionalId = "slow", TransactionTimeoutMs = 900_000 });
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
        await producer.ProduceAsync("invoices", OutgoingRecord.Of(null, "a"), Stop);

        await UntilListedAsync("transaction-open");
        await transaction.CommitAsync(Stop);
        await UntilGoneAsync("transaction-open");

        await using Consumer stuck = _server.Client.CreateConsumer(
            new()
            {
                GroupId = "billing",
                Topics = ["orders"],
                CommitsItself = false,
                OffsetReset = OffsetReset.Earliest,
            }
        );
        await using IAsyncEnumerator<ConsumedRecord> records = stuck.ReadAsync(Stop).GetAsyncEnumerator(Stop);
        Assert.True(await records.MoveNextAsync());
        await UntilListedAsync("group-uncommitted");
        await stuck.CommitAsync(Stop);
        await UntilGoneAsync("group-uncommitted");

        await RunAsync("produce orders", "b");
        Assert.Equal("streamcoord explain group billing", (await UntilListedAsync("group-behind")).Command);
        Assert.Contains(
            "read by group 'billing'",
            (await RunAsync("topics delete-records orders --before latest --yes")).Error,
            StringComparison.Ordinal
        );
        await UntilGoneAsync("group-behind");
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AStoppedProcessor_IsListed_AlthoughItsGroupHasNoMembers()
    {
        await StartAsync();
        await RunAsync("produce orders", "a");
        await using Producer task = _server.Client.CreateProducer(new() { TransactionalId = "shop-0_0" });
        await using ProducerTransaction transaction = await task.BeginTransactionAsync(Stop);
        await transaction.CommitAsync(Stop);
        await RunAsync("groups reset-offsets shop --topic orders --to-earliest --execute");

        Assert.StartsWith("Processor 'shop'", (await UntilListedAsync("group-behind")).Message, StringComparison.Ordinal);
        await RunAsync("groups delete shop");
        await UntilGoneAsync("group-behind");
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AStreamsGroup_IsListed_UntilItsSourceTopicExists()
    {
        await StartAsync(("StreamsGroups:SessionTimeoutMs", "86400000"), ("StreamsGroups:SessionTimeoutMsMax", "86400000"));
        await using KafkaClient client = await KafkaClient.ConnectAsync(_server.BootstrapServers);
        await client.SendStreamsAsync(StreamsRequests.Join("counter", "lines"));

        Assert.Equal("streamcoord groups describe counter --tasks", (await UntilListedAsync("group-not-ready")).Command);
        Assert.Contains("Source topics are missing: lines", (await RunAsync("groups describe counter --tasks")).Error);

        await RunAsync("topics create lines");
        await client.StartStreamsAsync("counter", "lines");
        await UntilGoneAsync("group-not-ready");
        // A task's lag is unknown until the leaders of the new partitions have reported.
        await Poll.ForAsync(
            () => AdvanceAsync("groups describe counter --tasks"),
            tasks => Regex.IsMatch(tasks.Out, @"TASK +LAG +OWNER.*\n0_0 +0 +test .*\n1_0 +0 +test ")
        );
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ATierAndABackupTarget_AreListed_WhileTheyCannotBeWritten()
    {
        (string stores, string away) = (_files.Combine("stores"), _files.Combine("away"));
        await StartAsync(("Tier:Location", $"{stores}/tier"), ("Backup:Target", $"{stores}/backups"), ("Backup:Schedule", "* * * * *"));
        await RunAsync("topics create archive -c remote.storage.enable=true -c segment.ms=1");
        await RunAsync("produce archive", "a");
        await Poll.ForAsync(() => AdvanceAsync("figures --tier"), chart => Regex.IsMatch(chart.Out, @",[1-9]\d+,[1-9]\d+,0\n2"));

        Directory.Move($"{stores}/tier", away);
        Directory.CreateDirectory($"{stores}/tier");
        Assert.Equal(ExitCodes.Refused, (await TryAsync("storage branch-off")).Code);
        Directory.Delete($"{stores}/tier");
        Directory.Move(away, $"{stores}/tier");

        Directory.Move(stores, away);
        await File.WriteAllTextAsync(stores, "A file cannot hold objects.", Stop);
        await RunAsync("produce archive", "b");
        await UntilListedAsync("tier-failing");
        await UntilListedAsync("backup-failing");

        File.Delete(stores);
        Directory.Move(away, stores);
        await UntilGoneAsync("tier-failing");
        await UntilGoneAsync("backup-failing");
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AFullDisk_AndAnExpiringCertificate_AreListed()
    {
        using var authority = new TestAuthority();
        (string certificate, string key) = (_files.Combine("silo.pem"), _files.Combine("silo.key"));
        authority.Issue("CN=silo", certificate, key, DateTimeOffset.UtcNow.AddDays(1)).Dispose();
        await StartAsync(("Tls:CertificatePath", certificate), ("Tls:KeyPath", key), ("Http:SecureEndpoint", "127.0.0.1:0"));

        await UntilListedAsync("certificate-expires");
        await File.WriteAllTextAsync(key, "", TestContext.Current.CancellationToken);
        await UntilListedAsync("certificate-unusable");
        authority.Issue("CN=silo", certificate, key, DateTimeOffset.UtcNow.AddDays(20)).Dispose();
        await UntilGoneAsync("certificate-expires");
        await UntilGoneAsync("certificate-unusable");

        await RunAsync("produce orders", "a");
        _faults.RefuseWrites = true;
        Task<ToolResult> refused = TryAsync("produce orders", "b");
        await UntilListedAsync("disk-refuses-writes");
        _faults.RefuseWrites = false;
        await refused;
        await UntilGoneAsync("disk-refuses-writes");
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AKeyIndex_IsListed_WhileDamageStopsItsBuild()
    {
        await StartAsync();
        await RunAsync("produce accounts -k a", "to-be-damaged");
        await RunAsync("produce accounts -k a", "intact");
        foreach (string segment in Directory.GetFiles(_server.DataDirectory, "*.log", SearchOption.AllDirectories))
        {
            if ((await File.ReadAllBytesAsync(segment, Stop)).AsSpan().IndexOf("to-be-damaged"u8) is >= 0 and var position)
            {
                using SafeFileHandle file = File.OpenHandle(segment, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
                await RandomAccess.WriteAsync(file, "?"u8.ToArray(), position, Stop);
            }
        }

        await RunAsync("topics alter accounts -c streamcoord.key.index=true");

        Assert.Contains("Offsets 0 up to 1 are damaged", (await UntilListedAsync("key-index-stuck")).Message, StringComparison.Ordinal);
        await RunAsync("topics delete-records accounts --partition 0 --before 1 --yes");
        await UntilGoneAsync("key-index-stuck");
        Assert.Equal("intact\n", (await RunAsync("get accounts a")).Out);
    }

    [Fact]
    public async Task ABundle_HasTheOptionsAndTheLog_ButNoSecret()
    {
        await StartAsync(("Kafka:SaslUsers", $"alice:{Password}"));
        string line = $"debug bundle {_files.Combine("bundle.zip")}";

        await RunAsync(line);

        Assert.True(
            OperatingSystem.IsWindows()
                || File.GetUnixFileMode(_files.Combine("bundle.zip")) == (UnixFileMode.UserRead | UnixFileMode.UserWrite)
        );
        await ZipFile.ExtractToDirectoryAsync(_files.Combine("bundle.zip"), _files.Combine("files"), Stop);
        ILookup<string?, string> files = Directory
            .GetFiles(_files.Combine("files"), "*", SearchOption.AllDirectories)
            .ToLookup(Path.GetFileName, File.ReadAllText);
        Assert.Contains("Kafka:SaslUsers=(hidden)", Assert.Single(files["options.txt"]), StringComparison.Ordinal);
        Assert.Contains("The znode tree is loaded", Assert.Single(files["log.txt"]), StringComparison.Ordinal);
        Assert.Contains("quorum.json", Assert.Single(files["missing.txt"]), StringComparison.Ordinal);
        Assert.DoesNotContain(Password, string.Concat(files.SelectMany(file => file)), StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Refused, (await TryAsync(line)).Code);
    }

    private async Task StartAsync(params (string Key, string Value)[] settings) =>
        _server = await settings
            .Aggregate(new StreamCoordServerBuilder().WithClock(_clock).WithFaults(_faults), (builder, each) =>
                builder.WithSetting(each.Key, each.Value)
            )
            .StartAsync(Stop);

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
        string advice = problem.Command is null
            ? $"{problem.Effect} It has lasted"
            : $"{problem.Effect} Run '{problem.Command}'. It has lasted";
        // A failing disk is not listed between a flush that succeeds and the next write.
        await Poll.ForAsync(() => TryAsync("problems"), list => list.Out.Contains(advice, StringComparison.Ordinal));
        await Poll.ForAsync(() => http.GetStringAsync("/health/problems", Stop), list => list.Contains(advice, StringComparison.Ordinal));
        return problem;
    }

    private async Task UntilGoneAsync(string kind) => await Poll.ForAsync(() => FindAsync(kind), found => found is null);
}

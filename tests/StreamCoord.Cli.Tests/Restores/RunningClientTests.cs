using System.Net;
using System.Text.Json.Nodes;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using StreamCoord.Transactions;
using StreamCoord.ZNodes;

namespace StreamCoord.Cli.Tests.Restores;

/// <summary>Restores a backup at the same address, while clients remember what the original has issued since.</summary>
public sealed class RunningClientTests : IAsyncLifetime
{
    private static readonly TimeSpan Limit = RealTime.Limit(seconds: 60);

    private readonly TemporaryDirectory _files = new();
    private readonly string _kafka = QuorumAddresses.Choose(1);
    private Site _site = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string Archive => _files.Combine("backup.tar");

    public async ValueTask InitializeAsync()
    {
        await StartAsync(_files.Combine("original"));
        await _site.RunAsync("topics create orders");
        await _site.RunAsync("znodes create -p -s /jobs/job-");
    }

    public async ValueTask DisposeAsync()
    {
        await _site.DisposeAsync();
        _files.Dispose();
    }

    [Fact]
    public async Task EachRestoreOfABackup_EndsItsSessions_AndRaisesEveryCounter()
    {
        JsonNode session = await PostAsync(_site, "/v1/sessions", new() { ["timeout_ms"] = 40_000 });
        Assert.True(SessionId.TryParse((string)session["id"]!, out SessionId holder));
        var hold = new CreateOperation("/lock", null, AclEntry.Open, CreateMode.Ephemeral);
        Assert.True((await TreeOf(_site).RequestAsync(ZNodeCaller.Anonymous with { Session = holder }, hold)).IsOk);
        await _site.RunAsync($"cluster backup {Archive}");
        Dictionary<string, long> issued = await IssueAsync(_site);

        for (int round = 0; round < 2; round++)
        {
            await RestoreAsync();
            DateTimeOffset restoredAt = DateTimeOffset.UtcNow;
            (Dictionary<string, long> lost, issued) = (issued, await IssueAsync(_site));

            Assert.Empty(NotRaised(lost, issued));
            Assert.False(TreeOf(_site).IsAlive(holder));
            await _site.RunAsync("znodes create /lock");
            await Assert.ThrowsAsync<HistoryGoneException>(async () =>
                await TreeOf(_site).ReadHistoryAsync(ZNodeCaller.Anonymous, "/", WatchKinds.Data, new(lost["zxid"]), Stop).ToListAsync(Stop)
            );
            // Only the clock tells two restores apart, and it must cover the epochs that the first has used.
            await Poll.UntilAsync(() => round > 0 || DateTimeOffset.UtcNow > restoredAt.AddSeconds(2));
        }
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ANewProducer_IsNotTakenForOneThatKeptRunning()
    {
        await _site.RunAsync($"cluster backup {Archive}");
        using IProducer<Null, string> running = CreateProducer();
        await running.ProduceAsync("elsewhere", new() { Value = "lost" }, Stop);

        await RestoreAsync();
        await running.ProduceAsync("orders", new() { Value = "old" }, Stop);
        using IProducer<Null, string> fresh = CreateProducer();
        await fresh.ProduceAsync("orders", new() { Value = "new" }, Stop);

        Assert.Equal("0:old 1:new", await _site.ReadAsync("orders"));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ATransactionThatTheBackupHasInPart_CannotCommit()
    {
        using IProducer<Null, string> running = CreateProducer("payments");
        await running.ProduceAsync("orders", new() { Value = "debit" }, Stop);
        await _site.RunAsync($"cluster backup {Archive}");
        await running.ProduceAsync("orders", new() { Value = "credit" }, Stop);

        await RestoreAsync();

        Assert.True(Assert.ThrowsAny<KafkaException>(() => running.CommitTransaction(Limit)).Error.IsFatal);
        using IProducer<Null, string> fresh = CreateProducer("payments");
        await fresh.ProduceAsync("orders", new() { Value = "new" }, Stop);
        fresh.CommitTransaction(Limit);
        Assert.Equal("2:new", await Poll.ForAsync(() => _site.ReadAsync("orders"), read => read != ""));
    }

    [Theory, RunsIn(TestTier.Soak)]
    [InlineData("failover")]
    [InlineData("promote")]
    public async Task APromotedMirror_ReusesNoId_AndKeepsTheSessionsOfItsOwnClients(string command)
    {
        await using Site spare = await Site.StartAsync();
        await spare.RunAsync("znodes create /jobs");
        long moved = (await IssueAsync(_site))["producer id"];
        Assert.NotEqual(moved, await spare.Server.Services.GetRequiredService<IProducerIds>().NextAsync());
        await using var relay = new KafkaRelay(_kafka);
        await spare.RunAsync($"mirror create dr --kafka {relay.Address}");
        await spare.RunAsync($"mirror sync dr {MirrorTest.Patient}");
        relay.IsCut = command == "failover";
        Dictionary<string, long> lost = await IssueAsync(_site);
        JsonNode session = await PostAsync(spare, "/v1/sessions", new() { ["timeout_ms"] = 40_000 });

        await spare.RunAsync($"mirror {command} dr {MirrorTest.Patient} {(relay.IsCut ? "--yes" : "")}");

        Dictionary<string, long> issued = await IssueAsync(spare);
        Assert.Empty(NotRaised(lost, issued).Intersect(command == "failover" ? ["zxid", "producer id", "schema id"] : ["schema id"]));
        Assert.NotInRange(issued["producer id"], moved - 1_000, moved + 1_000);
        Assert.True(SessionId.TryParse((string)session["id"]!, out SessionId own) && TreeOf(spare).IsAlive(own));
    }

    private static ICoordination TreeOf(Site site) => site.Server.Services.GetRequiredService<ICoordination>();

    private static string[] NotRaised(Dictionary<string, long> lost, Dictionary<string, long> issued) =>
        [.. lost.Keys.Where(counter => issued[counter] <= lost[counter])];

    private static async Task<Dictionary<string, long>> IssueAsync(Site site)
    {
        string name = $"n{Guid.NewGuid():n}";
        JsonNode schema = await PostAsync(
            site,
            $"/subjects/{name}/versions",
            new() { ["schema"] = $$"""{"type":"fixed","name":"{{name}}","size":1}""" }
        );
        ZNodeReply job = await TreeOf(site)
            .RequestAsync(ZNodeCaller.Anonymous, new CreateOperation("/jobs/job-", null, AclEntry.Open, CreateMode.PersistentSequential));
        await site.WriteAsync("orders", "a");
        return new()
        {
            ["zxid"] = job.Zxid.Value,
            ["sequence number"] = long.Parse(job.Path.AsSpan()[^10..], provider: null),
            ["schema id"] = (long)schema["id"]!,
            ["producer id"] = (await site.Server.Services.GetRequiredService<IProducerIds>().NextAsync())!.Value,
            ["leader epoch"] = (await site.Partition("orders").Describe()).LeaderEpoch.Value,
        };
    }

    private static async Task<JsonNode> PostAsync(Site site, string path, JsonObject body)
    {
        using var http = new HttpClient { BaseAddress = site.Server.HttpAddress };
        using HttpResponseMessage response = await http.PostAsJsonAsync(path, body, Stop);
        string text = await response.Content.ReadAsStringAsync(Stop);
        Assert.True(response.StatusCode is HttpStatusCode.OK or HttpStatusCode.Created, text);
        return JsonNode.Parse(text)!;
    }

    private IProducer<Null, string> CreateProducer(string? transactionalId = null)
    {
        var config = new ProducerConfig
        {
            BootstrapServers = _kafka,
            EnableIdempotence = true,
            TransactionalId = transactionalId,
            ReconnectBackoffMaxMs = 200,
        };
        IProducer<Null, string> producer = new ProducerBuilder<Null, string>(config).SetLogHandler((_, _) => { }).Build();
        if (transactionalId is not null)
        {
            producer.InitTransactions(Limit);
            producer.BeginTransaction();
        }
        return producer;
    }

    private async Task StartAsync(string data) =>
        _site = await Site.StartAsync(new() { DataDirectory = data, Settings = { ["Kafka:Endpoint"] = _kafka } });

    private async Task RestoreAsync()
    {
        await _site.DisposeAsync();
        string data = _files.Combine($"{Guid.NewGuid():n}");
        (await Tool.RunAsync(["backups", "restore", Archive, "--data", data], "")).Done();
        await StartAsync(data);
    }
}

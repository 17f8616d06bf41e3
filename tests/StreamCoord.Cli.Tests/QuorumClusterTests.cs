using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Brokers;
using StreamCoord.Server;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;
using StreamCoord.TestSupport.Security;
using StreamCoord.Topics;

namespace StreamCoord.Cli.Tests;

/// <summary>Follows docs/operating/cluster.md with real silos and the tool.</summary>
[RunsIn(TestTier.Soak)]
public sealed class QuorumClusterTests : IAsyncDisposable
{
    private readonly LocalCluster _cluster = new();
    private readonly List<string> _acknowledged = [];
    private int _schemas;

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task AStandaloneSilo_GrowsToThree_AndIsReplacedUnderLoad()
    {
        _cluster.Settings.Remove("Cluster:Nodes");
        await _cluster.StartAsync(1);
        await RunAsync("topics create orders --partitions 3", 1);
        await Poll.UntilAsync(() => TryWriteAsync(1));
        await AssertRefusedAsync("cluster add 1", "There is no quorum", 1);
        await _cluster.StopAsync(1);

        _cluster.Settings["Cluster:Nodes"] = _cluster.Nodes;
        await _cluster.StartAsync(1, 2, 3);
        await _cluster.AwaitHealthyAsync(2);
        await RunUnderLoadAsync("cluster replicate 3");
        await AssertConfigsApplyAtOnceAsync();
        await RunAsync("cluster config 3 --set log.retention.ms=123456789 --yes", 1);
        await Poll.ForAsync(() => _cluster.RunAsync(2, "cluster config 3"), shown => shown.Lines.Contains("log.retention.ms=123456789"));
        await AssertRefusedAsync("cluster replicate 4", "there are 3 nodes");
        await AssertRefusedAsync("cluster add 4", "Node 4 is not running");
        await AssertRefusedAsync("cluster replace 1 4", "Node 4 is not running");
        await AssertRefusedAsync("cluster remove 4", "Node 4 is not a member");
        await AssertRefusedAsync("cluster remove 1", "Start another broker");

        await _cluster.StartAsync(4);
        await AwaitStatusAsync("Observers: 4.");
        Assert.Contains("Observers: 1.", await RunUnderLoadAsync("cluster replace 1 4"), StringComparison.Ordinal);
        await _cluster.StopAsync(1);
        JsonNode removal = JsonNode.Parse(await RunUnderLoadAsync("cluster remove 1 -o json"))!;
        Assert.Equal(
            [(2, true), (3, true), (4, true)],
            removal["quorum"]!["members"]!.AsArray().Select(member => ((int)member!["broker_id"]!, (bool)member["is_voter"]!))
        );
        await AssertIntactAsync();

        await _cluster.StopAsync(3);
        await AwaitStatusAsync("a voter of the quorum, is down");
        await RunAsync("topics create degraded --replication-factor 3");
        await AwaitStatusAsync("under-replicated: degraded-0");
        ToolResult needed = await _cluster.RunAsync(2, "cluster safe-to-stop 4");
        Assert.Equal(ExitCodes.Refused, needed.Code);
        Assert.Contains("until broker 3 votes again", needed.Out, StringComparison.Ordinal);
        await RunAsync("cluster safe-to-stop 3 --wait");
        await AssertRefusedAsync("topics create wide --replication-factor 4", "there are 3 nodes");
        await _cluster.StartAsync(3);
        await AssertIntactAsync();
    }

    [Fact]
    public async Task ASilo_GrowsToThreeByItself_AndOneCommandShrinksToTwo()
    {
        _cluster.Settings.Remove("Cluster:Nodes");
        await _cluster.StartAsync(1);
        await RunAsync("topics create orders --partitions 3", 1);
        await RunAsync("topics create scratch --replication-factor 1", 1);
        await Poll.UntilAsync(() => TryWriteAsync(1));
        await _cluster.StopAsync(1);
        _cluster.Settings["Cluster:Nodes"] = _cluster.Nodes;
        await _cluster.StartAsync(1, 2, 3);

        await AwaitPartitionsAsync(all => all.DistinctBy(each => each.Leader).Count() == 3 && all.All(each => each.LaggingMax == 1));
        Assert.Contains("ReplicationFactor: 1", await RunAsync("topics describe scratch"), StringComparison.Ordinal);
        await RunAsync("topics delete scratch --yes");
        await RunUnderLoadAsync("cluster grow");

        await AssertRefusedAsync("cluster remove 3", "3 of orders, ");
        Assert.Contains("Nothing was changed", (await Tool.AnswerAsync(_cluster.Server(2).HttpAddress, "cluster remove 3", 'n')).Error);
        await RunUnderLoadAsync("cluster remove 3 --lower-replication");
        await AssertRefusedAsync("cluster grow", "Broker 3 is drained");
        await _cluster.StopAsync(3);
        Assert.Contains("Node 3 is removed", await RunAsync("cluster remove 3"));
        await AwaitPartitionsAsync(all => all.All(each => each.Replicas.Count == 2));
        await Poll.UntilAsync(() => TryWriteAsync(2));
        await _cluster.AwaitHealthyAsync(2);
        Assert.Empty(_acknowledged.Except((await RunAsync("consume orders --from-beginning --exit")).Split('\n')));

        async Task AwaitPartitionsAsync(Func<IReadOnlyList<PartitionSummary>, bool> holds)
        {
            using var api = new ApiClient(_cluster.Server(2).HttpAddress, new SocketsHttpHandler());
            await Poll.ForAsync(
                () => api.GetAsync<Page<PartitionSummary>>("/v1/topics/orders/partitions", Cancelled),
                page => holds(page.Items)
            );
        }
    }

    [Fact]
    public async Task ACluster_MovesFromPostgreSql_AndBack()
    {
        await using var database = new PostgreSqlServer();
        await _cluster.UseDatabaseAsync(database);
        await _cluster.StartAsync(1, 2, 3);
        await RunAsync("topics create orders --replication-factor 3");
        await AssertIntactAsync();
        await _cluster.StopAsync(1, 2, 3);

        _cluster.Settings["Cluster:Nodes"] = _cluster.Nodes;
        foreach (string store in new[] { "quorum", "postgresql" })
        {
            _cluster.Settings["Cluster:MoveTo"] = store;
            await _cluster.StartAsync(1, 2, 3);
            await AssertIntactAsync();
            Assert.Equal(store == "quorum", (await _cluster.RunAsync(2, "cluster add 1")).Code == ExitCodes.Done);
            IBrokerSettings settings = _cluster.Server(2).Services.GetRequiredService<IBrokerSettings>();
            Assert.Equal("2", settings.Current.Find(TopicConfigs.MinInsyncReplicas).First().Value);
            await _cluster.StopAsync(1, 2, 3);
        }

        _cluster.Settings.Remove("Cluster:Nodes");
        _cluster.Settings.Remove("Cluster:MoveTo");
        await _cluster.StartAsync(1, 2, 3);
        await AssertIntactAsync();
        TopicDescription later = await _cluster.Server(2).Client.Topics.CreateAsync("later", 1, cancellationToken: Cancelled);
        Assert.Equal(3, later.ReplicationFactor);
    }

    [Fact]
    public async Task ASecuredCluster_AdmitsOnlyItsOwnSilos()
    {
        using var authority = new TestAuthority();
        authority.Issue("CN=localhost", _cluster.PathOf("cert"), _cluster.PathOf("key")).Dispose();
        _cluster.Settings["Tls:CertificatePath"] = _cluster.PathOf("cert");
        _cluster.Settings["Tls:KeyPath"] = _cluster.PathOf("key");
        _cluster.Settings["Orleans:Security"] = "Ssl";
        _cluster.Settings["Orleans:ClusterSecret"] = new string('a', 32);
        await _cluster.StartAsync(1, 2, 3);

        await AssertKeptWaitingAsync(("Orleans:ClusterSecret", new string('b', 32)), "Orleans:ClusterSecret");
        await AssertKeptWaitingAsync(("Orleans:Security", "Plaintext"), "Orleans:Security");
        await AssertStartRefusedAsync(("NodeId", "2"), "Another silo is running as node 2");
        await AssertStartRefusedAsync(("Cluster:ClusterId", new string('A', 22)), "different clusters");

        await AssertIntactAsync();
        await AssertRefusedAsync("cluster remove 4", "Node 4 is not a member");

        await _cluster.StopAsync(1);
        await _cluster.StopAsync(3);
        await AssertRefusedAsync("cluster add 2", "A majority of the quorum's voters");
        await _cluster.StopAsync(2).WaitAsync(RealTime.Limit(seconds: 45), Cancelled);
    }

    private async Task AssertKeptWaitingAsync((string, string) setting, string reason)
    {
        using var stop = new CancellationTokenSource();
        _cluster.Log.Clear();
        Task starting = _cluster.StartAsync(4, stop.Token, setting);
        await Poll.UntilAsync(() => Task.FromResult(_cluster.Log.Any(IsWait)));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => starting);
        Assert.Contains(reason, _cluster.Log.First(IsWait), StringComparison.Ordinal);

        static bool IsWait(string line) => line[0] == '4' && line.Contains("Waiting for 127.0.0.1:", StringComparison.Ordinal);
    }

    private async Task AssertStartRefusedAsync((string, string) setting, string reason) =>
        Assert.Contains(
            reason,
            (await Assert.ThrowsAsync<StreamCoordStartException>(() => _cluster.StartAsync(4, Cancelled, setting))).Message,
            StringComparison.Ordinal
        );

    private async Task AssertRefusedAsync(string command, string reason, int node = 2)
    {
        ToolResult result = await _cluster.RunAsync(node, command);
        Assert.Contains(reason, result.Error, StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Refused, result.Code);
    }

    private async Task AssertIntactAsync()
    {
        await Poll.UntilAsync(() => TryWriteAsync(2));
        await _cluster.AwaitHealthyAsync(2);
        Assert.Empty(_acknowledged.Except((await RunAsync("consume orders --from-beginning --exit")).Split('\n')));
        await AssertSchemasAsync();
    }

    // Each silo leads a partition, so two of the leaders are not beside the topic's grain.
    private async Task AssertConfigsApplyAtOnceAsync()
    {
        await RunAsync("topics create limited --partitions 3 --replication-factor 1");
        for (int limit = 1_000; limit <= 4_000; limit += 1_000)
        {
            await RunAsync($"topics alter limited --config max.message.bytes={limit}");
            for (int partition = 0; partition < 3; partition++)
            {
                (await _cluster.RunAsync(2, $"produce limited --partition {partition}", new string('x', limit - 500))).Done();
            }
        }
        await RunAsync("topics delete limited --yes");
    }

    // Each silo registers a schema, and must at once list those of the others.
    private async Task AssertSchemasAsync()
    {
        foreach (Uri silo in _cluster.HttpAddresses)
        {
            using var http = new HttpClient { BaseAddress = silo };
            Assert.Equal(_schemas++, (await http.GetFromJsonAsync<string[]>("/subjects", Cancelled))!.Length);
            string schema = $$"""{"type":"fixed","name":"F","size":{{_schemas}}}""";
            using HttpResponseMessage reply = await http.PostAsJsonAsync($"/subjects/s{_schemas}/versions", new { schema }, Cancelled);
            Assert.Equal($$"""{"id":{{_schemas}}}""", await reply.Content.ReadAsStringAsync(Cancelled));
        }
    }

    private Task AwaitStatusAsync(string text) =>
        Poll.UntilAsync(
            async () =>
                await _cluster.RunAsync(2, "cluster status") is var status
                && (status.Error + status.Out).Contains(text, StringComparison.Ordinal),
            text
        );

    private async Task<string> RunAsync(string command, int node = 2) => (await _cluster.RunAsync(node, command)).Done().Out;

    private async Task<string> RunUnderLoadAsync(string command)
    {
        Task<string> running = RunAsync(command);
        await Poll.UntilAsync(async () => await TryWriteAsync(2) && running.IsCompleted, command);
        return await running;
    }

    private async Task<bool> TryWriteAsync(int node)
    {
        string value = $"{Guid.NewGuid()}";
        bool isDone = (await _cluster.RunAsync(node, "produce orders", value)).Code == ExitCodes.Done;
        _acknowledged.AddRange(isDone ? [value] : []);
        return isDone;
    }
}

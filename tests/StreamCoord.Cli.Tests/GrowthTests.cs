using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Brokers;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Cli.Tests;

/// <summary>A cluster gives its data three replicas without a command, however it began.</summary>
[RunsIn(TestTier.Soak)]
public sealed class GrowthTests : IAsyncDisposable
{
    private readonly LocalCluster _cluster = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task AZNodeThatIsWrittenAsSoonAsTheFirstSiloIsReady_SurvivesTheLossOfItsDisk()
    {
        Task others = _cluster.StartAsync(2, 3);
        await _cluster.StartAsync(1);
        await RunAsync(1, "znodes create /first precious");
        IReadOnlyList<PartitionSummary> tree = await ListPartitionsAsync(1, "__znodes");

        Assert.Equal(3, tree[0].Replicas.Count);
        Assert.InRange(tree[0].InSync.Count, 2, 3);
        await others;
        await _cluster.StopAsync(1);
        Directory.Delete(_cluster.PathOf(1), recursive: true);
        await Poll.ForAsync(
            () => _cluster.RunAsync(2, "znodes get /first"),
            read => read.Out.Contains("precious", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task AStandaloneSilosBackup_GetsThreeReplicasInACluster(bool recordsOrigins)
    {
        _cluster.Settings.Remove("Cluster:Nodes");
        await _cluster.StartAsync(4);
        await RunAsync(4, "topics create orders --partitions 3");
        (await _cluster.RunAsync(4, "produce orders", "first")).Done();
        await (recordsOrigins ? Task.CompletedTask : ForgetOriginsAsync(4));
        await RunAsync(4, $"cluster backup {_cluster.PathOf("backup.tar")}");
        await _cluster.StopAsync(4);
        (await Tool.RunAsync(["backups", "restore", _cluster.PathOf("backup.tar"), "--data", _cluster.PathOf(1)])).Done();
        _cluster.Settings["Cluster:Nodes"] = _cluster.Nodes;

        await _cluster.StartAsync(1, 2, 3);

        if (recordsOrigins)
        {
            ToolResult verdict = (await _cluster.RunAsync(2, "cluster safe-to-stop 1 --wait")).Done();
            Assert.DoesNotContain("for lack of other replicas", verdict.Out + verdict.Error, StringComparison.Ordinal);
        }
        await AwaitReplicasAsync("orders", 3);
        Assert.Contains("first", await RunAsync(2, "consume orders --from-beginning --exit"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task OverPostgreSql_TopicsGrowAsSilosJoin_AndAChosenFactorStays()
    {
        await using var database = new PostgreSqlServer();
        await _cluster.UseDatabaseAsync(database);
        await _cluster.StartAsync(1);
        await RunAsync(1, "topics create orders --partitions 2");
        await RunAsync(1, "topics create scratch --replication-factor 1");
        (await _cluster.RunAsync(1, "produce orders", "first")).Done();

        await _cluster.StartAsync(2, 3);

        await AwaitReplicasAsync("orders", 3);
        await AwaitReplicasAsync("scratch", 1);
        IBrokerSettings settings = _cluster.Server(2).Services.GetRequiredService<IBrokerSettings>();
        Assert.Equal("2", settings.Current.Find(TopicConfigs.MinInsyncReplicas).First().Value);
    }

    [Fact]
    public async Task WhenBalancingFirstRuns_AssignmentsOfUnknownOriginStay_AndAStandaloneSilosTopicsGrow()
    {
        _cluster.Settings["Balance:Mode"] = "Off";
        await _cluster.StartAsync(1, 2, 3);
        await RunAsync(1, "topics create whole --replication-factor 1");
        await RunAsync(1, "topics create placed --partitions 6 --replication-factor 2");
        await ForgetOriginsAsync(1);
        string[] placed = await DescribePlacedAsync();
        await _cluster.StopAsync(1, 2, 3);
        _cluster.Settings.Remove("Balance:Mode");

        await _cluster.StartAsync(1, 2, 3, 4);

        await AwaitReplicasAsync("whole", 3);
        await Poll.ForAsync(() => RunAsync(2, "cluster balance plan"), plan => plan.Contains("No moves.", StringComparison.Ordinal));
        Assert.Equal(placed, await DescribePlacedAsync());

        async Task<string[]> DescribePlacedAsync() =>
            [.. (await ListPartitionsAsync(2, "placed")).Select(each => string.Join(',', each.Replicas))];
    }

    private async Task ForgetOriginsAsync(int node)
    {
        ICoordination tree = _cluster.Server(node).Services.GetRequiredService<ICoordination>();
        string[] names = (await RunAsync(node, "znodes ls /streamcoord/factors")).Trim('[', ']', '\n').Split(", ");
        foreach (string name in names)
        {
            Assert.True((await tree.RequestAsync(ZNodeCaller.Service, new DeleteOperation($"/streamcoord/factors/{name}", -1))).IsOk, name);
        }
    }

    private Task<IReadOnlyList<PartitionSummary>> AwaitReplicasAsync(string topic, int count) =>
        Poll.ForAsync(
            () => ListPartitionsAsync(2, topic),
            all => all.All(each => each.Replicas.Count == count && each.InSync.Count == count)
        );

    private async Task<IReadOnlyList<PartitionSummary>> ListPartitionsAsync(int node, string topic)
    {
        using var api = new ApiClient(_cluster.Server(node).HttpAddress, new SocketsHttpHandler());
        return (await api.GetAsync<Page<PartitionSummary>>($"/v1/topics/{topic}/partitions", Stop)).Items;
    }

    private async Task<string> RunAsync(int node, string command) => (await _cluster.RunAsync(node, command)).Done().Out;
}

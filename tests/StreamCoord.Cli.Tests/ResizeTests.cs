using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Groups;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests;

/// <summary>A cluster of real silos keeps its voters and its leaders through changes of size and restarts.</summary>
[RunsIn(TestTier.Soak)]
public sealed class ResizeTests : IAsyncDisposable
{
    private readonly LocalCluster _cluster = new();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task ARemovedVoter_PassesOnItsVote_AndALostMajorityIsNotHealthy()
    {
        await _cluster.StartAsync(1, 2, 3);
        await RunAsync("topics create orders --partitions 3");
        await _cluster.AwaitHealthyAsync(2);
        using var http = new HttpClient { BaseAddress = _cluster.Server(2).HttpAddress };
        using HttpResponseMessage refusal = await http.DeleteAsync("/v1/quorum/voters/1", Cancelled);
        Assert.Contains("keeps 3 voters", await refusal.Content.ReadAsStringAsync(Cancelled), StringComparison.Ordinal);
        await _cluster.StartAsync(4);
        await Poll.ForAsync(() => _cluster.RunAsync(2, "cluster status -o json"), status => status.Code == 0 && BrokersIn(status) == 4);

        Assert.Equal([2, 3, 4], VotersIn(await RunAsync("cluster remove 1 -o json")));
        Assert.Contains("Node 1 is drained", (await _cluster.RunAsync(2, "cluster replace 3 1")).Error, StringComparison.Ordinal);
        await _cluster.StopAsync(1);
        Assert.Equal([2, 3, 4], VotersIn(await RunAsync("cluster remove 1 -o json")));

        await _cluster.StopAsync(3);
        await Poll.ForAsync(() => _cluster.RunAsync(2, "produce orders", "record"), result => result.Code == ExitCodes.Done);
        await _cluster.StartAsync(3);
        await _cluster.AwaitHealthyAsync(2);
        await _cluster.StopAsync(3, 4);
        Assert.NotEqual(ExitCodes.Done, (await _cluster.RunAsync(2, "cluster status")).Code);

        static int BrokersIn(ToolResult status) => JsonNode.Parse(status.Out)!["brokers"]!.AsArray().Count;
    }

    [Fact]
    public async Task TwoVotersAndAnObserver_BecomeThreeVoters_AndARollingRestartKeepsTheLeadersSpread()
    {
        (_cluster.Settings["Cluster:Voters"], _cluster.Settings["Balance:Mode"]) = ("2", "Off");
        await _cluster.StartAsync(1, 2, 3);
        await RunAsync("topics create orders --partitions 12 --replication-factor 3");
        await RunAsync("produce orders", string.Concat(Enumerable.Range(0, 100).Select(number => $"{number}\n")));
        await _cluster.AwaitHealthyAsync(2);
        Assert.Equal(2, VotersIn((await _cluster.RunAsync(2, "cluster status -o json")).Out).Count);
        await _cluster.StopAsync(1, 2, 3);
        _cluster.Settings.Remove("Cluster:Voters");
        await _cluster.StartAsync(1, 2, 3);
        await Poll.ForAsync(() => _cluster.RunAsync(2, "cluster status"), status => status.Out.Contains("1 more may fail"));
        await AwaitSpreadAsync();
        _cluster.Log.Clear();

        for (int node = 1; node <= 3; node++)
        {
            (await _cluster.RunAsync(node, $"cluster safe-to-stop {node} --wait")).Done();
            await _cluster.StopAsync(node);
            await _cluster.StartAsync(node);
        }

        await AwaitSpreadAsync();
        Assert.DoesNotContain(_cluster.Log, line => line.Contains(" Error: ", StringComparison.Ordinal));
    }

    [Fact]
    public async Task DeadMembers_AreExpelled_AfterTheirCoordinatorHasMoved()
    {
        _cluster.Settings["Groups:ConsumerSessionTimeoutMsMin"] = _cluster.Settings["Groups:ConsumerSessionTimeoutMs"] = "10000";
        await _cluster.StartAsync(1, 2, 3);
        await _cluster.AwaitHealthyAsync(2);
        IGrainFactory grains = _cluster.Server(2).Services.GetRequiredService<IGrainFactory>();
        var joining = new ConsumerHeartbeatRequest
        {
            MemberId = "dead",
            RebalanceTimeoutMs = 60_000,
            TopicNames = ["orders"],
            Owned = [],
        };
        await Task.WhenAll(
            from number in Enumerable.Range(0, 12)
            let consumers = grains.GetGrain<IConsumerGroupGrain>($"group-{number}")
            select Poll.ForAsync(() => consumers.ConsumerHeartbeat(joining), reply => reply.Error == ErrorCode.None)
        );

        await _cluster.StopAsync(1);

        await Poll.ForAsync(
            () => grains.GetGrain<IGroupCatalogueGrain>(0).List(),
            listed => listed.Error == ErrorCode.None && listed.Groups.All(each => each.State == GroupState.Empty)
        );
    }

    private static List<int> VotersIn(string json) =>
        [
            .. from member in JsonNode.Parse(json)!["quorum"]!["members"]!.AsArray()
            where (bool)member!["is_voter"]!
            select (int)member!["broker_id"]!,
        ];

    // The test ends before the periodic election.
    private async Task AwaitSpreadAsync()
    {
        using var api = new ApiClient(_cluster.Server(2).HttpAddress, new SocketsHttpHandler());
        await Poll.ForAsync(
            () => api.GetAsync<Page<PartitionSummary>>("/v1/topics/orders/partitions", Cancelled),
            page => page.Items.CountBy(each => each.Leader ?? -1).All(led => led.Value == 4),
            describe: page => string.Join(' ', page.Items.Select(each => each.Leader))
        );
    }

    private async Task<string> RunAsync(string command, string input = "") => (await _cluster.RunAsync(2, command, input)).Done().Out;
}

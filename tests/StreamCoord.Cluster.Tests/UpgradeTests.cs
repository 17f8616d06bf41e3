using System.Diagnostics;
using System.Net;
using StreamCoord.Cluster.Tests.Load;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;

namespace StreamCoord.Cluster.Tests;

/// <summary>
/// Tests a rolling restart under client load. If <c>STREAMCOORD_UPGRADE_FROM</c> is the path of another build's silo, upgrades from that
/// build to this one (<c>tests/upgrade.sh</c>).
/// </summary>
[Collection(nameof(OneDatabaseCluster))]
public sealed class UpgradeTests(SharedCluster shared, PostgreSqlServer server, ITestOutputHelper output)
{
    private static readonly TimeSpan HandOverLimit = TimeSpan.FromSeconds(10);

    [Fact]
    public async Task SilosThatAreReplacedOneByOne_LoseNothing()
    {
        StoreKind store = TestCluster.SelectedStore ?? StoreKind.PostgreSql;
        if (Environment.GetEnvironmentVariable("STREAMCOORD_UPGRADE_FROM") is not { } before)
        {
            await shared.RunAsync(store, ReplaceAsync);
            return;
        }
        await using TestCluster cluster = await TestCluster.StartBuildAsync(server, store, before);
        try
        {
            await ReplaceAsync(cluster);
        }
        catch
        {
            cluster.PrintLogs();
            throw;
        }
    }

    // The silos of the other build run without one.
    private static bool HasTier(ClusterNode node) => node.Build is null;

    // Each silo chooses where a topic's grain runs, from what both builds say about it.
    private static async Task CheckTopicsAsync(TestCluster cluster, ClusterNode upgraded)
    {
        string topics = $"{await cluster.FindClusterPathAsync()}/topics";
        foreach ((ClusterNode node, int i) in cluster.Nodes.SelectMany(node => Enumerable.Range(0, 3).Select(i => (node, i))))
        {
            string body = $$"""{"topic_name":"mixed-{{upgraded.Number}}-{{node.Number}}-{{i}}"}""";
            HttpAnswer? answer = await Poll.ForAsync(
                () => TestCluster.SendAsync(node, HttpMethod.Post, topics, body),
                each => each is { Status: not HttpStatusCode.ServiceUnavailable }
            );
            Assert.True(answer!.Status == HttpStatusCode.Created || answer.Body.Contains("exists", StringComparison.Ordinal), answer.Body);
        }
    }

    // A setting is accepted if all silos can follow it, whichever build hosts the topic's grain.
    private static async Task CheckNewTopicConfigAsync(
        TestCluster cluster,
        ClusterNode upgraded,
        string name,
        string value = "true",
        Func<ClusterNode, bool>? needs = null
    )
    {
        string topics = $"{await cluster.FindClusterPathAsync()}/topics";
        string body = $$"""
            {"topic_name":"t{{upgraded.Number}}","validate_only":true,"configs":[{"name":"{{name}}","value":"{{value}}"}]}
            """;
        HttpAnswer answer = await cluster.SendUntilAsync(HttpMethod.Post, topics, body, HttpStatusCode.OK, HttpStatusCode.BadRequest);
        TestContext.Current.TestOutputHelper?.WriteLine(answer.Body);
        Assert.Equal(needs is null || cluster.Nodes.All(needs), answer.Status == HttpStatusCode.OK);
    }

    private static async Task CheckQueuesAsync(ClusterNode upgraded)
    {
        string body = $$"""{"name":"queue-{{upgraded.Number}}","topic":"jobs-{{upgraded.Number}}","adopt":true}""";
        HttpAnswer? answer = await Poll.ForAsync(
            () => TestCluster.SendAsync(upgraded, HttpMethod.Post, "/v1/queues", body),
            each => each is { Status: not HttpStatusCode.ServiceUnavailable }
        );
        Assert.True(answer!.Status == HttpStatusCode.OK, answer.Body);
    }

    private static async Task CheckTokensAndSubscriptionsAsync(ClusterNode upgraded, bool isUpgrade)
    {
        string subscription = $"/v1/client-subscriptions/of-{upgraded.Number}";
        Assert.Equal(
            HttpStatusCode.NoContent,
            await SendAsync(HttpMethod.Put, subscription, """{"metrics":["*"],"match":["client_id=x"]}""")
        );
        Assert.Equal(HttpStatusCode.OK, await SendAsync(HttpMethod.Get, "/v1/clients", null));
        // The cluster of one build has authorization, and gives an anonymous caller no token.
        Assert.Equal(
            isUpgrade ? HttpStatusCode.Created : HttpStatusCode.Unauthorized,
            await SendAsync(HttpMethod.Post, "/v1/tokens", """{"owner":"alice"}""")
        );

        async Task<HttpStatusCode> SendAsync(HttpMethod method, string path, string? body) =>
            (
                await Poll.ForAsync(
                    () => TestCluster.SendAsync(upgraded, method, path, body),
                    each => each is { Status: not HttpStatusCode.ServiceUnavailable }
                )
            )!.Status;
    }

    private async Task ReplaceAsync(TestCluster cluster)
    {
        using Traffic traffic = await Traffic.BeginAsync(cluster, "upgraded", TestSeed.Next());
        await cluster.CreateTopicAsync("committed", NewClients.Partitions);
        string? before = cluster.Nodes[0].Build;
        foreach (ClusterNode node in cluster.Nodes)
        {
            long since = Stopwatch.GetTimestamp();
            await node.TerminateAsync();
            await traffic.AwaitProgressAsync();
            await CheckNewTopicConfigAsync(cluster, node, "streamcoord.key.index");
            node.Options = node.Build is null ? node.Options : [.. node.Options, $"--StreamCoord:Tier:Location={cluster.TierDirectory}"];
            node.Build = null;
            node.Start();
            // The check that a supervisor such as Kubernetes can make before it restarts the next silo.
            await TestCluster.AwaitInSyncAsync(node);
            TimeSpan gap = Enumerable.Range(0, Traffic.Partitions).Max(partition => traffic.Http.LongestGap(partition, since));
            output.WriteLine(
                $"Node {node.Number} is replaced after {Stopwatch.GetElapsedTime(since).TotalMilliseconds:0} ms; "
                    + $"the longest time without an acknowledgement was {gap.TotalMilliseconds:0} ms."
            );
            RealTime.AssertUnder(HandOverLimit, gap);
            await CheckTopicsAsync(cluster, node);
            await CheckNewTopicConfigAsync(cluster, node, "remote.storage.enable", needs: HasTier);
            await CheckNewTopicConfigAsync(cluster, node, "streamcoord.delete.finished.jobs");
            await CheckNewTopicConfigAsync(cluster, node, "streamcoord.protected");
            await CheckNewTopicConfigAsync(cluster, node, "streamcoord.table", "append", needs: HasTier);
            await CheckNewTopicConfigAsync(cluster, node, "streamcoord.table.partitioning", "day");
            await CheckQueuesAsync(node);
            await CheckTokensAndSubscriptionsAsync(node, isUpgrade: before is not null);
            // Each version reads the offsets that the other has stored, as the coordinators move.
            await NewClients.UseEverythingAsync(node, "committed");
        }
        if (before is not null)
        {
            // No feature has raised the cluster's version, so a silo can go back. It must keep the majority rule too.
            await cluster.Nodes[0].TerminateAsync();
            cluster.Nodes[0].Build = before;
            cluster.Nodes[0].Start();
            await TestCluster.AwaitInSyncAsync(cluster.Nodes[0]);
            await NewClients.UseEverythingAsync(cluster.Nodes[0], "committed");
        }
        await cluster.AwaitCommitRuleAsync(isMajority: true, traffic.TopicId);
        await traffic.AwaitProgressAsync();
        await traffic.CheckAsync();
        await traffic.CheckDisksAsync();
    }
}

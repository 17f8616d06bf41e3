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

    // The release with tables also brought key indexes, job handling, tokens and the majority rule.
    private static bool HasCapabilities(ClusterNode node) => HasAssembly(node, "StreamCoord.Tables.dll");

    // The release with Azure's storage also brought protected topics and partitioned tables.
    private static bool HasLaterCapabilities(ClusterNode node) => HasAssembly(node, "Azure.Storage.Blobs.dll");

    // The silos of the other build run without one.
    private static bool HasTier(ClusterNode node) => node.Build is null;

    private static bool HasAssembly(ClusterNode node, string name) =>
        node.Build is null || File.Exists(Path.Combine(Path.GetDirectoryName(node.Build)!, name));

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

    // What an older silo cannot do must be refused until the last one is upgraded, whichever build hosts the topic's grain.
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
        Assert.Equal(cluster.Nodes.All(needs ?? HasCapabilities), answer.Status == HttpStatusCode.OK);
    }

    // The stopped silo may return with an older version, unless one with key indexes has created the cluster.
    private static async Task CheckKeyIndexAsync(TestCluster cluster, ClusterNode stopped, bool gainsCapabilities)
    {
        string topics = $"{await cluster.FindClusterPathAsync()}/topics";
        string body = $$"""
            {"topic_name":"k{{stopped.Number}}","validate_only":true,"configs":[{"name":"streamcoord.key.index","value":"true"}]}
            """;
        HttpAnswer answer = await cluster.SendUntilAsync(HttpMethod.Post, topics, body, HttpStatusCode.OK, HttpStatusCode.BadRequest);
        Assert.True(gainsCapabilities == (answer.Status == HttpStatusCode.BadRequest), answer.Body);
    }

    // An older silo would ignore a queue's whole configuration, and drop its failed jobs. So would one that is down now.
    private static async Task CheckQueuesAsync(TestCluster cluster, ClusterNode upgraded, string name = "queue")
    {
        string body = $$"""{"name":"{{name}}-{{upgraded.Number}}","topic":"jobs-{{upgraded.Number}}","adopt":true}""";
        HttpAnswer? answer = await Poll.ForAsync(
            () => TestCluster.SendAsync(upgraded, HttpMethod.Post, "/v1/queues", body),
            each => each is { Status: not HttpStatusCode.ServiceUnavailable }
        );
        Assert.True(
            cluster.Nodes.All(HasCapabilities)
                ? answer!.Status == HttpStatusCode.OK
                : answer!.Body.Contains("Finish the upgrade", StringComparison.Ordinal),
            answer.Body
        );
    }

    // An older silo would refuse a login with a token. It ignores subscriptions, and is not asked for its clients.
    private static async Task CheckTokensAndSubscriptionsAsync(TestCluster cluster, ClusterNode upgraded, bool isUpgrade)
    {
        string subscription = $"/v1/client-subscriptions/of-{upgraded.Number}";
        Assert.Equal(
            HttpStatusCode.NoContent,
            await SendAsync(HttpMethod.Put, subscription, """{"metrics":["*"],"match":["client_id=x"]}""")
        );
        Assert.Equal(HttpStatusCode.OK, await SendAsync(HttpMethod.Get, "/v1/clients", null));
        // The cluster of one build has authorization, and gives an anonymous caller no token.
        Assert.Equal(
            !isUpgrade ? HttpStatusCode.Unauthorized
                : cluster.Nodes.All(HasCapabilities) ? HttpStatusCode.Created
                : HttpStatusCode.BadRequest,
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

    // An upgraded cluster keeps Kafka's rule until its operator asks, which is refused until the last silo is upgraded.
    private static async Task CheckCommitRuleAsync(TestCluster cluster, ClusterNode upgraded, bool gainsCapabilities)
    {
        if (gainsCapabilities)
        {
            Assert.DoesNotContain(await cluster.ReadRowsAsync(), row => row.CommitsOnMajority);
            string path = $"{await cluster.FindClusterPathAsync()}/broker-configs/streamcoord.commit.rule";
            await KeepOtherDefaultsAsync(cluster, upgraded);
            HttpAnswer? answer = await TestCluster.SendAsync(upgraded, HttpMethod.Put, path, """{"value":"majority"}""");
            Assert.Equal(cluster.Nodes.All(HasCapabilities) ? HttpStatusCode.NoContent : HttpStatusCode.BadRequest, answer?.Status);
        }
    }

    // An older silo ignores all of a znode's configs if it does not know one, and would then delete by the default retention.
    private static async Task KeepOtherDefaultsAsync(TestCluster cluster, ClusterNode upgraded)
    {
        string configs = $"{await cluster.FindClusterPathAsync()}/broker-configs";
        string retention = $"{upgraded.Number}00000000000";
        string body =
            $$"""{"data":[{"name":"streamcoord.commit.rule","value":"in-sync"},{"name":"log.retention.ms","value":"{{retention}}"}]}""";
        Assert.Equal(HttpStatusCode.NoContent, (await TestCluster.SendAsync(upgraded, HttpMethod.Post, $"{configs}:alter", body))?.Status);
        foreach (ClusterNode node in cluster.Nodes)
        {
            await Poll.UntilAsync(async () =>
                (await TestCluster.SendAsync(node, HttpMethod.Get, configs))?.Body.Contains(retention, StringComparison.Ordinal) == true
            );
        }
    }

    private async Task ReplaceAsync(TestCluster cluster)
    {
        using Traffic traffic = await Traffic.BeginAsync(cluster, "upgraded", TestSeed.Next());
        await cluster.CreateTopicAsync("committed", NewClients.Partitions);
        bool isUpgrade = cluster.Nodes[0].Build is not null;
        bool gainsCapabilities = !HasCapabilities(cluster.Nodes[0]);
        foreach (ClusterNode node in cluster.Nodes)
        {
            long since = Stopwatch.GetTimestamp();
            await node.TerminateAsync();
            await traffic.AwaitProgressAsync();
            await CheckKeyIndexAsync(cluster, node, gainsCapabilities);
            await (
                gainsCapabilities && node == cluster.Nodes[^1] ? CheckQueuesAsync(cluster, cluster.Nodes[0], "early") : Task.CompletedTask
            );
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
            await CheckNewTopicConfigAsync(cluster, node, "streamcoord.key.index");
            await CheckNewTopicConfigAsync(cluster, node, "streamcoord.protected", needs: HasLaterCapabilities);
            await CheckNewTopicConfigAsync(cluster, node, "streamcoord.table", "append", needs: HasTier);
            await CheckNewTopicConfigAsync(cluster, node, "streamcoord.table.partitioning", "day", needs: HasLaterCapabilities);
            await CheckQueuesAsync(cluster, node);
            await CheckTokensAndSubscriptionsAsync(cluster, node, isUpgrade);
            await CheckCommitRuleAsync(cluster, node, gainsCapabilities);
            // Each version reads the offsets that the other has stored, as the coordinators move.
            await NewClients.UseEverythingAsync(node, "committed");
        }
        await cluster.AwaitCommitRuleAsync(isMajority: true, traffic.TopicId);
        await traffic.AwaitProgressAsync();
        await traffic.CheckAsync();
        await traffic.CheckDisksAsync();
    }
}

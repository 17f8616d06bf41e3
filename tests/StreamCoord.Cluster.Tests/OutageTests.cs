using System.Diagnostics;
using System.Net;
using System.Text.RegularExpressions;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;

namespace StreamCoord.Cluster.Tests;

/// <summary>Tests what an operator can see and do while the database or other silos are down.</summary>
/// <remarks>Each test stops two of three silos, and only with a database can the third still change the leadership table.</remarks>
[Collection(nameof(OneDatabaseCluster))]
[Store(StoreKind.PostgreSql)]
public sealed partial class OutageTests(SharedCluster shared)
{
    /// <summary>systemd kills after 90 s, and Kubernetes after 30.</summary>
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(20);

    // Event 2412 reports the write that a lone silo rejects. It can be logged just as the shutdown begins.
    [GeneratedRegex(@"^[^ ]+ (warn|fail|crit): (?!\S+\[2412\])")]
    private static partial Regex Complaint();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public Task WithoutTheDatabase_SilosNameTheCause_AndStopInTime() => shared.RunAsync(StoreKind.PostgreSql, async cluster =>
        {
            await cluster.CreateTopicAsync("before-the-outage", 1);
            // Only a partition's leader counts its missing replicas.
            ClusterNode left = cluster.Node((await cluster.ReadRowsAsync()).First(row => row.Leader > 0).Leader);
            ClusterNode[] others = [.. cluster.Nodes.Where(node => node != left)];
            (ClusterNode lost, ClusterNode stopped) = (others[0], others[1]);
            await cluster.Database.Server.StopAsync();
            try
            {
                await TestCluster.AwaitAnswerAsync(left, "/health/problems", "PostgreSQL database is unreachable");
                await TestCluster.AwaitAnswerAsync(left, "/metrics", @"streamcoord_database_reachable\{[^}]*\} 0");
                string topics = $"{await cluster.FindClusterPathAsync()}/topics";

                HttpAnswer? refusal = await TestCluster.SendAsync(
                    left,
                    HttpMethod.Post,
                    topics,
                    """{"topic_name":"in-the-outage","partitions_count":1,"replication_factor":3}"""
                );
                HttpAnswer? list = await TestCluster.SendAsync(left, HttpMethod.Get, topics);

                Assert.Contains("database", refusal?.Body, StringComparison.Ordinal);
                Assert.Contains("before-the-outage", list?.Body, StringComparison.Ordinal);
                Assert.DoesNotContain("in-the-outage", list?.Body, StringComparison.Ordinal);

                await lost.KillAsync();
                await TestCluster.AwaitAnswerAsync(left, "/metrics", @"streamcoord_replication_under_replicated\{[^}]*\} [1-9]");
                var since = Stopwatch.StartNew();
                await stopped.TerminateAsync();
                RealTime.AssertUnder(StopLimit, since.Elapsed);
            }
            finally
            {
                await cluster.Database.Server.StartAgainAsync();
                cluster.StartAll();
            }
            await cluster.AwaitWholeAsync();
            Assert.NotNull(await cluster.CreateTopicAsync("in-the-outage", 1));
        });

    [Fact]
    public Task SiloThatWaitsForOthers_SaysForWhich_AndStopsAtOnce() => shared.RunAsync(StoreKind.PostgreSql, async cluster =>
        {
            Task<HttpAnswer?> write = Task.FromResult<HttpAnswer?>(null);
            foreach (ClusterNode node in cluster.Nodes)
            {
                if (node == cluster.Nodes[^1])
                {
                    // One silo of three cannot complete this write, which must not block shutdown.
                    write = TestCluster.SendAsync(node, HttpMethod.Post, "/v1/znodes/alone", "");
                }
                var stopping = Stopwatch.StartNew();
                await node.TerminateAsync();
                RealTime.AssertUnder(TimeSpan.FromSeconds(10), stopping.Elapsed);
                Assert.DoesNotContain(node.LogOfItsStop.Split('\n'), line => Complaint().IsMatch(line));
                await AwaitDepartureAsync(cluster, node);
            }
            Assert.NotEqual(HttpStatusCode.Created, (await write)?.Status);
            ClusterNode first = cluster.Nodes[0];
            first.Start();
            using var http = new HttpClient { BaseAddress = await first.FindEarlyHttpAsync() };

            string problems = await Poll.ForAsync(
                () => http.GetStringAsync("/health/problems", Cancelled),
                text => text.Contains("Waiting for node", StringComparison.Ordinal)
            );
            var since = Stopwatch.StartNew();
            await first.TerminateAsync();

            RealTime.AssertUnder(TimeSpan.FromSeconds(10), since.Elapsed);
            cluster.StartAll();
            await cluster.AwaitWholeAsync();
        });

    [Fact]
    public Task PartitionWithoutInSyncReplicas_IsLedByTheNewestOther_OnlyWhenTheLossIsAccepted() =>
        shared.RunAsync(StoreKind.PostgreSql, async cluster =>
        {
            string topics = $"{await cluster.FindClusterPathAsync()}/topics";
            await cluster.SendUntilAsync(
                HttpMethod.Post,
                topics,
                """{"topic_name":"last-resort","partitions_count":1,"replication_factor":3,"configs":"""
                    + """[{"name":"min.insync.replicas","value":"1"},{"name":"streamcoord.commit.rule","value":"in-sync"}]}""",
                HttpStatusCode.Created
            );
            await cluster.SendUntilAsync(HttpMethod.Put, "/v1/topics/last-resort/records:import", "everywhere", HttpStatusCode.OK);
            HttpAnswer described = await cluster.SendUntilAsync(HttpMethod.Get, "/topics/last-resort", null, HttpStatusCode.OK);
            ClusterNode last = cluster.Node(described.Json.GetProperty("partitions")[0].GetProperty("leader").GetInt32());
            ClusterNode[] others = [.. cluster.Nodes.Where(node => node != last)];
            await Task.WhenAll(others.Select(node => node.KillAsync()));
            await Poll.ForAsync(
                () => TestCluster.SendAsync(last, HttpMethod.Put, "/v1/topics/last-resort/records:import", "only here"),
                answer => answer?.Status == HttpStatusCode.OK
            );
            await last.KillAsync();
            others[0].Start();
            others[1].Start();
            const string Election = "/v1/topics/last-resort/partitions/0/unclean-election";

            HttpAnswer asked = await SendAsync(others[0], Election, HttpStatusCode.OK);
            Assert.False(asked.Json.GetProperty("elected").GetBoolean());
            Assert.Contains($"only node {last.Number} has would be lost", asked.Body, StringComparison.Ordinal);
            Assert.Equal(1, asked.Json.GetProperty("end_offset").GetInt64());
            HttpAnswer all = await SendAsync(others[0], "/v1/unclean-elections?accept_loss=true", HttpStatusCode.OK);
            Assert.Contains("last-resort", all.Body, StringComparison.Ordinal);

            HttpAnswer page = await SendAsync(
                others[0],
                "/v1/topics/last-resort/partitions/0/records?offset=0",
                HttpStatusCode.OK,
                HttpMethod.Get
            );
            Assert.Equal(
                ["everywhere"],
                page.Json.GetProperty("records").EnumerateArray().Select(record => record.GetProperty("value").GetString())
            );
            last.Start();
            await cluster.AwaitWholeAsync();

            // Later tests on this cluster wipe the last in-sync replica, which a topic survives only with a minimum of two.
            await cluster.SendUntilAsync(
                HttpMethod.Put,
                $"{topics}/last-resort/configs/min.insync.replicas",
                """{"value":"2"}""",
                HttpStatusCode.NoContent
            );
        });

    private static async Task<HttpAnswer> SendAsync(ClusterNode node, string path, HttpStatusCode expected, HttpMethod? method = null)
    {
        HttpAnswer? found = await Poll.ForAsync(
            () => TestCluster.SendAsync(node, method ?? HttpMethod.Post, path),
            answer => answer?.Status == expected,
            TestCluster.WholeLimit,
            text: $"{path} of node {node.Number} returns {expected}"
        );
        return found!;
    }

    // Shortly after a database outage, a silo may learn of a departure only when it next reads the membership table.
    private static async Task AwaitDepartureAsync(TestCluster cluster, ClusterNode gone)
    {
        const string Members = "Live nodes: ";
        await Poll.UntilAsync(
            () => !cluster.Nodes.Any(node => node.Serves && LastMembers(node).Contains($"{gone.Number}", StringComparison.Ordinal)),
            $"no silo lists node {gone.Number} as live",
            pauseMsMax: 100,
            TestCluster.WholeLimit
        );

        static string LastMembers(ClusterNode node) =>
            node
                .Log.Split('\n')
                .Where(line => line.Contains(Members, StringComparison.Ordinal))
                .OrderBy(line => line.Split(' ')[0], StringComparer.Ordinal)
                .Last()
                .Split(Members)[1];
    }
}

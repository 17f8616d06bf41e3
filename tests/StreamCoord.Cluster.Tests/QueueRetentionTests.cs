using System.Globalization;
using System.Net;
using System.Text.Json;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;

namespace StreamCoord.Cluster.Tests;

/// <summary>Every replica applies retention on its own, so followers must wait for a queue too.</summary>
public sealed class QueueRetentionTests(PostgreSqlServer server)
{
    private const string Queue = "/v1/queues/workers";

    [Fact]
    public async Task ExpiredJobs_StayOnEveryReplica_UntilTheyAreFinished()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(
            server,
            TestCluster.SelectedStore ?? StoreKind.Quorum,
            "--StreamCoord:Log:MaintenanceIntervalMs=300"
        );
        string jobs = await cluster.CreateTopicAsync("jobs", 1, ("retention.ms", "1"));
        string unread = await cluster.CreateTopicAsync("unread", 1, ("retention.ms", "1"));
        await cluster.SendUntilAsync(
            HttpMethod.Post,
            "/v1/queues",
            """{"name":"workers","topic":"jobs","adopt":true}""",
            HttpStatusCode.OK
        );
        await ProduceAsync(cluster, "jobs");
        await AwaitMaintenanceAsync(cluster, unread);

        // A silo that starts has no answer from the queue's coordinator yet.
        await cluster.KillAllAsync();
        cluster.StartAll();
        await cluster.AwaitWholeAsync();
        await AwaitMaintenanceAsync(cluster, unread);
        Assert.All(cluster.Nodes, node => Assert.Equal(0, StartOf(node, jobs)));

        ClusterNode leader = await cluster.FindLeaderAsync(jobs, 0);
        await leader.KillAsync();
        Assert.Contains(0, await Poll.ForAsync(() => CompleteAllAsync(cluster), offsets => offsets.Count > 0, TestCluster.WholeLimit));
        leader.Start();
        await cluster.AwaitWholeAsync();

        await Poll.UntilAsync(() => cluster.Nodes.All(node => StartOf(node, jobs) > 0));
        await AwaitChartedCompletionsAsync(cluster);
    }

    private static Task<HttpAnswer> ProduceAsync(TestCluster cluster, string topic) =>
        cluster.SendUntilAsync(HttpMethod.Put, $"/v1/topics/{topic}/records:import", "record", HttpStatusCode.OK);

    // A replica has no folder before its first record.
    private static long StartOf(ClusterNode node, string topicId) =>
        Directory.Exists(Path.Combine(node.DataDirectory, "logs", topicId, "0")) && node.FindSegments(topicId, 0) is [var first, ..]
            ? long.Parse(Path.GetFileNameWithoutExtension(first), CultureInfo.InvariantCulture)
            : 0;

    // The second deletion shows that the round of the first one has ended, whichever topic it began with.
    private static async Task AwaitMaintenanceAsync(TestCluster cluster, string unread)
    {
        for (int round = 0; round < 2; round++)
        {
            long before = cluster.Nodes.Max(node => StartOf(node, unread));
            await ProduceAsync(cluster, "unread");
            await Poll.UntilAsync(() => cluster.Nodes.All(node => StartOf(node, unread) > before));
        }
    }

    private static async Task<List<long>> CompleteAllAsync(TestCluster cluster)
    {
        HttpAnswer taken = await cluster.SendUntilAsync(HttpMethod.Post, $"{Queue}/topics/jobs/take?limit=100", null, HttpStatusCode.OK);
        List<long> offsets = [];
        foreach (JsonElement job in taken.Json.GetProperty("jobs").EnumerateArray())
        {
            string receipt = $$"""{"receipt":"{{job.GetProperty("receipt").GetString()}}"}""";
            await cluster.SendUntilAsync(HttpMethod.Post, $"{Queue}/complete", receipt, HttpStatusCode.NoContent, HttpStatusCode.Conflict);
            offsets.Add(job.GetProperty("record").GetProperty("offset").GetInt64());
        }
        return offsets;
    }

    // A rate needs two samples of one sampler, which may have just moved. So jobs are completed until it shows.
    private static async Task AwaitChartedCompletionsAsync(TestCluster cluster) =>
        await Poll.ForAsync(
            async () =>
            {
                await ProduceAsync(cluster, "jobs");
                await CompleteAllAsync(cluster);
                return await cluster.SendUntilAsync(HttpMethod.Get, "/v1/series?group=workers", null, HttpStatusCode.OK);
            },
            series => series.Json.GetProperty("values").GetProperty("completed").EnumerateArray().Any(rate => rate.GetDouble() > 0),
            TestCluster.WholeLimit
        );
}

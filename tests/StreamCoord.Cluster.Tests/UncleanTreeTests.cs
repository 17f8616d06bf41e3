using System.Net;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;

namespace StreamCoord.Cluster.Tests;

/// <summary>Loses both disks that have the newest znodes, and elects the third replica.</summary>
[Store(StoreKind.PostgreSql)]
public sealed class UncleanTreeTests(PostgreSqlServer server)
{
    [Fact]
    public async Task AnUncleanElection_EndsTheSessions_AndReusesNoSequenceNumber()
    {
        CancellationToken stop = TestContext.Current.CancellationToken;
        await using TestCluster cluster = await TestCluster.StartAsync(server, StoreKind.PostgreSql);
        HttpAnswer session = await cluster.SendUntilAsync(
            HttpMethod.Post,
            "/v1/sessions",
            """{"timeout_ms":40000}""",
            HttpStatusCode.Created
        );
        await CreateJobAsync(cluster);
        await cluster.AwaitWholeAsync();
        await cluster.Node(1).TerminateAsync();
        string lost = await CreateJobAsync(cluster);
        await cluster.KillAllAsync();
        cluster.Node(2).Wipe();
        cluster.Node(3).Wipe();
        cluster.StartAll();

        using var http = new HttpClient { BaseAddress = await cluster.Node(1).FindEarlyHttpAsync() };
        await Poll.UntilAsync(async () =>
        {
            using HttpResponseMessage elected = await http.PostAsync("/v1/unclean-elections?accept_loss=true", null, stop);
            return cluster.Nodes.All(node => node.Serves);
        });

        Assert.True(string.CompareOrdinal(await CreateJobAsync(cluster), lost) > 0);
        await cluster.SendUntilAsync(HttpMethod.Get, $"/v1/znodes{lost}?sync=true", null, HttpStatusCode.NotFound);
        HttpAnswer? resumed = await TestCluster.SendAsync(
            cluster.Node(1),
            HttpMethod.Put,
            $"/v1/sessions/{session.Json.GetProperty("id")}",
            password: session.Json.GetProperty("password").GetString()
        );
        Assert.True(resumed?.Status is HttpStatusCode.NotFound or HttpStatusCode.Gone, $"{resumed}");
    }

    private static async Task<string> CreateJobAsync(TestCluster cluster) =>
        (await cluster.SendUntilAsync(HttpMethod.Post, "/v1/znodes/job-?mode=persistent_sequential", "", HttpStatusCode.Created))
            .Json.GetProperty("path")
            .GetString()!;
}

using System.Net;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;

namespace StreamCoord.Cluster.Tests;

/// <summary>Tests that every silo serves the changes, sessions and explanations of the whole cluster.</summary>
[Collection(nameof(OneCluster))]
public sealed class EventTests(SharedCluster shared)
{
    private const string EventsTopicId = "6576656e747340008000000000000001";

    [Fact]
    public Task Events_OutliveTheirLeader_AndExplainItsLoss() =>
        shared.RunAsync(async cluster =>
        {
            await cluster.CreateTopicAsync("audited", 3);
            HttpAnswer session = await cluster.SendUntilAsync(
                HttpMethod.Post,
                "/v1/sessions",
                """{"timeout_ms":20000}""",
                HttpStatusCode.Created
            );
            foreach (ClusterNode node in cluster.Nodes)
            {
                await AwaitAsync(node, $"/v1/sessions?filter={session.Json.GetProperty("id")}", "\"address\":\"");
                await AwaitAsync(node, "/v1/changes?filter=audited", "\"listener\":\"http\"");
            }

            ClusterNode leader = await cluster.FindLeaderAsync(EventsTopicId, 0);
            await leader.KillAsync();

            ClusterNode other = cluster.Nodes.First(node => node != leader);
            await AwaitAsync(other, "/v1/explain/topics/audited", $"under-replicated, because broker {leader.Number} is down");
            await AwaitAsync(other, "/v1/explain/topics/audited", $"Broker {leader.Number} left the in-sync replicas");
            await AwaitAsync(other, "/v1/changes?filter=audited", "Created");
            leader.Start();
            await cluster.AwaitWholeAsync();
        });

    private static async Task AwaitAsync(ClusterNode node, string target, string expected) =>
        await Poll.ForAsync(
            async () => (await TestCluster.SendAsync(node, HttpMethod.Get, target))?.Body ?? "",
            body => body.Contains(expected, StringComparison.Ordinal),
            TestCluster.WholeLimit,
            text: $"{target} has {expected}"
        );
}

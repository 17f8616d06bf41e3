using System.Net;
using System.Text.Json;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;

namespace StreamCoord.Cluster.Tests;

/// <summary>Tests the figures that a silo collects from the others.</summary>
[Collection(nameof(OneCluster))]
public sealed class FigureTests(SharedCluster shared)
{
    [Fact]
    public Task EverySilo_ReportsTheRecordsLagAndRatesOfAllLeaders() =>
        shared.RunAsync(async cluster =>
        {
            await cluster.CreateTopicAsync("measured", 3);
            string records = $"{await cluster.FindClusterPathAsync()}/topics/measured/records";
            for (int partition = 0; partition < 3; partition++)
            {
                string offsets = $$"""{"offsets":[{"topic":"measured","partition":{{partition}},"offset":0}]}""";
                await cluster.SendUntilAsync(HttpMethod.Post, "/v1/groups/measuring/offsets", offsets, HttpStatusCode.NoContent);
                await cluster.SendUntilAsync(HttpMethod.Post, records, $$"""{"partition_id":{{partition}}}""", HttpStatusCode.OK);
            }

            foreach (ClusterNode node in cluster.Nodes)
            {
                await AwaitAsync(node, "/v1/topics/measured", topic => topic.GetProperty("lag_records").GetInt64() == 3);
                await AwaitAsync(node, "/v1/groups/measuring", group => group.GetProperty("lag_seconds").GetDouble() > 0);
                await AwaitAsync(node, "/v1/topics/measured/records", list => list.GetProperty("records").GetArrayLength() == 3);
                await AwaitAsync(node, "/v1/series?topic=measured", series =>
                    series.GetProperty("values").GetProperty("bytes_in").EnumerateArray().Any(rate => rate.GetDouble() > 0)
                );
            }
        });

    private static async Task AwaitAsync(ClusterNode node, string path, Func<JsonElement, bool> holds)
    {
        await Poll.ForAsync(
            () => TestCluster.SendAsync(node, HttpMethod.Get, path),
            answer => answer?.Status == HttpStatusCode.OK && holds(answer.Json),
            TestCluster.WholeLimit,
            answer => $"Node {node.Number}, {path}: {answer?.Body}"
        );
    }
}

using System.Net;
using System.Text.Json.Nodes;
using StreamCoord.Cli.Tests.Tables;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;

namespace StreamCoord.Cluster.Tests;

[Collection(nameof(OneCluster))]
[RunsIn(TestTier.Soak)]
public sealed class TableTests(SharedCluster shared)
{
    private const string Table = "/iceberg/v1/namespaces/default/tables/tabled";

    [Fact]
    public Task AFreshTable_HasEachAcknowledgedRecordOnce_WhileItsWritersAreKilled() =>
        shared.RunAsync(async cluster =>
        {
            var random = new Random(TestSeed.Next());
            string topicId = await cluster.CreateTopicAsync("tabled", 3, ("streamcoord.table", "append"));
            string records = $"{await cluster.FindClusterPathAsync()}/topics/tabled/records";
            HashSet<(int, long, string)> acknowledged = [];

            for (int round = 0; round < 4; round++)
            {
                ClusterNode writer = await cluster.FindLeaderAsync(topicId, 0);
                ClusterNode other = cluster.Nodes.First(node => node != writer);
                await ProduceAsync();
                await CheckAsync(other);
                await ProduceAsync();
                // The kill comes at some point of the commit that this load asks for.
                Task loading = TestCluster.SendAsync(other, HttpMethod.Get, Table);
                await ProduceAsync(count: random.Next(4));
                await writer.KillAsync();
                await loading;
                await ProduceAsync();
                await CheckAsync(other);
                writer.Start();
                await cluster.AwaitWholeAsync();
            }

            Assert.DoesNotContain(
                "Offsets",
                (await cluster.SendUntilAsync(HttpMethod.Get, "/v1/topics/tabled/table", null, HttpStatusCode.OK)).Body
            );

            async Task ProduceAsync(int count = 12)
            {
                for (int i = 0; i < count; i++)
                {
                    (int partition, string value) = (random.Next(3), $"v{random.Next()}");
                    string body = $$$"""{"partition_id":{{{partition}}},"value":{"type":"STRING","data":"{{{value}}}"}}""";
                    HttpAnswer answer = await Poll.ForAsync(
                        () => cluster.SendUntilAsync(HttpMethod.Post, records, body, HttpStatusCode.OK),
                        each => each.Json.GetProperty("error_code").GetInt32() == 200
                    );
                    acknowledged.Add((partition, answer.Json.GetProperty("offset").GetInt64(), value));
                }
            }

            async Task CheckAsync(ClusterNode node)
            {
                HttpAnswer? loaded = await Poll.ForAsync(
                    () => TestCluster.SendAsync(node, HttpMethod.Get, Table),
                    each => each?.Body.Contains("\"streamcoord.fresh\":\"true\"", StringComparison.Ordinal) == true
                );
                List<(int Partition, long Offset, string Value)> rows = await CatalogScan.ReadAsync(
                    node.Http!,
                    JsonNode.Parse(loaded!.Body)!
                );
                Assert.Empty(acknowledged.Except(rows));
                Assert.Distinct(rows.Select(row => (row.Partition, row.Offset)));
            }
        });
}

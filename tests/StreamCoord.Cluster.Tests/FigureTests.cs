using System.Globalization;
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

    [Fact]
    public Task TheSilosMetrics_AddUp_AlsoAfterLeadersHaveMoved() =>
        shared.RunAsync(async cluster =>
        {
            const int Groups = 6;
            await cluster.CreateTopicAsync("summed", 3);
            string records = $"{await cluster.FindClusterPathAsync()}/topics/summed/records";
            for (int partition = 0; partition < 3; partition++)
            {
                await cluster.SendUntilAsync(HttpMethod.Post, records, $$"""{"partition_id":{{partition}}}""", HttpStatusCode.OK);
                string offsets = $$"""{"offsets":[{"topic":"summed","partition":{{partition}},"offset":0}]}""";
                for (int group = 0; group < Groups; group++)
                {
                    await cluster.SendUntilAsync(HttpMethod.Post, $"/v1/groups/sum-{group}/offsets", offsets, HttpStatusCode.NoContent);
                }
            }
            // A repeated request may have stored its record twice.
            long count = 0;
            for (int partition = 0; partition < 3; partition++)
            {
                string path = $"/v1/topics/summed/partitions/{partition}/records";
                HttpAnswer page = await cluster.SendUntilAsync(HttpMethod.Get, path, null, HttpStatusCode.OK);
                count += page.Json.GetProperty("records").GetArrayLength();
            }
            // A batch with one empty record has 68 bytes.
            long sizeBytes = 68 * count;

            await AwaitSumsAsync();
            Assert.Equal(count, (await ScrapeAsync("streamcoord_topic_appended_records_total")).Sum());
            Assert.Equal(sizeBytes, (await ScrapeAsync("streamcoord_topic_appended_bytes_total")).Sum());

            await cluster.Nodes[0].KillAsync();
            await AwaitSumsAsync();
            cluster.Nodes[0].Start();
            await cluster.AwaitWholeAsync();
            await AwaitSumsAsync();

            async Task AwaitSumsAsync()
            {
                await Poll.ForAsync(() => ScrapeAsync("streamcoord_topic_size_bytes"), sizes => sizes.Sum() == sizeBytes, describe: Show);
                await Poll.ForAsync(
                    () => ScrapeAsync("streamcoord_group_lag_records"),
                    lags => lags.SequenceEqual(Enumerable.Repeat(count, Groups)),
                    describe: Show
                );
            }

            static string Show(long[] values) => string.Join(' ', values);

            async Task<long[]> ScrapeAsync(string metric) =>
                [
                    .. from answer in await Task.WhenAll(
                        cluster.Nodes.Select(node => TestCluster.SendAsync(node, HttpMethod.Get, "/metrics"))
                    )
                    from line in answer?.Body.Split('\n') ?? []
                    where line.StartsWith($"{metric}{{", StringComparison.Ordinal) && line.Contains("\"summed\"", StringComparison.Ordinal)
                    select long.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture),
                ];
        });

    [Fact]
    public Task WhileACoordinatorFailsOver_ListsAreComplete_Marked_OrRefused() =>
        shared.RunAsync(async cluster =>
        {
            const int Groups = 12;
            await cluster.CreateTopicAsync("listed", 1);
            const string Offsets = """{"offsets":[{"topic":"listed","partition":0,"offset":0}]}""";
            for (int group = 0; group < Groups; group++)
            {
                await cluster.SendUntilAsync(HttpMethod.Post, $"/v1/groups/listing-{group}/offsets", Offsets, HttpStatusCode.NoContent);
            }
            string v3 = await cluster.FindClusterPathAsync();
            JsonElement first = (
                await cluster.SendUntilAsync(HttpMethod.Get, $"{v3}/consumer-groups/listing-0", null, HttpStatusCode.OK)
            ).Json;
            ClusterNode coordinator = cluster.Node(
                int.Parse(first.GetProperty("coordinator").GetProperty("related").GetString()!.Split('/')[^1], CultureInfo.InvariantCulture)
            );
            ClusterNode[] others = [.. cluster.Nodes.Where(node => node != coordinator)];
            (string Path, Func<JsonElement, int?> Count)[] lists =
            [
                ("/v1/groups?filter=listing-", page => page.GetProperty("total").GetInt32()),
                ($"{v3}/consumer-groups", page => page.GetProperty("data").EnumerateArray().Count(IsListing)),
                ("/v1/topics/listed", topic =>
                    topic.GetProperty("are_groups_incomplete").GetBoolean() ? null : topic.GetProperty("groups").GetInt32()
                ),
                ("/v1/topics/listed/usage", usage =>
                    $"{usage}".Contains("unavailable", StringComparison.Ordinal) ? null : usage.GetProperty("readers").GetArrayLength()
                ),
            ];
            await Task.WhenAll(others.Select(node => AwaitAsync(node, lists[0].Path, page => lists[0].Count(page) == Groups)));

            await coordinator.KillAsync();

            // A complete list may be from before the kill, so each list is watched until the coordinator has been replaced.
            Task replaced = Poll.UntilAsync(async () =>
                (await cluster.ReadRowsAsync()).All(row => row.Leader != coordinator.Number || row.ReplicaCount == 1)
            );
            await Task.WhenAll(from node in others from list in lists select WatchAsync(node, list.Path, list.Count));
            await replaced;
            coordinator.Start();
            await cluster.AwaitWholeAsync();

            Task WatchAsync(ClusterNode node, string path, Func<JsonElement, int?> count) =>
                Poll.UntilAsync(async () =>
                {
                    bool isOver = replaced.IsCompleted;
                    HttpAnswer? answer = await TestCluster.SendAsync(node, HttpMethod.Get, path);
                    Assert.True(
                        answer?.Status is null or HttpStatusCode.OK or HttpStatusCode.ServiceUnavailable,
                        $"{path}: {answer?.Body}"
                    );
                    int? found = answer?.Status == HttpStatusCode.OK ? count(answer.Json) : null;
                    Assert.True(found is null or Groups, $"Node {node.Number} shows {found} groups in {path}.");
                    return isOver && found is not null;
                });

            static bool IsListing(JsonElement group) =>
                group.GetProperty("consumer_group_id").GetString()!.StartsWith("listing-", StringComparison.Ordinal);
        });

    [Fact]
    public Task ASiloWithOtherSuperUsers_IsAProblem_UntilItAgrees() =>
        shared.RunAsync(async cluster =>
        {
            ClusterNode odd = cluster.Nodes[^1];
            IReadOnlyList<string> options = odd.Options;

            await RestartAsync([.. options, "--StreamCoord:Authorization:SuperUsers=User:other"], isListed: true);
            await RestartAsync(options, isListed: false);

            async Task RestartAsync(IReadOnlyList<string> changed, bool isListed)
            {
                await odd.TerminateAsync();
                odd.Options = changed;
                odd.Start();
                await cluster.AwaitWholeAsync();
                await AwaitAsync(cluster.Nodes[0], "/v1/overview", overview =>
                    $"{overview}".Contains("disagree on Authorization:SuperUsers", StringComparison.Ordinal) == isListed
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

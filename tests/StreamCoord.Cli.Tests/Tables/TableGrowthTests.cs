using System.Net;
using System.Text.Json.Nodes;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Tables;

/// <summary>The tables of a standalone silo that becomes a cluster.</summary>
[RunsIn(TestTier.Soak)]
public sealed class TableGrowthTests : IAsyncDisposable
{
    private readonly LocalCluster _cluster = new();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task TablesInTheDataDirectory_WaitForATier_AndMoveThereWithAllTheirRows()
    {
        _cluster.Settings.Remove("Cluster:Nodes");
        _cluster.Settings["Tables:DeleteDelayMs"] = "200";
        await _cluster.StartAsync(1);
        await WriteRowsThatOnlyTheTableHasAsync("orders");
        await WriteRowsThatOnlyTheTableHasAsync("closed");
        await RunAsync(1, "topics alter closed -c streamcoord.table=off");
        await _cluster.StopAsync(1);

        _cluster.Settings["Cluster:Nodes"] = _cluster.Nodes;
        await _cluster.StartAsync(1, 2, 3);
        await Poll.ForAsync(() => _cluster.RunAsync(2, "problems"), listed => listed.Out.Contains("tables need a tier"));
        await RunAsync(2, "cluster replicate 3");
        await RunAsync(2, "produce orders", "c");
        await _cluster.StopAsync(1);
        await _cluster.StopAsync(2, 3);

        _cluster.Settings["Tier:Location"] = _cluster.PathOf("tier");
        // The silo that has the files must delete them even if another is the controller.
        await _cluster.StartAsync(2, 3);
        await _cluster.StartAsync(1);
        await Poll.UntilAsync(() => Directory.GetFiles(Path.Combine(_cluster.PathOf(1), "tables"), "*", SearchOption.AllDirectories) is []);
        await _cluster.AwaitHealthyAsync(2);
        await _cluster.StopAsync(1);
        await RunAsync(2, "produce orders", "d");

        await UntilRowsAsync(3, "orders", "0:a 1:b 2:c 3:d");
        await UntilRowsAsync(3, "closed", "0:a 1:b");
        Assert.DoesNotContain("Gap", await RunAsync(2, "tables describe orders"));
    }

    private async Task WriteRowsThatOnlyTheTableHasAsync(string topic)
    {
        await RunAsync(1, $"topics create {topic} -c streamcoord.table=append");
        await RunAsync(1, $"produce {topic}", "a\nb");
        await UntilRowsAsync(1, topic, "0:a 1:b");
        await RunAsync(1, $"topics delete-records {topic} --before latest --yes");
    }

    private async Task UntilRowsAsync(int node, string table, string expected)
    {
        using var http = new HttpClient { BaseAddress = _cluster.Server(node).HttpAddress };
        await Poll.ForAsync(ReadAsync, rows => rows == expected);

        async Task<string> ReadAsync()
        {
            using HttpResponseMessage response = await http.GetAsync($"{TableSite.Catalog}/namespaces/default/tables/{table}");
            if (response.StatusCode != HttpStatusCode.OK)
            {
                return await response.Content.ReadAsStringAsync();
            }
            JsonNode loaded = (await response.Content.ReadFromJsonAsync<JsonNode>())!;
            return string.Join(' ', (await CatalogScan.ReadAsync(http, loaded)).Select(row => $"{row.Offset}:{row.Value}"));
        }
    }

    private async Task<string> RunAsync(int node, string command, string input = "") =>
        (await _cluster.RunAsync(node, command, input)).Done().Out;
}

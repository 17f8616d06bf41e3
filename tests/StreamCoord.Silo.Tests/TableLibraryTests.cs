using System.Text.Json.Nodes;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Silo.Tests;

public sealed class TableLibraryTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ASilo_LoadsTheFormatsOfTables_OnlyWhenATopicAsksForOne()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "It reads /proc.");
        using var data = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(data.Path, "--StreamCoord:Tables:FreshWaitMs=60000");
        string topics =
            $"/v3/clusters/{(await silo.Http.GetFromJsonAsync<JsonNode>("/v3/clusters", Stop))!["data"]![0]!["cluster_id"]}/topics";
        (await silo.Http.PostAsJsonAsync(topics, new { topic_name = "orders" }, Stop)).EnsureSuccessStatusCode();
        await silo.Http.GetStringAsync("/v1/tables", Stop);
        Assert.DoesNotMatch(@"ParquetSharp|Avro\.dll", await File.ReadAllTextAsync($"/proc/{silo.Id}/maps", Stop));

        (
            await silo.Http.PutAsJsonAsync($"{topics}/orders/configs/streamcoord.table", new { value = "append" }, Stop)
        ).EnsureSuccessStatusCode();
        await silo.Http.GetStringAsync("/iceberg/v1/namespaces/default/tables/orders", Stop);

        Assert.Contains("ParquetSharp", await File.ReadAllTextAsync($"/proc/{silo.Id}/maps", Stop), StringComparison.Ordinal);
    }
}

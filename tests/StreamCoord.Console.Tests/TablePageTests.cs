using StreamCoord.WebConsole.Tests.Browsing;

namespace StreamCoord.WebConsole.Tests;

public sealed class TablePageTests(SampleCluster sample)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ATable_IsShownWithItsColumnsAndReaders_AndDeleted()
    {
        const string Topic = """{"topic_name":"visits","configs":[{"name":"streamcoord.table","value":"append"}]}""";
        string topics = $"{await sample.Api.ClusterPathAsync(Stop)}/topics";
        await sample.Api.SendAsync(HttpMethod.Post, topics, new StringContent(Topic, null, "application/json"), Stop);
        await using Tab tab = await sample.OpenAsync("tables");
        await Expect(tab.Rows("Iceberg tables")).ToContainTextAsync("running");

        await tab.ClickAsync("visits");
        await Expect(tab.Rows("Columns").First).ToContainTextAsync("kafka_partition");
        await tab.ShowsAsync("""load_table(("default", "visits"))""");
        await sample.Api.SendAsync(
            HttpMethod.Post,
            $"{topics}/visits/records",
            new StringContent("""{"value":{"type":"JSON","data":{"page":"home"}}}""", null, "application/json"),
            Stop
        );
        await sample.Api.GetAsync("/v1/topics/visits/table/rows", Stop);
        await Expect(tab.Rows("Newest rows")).ToContainTextAsync("home");
        await tab.ClickAsync("Add columns");
        await Expect(tab.Rows("Proposed columns")).ToContainTextAsync("page");
        await tab.Page.Keyboard.PressAsync("Escape");
        await tab.AuditAsync();

        var off = new StringContent("""{"value":"off"}""", null, "application/json");
        await sample.Api.SendAsync(HttpMethod.Put, $"{topics}/visits/configs/streamcoord.table", off, Stop);
        await tab.ShowsAsync("stopped");
        await tab.RunAsync("Delete table", "No topic has an Iceberg table.", ("to confirm", "visits"));
    }
}

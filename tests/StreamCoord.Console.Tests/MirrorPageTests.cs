using StreamCoord.Server;
using StreamCoord.WebConsole.Tests.Browsing;

namespace StreamCoord.WebConsole.Tests;

public sealed class MirrorPageTests(SampleCluster sample)
{
    [Fact]
    public async Task AMirror_IsPausedPromotedAndDeleted()
    {
        CancellationToken stop = TestContext.Current.CancellationToken;
        await using StreamCoordServer copy = await StreamCoordServer.StartAsync(cancellationToken: stop);
        await using Tab tab = await sample.OpenAsync("mirrors", copy.HttpAddress);
        using var http = new HttpClient { BaseAddress = copy.HttpAddress };
        string source = $$"""{"bootstrap_servers":"{{sample.Server.BootstrapServers}}"}""";
        using var body = new StringContent(
            $$"""{"source":{{source}},"topics":["orders","typo"],"excluded_topics":["_schemas"]}""",
            null,
            "application/json"
        );
        (await http.PutAsync("/v1/mirrors/shop", body, stop)).EnsureSuccessStatusCode();
        await tab.ShowsAsync("Topic 'typo' is not at the source");
        await tab.ShowsAsync("billing");
        await tab.AuditAsync();

        await RunAsync("Pause copying", "shop: paused");
        await RunAsync("Resume copying", "shop: copying");
        await RunAsync("Promote", "shop: promoted", ("to confirm", "shop"));
        await RunAsync("Delete mirror", "There are no mirrors.");

        async Task RunAsync(string action, string result, params (string, string)[] fields)
        {
            await tab.OpenDialogAsync(action);
            await tab.TypeAsync(fields);
            await tab.SubmitAsync(action);
            await tab.ShowsAsync(result);
        }
    }
}

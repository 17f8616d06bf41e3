using System.Text.Json.Nodes;
using Microsoft.Playwright;
using StreamCoord.Api;
using StreamCoord.Client;
using StreamCoord.Server;
using StreamCoord.Testing;
using StreamCoord.TestSupport;
using StreamCoord.WebConsole.Tests.Browsing;

namespace StreamCoord.WebConsole.Tests;

/// <summary>
/// Takes pictures into TestResults/screenshots: of the demonstration for the manual, and of every page for a review. Run by
/// tests/screenshots.sh. It has a sample of its own, because it adds orders, which other tests count.
/// </summary>
public sealed class Screenshots(SampleCluster sample) : IClassFixture<SampleCluster>
{
    [Fact(Explicit = true), RunsIn(TestTier.Soak)]
    public async Task TakeOfTheDemo()
    {
        string? address = Environment.GetEnvironmentVariable("STREAMCOORD_DEMO");
        Assert.SkipWhen(address is null, "Run tests/screenshots.sh.");
        await using Tab tab = await sample.OpenAsync(server: new(address));
        foreach (
            string url in (string[])
                ["", "topic?name=sensor-alerts", "queue?name=mailers", "group?name=alerting", "locks", "tables?name=sensor-alerts"]
        )
        {
            await tab.GoAsync(url);
            await TakeAsync(tab, $"demo-{(url == "" ? "overview" : url.Split('?')[0])}");
        }
    }

    [Fact(Explicit = true), RunsIn(TestTier.Soak)]
    public async Task Take()
    {
        CancellationToken stop = TestContext.Current.CancellationToken;
        using var tier = new TemporaryDirectory();
        await using StreamCoordServer standby = await new StreamCoordServerBuilder()
            .WithSetting("Tier:Location", tier.Path)
            .StartAsync(stop);
        await TakeAsync("empty-", standby, ["", "topics", "groups", "queues", "schemas", "mirrors", "tier", "locks"]);

        await using (StreamCoordServer lost = await new StreamCoordServerBuilder().WithRecords("stock", ("apples", "5")).StartAsync(stop))
        {
            await MirrorAsync(standby, "warehouse", lost, "stock", stop);
            await MirrorAsync(standby, "shop", sample.Server, "orders", stop);
            await standby.Client.Topics.CreateAsync(
                "archive",
                2,
                1,
                new Dictionary<string, string> { ["remote.storage.enable"] = "true", ["local.retention.ms"] = "20000" },
                cancellationToken: stop
            );
        }
        await Task.WhenAll(TradeAsync(sample.Server, "orders", stop), TradeAsync(standby, "archive", stop));
        await TakeAsync(
            "failing-",
            standby,
            ["", "topics", "mirrors", "tier", "tier?name=archive", "topic?name=archive", "topic?name=stock"]
        );

        await using Tab tab = await sample.OpenAsync();
        foreach ((string name, string url, string text) in PageTests.Pages)
        {
            await tab.GoAsync(url);
            await tab.ShowsAsync(text);
            await (name == "decoded" ? ExpandAsync(tab) : Task.CompletedTask);
            await TakeAsync(tab, name);
        }
    }

    private static async Task TakeAsync(Tab tab, string name)
    {
        foreach (ColorScheme scheme in new[] { ColorScheme.Light, ColorScheme.Dark })
        {
            await tab.Page.EmulateMediaAsync(new() { ColorScheme = scheme });
            foreach (int width in new[] { 1280, 390 })
            {
                await tab.Page.SetViewportSizeAsync(width, 800);
                await tab.Page.ScreenshotAsync(
                    new() { Path = RepositoryFiles.PathOf($"TestResults/screenshots/{name}-{scheme}-{width}.png") }
                );
            }
        }
    }

    private static async Task MirrorAsync(
        StreamCoordServer copy,
        string name,
        StreamCoordServer source,
        string topic,
        CancellationToken stop
    )
    {
        using var api = new ApiClient(copy.HttpAddress, new SocketsHttpHandler());
        var definition = new JsonObject
        {
            ["source"] = new JsonObject { ["bootstrap_servers"] = source.BootstrapServers },
            ["topics"] = new JsonArray(topic),
            ["excluded_topics"] = new JsonArray("_schemas"),
        };
        await api.SendAsync(HttpMethod.Put, $"/v1/mirrors/{name}", ApiClient.Json(definition), stop);
        await api.SendAsync(HttpMethod.Post, $"/v1/mirrors/{name}:sync", null, stop);
    }

    private static async Task ExpandAsync(Tab tab)
    {
        await tab.Rows("Records").GetByRole(AriaRole.Button).Nth(1).DispatchEventAsync("click");
        await tab.ShowsAsync("Edit and send");
    }

    // Gives the charts something to show.
    private static async Task TradeAsync(StreamCoordServer server, string topic, CancellationToken stop)
    {
        await using Producer producer = server.Client.CreateProducer();
        using var second = new PeriodicTimer(TimeSpan.FromSeconds(1));
        int id = SampleCluster.Orders;
        for (int elapsed = 0; elapsed < 90 && await second.WaitForNextTickAsync(stop); elapsed++)
        {
            for (int i = 0; i < 60 + (30 * Math.Sin(elapsed / 9.0)); i++)
            {
                await producer.SendAsync(topic, SampleCluster.Order(id++), stop);
            }
        }
    }

    private async Task TakeAsync(string prefix, StreamCoordServer server, string[] urls)
    {
        await using Tab tab = await sample.OpenAsync(server: server.HttpAddress);
        foreach (string url in urls)
        {
            await tab.GoAsync(url);
            await TakeAsync(tab, prefix + (url == "" ? "overview" : url.Replace("?name=", "-", StringComparison.Ordinal)));
        }
    }
}

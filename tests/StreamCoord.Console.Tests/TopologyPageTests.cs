using Microsoft.Playwright;
using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Server;
using StreamCoord.Testing;
using StreamCoord.WebConsole.Tests.Browsing;

namespace StreamCoord.WebConsole.Tests;

public sealed class TopologyPageTests(SampleCluster sample)
{
    [Fact, RunsIn(TestTier.Soak)]
    public async Task AStreamsGroup_IsDrawnWithItsTasks_OrWithTheReasonForHavingNone()
    {
        await using StreamCoordServer server = await new StreamCoordServerBuilder()
            .WithTopic("lines", 10)
            .WithRecords("lines", ("a", "to be"), ("a", "or not"))
            .StartAsync(TestContext.Current.CancellationToken);
        await using KafkaClient client = await KafkaClient.ConnectAsync(server.BootstrapServers, "word-count-StreamThread-1-consumer");
        await client.StartStreamsAsync("word-count", "lines");
        await client.SendStreamsAsync(StreamsRequests.Join("broken", "typo"));
        await using Tab tab = await sample.OpenAsync("group?name=word-count", server.HttpAddress);

        await tab.ClickAsync("Topology");

        ILocator picture = tab.Page.Locator("figure.flow");
        await Expect(picture).ToContainTextAsync("word-count-counts-changelog");
        await Expect(picture).ToContainTextAsync("The slowest of 10");
        await Expect(picture).ToContainTextAsync("up to 2");
        await Expect(tab.Rows("Tasks")).ToHaveCountAsync(20);
        await Expect(tab.Rows("Tasks").First).ToContainTextAsync("word-count-StreamThread-1-consumer");
        await tab.AuditAsync();

        await tab.GoAsync("group?name=broken&tab=topology");
        await tab.ShowsAsync("Source topics are missing: typo.");
    }
}

using StreamCoord.Client;
using StreamCoord.Server;
using StreamCoord.TestSupport;
using StreamCoord.WebConsole.Tests.Browsing;

namespace StreamCoord.WebConsole.Tests;

public sealed class TierPageTests(SampleCluster sample)
{
    [Fact]
    public async Task ATieredTopic_ShowsWhyItsBytesAreLocal()
    {
        CancellationToken stop = TestContext.Current.CancellationToken;
        using var tier = new TemporaryDirectory();
        await using StreamCoordServer server = await StreamCoordServer.StartAsync(
            new() { Settings = { ["Tier:Location"] = tier.Path } },
            stop
        );
        await server.Client.Topics.CreateAsync(
            "archive",
            1,
            1,
            new Dictionary<string, string> { ["remote.storage.enable"] = "true" },
            cancellationToken: stop
        );
        await using Producer producer = server.Client.CreateProducer();
        await producer.ProduceAsync("archive", OutgoingRecord.Of(null, "a"), stop);

        await using Tab tab = await sample.OpenAsync("tier", server.HttpAddress);
        await tab.ShowsAsync("archive");
        await tab.ShowsAsync("cannot restore a lost cluster");
        await tab.AuditAsync();
        await tab.Page.GetByText("archive").ClickAsync();

        await tab.ShowsAsync("The newest records will be uploaded within");
    }
}

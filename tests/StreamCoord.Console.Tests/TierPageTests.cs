using Microsoft.Playwright;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Client;
using StreamCoord.Server;
using StreamCoord.Testing;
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
        await tab.ShowsAsync("On the disks");
        await tab.AuditAsync();
        await tab.Page.GetByText("archive").ClickAsync();

        await tab.ShowsAsync("The newest records will be uploaded within");
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ADamagedObject_IsGivenUp_AndAStrayOne_IsDeleted()
    {
        CancellationToken stop = TestContext.Current.CancellationToken;
        using var tier = new TemporaryDirectory();
        await using StreamCoordServer server = await new StreamCoordServerBuilder()
            .WithSetting("Tier:Location", tier.Path)
            .WithSetting("Tier:DeleteDelayMs", "200")
            .WithTopic("archive", 1, ("remote.storage.enable", "true"), ("local.retention.bytes", "0"))
            .WithRecords("archive", ("key", "lost"))
            .StartAsync(stop);
        using var api = new ApiClient(server.HttpAddress, new SocketsHttpHandler());
        await Poll.ForAsync(
            () => api.GetAsync<Page<TierPartitionDetail>>("/v1/topics/archive/tier", stop),
            page => page.Items is [{ LocalStartOffset: 1 }]
        );
        string damaged = Directory
            .GetFiles(tier.Path, "*", SearchOption.AllDirectories)
            .Single(file => File.ReadAllText(file).Contains("lost", StringComparison.Ordinal));
        await using Tab tab = await sample.OpenAsync("tier?name=archive", server.HttpAddress);
        await tab.RunAsync("Verify objects", "Intact: 1 object");

        await File.WriteAllBytesAsync(damaged, [1], stop);
        await tab.RunAsync("Verify objects", "No disk has all its records");
        await tab.RunAsync("Discard damaged records", "have been given up", ("to confirm", "archive"));

        string stray = damaged[..^4] + "0abc";
        await File.WriteAllTextAsync(stray, "stray", stop);
        await tab.GoAsync("tier");
        await tab.RunAsync("Find unexplained objects", Path.GetFileName(stray));
        await tab.RunAsync("Delete unexplained objects", "Deleting 1 object", ("to confirm", "delete"));
        await Poll.UntilAsync(() => !File.Exists(stray));
    }

    [Theory, RunsIn(TestTier.Soak)]
    [InlineData("Take over", 1)]
    [InlineData("Branch off", 2)]
    public async Task AnotherOwner_IsShown_UntilTheOperatorChooses(string choice, int folders)
    {
        CancellationToken stop = TestContext.Current.CancellationToken;
        using var files = new TemporaryDirectory();
        StreamCoordServerOptions options = new()
        {
            DataDirectory = files.Combine("data"),
            Settings = { ["Tier:Location"] = files.Combine("tier") },
        };
        await using (await StreamCoordServer.StartAsync(options, stop))
        {
            // A stop during the claim's write removes the folder again.
            await Poll.UntilAsync(() =>
                ListClaimFolders() is [var folder] && Directory.GetFiles(folder).Any(file => Path.GetExtension(file) != ".partial")
            );
        }
        await File.WriteAllTextAsync(Path.Combine(ListClaimFolders()[0], "0000000099-abc"), "a copy", stop);
        await using StreamCoordServer server = await StreamCoordServer.StartAsync(options, stop);
        await using Tab tab = await sample.OpenAsync("tier", server.HttpAddress);
        await tab.ShowsAsync("another cluster (a copy)");

        await tab.OpenDialogAsync(choice);
        await tab.TypeAsync(choice == "Take over" ? [("to confirm", "take over")] : []);
        await tab.SubmitAsync(choice);

        await Assertions.Expect(tab.Page.Locator("#app")).Not.ToContainTextAsync("another cluster");
        await Poll.UntilAsync(() => ListClaimFolders().Length == folders);

        string[] ListClaimFolders() => Directory.GetDirectories(files.Combine("tier"), "owner", SearchOption.AllDirectories);
    }
}

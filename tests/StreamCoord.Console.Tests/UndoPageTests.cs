using Microsoft.Playwright;
using StreamCoord.WebConsole.Tests.Browsing;

namespace StreamCoord.WebConsole.Tests;

public sealed class UndoPageTests(SampleCluster sample)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ADeletedTopic_ReturnsFromThePageOfChanges()
    {
        const string Topic = """{"topic_name":"mistaken","configs":[{"name":"streamcoord.undo.ms","value":"3600000"}]}""";
        string topics = $"{await sample.Api.ClusterPathAsync(Stop)}/topics";
        await sample.Api.SendAsync(HttpMethod.Post, topics, new StringContent(Topic, null, "application/json"), Stop);
        await sample.Api.SendAsync(HttpMethod.Delete, $"{topics}/mistaken", null, Stop);
        await using Tab tab = await sample.OpenAsync("changes");
        ILocator row = tab.Rows("Can be undone").Filter(new() { HasText = "Deleted topic mistaken" });

        await row.GetByRole(AriaRole.Button, new() { Name = "Undo" }).ClickAsync();
        await tab.ShowsAsync("Topic mistaken returns with its records");
        await tab.AuditAsync();
        await tab.Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Undo" }).ClickAsync();

        await tab.ShowsAsync("Undid the deletion of topic");
        await Expect(row).ToHaveCountAsync(0);
    }
}

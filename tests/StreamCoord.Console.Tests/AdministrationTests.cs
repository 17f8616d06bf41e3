using Microsoft.Playwright;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Client;
using StreamCoord.TestSupport;
using StreamCoord.Topics;
using StreamCoord.WebConsole.Tests.Browsing;

namespace StreamCoord.WebConsole.Tests;

[RunsIn(TestTier.Soak)]
public sealed class AdministrationTests(SampleCluster sample)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task ASubtree_IsBrowsedEditedProtectedAndDeleted()
    {
        string large = new('x', 70_000);
        await sample.Api.SendAsync(HttpMethod.Post, "/v1/znodes/branch", null, Stop);
        await sample.Api.SendAsync(HttpMethod.Post, "/v1/znodes/branch/leaf", new StringContent($"{large}\r\nold"), Stop);
        await using Tab tab = await sample.OpenAsync("znodes");

        await tab.Page.GetByLabel("Children of /branch").ClickAsync();
        await tab.ClickAsync("leaf");
        await tab.ShowsAsync("Znodes / branch / leaf");
        await tab.OpenDialogAsync("Edit data");
        await tab.TypeAsync(("Data", (await tab.Field("Data").InputValueAsync()).Replace("old", "new")));
        await tab.SubmitAsync("Edit data");
        await tab.OpenDialogAsync("Edit ACL");
        await tab.TypeAsync(("Entries", "world:anyone:ra\nip:10.0.0.1:w"));
        await tab.SubmitAsync("Edit ACL");

        await tab.ShowsAsync("ip:10.0.0.1:w");
        Assert.Equal($"{large}\r\nnew", (string?)(await sample.Api.GetAsync("/v1/znodes/branch/leaf", Stop))["text"]);

        await tab.GoAsync("znodes?name=/branch");
        await tab.OpenDialogAsync("Delete znode");
        await tab.ShowsAsync("the znode and the 1 below it");
        await tab.TypeAsync(("to confirm", "/branch"));
        await tab.SubmitAsync("Delete znode");
        await tab.ShowsAsync("The root stays.");
        Assert.Null(await sample.Api.FindAsync("/v1/znodes/branch", Stop));
    }

    [Fact]
    public async Task ATopic_LeadsToItsTeam_WithItsUse()
    {
        await sample.Api.SendAsync(HttpMethod.Put, "/v1/teams/crew", ApiClient.Json(new TeamDefinition("crew.", MaxPartitions: 5)), Stop);
        await sample.Server.Client.Topics.CreateAsync("crew.shifts", 2, cancellationToken: Stop);
        await using Tab tab = await sample.OpenAsync("topics?filter=crew.");

        await tab.ShowsAsync("Team crew");
        await tab.ClickAsync("crew.shifts");
        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "crew", Exact = true }).ClickAsync();

        await Expect(tab.Rows("Teams")).ToContainTextAsync(["2 of 5"]);
    }

    [Fact]
    public async Task AQueue_GetsDeadLetters_WhichArePutBack()
    {
        StreamCoordClient client = sample.Server.Client;
        await client.Topics.CreateAsync(
            "dlq.tasks",
            1,
            null,
            new Dictionary<string, string> { [TopicConfigs.AcceptsDeadLetters] = "true" },
            Stop
        );
        await sample.Api.SendAsync(HttpMethod.Put, "/v1/topics/tasks/records:import", new StringContent("poison"), Stop);
        await using IAsyncEnumerator<QueueJob> jobs = client.Queue("tasks").ConsumeAsync("doers", null, Stop).GetAsyncEnumerator(Stop);
        await jobs.MoveNextAsync();
        await using Tab tab = await sample.OpenAsync("group?name=doers");

        await tab.ClickAsync("Configuration");
        await tab.Rows("Configuration").Filter(new() { HasText = "topic.name" }).GetByRole(AriaRole.Button).ClickAsync();
        await tab.TypeAsync(("topic.name", "dlq.tasks"));
        await tab.SubmitAsync("Change");
        await jobs.Current.RejectAsync(null, Stop);
        await Poll.UntilAsync(async () => await client.Queue("tasks").DescribeAsync("doers", Stop) is [{ Depth: 0 }]);
        await tab.ClickAsync("Dead");
        await tab.ShowsAsync("A worker rejected the record.");
        await tab.OpenDialogAsync("Redrive");
        await tab.ShowsAsync("This puts 1 dead letter back.");
        await tab.SubmitAsync("Redrive");

        await tab.ShowsAsync("Put 1 record back.");
        await tab.ClickAsync("Ready");
        await tab.Rows("Jobs").GetByRole(AriaRole.Checkbox).CheckAsync();
        await tab.OpenDialogAsync("Cancel jobs");
        await tab.SubmitAsync("Cancel jobs");
        await tab.ShowsAsync("Cancelled 1 job.");
    }

    [Fact]
    public async Task AChart_ShowsTheValueUnderThePointer()
    {
        await using Tab tab = await sample.OpenAsync();
        ILocator plot = tab.Page.GetByRole(AriaRole.Figure).Filter(new() { HasText = "Stored" }).Locator(".plot");

        await plot.DispatchEventAsync("pointermove", new { clientX = 0 });

        Assert.Matches(@"B at \d\d-\d\d \d\d:", await plot.GetAttributeAsync("data-point"));
    }

    [Fact]
    public async Task PartitionsAreAdded_AndAGroupIsResetToAnOffset()
    {
        await sample.Api.SendAsync(HttpMethod.Put, "/v1/topics/grown/records:import", new StringContent("first\nsecond\nthird"), Stop);
        await sample.ConsumeAndLeaveAsync("rewound");
        await using Tab tab = await sample.OpenAsync("topic?name=grown&from_offset=1");
        await Expect(tab.Rows("Records").Locator(".value")).ToHaveTextAsync(["second", "third"]);

        await tab.OpenDialogAsync("Add partitions");
        await tab.SubmitAsync("Add partitions");
        await Expect(tab.Page.Locator("dt:text-is('Partitions') + dd")).ToHaveTextAsync("2");

        await tab.GoAsync("group?name=rewound");
        await tab.OpenDialogAsync("Reset offsets");
        await tab.TypeAsync(("Reset to", "101"), ("Only this partition", "2"), ("to confirm", "rewound"));
        await tab.ShowsAsync("1 partition will be reset.");
        await tab.SubmitAsync("Reset offsets");
        await Expect(tab.Page.Locator("dt:text-is('Lag in records') + dd")).ToHaveTextAsync($"{SampleCluster.Orders - 103}");

        await tab.GoAsync("brokers");
        await Expect(tab.Control("Drain")).ToHaveCountAsync(0);
    }
}

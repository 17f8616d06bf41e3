using StreamCoord.WebConsole.Tests.Browsing;

namespace StreamCoord.WebConsole.Tests;

/// <summary>The everyday jobs, each from the overview within its number of clicks.</summary>
public sealed class JobTests(SampleCluster sample)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task NewestRecords_InTwoClicks_AndLiveInThree()
    {
        await ImportAsync("first\nsecond");
        await using Tab tab = await sample.OpenAsync();

        await tab.ClickAsync("Topics");
        await tab.Page.GetByLabel("Filter topics").WaitForAsync();
        await tab.ClickAsync("followed");
        await Expect(tab.Rows("Records")).ToContainTextAsync(["second", "first"]);
        await tab.ClickAsync("Follow live");
        await tab.ShowsAsync("0 arrived");
        await ImportAsync(string.Join('\n', Enumerable.Range(1, 5_000).Select(i => $"line {i}")));

        await tab.ShowsAsync("5,000 arrived");
        await Expect(tab.Rows("Records")).ToHaveCountAsync(500);
        await Expect(tab.Rows("Records").First).ToContainTextAsync("line 5000");
        Assert.Equal(3, tab.Clicks);
        await tab.ClickAsync("Stop following");
        await Expect(tab.Rows("Records")).ToHaveCountAsync(50);

        Task ImportAsync(string lines) =>
            sample.Api.SendAsync(HttpMethod.Put, "/v1/topics/followed/records:import", new StringContent(lines), Stop);
    }

    [Fact]
    public async Task TheRecordOfALocalTime_InThreeClicks()
    {
        await using Tab tab = await sample.OpenAsync(zone: "Asia/Tokyo");

        await tab.ClickAsync("Topics", "orders");
        await tab.TypeAsync(("From time", $"{SampleCluster.Start:yyyy-MM-dd} 23:05"));
        await tab.ClickAsync("Show");

        await Expect(tab.Rows("Records").First).ToContainTextAsync("\"id\":5,");
        Assert.Equal(3, tab.Clicks);
        await tab.ClickAsync("Local time");
        await Expect(tab.Rows("Records").First).ToContainTextAsync("14:05:00");
        await tab.Page.GoBackAsync();
        await Expect(tab.Rows("Records").First).ToContainTextAsync("23:05:00");
    }

    [Fact]
    public async Task WhyAGroupLagsAndRebalanced_InTwoClicks()
    {
        await using Tab tab = await sample.OpenAsync();

        await tab.ClickAsync("Groups", "billing");

        await Expect(tab.Page.Locator(".answer")).ToContainTextAsync("no members");
        await Expect(tab.Rows("Rebalances")).ToContainTextAsync(["left", "joined"]);
        await tab.ShowsAsync($"{SampleCluster.Orders - 3}");
        Assert.Equal(2, tab.Clicks);
    }

    [Fact]
    public async Task ResetToATimeWithPreview_InFourClicks()
    {
        const string Group = "<b>a/b?%2F é";
        await sample.ConsumeAndLeaveAsync(Group);
        await using Tab tab = await sample.OpenAsync();

        await tab.ClickAsync("Groups", Group);
        await tab.OpenDialogAsync("Reset offsets");
        await tab.TypeAsync(("Reset to", $"{SampleCluster.Start:yyyy-MM-dd} 23:00"), ("to confirm", Group));
        await tab.ShowsAsync("\"id\":540,");
        await tab.AuditAsync();
        await tab.ClickAsync("Reset offsets");

        await Expect(tab.Page.Locator("dt:text-is('Lag in records') + dd")).ToHaveTextAsync("60");
        Assert.Equal(4, tab.Clicks);
    }

    [Fact]
    public async Task WhoHoldsALock_InOneClick()
    {
        await using Tab tab = await sample.OpenAsync();

        await tab.ClickAsync("Locks and sessions");

        await Expect(tab.Rows("Locks").Filter(new() { HasText = "/locks/nightly-report" })).ToContainTextAsync("report-worker-1");
        Assert.Equal(1, tab.Clicks);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task WhatChangedInAZNode_InThreeClicks_AndRestoredInFive()
    {
        await sample.Api.SendAsync(HttpMethod.Post, "/v1/znodes/colour", new StringContent("blue"), Stop);
        await sample.Api.SendAsync(HttpMethod.Put, "/v1/znodes/colour", new StringContent("red"), Stop);
        await using Tab tab = await sample.OpenAsync();

        await tab.ClickAsync("Znodes", "colour");
        await tab.ShowsAsync("Znodes / colour");
        await tab.ClickAsync("History");
        await Expect(tab.Page.Locator("del, ins")).ToHaveTextAsync(["blue", "red"]);
        await tab.OpenDialogAsync("Restore");
        await tab.ClickAsync("Restore");

        await Expect(tab.Rows("Versions")).ToHaveCountAsync(3);
        Assert.Equal("blue", (string?)(await sample.Api.GetAsync("/v1/znodes/colour", Stop))["text"]);
        Assert.Equal(5, tab.Clicks);
    }

    [Fact]
    public async Task ATopicIsCreatedAndDeleted_InThreeClicksEach_AndAudited()
    {
        await using Tab tab = await sample.OpenAsync();
        await tab.ClickAsync("Topics");
        await tab.OpenDialogAsync("Create topic");
        await tab.TypeAsync(("Name", "brief"));
        await tab.ClickAsync("Create topic");
        await tab.ShowsAsync("No records.");

        await tab.GoAsync("");
        await tab.ClickAsync("Topics", "brief");
        await tab.OpenDialogAsync("Delete topic");
        await tab.TypeAsync(("to confirm", "other"));
        await tab.PressAsync("Enter");
        await tab.ShowsAsync("Nothing was changed.");
        await tab.TypeAsync(("to confirm", "brief"));
        await tab.PressAsync("Enter");

        await Expect(tab.Page.Locator("h1")).ToHaveTextAsync("Topics");
        Assert.Null(await sample.Api.FindAsync("/v1/topics/brief", Stop));
        Assert.Equal(6, tab.Clicks);
        await tab.GoAsync("changes?filter=brief");
        await Expect(tab.Rows("Changes")).ToContainTextAsync(["Deleted topic", "127.0.0.1 (console)"]);
    }
}

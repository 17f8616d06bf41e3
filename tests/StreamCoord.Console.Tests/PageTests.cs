using System.Text.RegularExpressions;
using Microsoft.Playwright;
using StreamCoord.Client;
using StreamCoord.WebConsole.Tests.Browsing;

namespace StreamCoord.WebConsole.Tests;

public sealed class PageTests(SampleCluster sample)
{
    /// <summary>Every page and view, with a text that it shows for the sample data.</summary>
    internal static readonly (string Name, string Url, string Text)[] Pages =
    [
        ("overview", "", "billing"),
        ("search", "search?q=order&topics=orders&json=%24.customer.id+%3D%3D+7", "order-507"),
        ("topics", "topics", "invoices"),
        ("topic", "topic?name=orders", "Older records"),
        ("traffic", "topic?name=orders&tab=traffic", "Records written per second"),
        ("partitions", "topic?name=orders&tab=partitions", "Partition 2"),
        ("configuration", "topic?name=orders&tab=configuration", "30 days"),
        ("record", "record?topic=orders&partition=0&offset=0", "\"status\": \"paid\""),
        ("decoded", "topic?name=payments", "19.99"),
        ("produce", "produce?name=payments", "Encoded with payments-value, version 2"),
        ("schemas", "schemas", "payments-value"),
        ("schema", "schema?name=payments-value&compare=1", "…"),
        ("register", "register?name=payments-value", "Test compatibility"),
        ("groups", "groups", "Which groups read which topics"),
        ("group", "group?name=billing", "biller-1"),
        ("queues", "queues", "shippers"),
        ("queue", "queue?name=shippers", "Start offset"),
        ("queue-jobs", "queue?name=shippers&tab=ready", "Deliveries"),
        ("znodes", "znodes?name=/shop", "world:anyone"),
        ("history", "znodes?name=/shop/config&tab=history", "\"shipping\": 4.9"),
        ("locks", "locks", "report-worker-1"),
        ("sessions", "locks?tab=sessions", "/locks/nightly-report"),
        ("brokers", "brokers", "controller"),
        ("broker", "broker?name=1&all=true", "log.retention.ms"),
        ("loggers", "broker?name=1&tab=loggers&filter=Mirror", "MirrorKeeper"),
        ("clients", "clients", "No client has a subscription."),
        ("subscriptions", "clients?tab=subscriptions", "No subscriptions"),
        ("balance", "balance", "nothing to balance"),
        ("mirrors", "mirrors", "Mirrors"),
        ("tables", "tables", "Tables"),
        ("tier", "tier", "This silo has no tier."),
        ("changes", "changes", "Before and after"),
        // Other tests push the sample's own changes off the first page.
        ("filtered-changes", "changes?filter=/shop", "/shop/config"),
        ("access", "access", "Authorization is off"),
        ("roles", "access?tab=roles", "operator"),
        ("teams", "access?tab=teams", "Teams"),
        ("ports", "access?tab=ports", "zookeeper"),
        ("tokens", "access?tab=tokens", "No delegation tokens"),
    ];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact, RunsIn(TestTier.Soak)]
    public Task EveryPage_PassesAxe() => VisitAllAsync(ColorScheme.Light, 1280);

    [Fact, RunsIn(TestTier.Soak)]
    public Task EveryPage_PassesAxe_InDarkModeOnAPhone() => VisitAllAsync(ColorScheme.Dark, 390);

    [Fact]
    public async Task TheGroupOfAQueuesDeadLetters_LeadsToTheQueue()
    {
        await using Tab tab = await sample.OpenAsync("group?name=shippers.redrive");

        await tab.ShowsAsync("New jobs per second");
    }

    [Fact]
    public async Task Axe_FindsAButtonWithoutText()
    {
        await using Tab tab = await sample.OpenAsync();
        await tab.Page.EvaluateAsync("document.body.append(document.createElement('button'))");

        Assert.Contains("Buttons must have discernible text: <button></button>", await tab.FindViolationsAsync());

        // Disposing the tab audits it again.
        await tab.GoAsync("");
    }

    [Fact]
    public async Task TheKeyboard_Navigates_ButNeverWhileTyping()
    {
        await using Tab tab = await sample.OpenAsync();
        await tab.PressAsync("g", "t");
        await tab.ShowsAsync("Create topic");
        await tab.PressAsync("/", "g", "z");
        await tab.ShowsAsync("Nothing matches the filter.");
        await tab.PressAsync("Backspace", "Backspace", "i", "n", "v");
        // The list of an earlier keystroke may have one row too, and would be replaced while the row is chosen.
        await Expect(tab.Rows("Topics")).ToHaveTextAsync([new Regex("invoices")]);
        await tab.PressAsync("Escape", "j", "Enter");
        await tab.ShowsAsync("12.50 EUR");

        await tab.PressAsync("Space");
        await tab.ShowsAsync("Paused");
        await tab.PressAsync("?");
        await Expect(tab.Page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("Pause or resume");
        await tab.PressAsync("Escape", "Control+k");
        await Expect(tab.Page.GetByRole(AriaRole.Searchbox)).ToBeFocusedAsync();
        await tab.Page.Keyboard.TypeAsync("billing");
        await Expect(tab.Rows("Names").First).ToContainTextAsync("billing");

        await tab.ClickAsync("Theme");
        await tab.GoAsync("");
        await Expect(tab.Page.Locator("body")).ToHaveCSSAsync("background-color", "rgb(15, 19, 24)");
    }

    [Fact]
    public async Task ProducedText_StaysText_AndCanBeDownloadedAndSentAgain()
    {
        const string Html = "<img src=x onerror=alert(1)>";
        await using Tab tab = await sample.OpenAsync("produce?name=markup");
        await tab.TypeAsync(("Key", Html), ("Value", Html + new string('x', 100_000)), ("Headers", "trace=<script>"));
        await tab.ClickAsync("Send");
        await tab.ShowsAsync("There is no topic 'markup'.");
        Assert.Null(await sample.Api.FindAsync("/topics/markup", Stop));
        await tab.ClickAsync("Create the topic and send");
        await tab.ShowsAsync("Wrote 1 record");
        await tab.ClickAsync("File");
        await tab
            .Page.GetByLabel("drop a file")
            .SetInputFilesAsync(
                new FilePayload
                {
                    Name = "a.csv",
                    MimeType = "text/csv",
                    Buffer = [.. "id;name\r\n1;a\r\n2;b"u8],
                }
            );
        await tab.ClickAsync("Send");
        await tab.ShowsAsync("Wrote 2 record");

        await tab.GoAsync("record?topic=markup&partition=0&offset=0");
        await tab.ShowsAsync(Html);
        await Expect(tab.Page.Locator("pre").First).ToHaveTextAsync(Html + new string('x', 100_000));
        IDownload download = await tab.Page.RunAndWaitForDownloadAsync(() => tab.ClickAsync("Download"));
        Assert.Equal(Html.Length + 100_000, new FileInfo(await download.PathAsync()).Length);
        await tab.OpenDialogAsync("Send again");
        await tab.ClickAsync("Send again");
        await Expect(tab.Rows("Records")).ToHaveCountAsync(4);

        await tab.ClickAsync("Partitions");
        // The table shows sampled figures, and the dialog accepts no offset beyond the end that it shows.
        await Expect(tab.Rows("Partitions").Locator("td.number").Nth(1)).ToHaveTextAsync("4");
        await tab.OpenDialogAsync("Delete records");
        await tab.TypeAsync(("Before offset", "3"), ("to confirm", "markup"));
        await tab.ClickAsync("Delete records", "Configuration", "Show defaults");
        await tab.Rows("Configuration")
            .Filter(new() { Has = tab.Page.GetByText("retention.bytes", new() { Exact = true }) })
            .GetByText("Change")
            .First.ClickAsync();
        await tab.TypeAsync(("retention.bytes", "0"), ("to confirm", "markup"));
        await tab.ShowsAsync("This change deletes about 1 record of topic 'markup'.");
        await tab.TypeAsync(("retention.bytes", "123456789"), ("to confirm", "markup"));
        await tab.ClickAsync("Change");
        await tab.ShowsAsync("123456789");
        await tab.ClickAsync("Records");
        await Expect(tab.Rows("Records")).ToHaveCountAsync(1);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ASearch_StopsAtFiveHundredHits_AndContinues()
    {
        await using Tab tab = await sample.OpenAsync("topic?name=orders&match=paid");
        await tab.ShowsAsync("500 found");
        await tab.ClickAsync("Continue");
        await tab.ShowsAsync("600 found in 600 records. The search is complete.");
        IDownload download = await tab.Page.RunAndWaitForDownloadAsync(() => tab.ClickAsync("Export JSON"));
        Assert.Equal(SampleCluster.Orders, File.ReadLines(await download.PathAsync()).Count());

        await tab.TypeAsync(("Filter", "$.customer.id == 7"));
        await tab.ClickAsync("Show");
        await Expect(tab.Rows("Records")).ToHaveCountAsync(6);
        await Expect(tab.Rows("Records")).ToContainTextAsync(["order-507", "order-407", "order-307", "order-207", "order-107", "order-7"]);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AZNodeIsEdited_UnlessAnotherClientChangedIt()
    {
        await using Tab tab = await sample.OpenAsync("znodes");
        await tab.OpenDialogAsync("Create child");
        await tab.TypeAsync(("Name", "a b?#"), ("Data", "one"));
        await tab.ClickAsync("Create child", "a b?#");
        await tab.ShowsAsync("Znodes / a b?#");
        await tab.OpenDialogAsync("Edit data");
        await Expect(tab.Field("Data")).ToHaveValueAsync("one");
        await sample.Session.SetAsync("/a b?#", "other client", cancellationToken: Stop);
        await tab.TypeAsync(("Data", "mine"));
        await tab.ClickAsync("Edit data");
        await tab.ShowsAsync("'version' was 0, and is now 1.");
        await Expect(tab.Page.Locator("dialog del, dialog ins")).ToHaveTextAsync(["other client", "mine"]);
        await Expect(tab.Field("Data")).ToHaveValueAsync("mine");
        await tab.AuditAsync();

        await tab.ClickAsync("Cancel");
        await tab.OpenDialogAsync("Delete znode");
        await tab.TypeAsync(("to confirm", "/a b?#"));
        await tab.ClickAsync("Delete znode");
        await Expect(tab.Page.Locator("h1")).ToHaveTextAsync("Znodes");
        Assert.Null(await sample.Session.ExistsAsync("/a b?#", cancellationToken: Stop));
    }

    [Fact]
    public async Task AnOperator_ExpiresASession_VerifiesALog_AndDownloadsABackup()
    {
        await using ZNodeSession session = await sample.Server.Client.OpenSessionAsync(cancellationToken: Stop);
        await using Tab tab = await sample.OpenAsync($"session?name={session.Id}");
        await tab.OpenDialogAsync("Expire session");
        await tab.TypeAsync(("to confirm", $"{session.Id}"));
        await tab.ClickAsync("Expire session", "Locks and sessions", "Ended");
        await Expect(tab.Rows("Ended sessions")).ToContainTextAsync([$"{session.Id}"]);

        await tab.ClickAsync("Brokers");
        await tab.TypeAsync(("Topic", "orders"));
        await tab.ClickAsync("Verify");
        await tab.ShowsAsync("Verified 3 of 3 partitions: 0 corrupt");
        IDownload backup = await tab.Page.RunAndWaitForDownloadAsync(() => tab.ClickAsync("Download a backup"));
        Assert.EndsWith(".tar", backup.SuggestedFilename, StringComparison.Ordinal);
        Assert.Null(await backup.FailureAsync());
    }

    [Fact]
    public async Task AnOperator_AsksWhetherABrokerIsSafeToStop()
    {
        await using Tab tab = await sample.OpenAsync("broker?name=1");

        await tab.ClickAsync("Is it safe to stop?");

        await tab.ShowsAsync("Broker 1 is as safe to stop as it can be.");
    }

    [Fact]
    public async Task AnOperator_PausesTheBalancer_AndResumesIt()
    {
        await using Tab tab = await sample.OpenAsync("brokers");
        await tab.ClickAsync("Balancing");

        await tab.OpenDialogAsync("Pause moves");
        await tab.ClickAsync("Pause moves");
        await tab.ShowsAsync("Mode: continuous, paused");

        await tab.OpenDialogAsync("Resume moves");
        await tab.ClickAsync("Resume moves");
        await Expect(tab.Page.Locator("h2:text-is('Mode: continuous')")).ToBeVisibleAsync();
    }

    private async Task VisitAllAsync(ColorScheme scheme, int width)
    {
        await using Tab tab = await sample.OpenAsync();
        await tab.Page.EmulateMediaAsync(new() { ColorScheme = scheme });
        await tab.Page.SetViewportSizeAsync(width, 800);
        foreach ((_, string url, string text) in Pages)
        {
            await tab.GoAsync(url);
            await tab.ShowsAsync(text);
            await Expect(tab.Page.Locator(".problem")).ToHaveTextAsync(Array.Empty<string>());
            await tab.AuditAsync();
        }
    }
}

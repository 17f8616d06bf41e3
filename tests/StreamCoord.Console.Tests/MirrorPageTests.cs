using Microsoft.Playwright;
using StreamCoord.Server;
using StreamCoord.Testing;
using StreamCoord.TestSupport;
using StreamCoord.WebConsole.Tests.Browsing;

namespace StreamCoord.WebConsole.Tests;

public sealed class MirrorPageTests(SampleCluster sample)
{
    [Fact, RunsIn(TestTier.Soak)]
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
        await tab.ShowsAsync("Lag in records");
        await tab.AuditAsync();

        await tab.RunAsync("Pause copying", "shop: paused");
        await tab.RunAsync("Resume copying", "shop: copying");
        await tab.RunAsync("Promote", "shop: promoted", ("to confirm", "shop"));
        await tab.RunAsync("Delete mirror", "There are no mirrors.");
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task TheSettingsOfKerberosAndOAuth_ReachTheSilo()
    {
        await using StreamCoordServer copy = await StreamCoordServer.StartAsync(cancellationToken: TestContext.Current.CancellationToken);
        await using Tab tab = await sample.OpenAsync("mirrors", copy.HttpAddress);
        await tab.OpenDialogAsync("Create mirror");
        await tab.TypeAsync(("Name", "shop"), ("Bootstrap", sample.Server.BootstrapServers));
        ILocator login = tab.Page.GetByRole(AriaRole.Combobox, new() { Name = "Login" });
        ILocator submit = tab.Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Create mirror" });

        await login.SelectOptionAsync("GSSAPI");
        // A keytab with one byte as the key of a@R.
        byte[] keytab = [5, 2, 0, 0, 0, 22, 0, 1, 0, 1, (byte)'R', 0, 1, (byte)'a', .. new byte[11], 0, 1, 7];
        await tab.Field("Keytab")
            .SetInputFilesAsync(
                new FilePayload
                {
                    Name = "a.keytab",
                    MimeType = "application/octet-stream",
                    Buffer = keytab,
                }
            );
        await tab.TypeAsync(("Principal", "b"));
        await submit.ClickAsync();
        await tab.ShowsAsync("Name one of these: a@R.");

        await login.SelectOptionAsync("OAUTHBEARER");
        await tab.TypeAsync(("Token endpoint", $"{copy.HttpAddress}"), ("Client id", "copier"), ("Client secret", "secret"));
        await tab.AuditAsync();
        await submit.ClickAsync();
        await tab.ShowsAsync("must be a URL that begins with https://");
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AMirror_IsCreatedLimitedAndResynced()
    {
        await using StreamCoordServer copy = await new StreamCoordServerBuilder()
            .WithRecords("invoices", ("invoice-0", "written here"))
            .StartAsync(TestContext.Current.CancellationToken);
        await using Tab tab = await sample.OpenAsync("mirrors", copy.HttpAddress);

        await tab.RunAsync(
            "Create mirror",
            "mirror resync",
            ("Name", "shop"),
            ("Bootstrap", sample.Server.BootstrapServers),
            ("Topics, one", "invoices")
        );
        await tab.RunAsync("Change limit", "Limit: 1 MB/s", ("Bytes per second", "1000000"));
        await tab.RunAsync("Resync", "shop: copying", ("to confirm", "shop"));

        // The mirror is copying before its first fetch, and the page reads the records only once.
        using var http = new HttpClient { BaseAddress = copy.HttpAddress };
        await Poll.UntilAsync(async () =>
        {
            CancellationToken stop = TestContext.Current.CancellationToken;
            using HttpResponseMessage records = await http.GetAsync("/v1/topics/invoices/partitions/0/records?offset=0", stop);
            return (await records.Content.ReadAsStringAsync(stop)).Contains("12.50 EUR", StringComparison.Ordinal);
        });
        await tab.GoAsync("topic?name=invoices");
        await tab.ShowsAsync("12.50 EUR");
        await tab.GoAsync("topic?name=invoices.unmirrored");
        await tab.ShowsAsync("written here");
    }
}

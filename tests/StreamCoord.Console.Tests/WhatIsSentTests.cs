using System.Text;
using Microsoft.Playwright;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Server;
using StreamCoord.Testing;
using StreamCoord.TestSupport;
using StreamCoord.WebConsole.Tests.Browsing;

namespace StreamCoord.WebConsole.Tests;

/// <summary>The console sends what it has shown, once, and says first what would be lost.</summary>
[RunsIn(TestTier.Soak)]
public sealed class WhatIsSentTests(SampleCluster sample)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task ADoubleClickOrARepeatedSubmission_WritesOneRecord()
    {
        await sample.RunAsync("topics create once");
        await using Tab tab = await sample.OpenAsync("produce?name=once");
        await tab.TypeAsync(("Value", "first"));

        await tab.Control("Send").DblClickAsync();
        await tab.ShowsAsync("Wrote 1 record");
        await tab.Page.Locator("main form").EvaluateAsync("form => form.requestSubmit()");
        await tab.TypeAsync(("Value", "second"));
        await tab.ClickAsync("Send");

        await Poll.ForAsync(() => sample.RunAsync("consume once --from-beginning --exit"), read => read == "first\nsecond\n");
    }

    [Fact]
    public async Task AReloadDuringAnAction_SaysThatItsOutcomeIsUnknown()
    {
        await using Tab tab = await sample.OpenAsync("produce");
        await tab.Page.Locator("main form").EvaluateAsync("form => form.dataset.running = 'Send'");

        await tab.Page.ReloadAsync();

        await tab.ShowsAsync("reloaded during 'Send', which may or may not have happened");
    }

    [Fact]
    public async Task ACorrectedRecord_GoesWhereTheFormSays()
    {
        await sample.RunAsync("topics create placed --partitions 8");
        var line = new StringContent("""{"key":"a","value":"old"}""", null, "application/x-ndjson");
        await sample.Api.SendAsync(HttpMethod.Put, "/v1/topics/placed/records:import?partition=7", line, Stop);
        await using Tab tab = await sample.OpenAsync("produce?name=placed&partition=7&offset=0");
        await Expect(tab.Field("Partition")).ToHaveValueAsync("7");

        await tab.ClickAsync("Send");
        await tab.ShowsAsync("Wrote 1 record");
        await tab.TypeAsync(("Key", "b"), ("Value", "moved"));
        await Expect(tab.Field("Partition")).ToHaveValueAsync("");
        await tab.ClickAsync("Send");

        RecordList list = await Poll.ForAsync(
            () => sample.Api.GetAsync<RecordList>("/v1/topics/placed/records", Stop),
            all => all.Records.Count == 3
        );
        Assert.All(list.Records, record => Assert.Equal(record.Key!.Text == "a", record.Partition == 7));
    }

    [Fact]
    public async Task AProtobufFieldThatIsNotDeclared_IsMentionedBeforeItIsDropped()
    {
        var subject = new SchemaSubject(sample.Api, "undeclared-value", Stop);
        await subject.RegisterAsync("PROTOBUF", "syntax='proto3'; message M { int32 a=1; }", []);
        int id = (await sample.Api.GetAsync<SchemaDetail>(subject.PathOf(), Stop)).Version.Id;
        await sample.RunAsync($"produce undeclared --value-format hex < 00{id:x8}0008011002");

        await using Tab tab = await sample.OpenAsync("produce?name=undeclared&partition=0&offset=0");

        await tab.ShowsAsync("has fields that its schema does not declare");
    }

    [Fact]
    public async Task ARepeatedSearch_FindsNewRecords_AndALargeOneSurvivesItsExport()
    {
        await sample.RunAsync("produce sought < needle; topics create sought-copy");
        await using Tab tab = await sample.OpenAsync("topic?name=sought");
        await tab.TypeAsync(("Filter", "needle"));
        await tab.ClickAsync("Show");
        await tab.ShowsAsync("1 found");

        await sample.RunAsync($"produce sought < needle{new string('"', 900_000)}");
        await tab.ClickAsync("Show");
        await tab.ShowsAsync("2 found");
        IDownload export = await tab.Page.RunAndWaitForDownloadAsync(() => tab.ClickAsync("Export JSON"));

        var lines = new StringContent(await File.ReadAllTextAsync(await export.PathAsync(), Stop), Encoding.UTF8, "application/x-ndjson");
        await sample.Api.SendAsync(HttpMethod.Put, "/v1/topics/sought-copy/records:import", lines, Stop);
        Assert.Equal(
            await sample.RunAsync("consume sought --from-beginning --exit"),
            await sample.RunAsync("consume sought-copy --from-beginning --exit")
        );
    }

    [Fact]
    public async Task ARestore_ShowsAChangeFarIntoTheData()
    {
        string lines = string.Concat(Enumerable.Range(0, 10_000).Select(i => $"{i}\n"));
        await sample.RunAsync($"znodes create /long {lines}old; znodes set /long {lines}new");
        await using Tab tab = await sample.OpenAsync("znodes?name=/long&tab=history");

        await tab.OpenDialogAsync("Restore");

        await Expect(tab.Page.Locator("dialog del, dialog ins")).ToHaveTextAsync(["new", "old"]);
    }

    [Fact]
    public async Task AnAclThatLocksItsAuthorOut_NeedsConsent()
    {
        await sample.RunAsync("znodes create /locked x");
        await using Tab tab = await sample.OpenAsync("znodes?name=/locked");
        await tab.OpenDialogAsync("Edit ACL");
        await tab.TypeAsync(("Entries", "sasl:alice:cdrwa\nworld:anyone:r"));

        await tab.ClickAsync("Edit ACL");

        await tab.ShowsAsync("you could no longer change the ACL");
        Assert.DoesNotContain("alice", await sample.RunAsync("znodes getAcl /locked"), StringComparison.Ordinal);
        await tab.Field("Give up my access").CheckAsync();
        await tab.SubmitAsync("Edit ACL");
        await tab.ShowsAsync("sasl:alice:cdrwa");
    }

    [Fact]
    public async Task ThePasswordOfAUserInTheOptions_IsRefused()
    {
        await using StreamCoordServer server = await new StreamCoordServerBuilder()
            .WithSetting("Kafka:SaslUsers", "admin:secret")
            .StartAsync(Stop);
        await using Tab tab = await sample.OpenAsync("access?tab=users", server.HttpAddress);
        await tab.OpenDialogAsync("Set a password");
        await tab.TypeAsync(("existing user", "admin"), ("Password", "new"));

        await tab.ClickAsync("Set a password");

        await tab.ShowsAsync("Nothing was changed, because the silo's options define admin.");
    }
}

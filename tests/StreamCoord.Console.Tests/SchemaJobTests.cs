using Microsoft.Playwright;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.WebConsole.Tests.Browsing;

namespace StreamCoord.WebConsole.Tests;

/// <summary>The jobs with records that have a schema.</summary>
public sealed class SchemaJobTests(SampleCluster sample)
{
    private const string Proto =
        "syntax='proto3'; message Other {} message Payment { int64 order_id=1; string customer=2; double amount=3; string due=4; }";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory, RunsIn(TestTier.Soak)]
    [InlineData("AVRO", SampleCluster.Payment, null)]
    [InlineData("PROTOBUF", Proto, "Payment")]
    public async Task AnOrder_IsFoundCorrectedSentAgainAndExported(string type, string schema, string? message)
    {
        string topic = $"on-call-{type}";
        await sample.AddPaymentsAsync(topic, type, schema, message);
        await using Tab tab = await sample.OpenAsync($"topic?name={topic}&match=%24.ordrId");
        await tab.ShowsAsync("The schema has no field $.ordrId.");

        await FindAsync(1);
        await tab.Rows("Records").GetByRole(AriaRole.Button).ClickAsync();
        await Expect(tab.Page.Locator("pre .literal")).ToHaveTextAsync(["105", "19.99"]);
        await tab.AuditAsync();
        await tab.ClickAsync("Edit and send");
        await Expect(tab.Field("Key")).ToHaveValueAsync("105");
        await tab.TypeAsync(("Value", (await tab.Field("Value").InputValueAsync()).Replace("19.99", "18.75")));
        await tab.ClickAsync("Send", topic);
        await FindAsync(2);
        IDownload sheet = await tab.Page.RunAndWaitForDownloadAsync(() => tab.ClickAsync("Export CSV"));

        Assert.EndsWith("\"105\",\"Müller\",\"18.75\",\"2024-10-04\"", File.ReadLines(await sheet.PathAsync()).Last());
        RecordPreview sent = (await sample.Api.GetAsync<RecordList>($"/v1/topics/{topic}/records?decode=readable", Stop)).Records[0];
        Assert.Equal((8, type, message), (sent.Key!.SizeBytes, sent.Value!.Readable!.Schema!.Type, sent.Value.Readable.Schema.Message));
        Assert.Equal(2, sent.Headers.Count);
        Assert.Equal([0, 255], sent.Headers[0].Value!.Base64);
        Assert.Equal("acme", sent.Headers[1].Value!.Text);

        async Task FindAsync(int hits)
        {
            await tab.TypeAsync(("Filter", "$.orderId == 105 && $.customer == 'Müller'"));
            await tab.ClickAsync("Show");
            await tab.ShowsAsync($"{hits} found");
        }
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ASchema_IsRegisteredUsedTestedComparedAndDeleted()
    {
        await using Tab tab = await sample.OpenAsync("register");
        await tab.TypeAsync(("Subject", "refunds-value"), ("Definition", SampleCluster.Payment));
        await tab.ClickAsync("Register", "New version");
        await Expect(tab.Field("Definition")).Not.ToBeEmptyAsync();
        await tab.TypeAsync(("Definition", SampleCluster.Payment.Replace("\"due\"", "\"paid\"")));
        await tab.ClickAsync("Test compatibility");
        await tab.ShowsAsync("Version 1 lacks the new schema's field 'paid'.");
        await tab.TypeAsync(("Definition", SampleCluster.Payment.Replace("\"long\"", "\"double\"")));
        await tab.ClickAsync("Register", "Compare");
        await Expect(tab.Page.Locator("del, ins")).ToContainTextAsync(["long", "double"]);

        await tab.GoAsync("produce?name=refunds");
        await tab.ShowsAsync("Encoded with refunds-value, version 2");
        await tab.ClickAsync("Send", "Create the topic and send", "refunds");
        await Expect(tab.Rows("Records")).ToContainTextAsync(["\"amount\":0.00,\"due\":\"2026-01-31\""]);

        await tab.ClickAsync("Schema", "refunds-value");
        await tab.OpenDialogAsync("Change settings");
        await tab.Page.GetByRole(AriaRole.Combobox, new() { Name = "Compatibility" }).SelectOptionAsync("FULL_TRANSITIVE");
        await tab.ClickAsync("Change settings");
        await Expect(tab.Page.Locator(".figures")).ToContainTextAsync("Full transitive");
        await tab.OpenDialogAsync("Delete subject");
        await tab.TypeAsync(("to confirm", "refunds-value"));
        await tab.ClickAsync("Delete subject");
        await Expect(tab.Rows("Subjects").Filter(new() { HasText = "refunds-value" })).ToContainTextAsync("Deleted");
        Assert.True(
            (await sample.Api.GetAsync<SchemaDetail>(new SchemaSubject(sample.Api, "refunds-value", Stop).PathOf(), Stop)).Subject.IsDeleted
        );
    }
}

using StreamCoord.Api.Models;
using StreamCoord.Client;
using StreamCoord.TestSupport;
using StreamCoord.WebConsole.Tests.Browsing;

namespace StreamCoord.WebConsole.Tests;

public sealed class KeyPageTests(SampleCluster sample)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task AnAbortedRecord_IsShownOnlyOnRequest_AndMarked()
    {
        await sample.Server.Client.Topics.CreateAsync("undone", 1, cancellationToken: Stop);
        await using Producer producer = sample.Server.Client.CreateProducer(new() { TransactionalId = "undone" });
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
        await producer.ProduceAsync("undone", OutgoingRecord.Of("a", "1"), Stop);
        await transaction.AbortAsync(Stop);
        await Poll.ForAsync(
            () => sample.Api.GetAsync<RecordDetail>("/v1/topics/undone/partitions/0/records/0", Stop),
            found => found.Record.Transaction == TransactionMarks.Aborted
        );

        await using Tab committed = await sample.OpenAsync("topic?name=undone");
        await using Tab tab = await sample.OpenAsync("topic?name=undone&isolation=read_uncommitted");

        await Expect(committed.Page.GetByText("No records.")).ToBeVisibleAsync();
        await Expect(tab.Rows("Records")).ToContainTextAsync("Transaction aborted");
    }

    [Fact]
    public async Task AKeysHistory_IsLookedUp_AndPaged()
    {
        const string Topic = """{"topic_name":"ledger","configs":[{"name":"streamcoord.key.index","value":"true"}]}""";
        string topics = $"{await sample.Api.ClusterPathAsync(Stop)}/topics";
        await sample.Api.SendAsync(HttpMethod.Post, topics, new StringContent(Topic, null, "application/json"), Stop);
        string lines = string.Join('\n', Enumerable.Range(0, 104).Select(i => $$"""{"key":"a/{{i % 2}}","value":"v{{i}}"}"""));
        await sample.Api.SendAsync(
            HttpMethod.Put,
            "/v1/topics/ledger/records:import",
            new StringContent(lines, null, "application/x-ndjson"),
            Stop
        );
        await using Tab tab = await sample.OpenAsync("topic?name=orders&tab=keys");
        await tab.ShowsAsync("This topic has no key index.");

        await tab.GoAsync("topic?name=ledger&tab=keys");
        await tab.ShowsAsync("Key index: ready, 104 entries");
        await tab.TypeAsync(("Key", "a/1"));
        await tab.ClickAsync("Look up");

        await Expect(tab.Rows("Records")).ToHaveCountAsync(50);
        await Expect(tab.Rows("Records").First).ToContainTextAsync("v103");
        await tab.ShowsAsync("The latest value is at offset");
        await tab.ClickAsync("Older records");
        await Expect(tab.Rows("Records")).ToHaveCountAsync(2);

        await tab.ClickAsync("Add partitions");
        await tab.ShowsAsync("an existing key into a second partition");
    }
}

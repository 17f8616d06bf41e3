using System.Text.Json.Nodes;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Client;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests;

public sealed class AbortedRecordTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task SearchAndExport_MarkWhatIsNotCommitted_AndAnImportLeavesOutWhatWasAborted()
    {
        await using Site site = await Site.StartAsync();
        await site.RunAsync("topics create orders");
        await using Producer producer = site.Server.Client.CreateProducer(new() { TransactionalId = "orders" });
        await (await WriteAsync("undone")).AbortAsync(Stop);
        await (await WriteAsync("done")).CommitAsync(Stop);
        await using ProducerTransaction open = await WriteAsync("open");
        await site.RunAsync("produce orders", "plain");
        string[] hits = ["0\tnull\tundone\taborted", "2\tnull\tdone", "4\tnull\topen\tpending", "5\tnull\tplain"];

        await Poll.ForAsync(() => LinesAsync("search orders"), lines => lines.SequenceEqual(hits.Select(hit => $"orders\t0\t{hit}")));
        Assert.Equal((await LinesAsync("search orders")).Reverse(), await LinesAsync("search orders --newest"));
        string[] exported = await LinesAsync("topics export orders");
        Assert.Equal(["aborted", null, "pending", null], exported.Select(line => (string?)JsonNode.Parse(line)!["transaction"]));
        Assert.Contains("undone", Assert.Single(await LinesAsync("topics export orders --format csv"), row => row.Contains("aborted")));

        await site.RunAsync("produce copy --json", string.Join('\n', exported));
        Assert.Equal(["done", "open", "plain"], await LinesAsync("consume copy --from-beginning --exit"));

        async Task<string[]> LinesAsync(string command) => (await site.TryAsync(command)).Done().Lines;

        async Task<ProducerTransaction> WriteAsync(string value)
        {
            ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
            await producer.ProduceAsync("orders", OutgoingRecord.Of(null, value), Stop);
            return transaction;
        }
    }
}

using System.Text.Json.Nodes;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Client;
using StreamCoord.Partitions;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests;

public sealed class AbortedRecordTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task EveryReader_LeavesOutAbortedRecords()
    {
        await using Site site = await Site.StartAsync();
        await site.RunAsync("topics create orders");
        await using Producer producer = site.Server.Client.CreateProducer(new() { TransactionalId = "orders" });
        await (await WriteAsync(producer, "undone")).AbortAsync(Stop);
        await (await WriteAsync(producer, "done")).CommitAsync(Stop);
        await Poll.ForAsync(
            () => site.Partition("orders").FindOffset(OffsetTimestamps.Latest, IsolationLevel.ReadCommitted),
            end => end.Offset.Value == 4
        );

        foreach (string way in (string[])["--exit", "--from-beginning -n 1", "--from-beginning -p 0 -n 1", "--from-beginning -g a -n 1"])
        {
            Assert.Equal(["done"], await LinesAsync(site, $"consume orders {way}"));
        }
        Assert.Equal(["orders\t0\t2\tnull\tdone"], await LinesAsync(site, "search orders"));
        Assert.Equal(["orders\t0\t2\tnull\tdone"], await LinesAsync(site, "search orders --newest"));
        Assert.DoesNotContain("undone", await site.RunAsync("topics export orders --format csv"));
        await site.RunAsync("produce copy --json", await site.RunAsync("consume orders --exit -o json"));
        await site.RunAsync("produce copy --json", await site.RunAsync("topics export orders"));
        await site.RunAsync("topics copy orders copy");
        Assert.Equal(["done", "done", "done"], await LinesAsync(site, "consume copy --exit"));
        Assert.Equal(["done Committed"], await ConsumeAsync(site, new ConsumerOptions(), 1));

        using var http = new HttpClient { BaseAddress = site.Server.HttpAddress };
        JsonNode list = JsonNode.Parse(await http.GetStringAsync(new Uri("/v1/topics/orders/records", UriKind.Relative), Stop))!;
        Assert.Equal(2, (long)Assert.Single(list["records"]!.AsArray())!["offset"]!);
        const string Value = "/v1/topics/orders/partitions/0/records/0/value";
        using HttpResponseMessage hidden = await http.GetAsync(new Uri(Value, UriKind.Relative), Stop);
        using HttpResponseMessage marked = await http.GetAsync(new Uri($"{Value}?isolation=read_uncommitted", UriKind.Relative), Stop);
        Assert.Equal(404, (int)hidden.StatusCode);
        Assert.Equal(["aborted"], marked.Headers.GetValues("StreamCoord-Transaction"));
    }

    [Fact]
    public async Task UncommittedRecords_AppearOnRequest_WithAMark_ThatNoImportDrops()
    {
        await using Site site = await Site.StartAsync();
        await site.RunAsync("topics create orders");
        await using Producer producer = site.Server.Client.CreateProducer(new() { TransactionalId = "orders" });
        await (await WriteAsync(producer, "undone")).AbortAsync(Stop);
        await (await WriteAsync(producer, "done")).CommitAsync(Stop);
        await using ProducerTransaction open = await WriteAsync(producer, "open");
        await site.RunAsync("produce orders", "plain");
        string[] hits = ["0\tnull\tundone\taborted", "2\tnull\tdone", "4\tnull\topen\tpending", "5\tnull\tplain"];

        string[] found = await Poll.ForAsync(
            () => LinesAsync(site, "search orders --uncommitted"),
            lines => lines.SequenceEqual(hits.Select(hit => $"orders\t0\t{hit}"))
        );
        Assert.Equal(found.Reverse(), await LinesAsync(site, "search orders --uncommitted --newest"));
        foreach (string way in (string[])["--exit", "--from-beginning -n 4", "--from-beginning -p 0 -n 4"])
        {
            Assert.Equal(
                ["[aborted] undone", "done", "[pending] open", "plain"],
                await LinesAsync(site, $"consume orders --uncommitted {way}")
            );
        }
        Assert.Equal(
            ["undone Aborted", "done Committed", "open Pending", "plain Committed"],
            await ConsumeAsync(site, new ConsumerOptions { Isolation = IsolationLevel.ReadUncommitted }, 4)
        );
        string[] rows = await LinesAsync(site, "topics export orders --uncommitted --format csv");
        Assert.Contains("undone", Assert.Single(rows, row => row.Contains("aborted")));

        foreach (string command in (string[])["topics export orders", "consume orders --exit -o json"])
        {
            string[] saved = await LinesAsync(site, $"{command} --uncommitted");
            Assert.Equal(["aborted", null, "pending", null], saved.Select(line => (string?)JsonNode.Parse(line)!["transaction"]));
            Assert.Matches("Line 3: .* pending", await site.RefusalOfAsync("produce copy --json", string.Join('\n', saved)));
            await site.RunAsync("produce copy --json", string.Join('\n', saved.Where(line => !line.Contains("pending"))));
        }
        Assert.Equal(["done", "plain"], (await LinesAsync(site, "consume copy --exit")).Distinct());
    }

    [Fact]
    public async Task AResultThatEndsAtAnOpenTransaction_IsAFailure()
    {
        await using Site site = await Site.StartAsync();
        await site.RunAsync("topics create copy");
        await site.RunAsync("produce orders", "first");
        await using Producer producer = site.Server.Client.CreateProducer(new() { TransactionalId = "orders" });
        await using ProducerTransaction open = await WriteAsync(producer, "unfinished");
        await site.RunAsync("produce orders", "last");
        string[] commands = ["consume orders --exit", "search orders", "topics export orders", "topics copy orders copy"];

        ToolResult[] results = await Task.WhenAll(commands.Select(command => site.TryAsync(command)));

        Assert.All(results, result => Assert.NotEqual(ExitCodes.Done, result.Code));
        Assert.All(results, result => Assert.Contains("wait for an open transaction", result.Error));
        Assert.Equal(["first"], results[0].Lines);
        Assert.Equal("", await site.RunAsync("consume copy --exit"));

        await open.CommitAsync(Stop);
        await Poll.ForAsync(() => site.TryAsync("topics copy orders copy"), result => result.Code == ExitCodes.Done);
        Assert.Equal(["first", "unfinished", "last"], await LinesAsync(site, "consume copy --exit"));
    }

    private static async Task<string[]> LinesAsync(Site site, string command) => (await site.TryAsync(command)).Done().Lines;

    private static async Task<List<string>> ConsumeAsync(Site site, ConsumerOptions options, int count)
    {
        (options.Partitions, options.OffsetReset) = ([new("orders", 0)], OffsetReset.Earliest);
        await using Consumer consumer = site.Server.Client.CreateConsumer(options);
        return await consumer.ReadAsync(Stop).Take(count).Select(record => $"{record.ValueText} {record.Transaction}").ToListAsync(Stop);
    }

    private static async Task<ProducerTransaction> WriteAsync(Producer producer, string value)
    {
        ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
        await producer.ProduceAsync("orders", OutgoingRecord.Of(null, value), Stop);
        return transaction;
    }
}

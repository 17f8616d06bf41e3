using System.Globalization;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Client;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Tables;

public sealed class PlainJsonTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task TheTool_ProposesColumns_AndLaterThoseThatAreMissing()
    {
        await using Site site = await TableSite.StartAsync();
        await site.RunAsync("produce clicks -K =", """u1={"page":"home","tags":[{"n":1},null],"ms":3}""");
        ToolResult declined = await Tool.AnswerAsync(site.Server.HttpAddress, "tables create clicks", 'n');
        Assert.Matches(@"kafka_key +string\npage +string\ntags +list<struct<n: long>>", declined.Out);
        Assert.Contains("needs a compacted topic", (await site.TryAsync("tables create clicks --mode upsert")).Error);
        Assert.DoesNotContain("clicks", await site.RunAsync("schemas list") + await site.RunAsync("tables list"));

        await site.RunAsync("tables create clicks --partition-by hour");
        await site.RunAsync("produce clicks", """{"ms":"slow","from":"mail"}""" + "\nno JSON");

        Assert.Matches("""u1 +home +\[{"n":1},null] +3 +null""", await site.RunAsync("tables rows clicks"));
        Assert.Matches("no JSON +It has no schema id", await site.RunAsync("tables rows clicks --errors"));
        Assert.Matches("(?s)by the hour.*ms +does not fit +1.*from +no column +1", await site.RunAsync("tables describe clicks"));
        Assert.Matches("from +string", await site.RunAsync("tables create clicks"));
        await site.RunAsync("produce clicks", """{"from":"search"}""");
        Assert.Contains(" search", await site.RunAsync("tables rows clicks"));
        await Poll.ForAsync(() => site.RunAsync("problems"), list => list.Contains("do not fit their columns"));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task EachDocument_CanBeRebuiltFromItsRow_AndADaysQuerySkipsTheOthers()
    {
        await using Site site = await TableSite.StartAsync();
        await using var trino = new TrinoServer(site.Server.HttpAddress);
        (string script, int seed) = (RepositoryFiles.PathOf("tests/StreamCoord.Cli.Tests/Tables/documents.py"), TestSeed.Next());
        string[] documents = (await ReaderTests.RunPythonAsync(script, $"{seed}")).Split('\n');
        await site.RunAsync("topics create documents -c retention.ms=-1");
        await using Producer producer = site.Server.Client.CreateProducer();
        var random = new Random(seed);
        foreach ((int offset, string document) in documents.Index())
        {
            // Every tenth is late, by up to all the days so far.
            double day = 30.0 * offset / documents.Length * (random.Next(10) == 0 ? random.NextDouble() : 1);
            long timestampMs = new DateTimeOffset(2026, 1, 1, 0, 0, 0, default).AddDays(day).ToUnixTimeMilliseconds();
            await producer.SendAsync("documents", OutgoingRecord.Of($"u{offset}", document) with { TimestampMs = timestampMs }, Stop);
            if ((offset + 1) % 250 == 0)
            {
                await producer.FlushAsync(Stop);
                await (offset < 250 ? Task.CompletedTask : site.LoadAsync("documents"));
                await (offset is 249 or 4_999 ? site.RunAsync("tables create documents") : Task.CompletedTask);
            }
        }
        await trino.AwaitStartAsync();

        // The last late rows reach their days in the background.
        string days = await Poll.ForAsync(
            () => ReaderTests.RunPythonAsync(script, $"{seed}", $"{site.Server.HttpAddress}".TrimEnd('/'), trino.Address),
            printed => double.Parse(printed, CultureInfo.InvariantCulture) <= 2,
            limit: RealTime.Limit(seconds: 600)
        );
        TestContext.Current.TestOutputHelper?.WriteLine($"Days' bytes for one day: {days}{await site.RunAsync("tables list")}");
    }
}

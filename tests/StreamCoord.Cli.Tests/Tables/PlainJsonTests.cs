using System.Globalization;
using System.Net;
using StreamCoord.Api;
using StreamCoord.Api.Models;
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
        await Poll.ForAsync(() => site.TryAsync("problems"), list => list.Out.Contains("do not fit their columns"));
    }

    [Fact]
    public async Task TheRows_ArePagedByTheirTime_AcrossPartitionsAndFiles()
    {
        await using Site site = await TableSite.StartAsync();
        await site.RunAsync("topics create timed --partitions 3 -c streamcoord.table=append -c retention.ms=-1");
        using var api = new ApiClient(site.Server.HttpAddress, new SocketsHttpHandler());
        long nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        // Reading the rows commits a file for each chunk.
        foreach (int[] chunk in Enumerable.Range(0, 25).Select(i => i * 7 % 25).Chunk(9))
        {
            await site.RunAsync(
                "produce timed --json",
                string.Join('\n', chunk.Select(age => $$"""{"partition":{{age % 3}},"timestamp":{{nowMs - age}},"value":"age-{{age}}"}"""))
            );
            await site.RunAsync("tables rows timed");
        }

        List<string?> values = [];
        for (int? offset = 0; offset is not null; )
        {
            TableRowSample page = await api.GetAsync<TableRowSample>(
                $"/v1/topics/timed/table/rows?offset={offset}",
                TestContext.Current.CancellationToken
            );
            values.AddRange(page.Rows.Select(row => row.Single(cell => cell?.StartsWith("age-", StringComparison.Ordinal) == true)));
            offset = page.Next;
        }

        Assert.Equal(Enumerable.Range(0, 25).Select(age => $"age-{age}"), values);
    }

    [Fact]
    public async Task AnInferredSchema_NeitherBindsTheTeamsSchemas_NorTurnsOffTheirCheck()
    {
        await using Site site = await TableSite.StartAsync();
        await site.RunAsync("produce clicks", """{"after":{"price":"B88="},"source":{"connector":"mysql"},"op":"c","n":1}""");
        Assert.Matches("(?s)without schemas.*whole numbers", await site.RunAsync("tables create clicks"));
        const string Click = """{"type":"record","name":"Click","fields":[{"name":"n","type":"string"}]}""";

        Assert.Equal(HttpStatusCode.OK, await RegisterAsync(site, "AVRO", Click));
        Assert.Equal(HttpStatusCode.Conflict, await RegisterAsync(site, "AVRO", Click.Replace("string", "double")));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task IfTheRegistryChecksAnInferredSchema_ColumnsAreAdded_AndTheSubjectKeepsItsLevel()
    {
        const string Inferred = """{"$comment":"Inferred from records without a schema id","type":"object","properties":{}}""";
        await using Site site = await TableSite.StartAsync();
        // After a schema of a team, the registry compares inferred ones too.
        await RegisterAsync(site, "JSON", """{"type":"object"}""");
        Assert.Equal(HttpStatusCode.OK, await RegisterAsync(site, "JSON", Inferred));
        await site.RunAsync("produce clicks", """{"page":"home"}""");

        await site.RunAsync("tables create clicks");

        Assert.Contains(" home", await site.RunAsync("tables rows clicks"));
        Assert.Equal(HttpStatusCode.Conflict, await RegisterAsync(site, "AVRO", "\"int\""));
    }

    [Fact]
    public async Task ASplitColumn_AndDebeziumsPlaceholder_AreReported()
    {
        const string Row = """k={"schema":{"type":"struct","fields":[{"type":"TYPE","field":"note"}]},"payload":{"note":VALUE}}""";
        await using Site site = await TableSite.StartAsync();
        await site.RunAsync("topics create notes -c cleanup.policy=compact -c streamcoord.table=upsert -c streamcoord.table.decode=true");
        await site.RunAsync("produce notes -K =", Row.Replace("TYPE", "int32").Replace("VALUE", "1"));
        await site.RunAsync("produce notes -K =", Row.Replace("TYPE", "string").Replace("VALUE", "\"__debezium_unavailable_value\""));
        await site.LoadAsync("notes");

        Assert.Matches("(?s)Columns: note, note_v2.*note +placeholder +1", await site.RunAsync("tables describe notes"));
        await Poll.ForAsync(
            () => site.TryAsync("problems"),
            list => list.Out.Contains("REPLICA IDENTITY") && list.Out.Contains("a new type")
        );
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

    private static async Task<HttpStatusCode> RegisterAsync(Site site, string schemaType, string schema)
    {
        using HttpClient http = site.Http();
        using HttpResponseMessage response = await http.PostAsJsonAsync(
            "/subjects/clicks-value/versions",
            new { schemaType, schema },
            Stop
        );
        return response.StatusCode;
    }
}

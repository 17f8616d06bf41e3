using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using StreamCoord.Api.Models;
using StreamCoord.Records;

namespace StreamCoord.Silo.Tests.Browsing;

public sealed class KeyRouteTests(BrowsedServer server) : IClassFixture<BrowsedServer>, IAsyncLifetime
{
    private const string IfMatch = "If-Match";
    private const string IfNoneMatch = "If-None-Match";

    private readonly string _topic = $"keys-{Guid.NewGuid():N}";
    private readonly HttpClient _http = new() { BaseAddress = server.Server.HttpAddress };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => await server.CreateAsync(_topic, 3, ("streamcoord.key.index", "true"));

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task AKey_IsCreatedReplacedAndDeleted_OnConditions()
    {
        int partition = Partitioner.ForKey("k"u8, 3);
        Assert.Equal("KEY_NOT_FOUND", (await SendAsync("GET", "k", 404))["code"]);
        await SendAsync("PUT", "k", 412, "early", IfMatch, "*");

        Reply first = await SendAsync("PUT", "k", 201, "one", IfNoneMatch, "*");
        Assert.Matches($"^\"{partition}-0-[0-9a-f]{{32}}\"$", first.ETag);
        Assert.Equal("default_partitioner", first["partition_source"]);
        Assert.Equal(first.ETag, (await SendAsync("PUT", "k", 412, "again", IfNoneMatch, "*"))["etag"]);
        await SendAsync("GET", "k", 304, null, IfNoneMatch, $"\"x\", W/{first.ETag}");

        Reply second = await SendAsync("PUT", "k", 200, "two", IfMatch, first.ETag);
        Reply stale = await SendAsync("DELETE", "k", 412, null, IfMatch, first.ETag);
        Assert.Equal(("1", second.ETag, second.ETag), (stale["current_offset"], stale["etag"], stale.ETag));
        Reply read = await SendAsync("GET", "k", 200, null, IfNoneMatch, first.ETag);
        Assert.Equal(("two", second.ETag), (read["value"], read.ETag));

        Reply deleted = await SendAsync("DELETE", "k", 200, null, IfMatch, "*");
        Assert.Equal(deleted.ETag, (await SendAsync("GET", "k", 404))["etag"]);
        await SendAsync("PUT", "k", 412, "late", IfMatch, "*");
        await SendAsync("PUT", "k", 201, "", IfNoneMatch, "*");
        Assert.Equal("", (await SendAsync("GET", "k", 200))["value"]);
    }

    [Fact]
    public async Task AnETag_BelongsToOneTopic_UnlessItHasNoId()
    {
        Reply old = await SendAsync("PUT", "k?partition=0", 200, "old");
        await SendAsync("DELETE", $"/v3/clusters/{server.Server.ClusterId}/topics/{_topic}", 204);
        await InitializeAsync();
        await SendAsync("PUT", "k?partition=0", 200, "new");

        Assert.Contains("another topic", (await SendAsync("PUT", "k", 412, "lost", IfMatch, old.ETag))["detail"]);
        Assert.Equal("new", (await SendAsync("GET", "k", 200, null, IfNoneMatch, old.ETag))["value"]);
        await SendAsync("GET", "k", 304, null, IfNoneMatch, "\"0-0\"");
        await SendAsync("PUT", "k", 200, "next", IfMatch, "\"0-0\"");
    }

    [Theory]
    [InlineData("""{"name":"id","type":"int","doc":"The id."}""", """{"id":7}""", """{"id":8}""")]
    [InlineData("""{"name":"id","type":"long"}""", """{"id":7}""", """{"id":4294967303}""")]
    [InlineData("""{"name":"id","type":"double"}""", """{"id":7}""", """{"id":7.5}""")]
    [InlineData("""{"name":"id","type":"int"},{"name":"at","type":"int","default":0}""", """{"id":7,"at":0}""", """{"id":7,"at":1}""")]
    public async Task AKey_IsFound_AfterItsSchemaGetsAVersion(string fields, string same, string other)
    {
        string first = await RegisterAsync("""{"name":"id","type":"int"}""");
        await SendAsync("PUT", PathOf("""{"id":7}"""), 201, "one", IfNoneMatch, "*");
        string second = await RegisterAsync(fields);

        await SendAsync("PUT", PathOf(same), 412, "again", IfNoneMatch, "*");
        await SendAsync("PUT", PathOf(same), 200, "two", IfMatch, (await SendAsync("GET", PathOf(same), 200)).ETag);
        Assert.Equal("two", (await SendAsync("GET", PathOf("""{"id":7}""", first), 200))["value"]);
        await SendAsync("GET", PathOf(other), 404);

        await SendAsync("PUT", PathOf(same, second), 200, "twin");
        Assert.Contains($"schemas {second} and {first}", (await SendAsync("GET", PathOf(same), 409))["detail"]);
        await SendAsync("DELETE", PathOf(same, second), 200);
        Assert.Equal("two", (await SendAsync("GET", PathOf(same), 200))["value"]);

        static string PathOf(string key, string schema = "latest") => $"{Uri.EscapeDataString(key)}?key_schema={schema}";

        async Task<string> RegisterAsync(string members)
        {
            string body = JsonSerializer.Serialize(new { schema = $$"""{"type":"record","name":"K","fields":[{{members}}]}""" });
            return (await SendAsync("POST", $"/subjects/{_topic}-key/versions", 200, body))["id"]!;
        }
    }

    [Fact]
    public async Task CompetingWriters_LoseNoUpdate()
    {
        await SendAsync("PUT", "n", 200, "0");

        await Task.WhenAll(
            Enumerable
                .Range(0, 8)
                .Select(async _ =>
                {
                    for (int done = 0; done < 3; )
                    {
                        Reply read = await SendAsync("GET", "n", 200);
                        Reply write = await SendAsync(
                            "PUT",
                            "n",
                            null,
                            $"{JsonElement.Parse(read["value"]!).GetInt32() + 1}",
                            IfMatch,
                            read.ETag
                        );
                        Assert.True(write.Status is 200 or 412);
                        done += write.Status == 200 ? 1 : 0;
                    }
                })
        );

        Assert.Equal("24", (await SendAsync("GET", "n", 200))["value"]);
    }

    [Fact]
    public async Task AKeysPartition_IsFoundOrNamed_ButNeverGuessed()
    {
        int usual = Partitioner.ForKey("k"u8, 3);
        int other = (usual + 1) % 3;
        Assert.Equal("request", (await SendAsync("PUT", $"k?partition={other}", 200, "a"))["partition_source"]);
        await SendAsync("PUT", "k", 412, "b", IfNoneMatch, "*");
        Reply found = await SendAsync("PUT", "k", 200, "b");
        Assert.Equal(($"{other}", "existing_key"), (found["partition"], found["partition_source"]));

        await SendAsync("PUT", $"k?partition={usual}", 200, "c");

        Assert.Equal(new[] { usual, other }.Order(), (await SendAsync("GET", "k", 409)).Json!["partitions"]!.AsArray().GetValues<int>());
        await SendAsync("GET", "k/history", 409);
        await SendAsync("PUT", "k", 409, "d");
        Assert.Equal("etag", (await SendAsync("PUT", "k", 200, "d", IfMatch, found.ETag))["partition_source"]);
        Assert.Equal("c", (await SendAsync("GET", $"k?partition={usual}", 200))["value"]);
        await SendAsync("GET", "k?partition=3", 404);
    }

    [Theory]
    [InlineData("a%2Fb+c", "612f622b63")]
    [InlineData("a%252Fb", "6125324662")]
    [InlineData("%FF%C3%A4", "ffc3a4")]
    [InlineData("%25FF", "254646")]
    [InlineData("0x?key_format=hex", "")]
    [InlineData("7?key_format=int32", "00000007")]
    public async Task AKey_CanHaveAnyBytes(string path, string hex)
    {
        await SendAsync("PUT", path, 200, "v");

        Assert.Equal("v", (await SendAsync("GET", $"0x{hex}?key_format=hex", 200))["value"]);
    }

    [Fact]
    public async Task TheHistory_IsPaged_AndLimitedByTime()
    {
        long now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - 1_000;
        await server.ProduceAsync(
            _topic,
            Enumerable
                .Range(0, 5)
                .Select(i => new
                {
                    key = "k",
                    value = $"v{i}",
                    timestamp = now + i,
                })
        );

        Reply page = await SendAsync("GET", "k/history?limit=3", 200);
        Reply rest = await SendAsync("GET", $"k/history?offset={page["next_offset"]}", 200);

        Assert.Equal(("v0 v1 v2", "v3 v4", null), (page.Values, rest.Values, rest["next_offset"]));
        Assert.Equal("v1 v0", (await SendAsync("GET", $"k/history?order=newest&at={now + 1}", 200)).Values);
        Assert.Equal("v2", (await SendAsync("GET", $"k?at={now + 2}", 200))["value"]);
        await SendAsync("GET", $"k?at={now - 1}", 404);
        Assert.Equal("", (await SendAsync("GET", "other/history", 200)).Values);
        KeyPreviews previews = await server.GetAsync<KeyPreviews>(
            $"/v1/topics/{_topic}/keys:preview?key=k&order=newest&limit=1&value_bytes=1"
        );
        Assert.Equal(("v", 3), (Assert.Single(previews.Records).Value!.Text, previews.NextOffset));
    }

    [Fact]
    public async Task KeysAndValues_AreEncodedAndDecodedWithTheRegistry()
    {
        await server.PostAsync($"/subjects/{_topic}-key/versions", new { schema = "\"string\"" });
        await server.PostAsync($"/subjects/{_topic}-value/versions", new { schema = "\"long\"" });
        await server.ProduceAsync(
            _topic,
            new
            {
                key = "plain",
                value = "v",
                partition = 0,
                partition_count = 3,
            }
        );

        await SendAsync("PUT", "%22k%22?key_schema=latest&value_schema=latest&partition=0", 200, "17");

        Reply read = await SendAsync("GET", "%22k%22?key_schema=latest&decode=true", 200);
        Assert.Equal("17", (string?)read.Json!["value_decoded"]!["json"]);
        await SendAsync("PUT", "k?value_schema=latest", 400, "text");
        Assert.Single((await server.SearchAsync($"topic={_topic}&key=k")).Hits);
    }

    [Theory]
    [InlineData("PUT", "k", IfMatch, "0-0", "with its quotes")]
    [InlineData("PUT", "k", IfMatch, "W/\"0-0\"", "with its quotes")]
    [InlineData("PUT", "k", IfMatch, "\"0--1\"", "with its quotes")]
    [InlineData("PUT", "k", IfMatch, "\"0-0\", \"0-1\"", "one ETag")]
    [InlineData("PUT", "k", IfMatch, "\"0-0-x\"", "one ETag")]
    [InlineData("PUT", "k", IfMatch, "", "one ETag")]
    [InlineData("PUT", "k?partition=1", IfMatch, "\"0-0\"", "is of partition 0")]
    [InlineData("DELETE", "k", IfNoneMatch, "\"0-0\"", "takes only *")]
    [InlineData("GET", "k", IfNoneMatch, "0-0", "with its quotes")]
    [InlineData("GET", "k?key_format=int32", null, null, "format int32")]
    [InlineData("PUT", "k?header=streamcoord.if=key-absent", null, null, "Use If-Match")]
    public async Task AMalformedRequest_IsRefusedWithItsCause(string method, string path, string? header, string? value, string cause) =>
        Assert.Contains(cause, (await SendAsync(method, path, 400, null, header, value))["detail"], StringComparison.Ordinal);

    [Fact]
    public async Task ATopicWithoutTheIndex_SaysSo()
    {
        await server.CreateAsync($"{_topic}-plain", 1);
        string key = $"/v1/topics/{_topic}-plain/keys/k";

        Reply[] replies =
        [
            await SendAsync("GET", key, 400),
            await SendAsync("GET", $"{key}?partition=0", 400),
            await SendAsync("PUT", key, 400, "v", IfMatch, "\"0-0\""),
        ];

        Assert.All(replies, reply => Assert.Contains("streamcoord.key.index=true", reply["detail"], StringComparison.Ordinal));
        Assert.Equal("off", (await server.GetAsync<KeyIndexSummary>($"/v1/topics/{_topic}-plain/key-index")).State);
        await server.AwaitAsync<KeyIndexSummary>($"/v1/topics/{_topic}/key-index", index =>
            index is { State: "ready", Partitions.Count: 3 }
        );
    }

    [Theory]
    [InlineData("a:key-absent b:key-offset=9 c: a:key-absent d:key-absent", "0 412 1 412 2")]
    [InlineData("a:key-offset=9 a:key-absent a:key-offset=0 a:key-offset=0", "412 0 1 412")]
    [InlineData("a:key-offset=9 b: c:next-offset=1 d:next-offset=1", "412 0 1 412")]
    [InlineData("a: b:nonsense c:key-absent", "0 40002 1")]
    public async Task ProducedRecords_FailOnlyByTheirOwnConditions(string records, string expected)
    {
        await SendAsync("GET", "a", 404);
        var entries = records
            .Split(' ')
            .Select(each => each.Split(':'))
            .Select(
                (parts, i) =>
                    new
                    {
                        id = $"{i}",
                        partition_id = 0,
                        key = new { type = "STRING", data = parts[0] },
                        value = new { type = "STRING", data = "v" },
                        headers = parts[1..]
                            .Where(text => text != "")
                            .Select(text => new { name = "streamcoord.if", value = Encoding.UTF8.GetBytes(text) }),
                    }
            );

        string path = $"/v3/clusters/{server.Server.ClusterId}/topics/{_topic}/records:batch";
        JsonNode reply = (await SendAsync("POST", path, 207, JsonSerializer.Serialize(new { entries }))).Json!;

        IEnumerable<JsonNode?> outcomes = reply["successes"]!.AsArray().Concat(reply["failures"]!.AsArray());
        Assert.Equal(
            expected,
            string.Join(' ', outcomes.OrderBy(each => (string?)each!["id"]).Select(each => each!["offset"] ?? each["error_code"]))
        );
    }

    [Fact]
    public async Task ImportsAndCopies_DoNotCheckConditionsAgain()
    {
        await SendAsync("PUT", "k", 201, "v", IfNoneMatch, "*");

        await server.ImportAsync(_topic, await server.ReadAsync($"/v1/records:export?topic={_topic}"));
        await server.PostAsync($"/v1/records:copy?topic={_topic}&target={_topic}", new { });

        Assert.Equal("v v v v", (await SendAsync("GET", "k/history", 200)).Values);
    }

    [Fact]
    public async Task ASearchByKey_FindsWhatTheScanFinds()
    {
        await server.CreateAsync($"{_topic}-plain", 3);
        byte[][] keys = ["7"u8.ToArray(), [0, 0, 0, 7], [0, 0, 0, 0, 0, 0, 0, 7], [0xff], new byte[16]];
        long now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - 10_000;
        foreach (int[] chunk in Enumerable.Range(0, 4_000).Chunk(200))
        {
            object[] records =
            [
                .. chunk.Select(i => new
                {
                    key_base64 = i % 333 < 2 ? keys[i % 5] : "other"u8.ToArray(),
                    value = $"v{i}",
                    partition = i % 2,
                    partition_count = 3,
                    timestamp = now + i,
                }),
            ];
            await Task.WhenAll(server.ProduceAsync(_topic, records), server.ProduceAsync($"{_topic}-plain", records));
        }

        foreach (
            string query in (string[])
                ["7", "7&order=newest", "7&key_format=text", "7&text=v1&from_offset=9", "0xFF", $"{Guid.Empty}", "7&limit=2"]
        )
        {
            (RecordPreview[] Hits, SearchProgress Progress) scanned = await server.SearchAsync($"topic={_topic}-plain&key={query}");
            (RecordPreview[] Hits, SearchProgress Progress) indexed = await server.SearchAsync($"topic={_topic}&key={query}");

            Assert.NotEmpty(scanned.Hits);
            Assert.Equal(scanned.Hits.Select(hit => hit.Value!.Text), indexed.Hits.Select(hit => hit.Value!.Text));
            Assert.Equal((scanned.Progress.Searched, 0), (indexed.Progress.Searched, scanned.Progress.Skipped));
            Assert.True(indexed.Progress.Skipped > 0, query);
        }
    }

    [Fact]
    public async Task AbortedAndOpenRecords_AreFoundByASearch_ButAreNoValue()
    {
        var config = new Confluent.Kafka.ProducerConfig { BootstrapServers = server.Server.BootstrapServers, TransactionalId = _topic };
        using Confluent.Kafka.IProducer<string, string> producer = new Confluent.Kafka.ProducerBuilder<string, string>(config).Build();
        await Task.Run(() => producer.InitTransactions(TimeSpan.FromSeconds(30)), Stop);
        foreach (string value in (string[])["aborted", "open"])
        {
            await SendAsync("PUT", "other?partition=0", 200, new string('x', 4_000));
            await SendAsync("PUT", "other?partition=0", 200, new string('x', 4_000));
            producer.BeginTransaction();
            await producer.ProduceAsync(new Confluent.Kafka.TopicPartition(_topic, 0), new() { Key = "k", Value = value }, Stop);
            await (value == "aborted" ? Task.Run(producer.AbortTransaction, Stop) : Task.CompletedTask);
        }

        (RecordPreview[] hits, SearchProgress progress) = await server.SearchAsync($"topic={_topic}&key=k&isolation=read_uncommitted");

        Assert.Equal(["aborted", "open"], hits.Select(hit => hit.Value!.Text));
        Assert.True(progress.Skipped > 0);
        await SendAsync("GET", "k", 404);
        await Task.Run(producer.AbortTransaction, Stop);
    }

    private async Task<Reply> SendAsync(
        string method,
        string path,
        int? status,
        string? body = null,
        string? header = null,
        string? value = null
    )
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path[0] == '/' ? path : $"/v1/topics/{_topic}/keys/{path}");
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
        _ = header is not null && request.Headers.TryAddWithoutValidation(header, value);
        using HttpResponseMessage response = await _http.SendAsync(request, Stop);
        string text = await response.Content.ReadAsStringAsync(Stop);
        Assert.True(status is null || response.StatusCode == (HttpStatusCode)status, $"{method} {path}: {response.StatusCode} {text}");
        return new Reply((int)response.StatusCode, response.Headers.ETag?.Tag, text == "" ? null : JsonNode.Parse(text));
    }

    private sealed record Reply(int Status, string? ETag, JsonNode? Json)
    {
        public string Values => string.Join(' ', Json!["records"]!.AsArray().Select(record => record!["value"]));

        public string? this[string name] => Json![name]?.ToString();
    }
}

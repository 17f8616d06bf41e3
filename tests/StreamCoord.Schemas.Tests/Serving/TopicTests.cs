using System.Text.Json;
using System.Text.Json.Nodes;
using Confluent.Kafka;
using StreamCoord.TestSupport;
using static StreamCoord.Schemas.Tests.Serving.RegistryServer;

namespace StreamCoord.Schemas.Tests.Serving;

[RunsIn(TestTier.Soak)]
public sealed class TopicTests
{
    [Fact]
    [RunsIn(TestTier.Gate)]
    public async Task ConcurrentRegistrations_GetOneIdPerContent_AndSurviveARestart()
    {
        using var directory = new TemporaryDirectory();
        JsonNode?[] replies;
        await using (RegistryServer first = await StartAsync(directory.Path))
        {
            replies = await Task.WhenAll(
                Enumerable.Range(0, 100).Select(i => first.RegisterAsync($"s{i % 7}", RecordOf($"f{i % 50}?"), "{}"))
            );
        }
        await using RegistryServer second = await StartAsync(directory.Path);

        Assert.Equal(Enumerable.Range(1, 50), replies.Select(reply => (int)reply!["id"]!).Distinct().Order());
        await Task.WhenAll(
            replies.Select((reply, i) => second.ExpectAsync($"GET /schemas/ids/{reply!["id"]}/schema", RecordOf($"f{i % 50}?")))
        );
        await second.RegisterAsync("new", RecordOf(), "{'id':51}");
    }

    [Fact]
    public async Task AnotherRegistrysRecords_AreServed_ButWritesWaitForATakeover()
    {
        await using RegistryServer registry = await StartAsync();
        string sorted = JsonSerializer.Serialize("""{"fields":[{"name":"a","type":"int"}],"name":"R","type":"record"}""");
        await CreateTopicAsync(registry, "compact");
        await ProduceAsync(
            registry,
            ("""{"version":1,"subject":"a","magic":1,"keytype":"SCHEMA"}""", $$"""{"id":7,"schema":{{sorted}}}"""),
            ("""{"keytype":"SCHEMA","subject":"clash","version":1}""", """{"id":7,"schema":"\"int\""}"""),
            (
                """{"keytype":"SCHEMA","subject":"b","version":1}""",
                """{"id":8,"schema":"\"B\"","references":[{"name":"B","subject":"b","version":1}]}"""
            ),
            ("""{"keytype":"DELETE_SUBJECT","subject":"b"}""", """{"subject":"b","version":1}"""),
            ("""{"keytype":"CONFIG","subject":null}""", """{"compatibilityLevel":"FULL"}"""),
            ("not JSON", "x")
        );

        await registry.ExpectAsync("GET /subjects", "['a']");
        await registry.ExpectAsync("GET /config", "{'compatibilityLevel':'FULL'}");
        await registry.ExpectAsync("GET /schemas/ids/8?format=resolved", 42201);
        await registry.ExpectAsync("GET /mode", "{'mode':'READONLY'}");
        await registry.RegisterAsync("a", RecordOf("a"), "{'id':7}");
        await registry.RegisterAsync("c", RecordOf("c"), 42205);
        await registry.ExpectAsync("PUT /mode", new { mode = "READWRITE" }, "{}");
        await registry.RegisterAsync("c", RecordOf("c"), "{'id':9}");
        await ProduceAsync(registry, ("""{"keytype":"NOOP","magic":0}""", null));
        await registry.RegisterAsync("d", RecordOf("d"), 42205);
    }

    [Fact]
    public async Task RedpandasRecords_ThatLostARace_AreSkipped_ButItsTombstonesCount()
    {
        await using RegistryServer registry = await StartAsync();
        await CreateTopicAsync(registry, "compact");
        await ProduceAsync(
            registry,
            (Key(seq: 0, "a"), """{"id":1,"schema":"\"int\""}"""),
            (Key(seq: 0, "a"), """{"id":2,"schema":"\"bytes\""}"""),
            (Key(seq: 2, "b"), """{"id":2,"schema":"\"long\""}"""),
            ("""{"keytype":"CONFIG","subject":null,"seq":2,"node":1}""", """{"compatibilityLevel":"NONE"}"""),
            ("""{"keytype":"DELETE_SUBJECT","subject":"b","seq":2,"node":1}""", """{"subject":"b","version":1}"""),
            (Key(seq: 5, "c"), """{"id":3,"schema":"\"null\""}"""),
            (Key(seq: 5, "c"), null),
            (Key(seq: 9, "copied"), """{"id":4,"schema":"\"double\""}""")
        );

        await registry.ExpectAsync("GET /subjects", "['a','b','copied']");
        await registry.ExpectAsync("GET /subjects/a/versions/1", "{'id':1}");
        await registry.ExpectAsync("GET /subjects/b/versions/1", "{'id':2}");
        await registry.ExpectAsync("GET /config", "{'compatibilityLevel':'BACKWARD'}");

        static string Key(int seq, string subject) =>
            $$"""{"keytype":"SCHEMA","subject":"{{subject}}","version":1,"magic":1,"seq":{{seq}},"node":0}""";
    }

    [Fact]
    public async Task CompactedCopy_HasConfluentsFormat_AndNeverReusesAnId()
    {
        await using RegistryServer source = await StartAsync(),
            target = await StartAsync();
        await source.RegisterAsync("a", "\"int\"", "{'id':1}");
        await source.RegisterAsync("b", "\"long\"", "{'id':2}");
        await source.ExpectAsync("DELETE /subjects/b", "[1]");
        await source.ExpectAsync("DELETE /subjects/b?permanent=true", "[1]");
        (string Key, string? Value)[] compacted = await CopyCompactedAsync(source, target);

        Assert.Equal("""{"keytype":"SCHEMA","subject":"a","version":1,"magic":1}""", compacted[0].Key);
        Assert.Equal("""{"subject":"a","version":1,"id":1,"schemaType":"AVRO","schema":"\"int\"","deleted":false}""", compacted[0].Value);
        await target.RegisterAsync("b", "\"string\"", "{'id':3}");
    }

    [Fact]
    public async Task TopicThatDeletesRecords_IsNotWritten()
    {
        await using RegistryServer registry = await StartAsync();
        await CreateTopicAsync(registry, "delete");

        JsonNode? refusal = await registry.RegisterAsync("a", RecordOf(), 42205);

        Assert.Contains("cleanup.policy=compact", (string?)refusal!["message"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task CopiedRecords_ThatWereRefusedOrDeleted_DoNotReturnAfterCompaction()
    {
        await using RegistryServer source = await StartAsync(),
            target = await StartAsync();
        await CreateTopicAsync(source, "compact");
        await ProduceAsync(source, Copied("a", 7, "int"), Copied("clash", 7, "long"), Copied("gone", 8, "null"));
        await source.ExpectAsync("PUT /mode", new { mode = "READWRITE" }, "{}");
        await source.RegisterAsync("big", RecordOf([.. Enumerable.Range(0, 40_000).Select(i => $"f{i}")]), 42209);
        await source.ExpectAsync("DELETE /subjects/a/versions/1", "1");
        await source.ExpectAsync("DELETE /subjects/gone", "[1]");
        await source.ExpectAsync("DELETE /subjects/gone?permanent=true", "[1]");
        await source.ExpectAsync("POST /subjects/a?deleted=true", new { schema = "\"int\"" }, "{'id':7}");
        await ProduceAsync(source, ("""{"keytype":"NOOP","magic":0}""", null));
        await CopyCompactedAsync(source, target);

        await target.ExpectAsync("GET /subjects?deleted=true", "['a']");
        await target.ExpectAsync("GET /schemas/ids/7/schema", "{'type':'int'}");
        await target.RegisterAsync("b", RecordOf(), "{'id':9}");

        static (string, string) Copied(string subject, int id, string type) =>
            (
                JsonSerializer.Serialize(
                    new
                    {
                        version = 1,
                        subject,
                        keytype = "SCHEMA",
                    }
                ),
                JsonSerializer.Serialize(new { id, schema = JsonSerializer.Serialize(new { type }) })
            );
    }

    private static async Task<(string, string?)[]> CopyCompactedAsync(RegistryServer source, RegistryServer target)
    {
        JsonNode? page = await source.ExpectAsync("GET /v1/topics/_schemas/partitions/0/records?offset=earliest", "{}");
        (string Key, string? Value)[] compacted =
        [
            .. page!["records"]!
                .AsArray()
                .Select(record => (Key: (string)record!["key"]!, Value: (string?)record["value"]))
                .Reverse()
                .DistinctBy(record => record.Key)
                .Reverse()
                .Where(record => record.Value is not null),
        ];
        await CreateTopicAsync(target, "compact");
        await ProduceAsync(target, compacted);
        await target.ExpectAsync("PUT /mode", new { mode = "READWRITE" }, "{}");
        return compacted;
    }

    private static Task<JsonNode?> CreateTopicAsync(RegistryServer registry, string policy) =>
        registry.ExpectAsync(
            $"POST /v3/clusters/{registry.Server.ClusterId}/topics",
            new { topic_name = "_schemas", configs = new[] { new { name = "cleanup.policy", value = policy } } },
            "{}"
        );

    private static async Task ProduceAsync(RegistryServer registry, params (string Key, string? Value)[] records)
    {
        using IProducer<string, string?> producer = new ProducerBuilder<string, string?>(
            new ProducerConfig { BootstrapServers = registry.Server.BootstrapServers }
        ).Build();
        foreach ((string key, string? value) in records)
        {
            await producer.ProduceAsync("_schemas", new Message<string, string?> { Key = key, Value = value });
        }
    }
}

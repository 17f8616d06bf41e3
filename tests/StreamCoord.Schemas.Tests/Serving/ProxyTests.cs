namespace StreamCoord.Schemas.Tests.Serving;

public sealed class ProxyTests
{
    private const string Json = "application/json";

    [Theory]
    [InlineData("avro", """{"type":"record","name":"R","fields":[{"name":"count","type":"int"}]}""")]
    [InlineData("jsonschema", """{"title":"R","type":"object","properties":{"count":{"type":"integer"}}}""")]
    [InlineData("protobuf", """syntax = "proto3"; message R { int32 count = 1; }""")]
    public async Task Records_AreEncodedAndDecoded(string format, string schema)
    {
        await using RegistryServer registry = await RegistryServer.StartAsync();
        var data = new { count = 7 };
        object[] records = [new { value = data }];
        Has("'key_schema_id':null,'value_schema_id':1", await V2Async(new { value_schema = schema, records }));
        Has("'offset':1", await V2Async(new { value_schema_id = 1, records }));
        Has("42201", await V2Async(new { records = new[] { new { key = data } } }));
        Has("42202", await V2Async(new { records }));
        Has("42203", await V2Async(new { value_schema_id = 1, records = new[] { new { value = new { count = "x" } } } }));
        Has("42205", await V2Async(new { value_schema = "{", records }));
        Has("42207", await V2Async(new { value_schema_id = 9, records }));

        string type = format.ToUpperInvariant();
        Has($"'type':'{type}','subject':'t-value','schema_id':1,'schema_version':1", await V3Async(new { data }));
        Has(
            "'subject':'t-R'",
            await V3Async(
                new
                {
                    type,
                    schema,
                    subject_name_strategy = "TOPIC_RECORD_NAME",
                    data,
                }
            )
        );
        Has(
            "'subject':'t-R'",
            await V3Async(
                new
                {
                    subject = "t-R",
                    schema_version = 1,
                    data,
                }
            )
        );
        Has(
            "42207",
            await V3Async(
                new
                {
                    schema_id = 1,
                    subject_name_strategy = "RECORD_NAME",
                    data,
                }
            )
        );
        Has(
            "only one",
            await V3Async(
                new
                {
                    schema_id = 1,
                    schema_version = 1,
                    data,
                }
            )
        );
        Has("'records':1", await registry.SendAsync("/v1/topics/t/records:import?value_schema=1", "text/plain", new { count = 8 }));
        Has("must be JSON", await registry.SendAsync("/v1/topics/t/records:import?value_schema=latest", "text/plain", "x"));
        Has("'offset':6", await V3Async(new { type = "BINARY", data = new byte[] { 0, 0, 0, 0, 1, 255 } }));

        await registry.SendAsync("/consumers/g", Json, $$"""{"name":"c","format":"{{format}}","auto.offset.reset":"earliest"}""");
        await registry.SendAsync("/consumers/g/instances/c/assignments", Json, """{"partitions":[{"topic":"t","partition":0}]}""");
        Has("'key':null,'value':{'count':8}", await registry.SendAsync("/consumers/g/instances/c/records?timeout=30000"));
        Has("42203", await registry.SendAsync("/consumers/g/instances/c/records"));

        await registry.ExpectAsync(
            "GET /v1/topics/t/partitions/0/records?offset=5&decode=true",
            "{'records':[{'value_decoded':{'subject':'t-value','version':1,'id':1}},{'value_base64':'AAAAAAH/','value_decoded':null}]}"
        );
        await registry.ExpectAsync("GET /v1/topics/t/partitions/0/records?offset=5", "{'records':[{'value_decoded':null},{}]}");
        Assert.Equal(1, (await registry.SendAsync("/v1/records:search?topic=t&json=$.count==8")).AsSpan().Count("event: hit"));
        Assert.Equal(6, (await registry.SendAsync("/v1/records:export?topic=t&text=COUNT&decode=true")).AsSpan().Count("value_decoded"));

        Task<string> V2Async(object body) => registry.SendAsync("/topics/t", $"application/vnd.kafka.{format}.v2+json", body);
        Task<string> V3Async(object value) =>
            registry.SendAsync($"/v3/clusters/{registry.Server.ClusterId}/topics/t/records", Json, new { value });
    }

    [Fact]
    public async Task ACallerWithoutRightsOnTheSubject_GetsBytes()
    {
        await using RegistryServer registry = await RegistryServer.StartAsync(
            null,
            ("Authorization:Enabled", "true"),
            ("Authorization:AllowIfNoAcl", "false"),
            ("Authorization:SuperUsers", "User:admin"),
            ("Kafka:SaslUsers", "admin:secret,ann:secret")
        );
        string cluster = $"/v3/clusters/{registry.Server.ClusterId}";
        var record = new
        {
            value = new
            {
                type = "AVRO",
                schema = "\"int\"",
                data = 1,
            },
        };
        registry.Http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String("admin:secret"u8));
        Has("'schema_id':1", await registry.SendAsync($"{cluster}/topics/t/records", Json, record));
        await registry.SendAsync(
            $"{cluster}/acls",
            Json,
            new
            {
                resource_type = "TOPIC",
                resource_name = "t",
                pattern_type = "LITERAL",
                principal = "User:ann",
                host = "*",
                operation = "ALL",
                permission = "ALLOW",
            }
        );
        await registry.ExpectAsync("GET /v1/topics/t/records", "{'records':[{'value':{'decoded':{'json':'1'}}}]}");

        registry.Http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String("ann:secret"u8));
        await registry.ExpectAsync("GET /v1/topics/t/records", "{'records':[{'value':{'decoded':null}}]}");
        Has("'error_code':403", await registry.SendAsync($"{cluster}/topics/t/records", Json, record));
        Has(
            "'error_code':403",
            await registry.SendAsync($"{cluster}/topics/t/records", Json, new { value = new { schema_id = 1, data = 1 } })
        );
    }

    private static void Has(string expected, string response) =>
        Assert.True(response.Contains(expected, StringComparison.Ordinal), $"Expected {expected} in {response}");
}

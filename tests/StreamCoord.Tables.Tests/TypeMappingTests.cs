using System.Text;
using System.Text.Json.Nodes;
using StreamCoord.Records;
using StreamCoord.Schemas.Formats;
using StreamCoord.Tables.Tests.Harness;

namespace StreamCoord.Tables.Tests;

public sealed class TypeMappingTests
{
    private const string Protobuf = """
        syntax = "proto3";
        import "google/protobuf/timestamp.proto";
        import "google/protobuf/wrappers.proto";
        import "google/protobuf/struct.proto";
        message Order {
          sint32 count = 3;
          uint64 big = 1;
          optional string note = 2;
          State state = 4;
          repeated Line lines = 5;
          map<int32, string> labels = 6;
          google.protobuf.Timestamp at = 7;
          google.protobuf.DoubleValue price = 8;
          google.protobuf.Struct extra = 9;
          Order parent = 10;
          oneof payer { string card = 11; fixed32 account = 12; }
          enum State { NEW = 0; PAID = 1; }
          message Line { string sku = 1; repeated bool flags = 2; }
        }
        message Refund { string reason = 1; }
        """;

    private const string Json = """
        {"type":"object","properties":{
         "id":{"type":"integer"},"price":{"type":["number","null"]},"day":{"type":"string","format":"date"},
         "at":{"oneOf":[{"type":"null"},{"type":"string","format":"date-time"}]},"state":{"enum":["new","paid"]},
         "tags":{"type":"array","items":{"$ref":"#/$defs/tag"}},"stock":{"type":"object","additionalProperties":{"type":"integer"}},
         "any":{"type":["string","integer"]},"next":{"$ref":"#"}},
         "$defs":{"tag":{"allOf":[{"properties":{"a":{"type":"string"}}},{"properties":{"b":{"type":"boolean"}}}]}}}
        """;

    private readonly MemoryCluster _cluster = new();

    [Theory]
    [InlineData("\"boolean\"", "true", "boolean", "true")]
    [InlineData("\"int\"", "-7", "int", "-7")]
    [InlineData("\"float\"", "1.5", "float", "1.5")]
    [InlineData("\"string\"", "\"\"", "string", "\"\"")]
    [InlineData("""["null","double"]""", "0.25", "double", "0.25")]
    [InlineData("""{"type":"fixed","name":"F","size":2}""", "\"0x6869\"", "binary", "\"hi\"")]
    [InlineData("""{"type":"enum","name":"E","symbols":["A","B"]}""", "\"B\"", "string", "\"B\"")]
    [InlineData("""{"type":"int","logicalType":"date"}""", "\"1969-12-31\"", "date", "\"1969-12-31\"")]
    [InlineData("""{"type":"int","logicalType":"time-millis"}""", "1500", "time", "\"00:00:01.5000000\"")]
    [InlineData("""{"type":"int","logicalType":"time-millis"}""", "-108000500", "string", "\"-30:00:00.5\"")]
    [InlineData("""{"type":"long","logicalType":"timestamp-nanos"}""", "-1000", "timestamptz", "\"1969-12-31T23:59:59.9999990Z\"")]
    [InlineData("""{"type":"long","logicalType":"local-timestamp-millis"}""", "1", "timestamp", "\"1970-01-01T00:00:00.0010000Z\"")]
    [InlineData("""{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}""", "-1.25", "decimal(9, 2)", "\"-1.25\"")]
    [InlineData("""{"type":"bytes","logicalType":"decimal","precision":18,"scale":2}""", "-1.25", "decimal(18, 2)", "\"-1.25\"")]
    [InlineData("""{"type":"bytes","logicalType":"decimal","precision":38,"scale":2}""", "-1.25", "decimal(38, 2)", "\"-1.25\"")]
    [InlineData("""{"type":"bytes","logicalType":"decimal","precision":50,"scale":2}""", "-1.25", "string", "\"-1.25\"")]
    [InlineData("""["null","int","string"]""", "\"a\"", "struct", """{"string":"a"}""")]
    [InlineData("""{"type":"array","items":{"type":"array","items":["null","long"]}}""", "[[],[1,null],[2]]", "list", "[[],[1,null],[2]]")]
    [InlineData("""{"type":"map","values":["null","int"]}""", """{"a":1,"b":null}""", "map", """[{"key":"a","value":1},{"key":"b"}]""")]
    [InlineData("""["null","R"]""", """{"f":null}""", "string", "\"{\\\"f\\\":null}\"")]
    [InlineData("""{"type":"record","name":"Empty","fields":[]}""", "{}", "string", "\"{}\"")]
    public async Task AnAvroField_BecomesAColumn(string type, string value, string column, string stored)
    {
        _cluster.Layout = column == "time" ? TableLayout.First : TableLayout.Second;
        int id = _cluster.Topic.Register($$"""{"type":"record","name":"R","fields":[{"name":"f","type":{{type}} }]}""");

        TableScan table = await WriteAsync(_cluster.Topic.Encode(id, $$"""{"f":{{value}} }"""));

        Assert.Equal([$"f:{column}"], table.Columns);
        Assert.Equal([$$"""{"f":{{stored}}}"""], table.ReadValues());
    }

    [Fact]
    public async Task ProtobufMessages_BecomeColumns_WithTheirDefaults()
    {
        int id = _cluster.Topic.Register(Protobuf, SchemaType.Protobuf);
        const string Full = """
            {"count":-2,"big":"18446744073709551615","note":"","state":"PAID","lines":[{"sku":"a","flags":[true,false]},{}],
             "labels":{"7":"x"},"at":"2026-01-02T03:04:05.678Z","price":0,"extra":{"k":[1]},"parent":{"card":"p"},"account":4294967295}
            """;

        TableScan table = await WriteAsync(
            _cluster.Topic.Encode(id, Full),
            _cluster.Topic.Encode(id, "{}"),
            _cluster.Topic.Encode(id, """{"reason":"r"}""", "Refund")
        );

        Assert.Equal(
            "count:int big:decimal(20, 0) note:string state:string lines:list labels:map at:timestamptz price:double extra:string "
                + "parent:string card:string account:long kafka_type:string reason:string",
            string.Join(' ', table.Columns)
        );
        string[] rows = table.ReadValues();
        Assert.StartsWith(
            """{"count":-2,"big":"18446744073709551615","note":"","state":"PAID","""
                + """ "lines":[{"sku":"a","flags":[true,false]},{"sku":"","flags":[]}],""".TrimStart()
                + """
                "labels":[{"key":7,"value":"x"}],"at":"2026-01-02T03:04:05.6780000Z","price":0,"extra":"{\"k\":[1]}","parent":"{
                """,
            rows[0]
        );
        Assert.EndsWith("\"account\":4294967295,\"kafka_type\":\"Order\"}", rows[0]);
        Assert.Equal(
            [
                """{"count":0,"big":"0","state":"NEW","lines":[],"labels":[],"kafka_type":"Order"}""",
                """{"kafka_type":"Refund","reason":"r"}""",
            ],
            rows[1..]
        );
    }

    [Fact]
    public async Task JsonProperties_BecomeColumns_InAnyOrder()
    {
        int id = _cluster.Topic.Register(Json, SchemaType.Json);
        ReadOnlySpan<byte> value =
            """
            {"other":{"id":[]},"next":{"id":2},"any":"a","stock":{"x":1},"tags":[{"b":true},null,{"a":"\u00e9"}],"state":"new",
             "at":"2026-01-02T04:04:05+01:00","day":"2026-01-02","price":null,"id":1.0}
            """u8;

        TableScan table = await WriteAsync(MemoryTopic.Frame(id, value));

        Assert.Equal(
            "id:long price:double day:date at:timestamptz state:string tags:list stock:map any:string next:string kafka_rest:string",
            string.Join(' ', table.Columns)
        );
        Assert.Equal(
            """{"id":1,"day":"2026-01-02","at":"2026-01-02T03:04:05.0000000Z","state":"new","tags":[{"b":true},null,{"a":"é"}],"""
                + """
                "stock":[{"key":"x","value":1}],"any":"\"a\"","next":"{\"id\":2}","kafka_rest":"{\"other\":{\"id\":[]}}"}
                """,
            Assert.Single(table.ReadValues())
        );
    }

    [Fact]
    public async Task WithoutASubject_ValuesAreBytes_AlsoIfTheyBeginLikeAnothersSchemaId()
    {
        int id = _cluster.Topic.Register("\"string\"", subject: "secrets-value");
        _cluster.Topic.Partitions[0].Append([("k", "text"u8.ToArray())], headers: [new("h", "v"u8.ToArray()), new RecordHeader("n", null)]);

        TableScan table = await WriteAsync(MemoryTopic.Frame(id, [0]), null);

        Assert.Equal(["kafka_value:binary"], table.Columns);
        Assert.Equal(
            """{"kafka_partition":0,"kafka_offset":0,"kafka_timestamp":"1970-01-01T00:00:01.0000000Z","kafka_key":"k","""
                + """
                "kafka_headers":[{"key":"h","value":"v"},{"key":"n"}],"kafka_value":"text"}
                """,
            table.ReadRows()[0].ToJsonString()
        );
        Assert.Equal(["\0\0\0\0\u0001\0", null], table.ReadRows()[1..].Select(row => (string?)row["kafka_value"]));
    }

    [Fact]
    public async Task ASchemaIdInAHeader_IsUsed()
    {
        byte[] value = _cluster.Topic.Encode(_cluster.Topic.Register("\"long\""), "5");
        _cluster.Topic.Partitions[0].Append([(null, value[5..])], headers: new RecordHeader("__value_schema_id", value.AsMemory(..5)));

        Assert.Equal(["""{"value":5}"""], (await WriteAsync()).ReadValues());
    }

    [Theory]
    [InlineData("""{"id":1,"tags":[{"a":"x"},{"a":}]}""", "does not match")]
    [InlineData("""{"id":null,"id":2}""", "twice")]
    [InlineData("""{"id":1,"id":2}""", "twice")]
    [InlineData("""{"stock":{"a":1,"a":2}}""", "twice")]
    [InlineData("""{"id":1} 2""", "does not match")]
    [InlineData("", "does not match")]
    public async Task ABadRecord_GoesToTheErrors_AndLeavesNoPartOfARow(string json, string reason)
    {
        int id = _cluster.Topic.Register(Json, SchemaType.Json);
        byte[] good = MemoryTopic.Frame(id, """{"tags":[{"a":"y"}]}"""u8);
        byte[] bad = MemoryTopic.Frame(id, Encoding.UTF8.GetBytes(json));

        TableScan table = await WriteAsync(good, bad, good);

        Assert.Equal(Enumerable.Repeat("""{"tags":[{"a":"y"}]}""", 2), table.ReadValues());
        JsonObject error = Assert.Single(new TableScan(_cluster, ofErrors: true).ReadRows());
        Assert.Equal((1, Encoding.Latin1.GetString(bad)), ((long)error["kafka_offset"]!, (string?)error["kafka_value"]));
        Assert.Contains(reason, (string?)error["error"]);
    }

    [Theory]
    [InlineData("""{"id":1,"tags":[{"a":"x"},{"a":5}]}""", """{"tags":{"1":{"a":5}}}""", "tags[].a Misfit")]
    [InlineData("""{"tags":[{"a":"\ud800"}]}""", """{"tags":{"0":{"a":"\ud800"}}}""", "tags[].a Misfit")]
    [InlineData("""{"stock":{"a":1,"\"":"x"}}""", """{"stock":{"\"":"x"}}""", "stock[] Misfit")]
    [InlineData("""{"id":1.5}""", null, "id Misfit")]
    [InlineData("""{"id":18446744073709551615}""", null, "id Misfit")]
    [InlineData("""{"price":9007199254740993}""", null, "price Rounded")]
    [InlineData("""{"price":1e999}""", null, "price Misfit")]
    [InlineData("""{"at":"noon"}""", null, "at Misfit")]
    [InlineData("""{"at":"2016-12-31T23:59:60Z"}""", null, "at Misfit")]
    [InlineData("""{"at":"0001-01-01T00:00:00+02:00"}""", null, "at Misfit")]
    [InlineData("""{"\ud800":[1]}""", null, "\\ud800 NoColumn")]
    [InlineData("[1]", null, " Misfit")]
    public async Task AJsonValueThatNoColumnHolds_IsKept_AndReported(string json, string? rest, string report)
    {
        TableScan table = await WriteAsync(MemoryTopic.Frame(_cluster.Topic.Register(Json, SchemaType.Json), Encoding.UTF8.GetBytes(json)));

        Assert.Equal(rest ?? json, (string?)Assert.Single(table.ReadRows())["kafka_rest"]);
        Assert.Equal([report], _cluster.State!.Rest.Select(field => $"{field.Path} {field.Reason}"));
    }

    [Theory]
    [InlineData("time-micros", 108_000_000_000, null)]
    [InlineData("timestamp-millis", long.MaxValue, null)]
    [InlineData("timestamp-nanos", -1, "1969-12-31T23:59:59.9999990Z")]
    public async Task AnAvroTimeThatNoColumnHolds_IsKept(string type, long value, string? stored)
    {
        _cluster.Layout = TableLayout.First;
        int id = _cluster.Topic.Register($$"""{"type":"long","logicalType":"{{type}}"}""");

        JsonObject row = Assert.Single((await WriteAsync(_cluster.Topic.Encode(id, $"{value}"))).ReadRows());

        Assert.Equal((stored, $"{value}"), ((string?)row["value"], (string?)row["kafka_rest"]));
    }

    [Theory]
    [InlineData(
        SchemaType.Avro,
        """{"type":"record","name":"R","fields":[{"name":"a","type":"int"},{"name":"b","type":"string"}]}""",
        "0006616263",
        """{"a":0,"b":"abc"}"""
    )]
    [InlineData(
        SchemaType.Protobuf,
        """syntax = "proto3"; message M { int32 a = 1; }""",
        "08071005",
        """{"a":7,"kafka_rest":"{\"$unknown\":\"EAU=\"}"}"""
    )]
    public async Task AValueWithoutAnId_HasTheLatestSchema(SchemaType type, string schema, string bytes, string row)
    {
        _cluster.Topic.Register("\"long\"");
        _cluster.Topic.Register(schema, type);

        JsonObject stored = JsonNode.Parse(Assert.Single((await WriteAsync(Convert.FromHexString(bytes))).ReadValues()))!.AsObject();

        stored.Remove("kafka_type");
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(row), stored), $"{stored}");
    }

    [Fact]
    public async Task AFewBytesForBillionsOfItems_AreABadRecord()
    {
        int id = _cluster.Topic.Register("""{"type":"array","items":"null"}""");

        await WriteAsync(MemoryTopic.Frame(id, [0xFE, 0xFF, 0xFF, 0xFF, 0x0F, 0]), "no id"u8.ToArray(), MemoryTopic.Frame(99, []));

        Assert.Collection(
            new TableScan(_cluster, ofErrors: true).ReadRows().Select(row => (string?)row["error"]),
            reason => Assert.Contains("more than 64 MiB", reason),
            reason => Assert.Contains("no schema id", reason),
            reason => Assert.Contains("not registered under the subject 'orders-value'", reason)
        );
    }

    [Theory]
    [InlineData(
        SchemaType.Protobuf,
        Protobuf,
        """{"lines":[{"sku":"a","flags":[true]}],"labels":{"1":"a","2":"b"},"at":"2026-01-02T03:04:05Z","extra":{"k":1},"parent":{}}"""
    )]
    [InlineData(SchemaType.Json, Json, """{"id":1,"day":"2026-01-02","tags":[{"a":"x"}],"stock":{"x":1},"next":{}}""")]
    [InlineData(
        SchemaType.Avro,
        """
            {"type":"record","name":"R","fields":[{"name":"m","type":{"type":"map","values":["null","R","string"]}},
            {"name":"d","type":{"type":"bytes","logicalType":"decimal","precision":4}},
            {"name":"t","type":{"type":"long","logicalType":"timestamp-millis"}}]}
            """,
        """{"m":{"a":"b","c":{"m":{},"d":1,"t":1}},"d":12,"t":5}"""
    )]
    public async Task AnyChangedBytes_GiveARowOrAnError(SchemaType type, string schema, string json)
    {
        byte[] valid = _cluster.Topic.Encode(_cluster.Topic.Register(schema, type), json);
        var random = new Random(TestSupport.TestSeed.Next());
        byte[][] values = [.. Enumerable.Range(0, 2_000).Select(_ => valid.ToArray())];
        Array.ForEach(values, value => value[random.Next(5, value.Length)] = (byte)random.Next(256));

        await WriteAsync(values);

        Assert.Equal(values.Length, _cluster.State!.Rows!.Rows + _cluster.State.Errors!.Rows);
        Assert.InRange(_cluster.State.Errors.Rows, 1, values.Length - 1);
    }

    private async Task<TableScan> WriteAsync(params byte[]?[] values)
    {
        Array.ForEach(values, value => _cluster.Topic.Partitions[0].Append([(null, value)]));
        await _cluster.DrainAsync();
        return new TableScan(_cluster);
    }
}

using System.Buffers.Binary;
using System.Text.Json;
using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.Silo.Tests.Browsing;

public sealed class ReadableRecordTests(BrowsedServer server) : IClassFixture<BrowsedServer>
{
    private const string Avro = """
        {"type":"record","name":"Order","fields":[{"name":"orderId","type":"long"},{"name":"name","type":"string"},
          {"name":"price","type":{"type":"bytes","logicalType":"decimal","precision":10,"scale":2}},
          {"name":"at","type":{"type":"long","logicalType":"timestamp-millis"}},
          {"name":"after","type":["null",{"type":"record","name":"Row","fields":[{"name":"id","type":"int"}]}]}]}
        """;

    private const string Proto = """
        syntax = "proto3"; import "google/protobuf/timestamp.proto";
        message Order { int64 order_id = 1; string name = 2; double price = 3; google.protobuf.Timestamp at = 4; Row after = 5; }
        message Row { int32 id = 1; }
        """;

    private static readonly string[] Orders =
    [
        """{"orderId":7,"name":"M\u00fcller \"😀\"","price":19.99,"at":"2024-10-04T12:00:00Z","after":{"id":1}}""",
        """{"orderId":11,"name":"=1+1","price":-5.25,"at":"2024-10-04T12:00:00.500Z","after":null}""",
    ];

    private readonly string _topic = $"t{Guid.NewGuid():N}";

    [Theory]
    [InlineData("AVRO", Avro, "$.after.Row.id == 1 and $.at == 1728043200000")]
    [InlineData("PROTOBUF", Proto, "$.order_id == '7' and not $.orderId > '10'")]
    [InlineData("JSON", """{"properties":{"orderId":{}}}""", "$.after != null")]
    public async Task Search_SeesWhatPeopleSee(string type, string schema, string ownSpelling)
    {
        await FillAsync(type, schema);
        string[] conditions = ["$.orderId == 7", "$.price == 19.99", "$.after.id == 1", "$.at <= '2024-10-04T12:00:00Z'", ownSpelling];

        foreach (string query in conditions.Select(json => $"json={ApiClient.Escape(json)}").Concat(["key=order-0", "text=müller \"😀"]))
        {
            (RecordPreview[] hits, SearchProgress progress) = await server.SearchAsync($"topic={_topic}&{query}");
            Assert.Equal((query, "0", ""), (query, string.Concat(hits.Select(hit => hit.Offset)), string.Concat(progress.Warnings)));
        }
        Assert.StartsWith("The schema has no field $.ordrId. Its fields are: order", await WarningAsync("$.ordrId == 7"));
        Assert.Contains("another type", await WarningAsync("$.name == 7"));
    }

    [Fact]
    public async Task WhatCannotBeDecoded_IsShownWithTheCause_AndCounted()
    {
        byte[] truncated = [0, 0, 0, 0, 0, 2];
        int id = await FillAsync("AVRO", Avro);
        BinaryPrimitives.WriteInt32BigEndian(truncated.AsSpan(1), id);
        await server.ProduceAsync(
            _topic,
            new { value_base64 = truncated },
            new { value_base64 = "AAAA//8BAgM=" },
            new { value = (string?)null }
        );

        List<RecordPreview> records = await server.ListAllAsync(_topic, "decode=readable&order=oldest&offset=2");

        Assert.Contains("ends early", records[0].Value!.Readable!.Problem);
        Assert.Equal("0x000000ffff010203", records[1].Value!.Readable!.Text);
        Assert.Contains("65535 is not in the registry", records[1].Value!.Readable!.Problem);
        Assert.StartsWith("2 records could not be decoded and might match, such as offset 2", await WarningAsync("$.orderId == 7"));
    }

    [Theory]
    [InlineData("int64", "105", "0000000000000069")]
    [InlineData("int64", "1728043200000", "000001925766AE00")]
    [InlineData("int32", "-2", "FFFFFFFE")]
    [InlineData("uuid", "00112233-4455-6677-8899-aabbccddeeff", "00112233445566778899AABBCCDDEEFF")]
    [InlineData("hex", "0x6100", "6100")]
    [InlineData("text", "four", "666F7572")]
    public async Task Key_IsProducedGuessedAndFound_InItsFormat(string format, string key, string hex)
    {
        await server.ImportAsync(_topic, JsonSerializer.Serialize(new { key }), $"key_format={format}");

        RecordPreview found = Assert.Single((await server.SearchAsync($"topic={_topic}&key={key}&decode=readable")).Hits);

        Assert.Equal(new ReadablePreview(format, key, false, null, null), found.Key!.Readable);
        Assert.Equal(
            $"0x{hex}",
            (await server.ListAllAsync(_topic, "decode=readable&key_format=hex"))[0].Key!.Readable!.Text,
            ignoreCase: true
        );
        Assert.DoesNotContain('\0', await server.ReadAsync($"/v1/records:export?topic={_topic}&format=csv"));
    }

    [Fact]
    public async Task KeyThatBeginsLikeTheIdOfAValueSchema_IsStillANumber()
    {
        long id = await new SchemaSubject(server.Api, $"{_topic}-value").RegisterAsync("AVRO", "\"bytes\"", []);
        await server.ImportAsync(_topic, JsonSerializer.Serialize(new { key = $"{id << 24}" }), "key_format=int64");

        Assert.Equal($"{id << 24}", (await server.ListAllAsync(_topic, "decode=readable"))[0].Key!.Readable!.Text);
    }

    [Fact]
    public async Task EscapedText_IsFoundWithoutASchema()
    {
        await server.ProduceAsync(_topic, new { value = Orders[0] });

        Assert.Single((await server.SearchAsync($"topic={_topic}&text=Müller")).Hits);
    }

    [Fact]
    public async Task Csv_HasAColumnForEachField_AndNoFormulas()
    {
        await FillAsync("AVRO", Avro);

        string[] rows = (await server.ReadAsync($"/v1/records:export?topic={_topic}&format=csv&decode=readable"))
            .Replace("\"", "")
            .Split("\r\n");

        Assert.EndsWith("headers,time,problem,value.orderId,value.name,value.price,value.at,value.after", rows[0]);
        Assert.EndsWith(",,11,'=1+1,-5.25,2024-10-04T12:00:00.500Z,", rows[2]);
        Assert.Contains(":19.99,", await server.ReadAsync($"/v1/records:export?topic={_topic}&format=csv&decode=true"));
    }

    private async Task<string> WarningAsync(string condition) =>
        Assert.Single((await server.SearchAsync($"topic={_topic}&json={ApiClient.Escape(condition)}")).Progress.Warnings);

    private async Task<int> FillAsync(string type, string schema)
    {
        await new SchemaSubject(server.Api, $"{_topic}-key").RegisterAsync("AVRO", "\"string\"", []);
        int id = await new SchemaSubject(server.Api, $"{_topic}-value").RegisterAsync(type, schema, []);
        IEnumerable<string> lines = Orders.Select((value, i) => JsonSerializer.Serialize(new { key = $"\"order-{i}\"", value }));
        await server.ImportAsync(_topic, string.Join('\n', lines), "key_format=schema&value_format=schema");
        return id;
    }
}

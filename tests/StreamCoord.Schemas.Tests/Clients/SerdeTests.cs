using Avro.Generic;
using Confluent.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;
using StreamCoord.Client;
using StreamCoord.Processing;
using StreamCoord.Schemas.Tests.Serving;
using StreamCoord.Serializers;
using StreamCoord.Server;
using RecordSchema = Avro.RecordSchema;

namespace StreamCoord.Schemas.Tests.Clients;

public sealed class SerdeTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task ATopology_WaitsForANewSchema_AndSkipsOnlyUnknownOnes()
    {
        await using RegistryServer schemas = await RegistryServer.StartAsync();
        using CachedSchemaRegistryClient registry = schemas.Connect();
        var serdes = new SchemaSerdes(registry);
        SchemaSerde<GenericRecord> avro = await serdes.AvroAsync("in-value", Record(0, "a").Schema);
        SchemaSerde<Sum> json = await serdes.JsonAsync<Sum>("out-value");
        var builder = new TopologyBuilder();
        builder
            .Stream<string, GenericRecord>("in", valueSerde: avro)
            .MapValues(record => new Sum((int)record["a"]))
            .To("out", valueSerde: json);
        // A server whose port was taken starts again, and configures its services again.
        Topology topology = builder.Build();
        var options = new StreamCoordServerOptions
        {
            ConfigureServices = services =>
                services.AddStreamCoordProcessing("sums", topology, app => app.UnreadableRecords = UnreadableRecordPolicy.Skip),
        };
        await using var broker = new RegistryServer(await StreamCoordServer.StartAsync(options, Stop));
        await broker.ProduceAsync("out", new OutgoingRecord { Value = json.Serialize(new Sum(0)) });

        await broker.ProduceAsync("in", new OutgoingRecord { Value = avro.Serialize(Record(1, "a")) });
        await broker.ProduceAsync("in", new OutgoingRecord { Value = new byte[] { 0, 0, 0, 0, 99, 2 } });
        await broker.ProduceAsync(
            "in",
            await new OutgoingRecord().WithValueAsync("in", Record(2, "b?", "a"), new AvroSerializer<GenericRecord>(registry))
        );

        var confluent = new JsonDeserializer<Sum>(registry);
        Assert.Equal(
            [new(0), new(1), new Sum(2)],
            await broker.ConsumeAsync("out", 3, async record => await record.ReadValueAsync(confluent))
        );
    }

    [Fact]
    public async Task AnAvroClass_IsReadByALaterVersion()
    {
        await using RegistryServer server = await RegistryServer.StartAsync();
        using CachedSchemaRegistryClient registry = server.Connect();
        SchemaSerde<Counted> specific = await new SchemaSerdes(registry).AvroAsync<Counted>("s");
        var newer = (RecordSchema)RecordSchema.Parse(Counted.Text.Replace("int", "long"));
        SchemaSerde<GenericRecord> generic = await new SchemaSerdes(registry).AvroAsync("s", newer);
        ReadOnlyMemory<byte> bytes = specific.Serialize(new Counted { Count = 5 });

        Assert.Equal(5, specific.Read(bytes.Span).Count);
        Assert.Equal(5L, (await generic.DeserializeAsync(bytes, Stop))!["count"]);
        await Assert.ThrowsAsync<FormatException>(async () => await specific.DeserializeAsync(new byte[] { 0, 0, 0, 0, 99, 2 }, Stop));
    }

    [Fact]
    public async Task AJsonType_CanGainAnOptionalProperty_AndRegistersOnlyIfAsked()
    {
        await using RegistryServer server = await RegistryServer.StartAsync();
        using CachedSchemaRegistryClient registry = server.Connect();
        SchemaSerde<Sum> first = await new SchemaSerdes(registry).JsonAsync<Sum>("s");
        SchemaSerde<NamedSum> reader = await new SchemaSerdes(registry, SchemaRegistration.None).JsonAsync<NamedSum>("s");

        Assert.Equal(new NamedSum(3), await reader.DeserializeAsync(first.Serialize(new Sum(3)), Stop));
        Assert.Null(await reader.DeserializeAsync(null, Stop));
        Assert.Throws<FormatException>(() => reader.Read("{}"u8));
        Assert.Throws<InvalidOperationException>(() => reader.Serialize(new NamedSum(3)));
        await Assert.ThrowsAsync<SchemaRegistryException>(() =>
            new SchemaSerdes(registry, SchemaRegistration.LookUp).JsonAsync<NamedSum>("s")
        );
        Assert.Equal(2, (await new SchemaSerdes(registry).JsonAsync<NamedSum>("s")).SchemaId);
    }

    [Fact]
    public async Task AJsonType_ComesBackWhole_AndOneWithoutFieldsHasThePlainSchema()
    {
        await using RegistryServer server = await RegistryServer.StartAsync();
        using CachedSchemaRegistryClient registry = server.Connect();
        var serdes = new SchemaSerdes(registry);
        SchemaSerde<(int, string)> pairs = await serdes.JsonAsync<(int, string)>("pairs");
        SchemaSerde<Basket> plain = await serdes.JsonAsync<Basket>("baskets", new() { RespectNullableAnnotations = true });
        SchemaSerde<Basket> baskets = await serdes.JsonAsync<Basket>("baskets");

        Assert.Equal((1, "a"), await pairs.DeserializeAsync(pairs.Serialize((1, "a")), Stop));
        Assert.Equal(["pear"], (await baskets.DeserializeAsync(plain.Serialize(new() { Items = { "pear" } }), Stop))!.Items);
        Assert.Equal(plain.SchemaId, baskets.SchemaId);
    }

    [Fact]
    public async Task ConfluentsSerializers_KeepGuidsInHeaders_AndTombstones()
    {
        await using RegistryServer server = await RegistryServer.StartAsync();
        using CachedSchemaRegistryClient writing = server.Connect();
        using CachedSchemaRegistryClient reading = server.Connect();
        var serializer = new AvroSerializer<GenericRecord>(
            writing,
            new AvroSerializerConfig { SchemaIdStrategy = SchemaIdSerializerStrategy.Header }
        );
        OutgoingRecord keyed = await new OutgoingRecord().WithKeyAsync("t", Record(7, "a"), serializer);
        await server.ProduceAsync("t", await keyed.WithValueAsync("t", null!, serializer));

        Assert.Equal(
            [(7, 1, true)],
            await server.ConsumeAsync("t", 1, async record =>
                (
                    (int)(await record.ReadKeyAsync(new AvroDeserializer<GenericRecord>(reading)))["a"],
                    record.Key!.Value.Length,
                    record.Value is null
                )
            )
        );
    }

    private static GenericRecord Record(int a, params string[] fields)
    {
        var record = new GenericRecord((RecordSchema)RecordSchema.Parse(RegistryServer.RecordOf(fields)));
        record.Schema.Fields.ForEach(field => record.Add(field.Name, field.Name == "a" ? a : -1));
        return record;
    }

    private sealed record Sum(int Total);

    private sealed record NamedSum(int Total, string? Name = null);

    private sealed class Basket
    {
        public List<string> Items { get; } = [];
    }
}

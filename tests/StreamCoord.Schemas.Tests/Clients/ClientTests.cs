using System.Text.Json;
using Avro.Generic;
using Confluent.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Newtonsoft.Json.Linq;
using StreamCoord.Client;
using StreamCoord.Conformance.Tests.Kafka;
using StreamCoord.Schemas.Tests.Protobuf;
using StreamCoord.Schemas.Tests.Serving;
using StreamCoord.Serializers;
using StreamCoord.TestSupport;
using Order = Shop.Basket.Types.Order;
using RecordSchema = Avro.RecordSchema;

namespace StreamCoord.Schemas.Tests.Clients;

/// <summary>Unmodified serializers share subjects that have references, and read each other's records.</summary>
public sealed class ClientTests
{
    private const string AvroItem = """{"type":"record","name":"shop.Item","fields":[{"name":"name","type":"string"}]}""";
    private const string AvroOrder = """{"type":"record","name":"shop.Order","fields":[{"name":"item","type":"shop.Item"}]}""";
    private const string JsonItem = """{"type":"object","properties":{"name":{"type":"string"}}}""";
    private const string JsonOrder = """{"title":"Order","type":"object","properties":{"item":{"$ref":"item.json"}}}""";

    private static readonly string[] Topics = ["avro", "json", "protobuf"];
    private static readonly RecordSchema Resolved = (RecordSchema)RecordSchema.Parse(AvroOrder.Replace("\"shop.Item\"", AvroItem));

    [Fact, RunsIn(TestTier.Soak)]
    public async Task Python_SharesSubjectsWithDotNet()
    {
        string python = Path.Combine(
            Environment.GetFolderPath(Environment.SpecialFolder.UserProfile),
            ".cache/streamcoord/schema-clients/bin/python"
        );
        Assert.SkipUnless(File.Exists(python), "Install micromamba and run tests/install.sh.");

        Assert.Equal(["avro dotnet python", "json dotnet python", "protobuf dotnet python"], await ExchangeAsync(python, "client.py"));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task Node_SharesSubjectsWithDotNet()
    {
        string node = Prerequisite.Program("node");
        Prerequisite.Find("kafkajs", RepositoryFiles.PathOf("tests/StreamCoord.Schemas.Tests/Clients/node_modules/kafkajs"));

        Assert.Equal(["avro dotnet node", "json dotnet node", "protobuf node"], await ExchangeAsync(node, "client.js"));
    }

    private static async Task<string[]> ExchangeAsync(string program, string script)
    {
        await using RegistryServer server = await RegistryServer.StartAsync();
        await WriteAsync(server);
        var files = new FileDescriptorSet { File = { Shop.Item.Descriptor.File.ToProto(), Order.Descriptor.File.ToProto() } };
        string[] printed = await ClientProgram.RunAsync(
            [
                JsonSerializer.Serialize(
                    new
                    {
                        avro = AvroOrder,
                        json = JsonOrder,
                        protobuf = files.ToByteArray(),
                    }
                ),
            ],
            program,
            RepositoryFiles.PathOf($"tests/StreamCoord.Schemas.Tests/Clients/{script}"),
            server.Server.BootstrapServers,
            server.Url
        );
        await ReadAsync(server, ["dotnet", Path.GetFileName(program)]);
        foreach (string topic in Topics)
        {
            await server.ExpectAsync($"GET /subjects/{topic}-value/versions", "[1]");
        }
        return printed;
    }

    private static async Task WriteAsync(RegistryServer server)
    {
        using CachedSchemaRegistryClient registry = server.Connect();
        await registry.RegisterSchemaAsync("item-avro", new Schema(AvroItem, SchemaType.Avro));
        await registry.RegisterSchemaAsync("item-json", new Schema(JsonItem, SchemaType.Json));
        await registry.RegisterSchemaAsync("avro-value", new Schema(AvroOrder, [new("shop.Item", "item-avro", 1)], SchemaType.Avro));
        var (order, item) = (new GenericRecord(Resolved), new GenericRecord((RecordSchema)Resolved["item"].Schema));
        item.Add("name", "dotnet");
        order.Add("item", item);
        var json = new JsonSerializer<JObject>(registry, new Schema(JsonOrder, [new("item.json", "item-json", 1)], SchemaType.Json));
        SchemaSerde<Order> protobuf = await new SchemaSerdes(registry).ProtobufAsync<Order>("protobuf-value");

        await server.ProduceAsync(
            "avro",
            await new OutgoingRecord().WithValueAsync("avro", order, new AvroSerializer<GenericRecord>(registry))
        );
        await server.ProduceAsync("json", await new OutgoingRecord().WithValueAsync("json", JObject.Parse("{item:{name:'dotnet'}}"), json));
        await server.ProduceAsync(
            "protobuf",
            new OutgoingRecord { Value = protobuf.Serialize(new Order { Item = new() { Name = "dotnet" } }) }
        );
    }

    private static async Task ReadAsync(RegistryServer server, string[] names)
    {
        using CachedSchemaRegistryClient registry = server.Connect();
        var serdes = new SchemaSerdes(registry, SchemaRegistration.None);
        SchemaSerde<GenericRecord> avro = await serdes.AvroAsync("avro-value", Resolved);
        SchemaSerde<Order> protobuf = await serdes.ProtobufAsync<Order>("protobuf-value");
        var stored = Protos.Parse(
            (await registry.GetLatestSchemaAsync("protobuf-value")).SchemaString,
            ("shop/item.proto", (await registry.GetLatestSchemaAsync("shop/item.proto")).SchemaString)
        );

        Assert.Equal(
            names,
            await server.ConsumeAsync("avro", 2, async record =>
                NameOf(await record.ReadValueAsync(new AvroDeserializer<GenericRecord>(registry)))
            )
        );
        Assert.Equal(names, await server.ConsumeAsync("avro", 2, async record => NameOf(await avro.DeserializeAsync(record.Value))));
        Assert.Equal(
            names,
            await server.ConsumeAsync("json", 2, async record =>
                NameOf(await record.ReadValueAsync(new JsonDeserializer<JObject>(registry)))
            )
        );
        Assert.Equal(
            names,
            await server.ConsumeAsync("protobuf", 2, async record => (await protobuf.DeserializeAsync(record.Value))!.Item.Name)
        );
        Assert.Equal(
            names,
            await server.ConsumeAsync("protobuf", 2, async record =>
                NameOf(JObject.Parse(Protos.Decode(stored, record.Value!.Value[5..].ToArray())))
            )
        );
    }

    private static string NameOf(GenericRecord? order) => (string)((GenericRecord)order!["item"])["name"];

    private static string NameOf(JObject order) => (string)order["item"]!["name"]!;
}

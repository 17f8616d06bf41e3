using Confluent.Kafka;
using Confluent.Kafka.Admin;
using StreamCoord.Topics;

namespace StreamCoord.Schemas.Tests.Serving;

public sealed class ValidationTests
{
    [Theory]
    [InlineData("TopicName", "t-value", CompressionType.None)]
    [InlineData("RecordName", "B", CompressionType.Zstd)]
    [InlineData("TopicRecordName", "t-B", CompressionType.Gzip)]
    public async Task ATopic_AcceptsOnlySchemasOfItsSubjects(string strategy, string subject, CompressionType codec)
    {
        await using RegistryServer registry = await RegistryServer.StartAsync();
        var config = new ProducerConfig { BootstrapServers = registry.Server.BootstrapServers, CompressionType = codec };
        using IProducer<byte[]?, byte[]?> producer = new ProducerBuilder<byte[]?, byte[]?>(config).Build();
        using IAdminClient admin = new DependentAdminClientBuilder(producer.Handle).Build();
        Dictionary<string, string> configs = new()
        {
            [TopicConfigs.KeySchemaValidation] = "true",
            [TopicConfigs.ValueSchemaValidation] = "true",
            [TopicConfigs.ValueSubjectNameStrategy] = $"io.confluent.kafka.serializers.subject.{strategy}Strategy",
        };
        await admin.CreateTopicsAsync([
            new TopicSpecification
            {
                Name = "t",
                NumPartitions = 1,
                Configs = configs,
            },
        ]);
        byte[] messageB = [2, 2];
        byte[] valid = [0, 0, 0, 0, 1, .. messageB, .. new byte[500]];
        Assert.False(await IsAcceptedAsync(valid));

        await registry.ExpectAsync(
            $"POST /subjects/{subject}/versions",
            new { schemaType = "PROTOBUF", schema = "message A {} message B {}" },
            "{'id':1}"
        );
        await registry.RegisterAsync("t-key", RegistryServer.RecordOf("a"), "{'id':2}");
        registry.Http.DefaultRequestHeaders.Add("Confluent-Accept-Unknown-Properties", "true");
        var guid = (Guid)(await registry.ExpectAsync("GET /schemas/ids/1", "{}"))!["guid"]!;
        byte[] byGuid = [1, .. guid.ToByteArray(bigEndian: true), .. messageB];

        Assert.True(await IsAcceptedAsync(valid, key: [0, 0, 0, 0, 2, 0]));
        Assert.True(await IsAcceptedAsync(null));
        Assert.True(await IsAcceptedAsync(byGuid));
        Assert.True(await IsAcceptedAsync([], header: byGuid));
        Assert.Equal(strategy == "TopicName", await IsAcceptedAsync([0, 0, 0, 0, 1, 0]));
        Assert.False(await IsAcceptedAsync(valid, key: valid));
        Assert.False(await IsAcceptedAsync(valid, header: [1, .. new byte[17]]));
        Assert.False(await IsAcceptedAsync([0, 0, 0, 0, 2, 0]));
        Assert.False(await IsAcceptedAsync([0, 0]));

        await registry.ExpectAsync("GET /v1/topics/t/partitions/0/records/3", "{'record':{'value':{'decoded':{'id':1,'json':'{}'}}}}");
        string refusal = await registry.SendAsync("/v1/topics/t/records:import", "text/plain", "plain");
        Assert.Contains("It has no schema id", refusal, StringComparison.Ordinal);

        async Task<bool> IsAcceptedAsync(byte[]? value, byte[]? key = null, byte[]? header = null)
        {
            try
            {
                await producer.ProduceAsync(
                    "t",
                    new()
                    {
                        Key = key,
                        Value = value,
                        Headers = header is null ? [] : [new Header("__value_schema_id", header)],
                    }
                );
                return true;
            }
            catch (KafkaException refused) when (refused.Error.Code == Confluent.Kafka.ErrorCode.InvalidRecord)
            {
                return false;
            }
        }
    }
}

using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using Change = StreamCoord.Protocol.Kafka.Messages.IncrementalAlterConfigsRequest.AlterableConfig;
using ConfigAnswer = StreamCoord.Protocol.Kafka.Messages.DescribeConfigsResponse.DescribeConfigsResourceResult;

namespace StreamCoord.Gateway.Kafka.Tests.Handlers;

/// <summary>Tests topic defaults from silo options, cluster-wide configuration and per-broker configuration.</summary>
[RunsIn(TestTier.Gate)]
public sealed class BrokerDefaultsTests : IAsyncDisposable
{
    private const sbyte Topic = 2;
    private const sbyte Broker = 4;
    private const sbyte Set = 0;
    private const sbyte Delete = 1;

    private readonly TemporaryDirectory _directory = new();

    public ValueTask DisposeAsync()
    {
        _directory.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task TheNearestOneCounts_AndActsAtOnce()
    {
        await using SiloProcess silo = await SiloProcess.StartAsync(
            _directory.Path,
            "--StreamCoord:Topics:Defaults=log.retention.hours=1; message.max.bytes=5000"
        );
        await using KafkaClient client = await KafkaClient.ConnectAsync(silo.Kafka);
        await client.CreateTopicAsync("t");
        Assert.Equal(("3600000", 4), await DescribeAsync(client, "retention.ms"));
        Assert.Equal(ErrorCode.MessageTooLarge, await ProduceAsync(client, 6_000));

        await AlterAsync(client, "", ("message.max.bytes", Set, "9000"), ("num.partitions", Set, "3"), ("log.retention.ms", Set, "7000"));
        Assert.Equal(("9000", 3), await DescribeAsync(client, "max.message.bytes"));
        await Poll.UntilAsync(async () => await ProduceAsync(client, 6_000) == ErrorCode.None);
        await client.CreateTopicAsync("three");
        Assert.Equal(
            3,
            (await client.AskAsync<MetadataRequest, MetadataResponse>(new MetadataRequest { Topics = [new() { Name = "three" }] }, 12))
                .Topics.Single()
                .Partitions.Count
        );

        await AlterAsync(client, "1", ("log.retention.ms", Set, "8000"));
        ConfigAnswer retention = await FindAsync(client, Topic, "t", "retention.ms");
        Assert.Equal(
            [
                ("log.retention.ms", "8000", 2),
                ("log.retention.ms", "7000", 3),
                ("log.retention.hours", "1", 4),
                ("log.retention.ms", "604800000", 5),
            ],
            retention.Synonyms.Select(one => (one.Name, one.Value!, (int)one.Source))
        );
        Assert.Equal(("7000", 3), Facts(await FindAsync(client, Broker, "", "log.retention.ms")));
        Assert.Equal(("8000", 2), Facts(await FindAsync(client, Broker, "1", "log.retention.ms")));

        await AlterAsync(client, "1", ("log.retention.ms", Delete, null));
        Assert.Equal(("7000", 3), await DescribeAsync(client, "retention.ms"));
    }

    private static (string?, int) Facts(ConfigAnswer config) => (config.Value, config.ConfigSource);

    private static async Task<(string?, int)> DescribeAsync(KafkaClient client, string name) =>
        Facts(await FindAsync(client, Topic, "t", name));

    private static async Task<ConfigAnswer> FindAsync(KafkaClient client, sbyte type, string resource, string name)
    {
        var request = new DescribeConfigsRequest
        {
            Resources =
            [
                new DescribeConfigsRequest.DescribeConfigsResource
                {
                    ResourceType = type,
                    ResourceName = resource,
                    ConfigurationKeys = [name],
                },
            ],
            IncludeSynonyms = true,
        };
        return (await client.AskAsync<DescribeConfigsRequest, DescribeConfigsResponse>(request, 4)).Results.Single().Configs.Single();
    }

    private static async Task AlterAsync(KafkaClient client, string broker, params (string Name, sbyte Operation, string? Value)[] changes)
    {
        var request = new IncrementalAlterConfigsRequest
        {
            Resources =
            [
                new IncrementalAlterConfigsRequest.AlterConfigsResource
                {
                    ResourceType = Broker,
                    ResourceName = broker,
                    Configs =
                    [
                        .. changes.Select(change => new Change
                        {
                            Name = change.Name,
                            ConfigOperation = change.Operation,
                            Value = change.Value,
                        }),
                    ],
                },
            ],
        };
        IncrementalAlterConfigsResponse response = await client.AskAsync<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
            request,
            1
        );
        Assert.Equal((0, null), (response.Responses.Single().ErrorCode, response.Responses.Single().ErrorMessage));
    }

    private static async Task<ErrorCode> ProduceAsync(KafkaClient client, int valueLength) =>
        (ErrorCode)(await client.ProduceAsync(Requests.Produce("t", Requests.Batch(new string('v', valueLength))))).ErrorCode;
}

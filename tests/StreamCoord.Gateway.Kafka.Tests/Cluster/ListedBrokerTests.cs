using System.Text.Json.Nodes;
using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Gateway.Kafka.Tests.Cluster;

/// <summary>Which silos a quorum cluster lists in its metadata. The third silo lacks the second listener.</summary>
[RunsIn(TestTier.Soak)]
public sealed class ListedBrokerTests : IAsyncLifetime
{
    private const string Topic = "led-by-the-third";

    private readonly TemporaryDirectory _directory = new();
    private SiloProcess[] _silos = [];

    public async ValueTask InitializeAsync()
    {
        string nodes = QuorumAddresses.Choose(3);
        _silos =
        [
            .. Enumerable
                .Range(1, 3)
                .Select(node =>
                    SiloProcess.Launch(
                        _directory.Combine($"data{node}"),
                        $"--StreamCoord:Cluster:Nodes={nodes}",
                        $"--StreamCoord:NodeId={node}",
                        "--StreamCoord:Balance:Mode=Off",
                        $"--StreamCoord:Kafka:Listeners=INSIDE://127.0.0.1:0{(node < 3 ? ",OUTSIDE://127.0.0.1:0" : "")}",
                        "--StreamCoord:Kafka:ListenerSecurityProtocolMap=INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT"
                    )
                ),
        ];
        await Task.WhenAll(_silos.Select((silo, i) => silo.AwaitServingAsync(_directory.Combine($"data{i + 1}"))));
        await using KafkaClient client = await KafkaClient.ConnectAsync(_silos[0].Kafka);
        await Poll.ForAsync(() => ReadAsync(client), metadata => metadata.Brokers.Count == 3);
        CreateTopicsRequest.CreatableTopic topic = new()
        {
            Name = Topic,
            NumPartitions = -1,
            ReplicationFactor = -1,
            Assignments = [new() { BrokerIds = [3] }],
        };
        await client.AskAsync<CreateTopicsRequest, CreateTopicsResponse>(new() { Topics = [topic], TimeoutMs = 60_000 }, 7);
        await Poll.ForAsync(() => ReadAsync(client), metadata => metadata.Topics[0].Partitions is [{ LeaderId: 3 }]);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (SiloProcess silo in _silos)
        {
            await silo.DisposeAsync();
        }
        _directory.Dispose();
    }

    [Fact]
    public async Task ASiloThatLacksTheListener_IsLeftOut()
    {
        string endpoints = await File.ReadAllTextAsync(_directory.Combine("data1/endpoints.json"), TestContext.Current.CancellationToken);
        string address = JsonNode.Parse(endpoints)!["kafka_listeners"]!.GetValue<string>().Split("OUTSIDE://")[1];
        await using KafkaClient outside = await KafkaClient.ConnectAsync(address);

        MetadataResponse metadata = await ReadAsync(outside);

        Assert.Equal([1, 2], metadata.Brokers.Select(broker => broker.NodeId));
        Assert.Equal(address, $"{metadata.Brokers[0].Host}:{metadata.Brokers[0].Port}");
        Assert.Equal(ErrorCode.ListenerNotFound, (ErrorCode)metadata.Topics[0].Partitions[0].ErrorCode);
    }

    [Fact]
    public async Task AKilledSilo_StaysListedForKafkasSessionTimeout_ButLeadsNothing()
    {
        await using KafkaClient client = await KafkaClient.ConnectAsync(_silos[0].Kafka);
        long killedAt = TimeProvider.System.GetTimestamp();
        await _silos[2].KillAsync();

        MetadataResponse metadata = await Poll.ForAsync(() => ReadAsync(client), one => one.Brokers.Count == 2);

        Assert.InRange(TimeProvider.System.GetElapsedTime(killedAt), TimeSpan.FromSeconds(9), TimeSpan.MaxValue);
        Assert.DoesNotContain(metadata.Topics[0].Partitions, partition => partition.LeaderId == 3);
    }

    private static Task<MetadataResponse> ReadAsync(KafkaClient client) =>
        client.AskAsync<MetadataRequest, MetadataResponse>(new() { Topics = [new() { Name = Topic }], AllowAutoTopicCreation = false }, 12);
}

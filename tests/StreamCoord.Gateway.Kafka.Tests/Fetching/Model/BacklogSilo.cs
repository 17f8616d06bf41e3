using Confluent.Kafka;
using Confluent.Kafka.Admin;
using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Partitions;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Gateway.Kafka.Tests.Fetching.Model;

/// <summary>A silo with a tier, on which tests lay out topics with batches of chosen sizes.</summary>
public sealed class BacklogSilo : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private SiloProcess _silo = null!;
    private IAdminClient _admin = null!;

    public string Kafka => _silo.Kafka;

    public async ValueTask InitializeAsync()
    {
        _silo = await SiloProcess.StartAsync(_directory.Combine("data"), $"--tier={_directory.Combine("tier")}");
        _admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = Kafka }).Build();
    }

    public async ValueTask DisposeAsync()
    {
        _admin.Dispose();
        await _silo.DisposeAsync();
        _directory.Dispose();
    }

    /// <summary>Creates a topic. Each partition gets batches with values of the given sizes: first those for the tier, if any.</summary>
    internal async Task<ModelBatch[][]> CreateAsync(
        string topic,
        int segmentBytes,
        IReadOnlyList<(int[] Remote, int[] Local)> partitions,
        bool flushes = false
    )
    {
        bool isTiered = partitions.Any(partition => partition.Remote.Length > 0);
        Dictionary<string, string> configs = new()
        {
            ["segment.bytes"] = $"{segmentBytes}",
            ["retention.ms"] = "-1",
            ["flush.messages"] = flushes ? "1" : "1000000",
            ["remote.storage.enable"] = isTiered ? "true" : "false",
            ["local.retention.bytes"] = isTiered ? "0" : "-2",
        };
        await _admin.CreateTopicsAsync([
            new()
            {
                Name = topic,
                NumPartitions = partitions.Count,
                Configs = configs,
            },
        ]);
        await using KafkaClient client = await KafkaClient.ConnectAsync(Kafka);
        List<ModelBatch>[] logs = [.. partitions.Select(_ => new List<ModelBatch>())];
        foreach ((int partition, (int[] remote, _)) in partitions.Index())
        {
            logs[partition]
                .AddRange((await WriteAsync(client, topic, partition, remote)).Select(sizeBytes => new ModelBatch(sizeBytes, null)));
        }
        foreach ((int partition, (int[] remote, _)) in partitions.Index())
        {
            await Poll.UntilAsync(async () => await FindLocalStartAsync(client, topic, partition) == remote.Length);
        }
        await KeepLocalAsync(topic);
        foreach ((int partition, (_, int[] local)) in partitions.Index())
        {
            (int segment, int filledBytes) = (0, 0);
            foreach (int sizeBytes in await WriteAsync(client, topic, partition, local))
            {
                (segment, filledBytes) =
                    filledBytes > 0 && filledBytes + sizeBytes > segmentBytes
                        ? (segment + 1, sizeBytes)
                        : (segment, filledBytes + sizeBytes);
                logs[partition].Add(new ModelBatch(sizeBytes, segment));
            }
        }
        return [.. logs.Select(log => log.ToArray())];
    }

    private static async Task<List<int>> WriteAsync(KafkaClient client, string topic, int partition, int[] valueSizes)
    {
        List<int> sizes = [];
        foreach (byte[] batch in valueSizes.Select(sizeBytes => Requests.Batch(new string('v', sizeBytes))))
        {
            Assert.Equal(0, (await client.ProduceAsync(Requests.Produce(topic, batch, partition: partition))).ErrorCode);
            sizes.Add(batch.Length);
        }
        return sizes;
    }

    private static async Task<long> FindLocalStartAsync(KafkaClient client, string topic, int partition)
    {
        var request = new ListOffsetsRequest
        {
            Topics =
            [
                new() { Name = topic, Partitions = [new() { PartitionIndex = partition, Timestamp = OffsetTimestamps.EarliestLocal }] },
            ],
        };
        return (await client.AskAsync<ListOffsetsRequest, ListOffsetsResponse>(request, 8)).Topics[0].Partitions[0].Offset;
    }

    private Task<List<IncrementalAlterConfigsResult>> KeepLocalAsync(string topic) =>
        _admin.IncrementalAlterConfigsAsync(
            new Dictionary<ConfigResource, List<ConfigEntry>>
            {
                [new() { Type = ResourceType.Topic, Name = topic }] =
                [
                    new()
                    {
                        Name = "local.retention.bytes",
                        Value = "-2",
                        IncrementalOperation = AlterConfigOpType.Set,
                    },
                ],
            }
        );
}

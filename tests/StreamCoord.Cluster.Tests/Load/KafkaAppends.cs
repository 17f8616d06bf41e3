using System.Text;
using Confluent.Kafka;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;

namespace StreamCoord.Cluster.Tests.Load;

/// <summary>An idempotent librdkafka producer with acks=all, which retries automatically.</summary>
internal sealed class KafkaAppends(TestCluster cluster, AppendHistory history, int partitions, int seed)
{
    private const int InFlightMax = 50;
    private static readonly TimeSpan MetadataLimit = RealTime.Limit(seconds: 20);
    private static readonly TimeSpan FlushLimit = RealTime.Limit(seconds: 60);

    public TimeSpan Pause { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary>Waits until every silo's metadata lists all brokers, so that librdkafka can find all leaders from any silo.</summary>
    public static async Task AwaitBrokersAsync(TestCluster cluster)
    {
        foreach (ClusterNode node in cluster.Nodes)
        {
            using IAdminClient admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = node.Kafka })
                .SetLogHandler((_, _) => { })
                .Build();
            await Poll.UntilAsync(
                () => Task.Run(() => admin.GetMetadata(MetadataLimit).Brokers.Count >= TestCluster.NodeCount),
                $"node {node.Number} names all brokers in its metadata",
                limit: TestCluster.WholeLimit
            );
        }
    }

    public async Task RunAsync(CancellationToken stop)
    {
        var config = new ProducerConfig
        {
            BootstrapServers = string.Join(',', cluster.Nodes.Select(node => node.Kafka)),
            Acks = Acks.All,
            EnableIdempotence = true,
            LingerMs = 2,
            // Longer than any outage. A record that times out leaves a gap in the sequence, which also makes the client raise its epoch.
            MessageTimeoutMs = 300_000,
            RequestTimeoutMs = 5_000,
            SocketTimeoutMs = 10_000,
            ReconnectBackoffMaxMs = 500,
            TopicMetadataRefreshIntervalMs = 2_000,
            Debug = "eos",
        };
        using IProducer<Null, byte[]> producer = new ProducerBuilder<Null, byte[]>(config)
            .SetLogHandler((_, line) => NoteEpochBump(line.Message))
            .SetErrorHandler((_, error) => history.Fail($"librdkafka: {error.Code}{(error.IsFatal ? ", FATAL" : "")}"))
            .Build();
        using var places = new SemaphoreSlim(InFlightMax, InFlightMax);
        try
        {
            for (int i = 0; !stop.IsCancellationRequested; i++)
            {
                await places.WaitAsync(stop);
                string value = FormattableString.Invariant($"kafka-{seed}-{i}");
                history.Send(value);
                producer.Produce(
                    new Confluent.Kafka.TopicPartition(history.Topic, i % partitions),
                    new Message<Null, byte[]> { Value = Encoding.UTF8.GetBytes(value) },
                    report =>
                    {
                        places.Release();
                        Note(report, value);
                    }
                );
                await Task.Delay(Pause, stop);
            }
        }
        catch (OperationCanceledException)
        {
            // Stop sending.
        }
        producer.Flush(FlushLimit);
    }

    // A new epoch resends the batches in flight with new sequence numbers, which doubles those that were stored. That is rare, so the cause
    // counts as a failure too. Only a timeout of the client's own is no fault of the server.
    private void NoteEpochBump(string line)
    {
        if (
            line.Contains("skipped sequence numbers", StringComparison.Ordinal)
            || (line.Contains("epoch bump", StringComparison.Ordinal) && !line.Contains("timed out", StringComparison.Ordinal))
        )
        {
            history.Fail($"librdkafka, FATAL for idempotence: {line}");
        }
    }

    private void Note(DeliveryReport<Null, byte[]> report, string value)
    {
        if (report.Error.IsError)
        {
            history.Fail($"librdkafka delivery: {report.Error.Code}");
        }
        else
        {
            history.Acknowledge(report.Partition.Value, report.Offset.Value < 0 ? -1 : report.Offset.Value, value);
        }
    }
}

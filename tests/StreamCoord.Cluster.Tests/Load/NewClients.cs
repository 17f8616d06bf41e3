using System.Diagnostics;
using System.Net;
using Confluent.Kafka;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.Groups;
using StreamCoord.TestSupport;

namespace StreamCoord.Cluster.Tests.Load;

/// <summary>Clients that know only one silo, and have nothing cached from before a fault.</summary>
internal static class NewClients
{
    /// <summary>The partition count of the topic, and of <c>__consumer_offsets</c>.</summary>
    public const int Partitions = 3;

    private static readonly TimeSpan Limit = RealTime.Limit(seconds: 30);

    /// <summary>Writes and reads each partition, commits at each group coordinator, and writes a znode.</summary>
    public static Task UseEverythingAsync(ClusterNode node, string topic) =>
        Task.WhenAll(
            Enumerable.Range(0, Partitions).Select(partition => UseAsync(node, topic, partition)).Append(WriteZNodeAsync(node, topic))
        );

    private static Task<HttpAnswer?> WriteZNodeAsync(ClusterNode node, string name) =>
        Poll.ForAsync(
            () => TestCluster.SendAsync(node, HttpMethod.Post, $"/v1/znodes/{name}-?mode=persistent_sequential", ""),
            answer => answer is { Status: HttpStatusCode.Created },
            Limit
        );

    private static async Task UseAsync(ClusterNode node, string topic, int partition)
    {
        var config = new ProducerConfig
        {
            BootstrapServers = node.Kafka,
            EnableIdempotence = true,
            MessageTimeoutMs = (int)Limit.TotalMilliseconds,
        };
        using IProducer<Null, string> producer = new ProducerBuilder<Null, string>(config).SetLogHandler((_, _) => { }).Build();
        DeliveryResult<Null, string> written = await producer.ProduceAsync(
            new Confluent.Kafka.TopicPartition(topic, partition),
            new() { Value = $"{Guid.NewGuid()}" }
        );
        string groupId = Enumerable
            .Range(0, int.MaxValue)
            .Select(number => FormattableString.Invariant($"{topic}-{node.Number}-{number}"))
            .First(id => CoordinatorTopics.PartitionOf(id, Partitions) == partition);
        await Task.Factory.StartNew(
            () => Consume(node, groupId, written),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    private static void Consume(ClusterNode node, string groupId, DeliveryResult<Null, string> written)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = node.Kafka,
            GroupId = groupId,
            EnableAutoCommit = false,
        };
        using IConsumer<Null, string> consumer = new ConsumerBuilder<Null, string>(config).SetLogHandler((_, _) => { }).Build();
        consumer.Assign(written.TopicPartitionOffset);
        ConsumeResult<Null, string>? read = consumer.Consume(Limit);
        Assert.Equal(written.Value, read?.Message.Value);
        long since = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                consumer.Commit(read);
                Assert.Equal(written.Offset + 1, consumer.Committed([written.TopicPartition], Limit)[0].Offset);
                return;
            }
            catch (KafkaException) when (Stopwatch.GetElapsedTime(since) < Limit)
            {
                // The client repeats a commit only twice.
            }
        }
    }
}

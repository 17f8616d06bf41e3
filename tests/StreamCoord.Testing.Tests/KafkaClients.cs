using Confluent.Kafka;
using StreamCoord.Server;
using StreamCoord.TestSupport;

namespace StreamCoord.Testing.Tests;

/// <summary>Unmodified Kafka clients for partition 0 of a topic.</summary>
internal static class KafkaClients
{
    /// <summary>Writes a record and returns its offset.</summary>
    public static async Task<long> ProduceAsync(this StreamCoordServer server, string topic, string value, int? retries = null)
    {
        var config = new ProducerConfig { BootstrapServers = server.BootstrapServers, MessageSendMaxRetries = retries };
        using IProducer<Null, string> producer = new ProducerBuilder<Null, string>(config).SetLogHandler((_, _) => { }).Build();
        return (await producer.ProduceAsync(topic, new() { Value = value }, TestContext.Current.CancellationToken)).Offset;
    }

    public static string[] Consume(this StreamCoordServer server, string topic, int count)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = server.BootstrapServers,
            GroupId = "test",
            FetchWaitMaxMs = 10,
        };
        using IConsumer<Ignore, string> consumer = new ConsumerBuilder<Ignore, string>(config).Build();
        consumer.Assign(new TopicPartitionOffset(topic, 0, 0));
        return [.. Enumerable.Range(0, count).Select(_ => consumer.Consume(RealTime.Limit(seconds: 60)).Message.Value)];
    }
}

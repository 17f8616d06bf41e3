using Confluent.SchemaRegistry;
using StreamCoord.Client;
using StreamCoord.Schemas.Tests.Serving;
using StreamCoord.TestSupport;

namespace StreamCoord.Schemas.Tests.Clients;

internal static class RegistryClients
{
    public static CachedSchemaRegistryClient Connect(this RegistryServer server) => new(new SchemaRegistryConfig { Url = server.Url });

    public static async Task ProduceAsync(this RegistryServer server, string topic, OutgoingRecord record)
    {
        await using Producer producer = server.Server.Client.CreateProducer();
        await producer.ProduceAsync(topic, record);
    }

    public static async Task<T[]> ConsumeAsync<T>(
        this RegistryServer server,
        string topic,
        int count,
        Func<ConsumedRecord, ValueTask<T>> read
    )
    {
        using var limit = new CancellationTokenSource(RealTime.Limit(seconds: 30));
        await using Consumer consumer = server.Server.Client.CreateConsumer(
            new ConsumerOptions { Partitions = [new TopicPartition(topic, 0)], OffsetReset = OffsetReset.Earliest }
        );
        return await consumer
            .ReadAsync(limit.Token)
            .Take(count)
            .Select((ConsumedRecord record, CancellationToken _) => read(record))
            .ToArrayAsync();
    }
}

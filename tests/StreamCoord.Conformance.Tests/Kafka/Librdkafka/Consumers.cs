using Confluent.Kafka;
using StreamCoord.TestSupport;

namespace StreamCoord.Conformance.Tests.Kafka.Librdkafka;

/// <summary>Consumer helpers for tests.</summary>
internal static class Consumers
{
    private static readonly TimeSpan Limit = RealTime.Limit(seconds: 60);

    /// <summary>Returns the next result, which may be a partition EOF.</summary>
    public static ConsumeResult<TKey, TValue> Next<TKey, TValue>(this IConsumer<TKey, TValue> consumer) =>
        consumer.Consume(Limit) ?? throw new TimeoutException("Nothing came.");

    /// <summary>Reads until the given number of partitions reach EOF.</summary>
    public static List<ConsumeResult<TKey, TValue>> ReadToEnd<TKey, TValue>(this IConsumer<TKey, TValue> consumer, int partitions = 1)
    {
        List<ConsumeResult<TKey, TValue>> results = [];
        while (partitions > 0)
        {
            ConsumeResult<TKey, TValue> result = consumer.Next();
            if (result.IsPartitionEOF)
            {
                partitions--;
            }
            else
            {
                results.Add(result);
            }
        }
        return results;
    }
}

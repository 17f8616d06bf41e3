using StreamCoord.Partitions;
using StreamCoord.TestSupport;

namespace StreamCoord.Client.Tests.Clusters;

/// <summary>Helpers for bounded reads.</summary>
internal static class ConsumerReads
{
    /// <summary>The timeout for all waits in tests.</summary>
    public static readonly TimeSpan Limit = RealTime.Limit(seconds: 60);

    /// <summary>Creates a consumer without a group that starts at the earliest offset.</summary>
    public static Consumer ReadAll(
        this StreamCoordClient client,
        string topic,
        int partitions = 1,
        IsolationLevel isolation = IsolationLevel.ReadUncommitted
    ) =>
        client.CreateConsumer(
            new ConsumerOptions
            {
                Partitions = [.. Enumerable.Range(0, partitions).Select(partition => new TopicPartition(topic, partition))],
                OffsetReset = OffsetReset.Earliest,
                Isolation = isolation,
                FetchWaitMs = 100,
            }
        );

    /// <summary>Reads the given number of records.</summary>
    public static async Task<List<ConsumedRecord>> TakeAsync(this Consumer consumer, int count)
    {
        List<ConsumedRecord> records = [];
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(Limit);
        await foreach (ConsumedRecord record in consumer.ReadAsync(limit.Token))
        {
            records.Add(record);
            if (records.Count == count)
            {
                break;
            }
        }
        return records;
    }

    /// <summary>All values of a topic, in the order of each partition.</summary>
    public static async Task<List<string?>> ReadValuesAsync(
        this StreamCoordClient client,
        string topic,
        int count,
        int partitions = 1,
        IsolationLevel isolation = IsolationLevel.ReadUncommitted
    )
    {
        await using Consumer consumer = client.ReadAll(topic, partitions, isolation);
        return [.. (await consumer.TakeAsync(count)).Select(record => record.ValueText)];
    }
}

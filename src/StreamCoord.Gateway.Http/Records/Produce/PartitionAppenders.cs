using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>The appenders of the partitions that clients are producing to right now. Thread-safe.</summary>
internal sealed class PartitionAppenders(IGrainFactory grains, ILogger<PartitionAppenders> logger)
{
    private readonly ConcurrentDictionary<TopicPartition, PartitionAppender> _appenders = new();

    // The round-robin counter, shared by all topics. Updated with Interlocked.
    private uint _placedCount;

    /// <summary>Queues a record for append. Preserves each caller's order within a partition.</summary>
    public Task<ProduceOutcome> AppendAsync(TopicPartition partition, PendingRecord record)
    {
        while (true)
        {
            PartitionAppender appender = _appenders.GetOrAdd(partition, Create);
            if (appender.TryTake(record))
            {
                return record.Outcome;
            }
            // The appender retired after the lookup.
            Remove(partition, appender);
        }
    }

    /// <summary>Picks a partition round-robin, for a record with no key or partition.</summary>
    public int NextPartition(int partitionCount) => (int)((Interlocked.Increment(ref _placedCount) - 1) % (uint)partitionCount);

    private PartitionAppender Create(TopicPartition partition) =>
        new(partition, TopicLookup.Leader(grains, partition.Topic, partition.Partition), retired => Remove(partition, retired), logger);

    private void Remove(TopicPartition partition, PartitionAppender retired) =>
        _appenders.TryRemove(KeyValuePair.Create(partition, retired));
}

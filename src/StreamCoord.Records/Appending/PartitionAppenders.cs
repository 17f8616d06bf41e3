using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using StreamCoord.Partitions;

namespace StreamCoord.Records;

/// <summary>The appenders of the partitions that clients send single records to right now. One per silo; thread-safe.</summary>
internal sealed class PartitionAppenders(IGrainFactory grains, ILogger<PartitionAppenders> logger)
{
    private readonly ConcurrentDictionary<(TopicPartition Partition, TopicId TopicId), PartitionAppender> _appenders = new();

    // The round-robin counter, shared by all topics. Updated with Interlocked.
    private uint _placedCount;

    /// <summary>Queues a record for append. Preserves each caller's order within a partition.</summary>
    public Task<AppendReply> AppendAsync(TopicPartition partition, TopicId topicId, PendingRecord record)
    {
        while (true)
        {
            PartitionAppender appender = _appenders.GetOrAdd((partition, topicId), static (key, self) => self.Create(key), this);
            if (appender.TryTake(record))
            {
                return record.Reply;
            }
            // The appender retired after the lookup.
            Remove((partition, topicId), appender);
        }
    }

    /// <summary>Returns a writer for a caller that has a batch of its own.</summary>
    public PartitionWriter WriterOf(TopicPartition partition, TopicId topicId) => new(grains, partition, topicId, logger);

    /// <summary>Picks a partition round-robin, for a record with no key or partition.</summary>
    public int NextPartition(int partitionCount) => (int)((Interlocked.Increment(ref _placedCount) - 1) % (uint)partitionCount);

    private PartitionAppender Create((TopicPartition Partition, TopicId TopicId) key) =>
        new(WriterOf(key.Partition, key.TopicId), retired => Remove(key, retired));

    private void Remove((TopicPartition, TopicId) key, PartitionAppender retired) =>
        _appenders.TryRemove(KeyValuePair.Create(key, retired));
}

using System.Globalization;
using System.Text;
using Orleans.Streams;

namespace StreamCoord.Streaming.Adapters;

/// <summary>
/// Maps streams to topics: the namespace is the topic, the stream key is the record key, and each partition is a queue. Immutable.
/// </summary>
internal sealed class TopicQueues : IConsistentRingStreamQueueMapper
{
    private readonly string _provider;
    private readonly StreamCoordStreamOptions _options;
    private readonly Dictionary<string, byte[]> _namespaces;
    private readonly Dictionary<QueueId, TopicPartition> _partitions = [];
    private readonly Dictionary<TopicPartition, QueueId> _queues = [];

    /// <summary>Creates one queue per partition.</summary>
    public TopicQueues(string provider, StreamCoordStreamOptions options)
    {
        (_provider, _options) = (provider, options);
        _namespaces = options.Topics.Keys.ToDictionary(topic => topic, Encoding.UTF8.GetBytes, StringComparer.Ordinal);
        TopicPartition[] all =
        [
            .. options
                .Topics.OrderBy(topic => topic.Key, StringComparer.Ordinal)
                .SelectMany(topic => Enumerable.Range(0, topic.Value).Select(partition => new TopicPartition(topic.Key, partition))),
        ];
        for (int i = 0; i < all.Length; i++)
        {
            // Spread the queues evenly over the hash ring that Orleans uses to assign them to silos.
            var queue = QueueId.GetQueueId(
                $"{provider}/{all[i].Topic}",
                (uint)all[i].Partition,
                (uint)((ulong)i * uint.MaxValue / (ulong)all.Length)
            );
            _partitions.Add(queue, all[i]);
            _queues.Add(all[i], queue);
        }
    }

    /// <inheritdoc/>
    public IEnumerable<QueueId> GetAllQueues() => _partitions.Keys;

    /// <inheritdoc/>
    public IEnumerable<QueueId> GetQueuesForRange(IRingRange range) =>
        _partitions.Keys.Where(queue => range.InRange(queue.GetUniformHashCode()));

    /// <inheritdoc/>
    public QueueId GetQueueForStream(StreamId streamId) => _queues[PartitionOf(streamId)];

    /// <summary>The partition of a queue.</summary>
    public TopicPartition PartitionOf(QueueId queue) => _partitions[queue];

    /// <summary>Returns the partition that stores a stream's events.</summary>
    /// <exception cref="ArgumentException">The provider does not serve the stream.</exception>
    public TopicPartition PartitionOf(StreamId stream)
    {
        string topic = Encoding.UTF8.GetString(stream.Namespace.Span);
        if (!_options.Topics.TryGetValue(topic, out int partitionCount))
        {
            throw new ArgumentException(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"The stream provider '{_provider}' does not serve the namespace '{topic}' of stream {stream}, "
                        + $"only {string.Join(", ", _options.Topics.Keys.Order(StringComparer.Ordinal))}. "
                        + $"Add it to {nameof(StreamCoordStreamOptions)}.{nameof(StreamCoordStreamOptions.Topics)} on all silos."
                ),
                nameof(stream)
            );
        }
        return ChoosePartition(stream.Key.Span, partitionCount) is { } partition
            ? new TopicPartition(topic, partition)
            : throw new ArgumentException($"The stream {stream} has no key to select a partition. Use a non-empty key.", nameof(stream));
    }

    /// <summary>Returns the stream for a record key.</summary>
    public StreamId StreamOf(TopicPartition partition, ReadOnlySpan<byte> key) => StreamId.Create(_namespaces[partition.Topic], key);

    /// <summary>Whether a key maps to this partition.</summary>
    public bool IsAt(TopicPartition partition, ReadOnlySpan<byte> key) =>
        ChoosePartition(key, _options.Topics[partition.Topic]) == partition.Partition;

    /// <summary>The partitions in which a replay looks for a stream's events: its own, and those that Kafka's clients choose.</summary>
    /// <exception cref="ArgumentException">The provider does not serve the stream.</exception>
    public TopicPartition[] LikelyPartitionsOf(StreamId stream)
    {
        TopicPartition own = PartitionOf(stream);
        IEnumerable<TopicPartition> usual =
            from partitioner in new[] { KeyPartitioners.Murmur2, KeyPartitioners.Crc32 }
            select new TopicPartition(own.Topic, partitioner.Choose(stream.Key.Span, _options.Topics[own.Topic]) ?? own.Partition);
        return [.. usual.Prepend(own).Distinct()];
    }

    private int? ChoosePartition(ReadOnlySpan<byte> key, int partitionCount) =>
        key.IsEmpty ? null : _options.Partitioner.Choose(key, partitionCount);
}

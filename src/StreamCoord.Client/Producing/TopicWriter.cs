using System.Globalization;
using StreamCoord.Client.Topics;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Topics;

namespace StreamCoord.Client.Producing;

/// <summary>
/// Partitions a producer's records for one topic and owns the partition senders. Records without a key stick to one partition until its
/// batch closes, which keeps batches large and partitions balanced. Safe for concurrent use.
/// </summary>
internal sealed class TopicWriter
{
    private static readonly TimeSpan AgeMax = TimeSpan.FromMinutes(5);

    private readonly SenderContext _context;

    // Serializes Update. The fields below are read without the lock.
    private readonly Lock _gate = new();

    // One sender per partition. Copied on write. Never shrinks, although a topic that is created again can have fewer.
    private PartitionSender[] _senders = [];
    private KnownTopic _topic;

    // The current partition for records without a key. Advanced with Interlocked.
    private int _sticky;

    // The timestamp of the last metadata refresh.
    private long _lookedAt;
    private bool _isStale;

    /// <summary>Creates a writer from the topic's current metadata.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="context">The producer's shared state.</param>
    /// <param name="firstSticky">Any number; selects the first partition for records without a key.</param>
    public TopicWriter(KnownTopic topic, SenderContext context, uint firstSticky)
    {
        (_topic, _context) = (topic, context);
        _sticky = (int)(firstSticky % (uint)topic.PartitionCount);
        Update(topic);
    }

    /// <summary>All senders.</summary>
    public IReadOnlyList<PartitionSender> Senders => Volatile.Read(ref _senders);

    /// <summary>The topic's name.</summary>
    public string Name => _topic.Name;

    /// <summary>Whether the metadata needs a refresh: it was old when a batch closed, or a partition was missing.</summary>
    public bool IsStale => Volatile.Read(ref _isStale);

    /// <summary>Buffers a record if memory is available. Returns 0, or else the number of bytes to reserve.</summary>
    /// <exception cref="StreamCoordException">The record is too large, or its partition does not exist.</exception>
    public long TryTake(
        in OutgoingRecord record,
        long timestampMs,
        ReadOnlySpan<RecordHeader> headers,
        int sizeBytes,
        long? calledAt,
        ref long creditBytes,
        out Delivery delivery
    )
    {
        KnownTopic topic = Volatile.Read(ref _topic);
        RequireFit(topic, sizeBytes, 1);
        PartitionSender[] senders = Volatile.Read(ref _senders);
        int partition = Choose(record, topic.PartitionCount);
        return senders[partition]
            .TryTake(
                record,
                timestampMs,
                headers,
                sizeBytes,
                Math.Min(_context.Options.BatchBytes, topic.BatchBytesMax),
                calledAt,
                ref creditBytes,
                out delivery
            );
    }

    /// <summary>Buffers a conditional call if memory is available. Returns 0, or else the number of bytes to reserve.</summary>
    /// <exception cref="StreamCoordException">The topic has no key index or no such partition, or the records are too large.</exception>
    /// <exception cref="ArgumentException">The partition is not determined.</exception>
    public long TryTake(ConditionalWrite write, long? calledAt, ref long creditBytes, out Delivery delivery)
    {
        KnownTopic topic = Volatile.Read(ref _topic);
        if (!topic.HasKeyIndex)
        {
            throw new StreamCoordException(ErrorCode.InvalidRequest, TopicConfigs.DescribeMissingKeyIndex(topic.Name));
        }
        RequireFit(topic, write.SizeBytes, write.Records.Length);
        PartitionSender[] senders = Volatile.Read(ref _senders);
        return senders[Choose(write, topic.PartitionCount)]
            .TryTake(write, Math.Min(_context.Options.BatchBytes, topic.BatchBytesMax), calledAt, ref creditBytes, out delivery);
    }

    /// <summary>Whether the metadata has the key index and the partition that a write needs. If not, it may be out of date.</summary>
    public bool IsReadyFor(ConditionalWrite write) =>
        Volatile.Read(ref _topic) is { HasKeyIndex: true } topic && (write.Records[0].Partition ?? 0) < topic.PartitionCount;

    /// <summary>Applies refreshed metadata.</summary>
    public void Update(KnownTopic topic)
    {
        lock (_gate)
        {
            _lookedAt = _context.Time.GetTimestamp();
            Volatile.Write(ref _isStale, false);
            if (topic.PartitionCount > _senders.Length)
            {
                PartitionSender[] more =
                [
                    .. _senders,
                    .. Enumerable
                        .Range(_senders.Length, topic.PartitionCount - _senders.Length)
                        .Select(partition => new PartitionSender(
                            new TopicPartition(topic.Name, partition),
                            topic.Id,
                            _context,
                            MoveOn,
                            Expire
                        )),
                ];
                Volatile.Write(ref _senders, more);
            }
            // Written last, so that the senders exist for any partition count that is read.
            Volatile.Write(ref _topic, topic);
            Volatile.Write(ref _sticky, _sticky % topic.PartitionCount);
        }
    }

    private static void RequireFit(KnownTopic topic, long sizeBytes, int recordCount)
    {
        if (sizeBytes + BatchLayout.HeaderSizeBytes > topic.BatchBytesMax)
        {
            throw new StreamCoordException(
                ErrorCode.MessageTooLarge,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{RecordSize.Describe(sizeBytes, recordCount)}, but max.message.bytes of topic '{topic.Name}' is "
                        + $"{topic.BatchBytesMax}. Send smaller records or raise the limit."
                )
            );
        }
    }

    // A condition is checked in one partition only. In the wrong one, it would fail or hold for no reason.
    private int Choose(ConditionalWrite write, int partitionCount)
    {
        OutgoingRecord first = write.Records[0];
        if (first.Partition is not null || partitionCount == 1)
        {
            return Choose(first, partitionCount);
        }
        if (write.Condition.Kind != ConditionKind.KeyAbsent)
        {
            throw new ArgumentException(
                $"The condition {write.Condition} refers to one partition, but topic '{Name}' has {partitionCount}. Set "
                    + $"{nameof(OutgoingRecord)}.{nameof(OutgoingRecord.Partition)} to the partition that the offset was read from."
            );
        }
        IKeyPartitioner partitioner = first.Partitioner ?? _context.Options.Partitioner;
        return partitioner is RoundRobinPartitioner || partitioner.Choose(first.Key!.Value.Span, partitionCount) is not { } chosen
            ? throw new ArgumentException(
                $"The condition {write.Condition} needs the key's partition of topic '{Name}', but the partitioner ignores "
                    + $"this key. Set {nameof(OutgoingRecord)}.{nameof(OutgoingRecord.Partition)}, or use a partitioner that hashes keys."
            )
            : Choose(first with { Partition = chosen }, partitionCount);
    }

    private int Choose(in OutgoingRecord record, int partitionCount)
    {
        if (record.Partition is { } wanted)
        {
            return wanted >= 0 && wanted < partitionCount ? wanted : throw NoSuchPartition(wanted, partitionCount);
        }
        int? chosen = (record.Partitioner ?? _context.Options.Partitioner).Choose(
            record.Key is { } key ? new NullableBytes(key.Span) : NullableBytes.Null,
            partitionCount
        );
        return chosen is not { } partition ? Volatile.Read(ref _sticky) % partitionCount
            : (uint)partition < (uint)partitionCount ? partition
            : throw NoSuchPartition(partition, partitionCount);
    }

    private StreamCoordException NoSuchPartition(int partition, int partitionCount) =>
        new(
            ErrorCode.UnknownTopicOrPartition,
            string.Create(
                CultureInfo.InvariantCulture,
                $"Topic '{_topic.Name}' has the partitions 0 to {partitionCount - 1}, not {partition}."
            )
        );

    private void Expire() => Volatile.Write(ref _isStale, true);

    private void MoveOn(int partition)
    {
        if (_context.Time.GetElapsedTime(Volatile.Read(ref _lookedAt)) > AgeMax)
        {
            Expire();
        }
        int count = Volatile.Read(ref _topic).PartitionCount;
        if (count > 1)
        {
            _ = Interlocked.CompareExchange(ref _sticky, (partition + 1) % count, partition);
        }
    }
}

using StreamCoord.Client;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Security;

namespace StreamCoord.Grains.Apps;

/// <summary>What an append must know about its topic. Immutable.</summary>
internal sealed record AppendTarget(string Name, TopicId TopicId, int PartitionCount, int BatchBytesMax);

/// <summary>
/// Appends the records of apps' calls. Concurrent single records share a batch. There is no idempotent producer, so a batch is sent again
/// only if it has reached no log. One per silo; thread-safe.
/// </summary>
internal sealed class AppAppends(PartitionAppenders appenders, AppQuotas quotas, RequestMemory memory, Failover failover, TimeProvider time)
{
    /// <summary>What a waiting call holds besides its records.</summary>
    private const int CallBytes = 2 * 1024;

    /// <exception cref="StreamCoordException">Nothing was written, unless its <c>MayBeWritten</c> is true.</exception>
    public async Task<RecordPosition> AppendAsync(AppendTarget topic, TopicRecord record, CancellationToken cancelled)
    {
        NewRecord stored = Convert(record);
        var partition = new TopicPartition(topic.Name, PartitionOf(topic, record) ?? appenders.NextPartition(topic.PartitionCount));
        long takenBytes = Admit(stored.SizeBytesMax);
        try
        {
            // The first attempt is made directly, because it is almost always the only one.
            AppendReply reply = await AttemptAsync();
            reply = MayBeSentAgain(reply) ? await failover.ChangeAsync(AttemptAsync, MayBeSentAgain, cancelled) : reply;
            return reply.Error == ErrorCode.None
                ? new(topic.Name, partition.Partition, reply.BaseOffset.Value)
                : throw Failed(reply, $"The record for {partition}", isPartlyWritten: false);
        }
        finally
        {
            memory.Return(takenBytes);
        }

        Task<AppendReply> AttemptAsync() => appenders.AppendAsync(partition, topic.TopicId, new(stored, topic.BatchBytesMax));
    }

    /// <inheritdoc cref="AppendAsync"/>
    public async Task<IReadOnlyList<RecordPosition>> AppendAllAsync(
        AppendTarget topic,
        IReadOnlyList<TopicRecord>? records,
        CancellationToken cancelled
    )
    {
        NewRecord[] stored = [.. (records ?? throw Invalid("The list of records is null.")).Select(Convert)];
        // Records without a key stay together, so that they keep their order and share batches.
        int keyless = appenders.NextPartition(topic.PartitionCount);
        ILookup<int, int> placed = Enumerable.Range(0, stored.Length).ToLookup(i => PartitionOf(topic, records[i]) ?? keyless);
        var positions = new RecordPosition?[stored.Length];
        long takenBytes = Admit(stored.Sum(record => record.SizeBytesMax));
        try
        {
            (AppendReply Reply, int Index)?[] failures = await Task.WhenAll(placed.Select(each => WriteAsync(each.Key, [.. each])));
            if (failures.OfType<(AppendReply Reply, int Index)>().OrderBy(each => each.Index).ToArray() is not [var first, ..] all)
            {
                return Array.ConvertAll(positions, position => position!.Value);
            }
            int count = positions.Count(position => position is not null);
            throw Failed(
                first.Reply,
                $"{count} of {stored.Length} records were stored. The batch with the record at index {first.Index}",
                isPartlyWritten: count > 0 || all.Any(each => MayBeWritten(each.Reply))
            );
        }
        finally
        {
            memory.Return(takenBytes);
        }

        // One batch at a time, and none after a failure, so that a partition has no gap.
        async Task<(AppendReply Reply, int Index)?> WriteAsync(int partition, int[] indexes)
        {
            PartitionWriter writer = appenders.WriterOf(new(topic.Name, partition), topic.TopicId);
            for (int from = 0, to; from < indexes.Length; from = to)
            {
                long sizeBytes = stored[indexes[from]].SizeBytesMax;
                for (to = from + 1; to < indexes.Length; to++)
                {
                    if (!PartitionWriter.Fits(sizeBytes += stored[indexes[to]].SizeBytesMax, topic.BatchBytesMax))
                    {
                        break;
                    }
                }
                NewRecord[] batch = Array.ConvertAll(indexes[from..to], i => stored[i]);
                AppendReply reply = await failover.ChangeAsync(() => writer.AppendAsync(batch), MayBeSentAgain, cancelled);
                if (reply.Error != ErrorCode.None)
                {
                    return (reply, indexes[from + (reply.InvalidRecordIndex ?? reply.Conflicts?[0].RecordIndex ?? 0)]);
                }
                for (int i = from; i < to; i++)
                {
                    positions[indexes[i]] = new(topic.Name, partition, reply.BaseOffset.Value + i - from);
                }
            }
            return null;
        }
    }

    private static int? PartitionOf(AppendTarget topic, TopicRecord record) =>
        record switch
        {
            { Partition: { } asked } when asked < 0 || asked >= topic.PartitionCount => throw new StreamCoordException(
                ErrorCode.UnknownTopicOrPartition,
                $"Topic '{topic.Name}' has the partitions 0 to {topic.PartitionCount - 1}, not {asked}."
            ),
            { Partition: null, Key: { } key } => Partitioner.ForKey(key, topic.PartitionCount),
            _ => record.Partition,
        };

    private static bool MayBeSentAgain(AppendReply reply) => reply.IsUntouched && reply.Error.IsRetriable();

    private static bool MayBeWritten(AppendReply reply) => !(reply.IsUntouched || reply.IsUndecided || reply.IsFinal);

    private static DeliveryFailedException Failed(AppendReply reply, string subject, bool isPartlyWritten) =>
        new(
            reply.Error,
            $"{subject} {(MayBeWritten(reply) ? "may or may not be stored" : "was not stored")}: {reply.Message}",
            isPartlyWritten || MayBeWritten(reply)
        );

    private static StreamCoordException Invalid(string message) => new(ErrorCode.InvalidRecord, message);

    private NewRecord Convert(TopicRecord? record) =>
        record switch
        {
            null => throw Invalid("A record is null. For a record without content, give it a null value."),
            { TimestampMs: < 0 } => throw Invalid($"The timestamp {record.TimestampMs} is before 1970. Leave it null for the present."),
            _ => new(
                record.TimestampMs ?? time.GetUtcNow().ToUnixTimeMilliseconds(),
                record.Key,
                record.Value,
                record.Headers is null ? [] : [.. record.Headers.Select(Convert)]
            ),
        };

    private static RecordHeader Convert(TopicHeader? header) =>
        new(header?.Name ?? throw Invalid("A header or its name is null."), header.Value ?? default(ReadOnlyMemory<byte>?));

    // Orleans has already read the call, so waiting for memory would free none. Without a limit, a stalled partition would collect calls.
    private long Admit(long sizeBytes)
    {
        if (memory.TakenBytes > memory.LargeBytesMax)
        {
            throw new StreamCoordException(ErrorCode.ThrottlingQuotaExceeded, "The silo has no memory for more records now. Retry later.");
        }
        quotas.Count(QuotaKind.ProducerByteRate, sizeBytes);
        memory.Take(sizeBytes + CallBytes);
        return sizeBytes + CallBytes;
    }
}

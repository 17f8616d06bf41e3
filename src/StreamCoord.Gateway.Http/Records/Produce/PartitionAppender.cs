using Microsoft.Extensions.Logging;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Batches concurrent produces to one partition: records that arrive while an append is in flight form the next batch. Thread-safe;
/// preserves each caller's order. Retires when idle and then accepts no more records. An outcome's error shows whether the record is
/// durable, was not written, or (after a timeout or an internal error) may have been written.
/// </summary>
internal sealed partial class PartitionAppender(
    TopicPartition partition,
    IPartitionGrain leader,
    Action<PartitionAppender> retired,
    ILogger logger
)
{
    private const int BatchBytesWanted = 512 * 1024;

    // Guards the three fields below.
    private readonly Lock _gate = new();

    // The records not yet in a batch, in arrival order.
    private readonly Queue<PendingRecord> _waiting = [];

    // Set when the first record starts the single append loop. Never reset.
    private bool _isRunning;

    // Set when the loop finds _waiting empty. The queue then stays empty.
    private bool _isRetired;

    /// <summary>Queues a record. Returns false if this appender has retired; the caller must use a new one.</summary>
    public bool TryTake(PendingRecord record)
    {
        lock (_gate)
        {
            if (_isRetired)
            {
                return false;
            }
            _waiting.Enqueue(record);
            if (_isRunning)
            {
                return true;
            }
            _isRunning = true;
        }
        _ = RunAsync();
        return true;
    }

    private async Task RunAsync()
    {
        // Let the caller queue its next record, which can then join the same batch.
        await Task.Yield();
        using var builder = new RecordBatchBuilder();
        for (List<PendingRecord> batch = TakeBatch(); batch.Count > 0; batch = TakeBatch())
        {
            await AppendAsync(builder, batch);
        }
        retired(this);
    }

    private List<PendingRecord> TakeBatch()
    {
        var batch = new List<PendingRecord>();
        long sizeBytes = BatchLayout.HeaderSizeBytes;
        lock (_gate)
        {
            while (_waiting.TryPeek(out PendingRecord? record))
            {
                sizeBytes += record.Record.SizeBytesMax;
                if (batch.Count > 0 && sizeBytes > Math.Min(BatchBytesWanted, record.BatchBytesMax))
                {
                    break;
                }
                batch.Add(_waiting.Dequeue());
            }
            _isRetired = batch.Count == 0;
        }
        return batch;
    }

    private async Task AppendAsync(RecordBatchBuilder builder, List<PendingRecord> whole)
    {
        Stack<List<PendingRecord>> batches = new([whole]);
        while (batches.TryPop(out List<PendingRecord>? batch))
        {
            if (await TryAppendAsync(builder, batch) is { } failure)
            {
                foreach (List<PendingRecord> part in Enumerable.Reverse(FailedBatch.Settle(batch, failure)))
                {
                    batches.Push(part);
                }
            }
        }
    }

    /// <summary>Appends a batch. On success, completes its records and returns null.</summary>
    private async Task<ProduceOutcome?> TryAppendAsync(RecordBatchBuilder builder, List<PendingRecord> batch)
    {
        AppendReply reply;
        try
        {
            RecordData data = Build(builder, batch);
            ConditionHandling conditions = batch.Exists(pending => pending.Record.NeedsKeyIndex)
                ? ConditionHandling.Required
                : ConditionHandling.IfIndexed;
            reply = await leader.Append(
                new AppendRequest(data, RequiredAcks.All)
                {
                    Conditions = conditions,
                    Writer = HttpOrigins.DescribeCurrent(),
                    Origins = OriginsOf(batch),
                }
            );
            data.Dispose();
        }
        catch (Exception exception)
        {
            builder.Reset();
            if (FailureTranslation.Expected(exception) is { } expected)
            {
                return ProduceOutcome.Failed(expected);
            }
            LogBug(logger, exception, partition);
            return ProduceOutcome.Failed(GatewayErrors.Internal());
        }
        if (reply.Error != ErrorCode.None)
        {
            return ProduceOutcome.Refused(reply);
        }
        for (int i = 0; i < batch.Count; i++)
        {
            long timestampMs = reply.LogAppendTimeMs >= 0 ? reply.LogAppendTimeMs : batch[i].Record.TimestampMs;
            batch[i].Complete(new ProduceOutcome(null, batch[i].Record, partition.Partition, reply.BaseOffset + i, timestampMs));
        }
        return null;
    }

    private static ConditionOrigin[]? OriginsOf(List<PendingRecord> batch) =>
        batch.Exists(pending => pending.Record.Origin is not null)
            ?
            [
                .. from each in batch.Index()
                let origin = each.Item.Record.Origin
                where origin is not null
                select new ConditionOrigin(each.Index, origin.Value),
            ]
            : null;

    private static RecordData Build(RecordBatchBuilder builder, List<PendingRecord> batch)
    {
        foreach (PendingRecord pending in batch)
        {
            ProduceRecord record = pending.Record;
            builder.Append(record.TimestampMs, record.Key, record.Value, record.Headers);
        }
        return builder.Build();
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "An append to partition {Partition} failed.")]
    private static partial void LogBug(ILogger logger, Exception exception, TopicPartition partition);
}

using StreamCoord.Partitions;

namespace StreamCoord.Records;

/// <summary>
/// Batches concurrent produces to one partition: records that arrive while an append is in flight form the next batch. Thread-safe;
/// preserves each caller's order. Retires when idle and then accepts no more records. A reply's error shows whether the record is
/// durable, was not written, or (after a timeout or an internal error) may have been written.
/// </summary>
internal sealed class PartitionAppender(PartitionWriter writer, Action<PartitionAppender> retired)
{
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
        // Let the caller queue its next record, which can then join the same batch. The loop must not stay on a grain's scheduler either.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        for (List<PendingRecord> batch = TakeBatch(); batch.Count > 0; batch = TakeBatch())
        {
            await AppendAsync(batch);
        }
        retired(this);
    }

    private List<PendingRecord> TakeBatch()
    {
        var batch = new List<PendingRecord>();
        long sizeBytes = 0;
        lock (_gate)
        {
            while (_waiting.TryPeek(out PendingRecord? record))
            {
                sizeBytes += record.Record.SizeBytesMax;
                if (batch.Count > 0 && !PartitionWriter.Fits(sizeBytes, record.BatchBytesMax))
                {
                    break;
                }
                batch.Add(_waiting.Dequeue());
            }
            _isRetired = batch.Count == 0;
        }
        return batch;
    }

    private async Task AppendAsync(List<PendingRecord> whole)
    {
        Stack<List<PendingRecord>> batches = new([whole]);
        while (batches.TryPop(out List<PendingRecord>? batch))
        {
            AppendReply reply = await writer.AppendAsync(batch.ConvertAll(pending => pending.Record));
            if (reply.Error != ErrorCode.None)
            {
                Enumerable.Reverse(FailedBatch.Settle(batch, reply)).ToList().ForEach(batches.Push);
                continue;
            }
            for (int i = 0; i < batch.Count; i++)
            {
                batch[i].Complete(reply with { BaseOffset = reply.BaseOffset + i, LastOffset = reply.BaseOffset + i });
            }
        }
    }
}

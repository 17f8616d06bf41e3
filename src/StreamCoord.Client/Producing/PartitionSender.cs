using StreamCoord.Records;

namespace StreamCoord.Client.Producing;

/// <summary>
/// Batches a producer's records for one partition and sends one batch at a time. The next batch fills while one is in flight. Safe for
/// concurrent use; each caller's records keep their order.
/// </summary>
/// <remarks>
/// Owns its batches. A batch is sent when it is full, its linger time expires or it is flushed. The send loop runs only while there are
/// batches to send. A batch's memory returns to the budget when the batch completes.
/// </remarks>
internal sealed class PartitionSender(
    TopicPartition partition,
    TopicId topicId,
    SenderContext context,
    Action<int> batchClosed,
    Action partitionMissed
) : IDisposable
{
    /// <summary>Memory is reserved in chunks of this size, so that a small batch does not reserve a full batch's worth.</summary>
    private const int PartBytes = 16 * 1024;

    // Guards all fields below except _sender, which only the send loop uses.
    private readonly Lock _gate = new();

    // Closed batches waiting to be sent, oldest first.
    private readonly Queue<ProducerBatch> _ready = [];
    private readonly BatchSender _sender = new(partition, topicId, context);

    // The batch being filled, or null.
    private ProducerBatch? _open;

    // A completed batch kept for reuse.
    private ProducerBatch? _spare;

    // The delivery of the last closed or abandoned batch. A flush waits for it.
    private BatchDelivery? _newest;
    private ITimer? _linger;

    // The size of the last closed batch, used to presize the next one.
    private int _expectedBytes;

    // Whether _open must be sent as soon as _ready is empty. True only if _open has records.
    private bool _isDue;

    // Whether the send loop is scheduled or running. There is at most one.
    private bool _isRunning;

    /// <summary>Adds a record to the open batch if memory is available.</summary>
    /// <param name="record">The record.</param>
    /// <param name="timestampMs">Its timestamp.</param>
    /// <param name="headers">Its headers.</param>
    /// <param name="sizeBytes">An upper bound of the record's encoded size.</param>
    /// <param name="batchBytesMax">The size at which a batch is full.</param>
    /// <param name="calledAt">The timestamp of a call that has waited. The batch's deadline then counts from it.</param>
    /// <param name="creditBytes">Memory that the caller has already reserved. The unused part remains the caller's.</param>
    /// <param name="delivery">The delivery result.</param>
    /// <returns>0 if the record was added; otherwise the number of bytes to reserve before retrying.</returns>
    public long TryTake(
        in OutgoingRecord record,
        long timestampMs,
        ReadOnlySpan<RecordHeader> headers,
        int sizeBytes,
        int batchBytesMax,
        long? calledAt,
        ref long creditBytes,
        out Delivery delivery
    )
    {
        lock (_gate)
        {
            if (ReserveLocked(sizeBytes, batchBytesMax, ref creditBytes) is > 0 and var missingBytes)
            {
                delivery = default;
                return missingBytes;
            }
            ProducerBatch open = _open!;
            open.Started = Math.Min(open.Started, calledAt ?? long.MaxValue);
            delivery = open.Add(record, timestampMs, headers);
            if (open.RecordCount == 1)
            {
                LingerLocked();
            }
            if (open.SizeBytes >= batchBytesMax)
            {
                CloseLocked();
            }
            return 0;
        }
    }

    /// <summary>
    /// Adds all records of a conditional call to one batch if memory is available. The batch does not linger, because the caller waits for
    /// it before its next write. The delivery is that of the last record.
    /// </summary>
    /// <returns>0 if the records were added; otherwise the number of bytes to reserve before retrying.</returns>
    public long TryTake(ConditionalWrite write, int batchBytesMax, long? calledAt, ref long creditBytes, out Delivery delivery)
    {
        delivery = default;
        lock (_gate)
        {
            if (ReserveLocked((int)write.SizeBytes, batchBytesMax, ref creditBytes) is > 0 and var missingBytes)
            {
                return missingBytes;
            }
            ProducerBatch open = _open!;
            open.Started = Math.Min(open.Started, calledAt ?? long.MaxValue);
            open.ConditionalCalls.Add(new(open.RecordCount, write.Records.Length, write.Origin));
            foreach (OutgoingRecord record in write.Records)
            {
                delivery = open.Add(record, record.TimestampMs!.Value, record.Headers.Span);
            }
            _isDue = true;
            RunLocked();
            return 0;
        }
    }

    /// <summary>Sends all buffered records without lingering. Completes when all have succeeded or failed; never faults.</summary>
    public Task FlushAsync()
    {
        lock (_gate)
        {
            if (_open is { RecordCount: > 0 })
            {
                CloseLocked();
            }
            return _newest?.Settled ?? Task.CompletedTask;
        }
    }

    /// <summary>Ends the linger time. The open batch keeps filling until the previous batch completes, and is then sent.</summary>
    public void Hurry()
    {
        lock (_gate)
        {
            if (_open is { RecordCount: > 0 })
            {
                _isDue = true;
                RunLocked();
            }
        }
    }

    /// <summary>Fails all batches that are not yet in flight.</summary>
    public void Abandon(BatchFailure failure)
    {
        List<ProducerBatch> abandoned = [];
        lock (_gate)
        {
            if (_open is { RecordCount: > 0 } open)
            {
                _newest = open.Delivery;
                abandoned.Add(open);
                (_open, _isDue) = (null, false);
            }
            abandoned.InsertRange(0, _ready);
            _ready.Clear();
        }
        foreach (ProducerBatch batch in abandoned)
        {
            batch.Reset();
            Settle(batch, BatchOutcome.Failed(failure));
        }
    }

    /// <summary>Releases the batches' memory. No batch may be in flight.</summary>
    public void Dispose()
    {
        _linger?.Dispose();
        _open?.Dispose();
        _spare?.Dispose();
    }

    // Returns 0 if _open now has room and memory for the bytes; otherwise the number of bytes to reserve.
    private long ReserveLocked(int sizeBytes, int batchBytesMax, ref long creditBytes)
    {
        if (_open is not null && _open.RecordCount > 0 && _open.SizeBytes + sizeBytes > batchBytesMax)
        {
            CloseLocked();
        }
        long missingBytes = (_open?.SizeBytes ?? BatchLayout.HeaderSizeBytes) + sizeBytes - (_open?.TakenBytes ?? 0);
        if (missingBytes > 0)
        {
            missingBytes = Math.Max(missingBytes, Math.Min(PartBytes, context.Options.BatchBytes));
            if (creditBytes >= missingBytes)
            {
                creditBytes -= missingBytes;
            }
            else if (!context.Budget.TryTake(missingBytes))
            {
                return missingBytes;
            }
        }
        (_open ?? OpenLocked()).TakenBytes += Math.Max(missingBytes, 0);
        return 0;
    }

    private ProducerBatch OpenLocked()
    {
        ProducerBatch open = _spare ?? new ProducerBatch(context.Options.Compression, context.Options.CompressionLevel);
        _spare = null;
        open.Begin(partition, context.Time.GetTimestamp(), _expectedBytes);
        return _open = open;
    }

    private void CloseLocked()
    {
        ProducerBatch closed = _open!;
        (_open, _isDue) = (null, false);
        _expectedBytes = closed.SizeBytes;
        _newest = closed.Delivery;
        _ready.Enqueue(closed);
        batchClosed(partition.Partition);
        RunLocked();
    }

    private void LingerLocked()
    {
        if (context.Options.LingerMs == 0)
        {
            _isDue = true;
            RunLocked();
            return;
        }
        _linger ??= context.Time.CreateTimer(
            static sender => ((PartitionSender)sender!).Lingered(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        _linger.Change(TimeSpan.FromMilliseconds(context.Options.LingerMs), Timeout.InfiniteTimeSpan);
    }

    private void Lingered()
    {
        lock (_gate)
        {
            _isDue = _open is { RecordCount: > 0 };
            if (_isDue)
            {
                RunLocked();
            }
        }
    }

    // Runs on the thread pool without the caller's context, so that batches are never built or sent on a calling grain's scheduler.
    private void RunLocked()
    {
        if (!_isRunning)
        {
            _isRunning = true;
            ThreadPool.UnsafeQueueUserWorkItem(static sender => _ = sender.RunAsync(), this, preferLocal: false);
        }
    }

    private async Task RunAsync()
    {
        while (TakeReady() is { } batch)
        {
            Settle(batch, await _sender.SendAsync(batch).ConfigureAwait(false));
        }
    }

    private ProducerBatch? TakeReady()
    {
        lock (_gate)
        {
            if (_ready.Count == 0 && _isDue)
            {
                CloseLocked();
            }
            _isRunning = _ready.Count > 0;
            return _isRunning ? _ready.Dequeue() : null;
        }
    }

    private void Settle(ProducerBatch batch, BatchOutcome outcome)
    {
        BatchDelivery delivery = batch.Delivery;
        long takenBytes = batch.TakenBytes;
        ClientMetrics.RecordSend(delivery.Partition.Topic, delivery.RecordCount, outcome, context.Time.GetElapsedTime(batch.Started));
        lock (_gate)
        {
            if (_spare is null)
            {
                _spare = batch;
            }
            else
            {
                batch.Dispose();
            }
        }
        context.Budget.Return(takenBytes);
        if (outcome.Failure?.Code == ErrorCode.UnknownTopicOrPartition)
        {
            partitionMissed();
        }
        delivery.Settle(outcome);
        if (context.Options.DeliveryFailed is not { } failed)
        {
            return;
        }
        if (outcome.Failure is { } failure)
        {
            Notify(failed, delivery.RecordCount, failure);
        }
        foreach (
            (BatchFailure cause, int count) in (outcome.Records ?? [])
                .Select(each => each.Failure)
                .OfType<BatchFailure>()
                .CountBy(each => each)
        )
        {
            Notify(failed, count, cause);
        }
    }

    private void Notify(Action<TopicPartition, int, DeliveryFailedException> failed, int recordCount, BatchFailure failure)
    {
        try
        {
            failed(partition, recordCount, failure.ToDeliveryFailure());
        }
#pragma warning disable CA1031 // The application's callback must not stop the send loop.
        catch (Exception thrown)
#pragma warning restore CA1031
        {
            ClientLog.DeliveryCallbackFailed(context.Logger, partition, thrown);
        }
    }
}

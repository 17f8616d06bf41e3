using StreamCoord.Clocks;
using StreamCoord.Records;

namespace StreamCoord.Log.Producers;

/// <summary>The result of validating an idempotent producer's batch.</summary>
/// <param name="Error"><see cref="ErrorCode.None"/> if the batch is accepted or is a <paramref name="Duplicate"/>.</param>
/// <param name="Message">The error message.</param>
/// <param name="Duplicate">The original batch if this is a retry; otherwise null.</param>
internal readonly record struct ProducerVerdict(ErrorCode Error, string? Message, ProducerBatch? Duplicate)
{
    public static readonly ProducerVerdict Accept = new(ErrorCode.None, null, null);

    public static ProducerVerdict Refuse(ErrorCode error, string message) => new(error, message, null);
}

/// <summary>
/// The producer state of one partition (KIP-98): detects duplicates, rejects sequence gaps and stale epochs, and tracks open transactions.
/// Can be rebuilt from the log. Not thread-safe; owned by the log writer.
/// </summary>
internal sealed class ProducerStates
{
    private readonly Dictionary<long, ProducerEntry> _producers = [];

    public IReadOnlyDictionary<long, ProducerEntry> Producers => _producers;

    /// <summary>The transactions that bound the last stable offset.</summary>
    public OpenTransactions Undecided { get; } = new();

    public void Clear()
    {
        _producers.Clear();
        Undecided.Clear();
    }

    public void Restore(long producerId, ProducerEntry entry)
    {
        _producers[producerId] = entry;
        if (entry.OpenFrom != Offset.None)
        {
            Undecided.Opened(producerId, entry.OpenFrom);
        }
    }

    /// <summary>Validates a client's batch without changing state.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="mayBegin">
    /// Whether the coordinator has verified that this producer and epoch may start a transaction in this partition (KIP-890).
    /// </param>
    public ProducerVerdict Check(in BatchHeader batch, bool mayBegin)
    {
        if (!batch.HasProducer)
        {
            return ProducerVerdict.Accept;
        }
        _producers.TryGetValue(batch.ProducerId, out ProducerEntry? entry);
        if (entry is not null && batch.ProducerEpoch < entry.Epoch)
        {
            return RefuseEpoch(batch, entry);
        }
        bool isOpen = entry is not null && entry.OpenFrom != Offset.None && entry.Epoch == batch.ProducerEpoch;
        ProducerVerdict verdict =
            entry is null ? ProducerVerdict.Accept
            : batch.ProducerEpoch > entry.Epoch ? CheckNewEpoch(batch)
            : CheckSameEpoch(batch, entry);
        if (verdict.Error != ErrorCode.None || verdict.Duplicate is not null)
        {
            return verdict;
        }
        if (batch.IsTransactional && !isOpen && !mayBegin)
        {
            return ProducerVerdict.Refuse(
                ErrorCode.InvalidTxnState,
                $"Producer {batch.ProducerId} has no transaction that includes this partition."
            );
        }
        return !batch.IsTransactional && entry is not null && entry.OpenFrom != Offset.None
            ? ProducerVerdict.Refuse(
                ErrorCode.InvalidTxnState,
                $"Producer {batch.ProducerId} has an open transaction in this partition but sent a non-transactional batch."
            )
            : verdict;
    }

    /// <summary>Validates a coordinator's write. Its batches have no sequence numbers, and its markers carry a coordinator epoch.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="marker">The parsed marker, if the batch is a control batch.</param>
    public ProducerVerdict CheckCoordinator(in BatchHeader batch, TransactionMarker? marker)
    {
        if (!batch.HasProducer || !_producers.TryGetValue(batch.ProducerId, out ProducerEntry? entry))
        {
            return ProducerVerdict.Accept;
        }
        if (batch.ProducerEpoch < entry.Epoch)
        {
            return RefuseEpoch(batch, entry);
        }
        return marker is { } end && end.CoordinatorEpoch < entry.CoordinatorEpoch
            ? ProducerVerdict.Refuse(
                ErrorCode.TransactionCoordinatorFenced,
                $"Coordinator epoch {end.CoordinatorEpoch} is fenced by epoch {entry.CoordinatorEpoch} for producer {batch.ProducerId}."
            )
            : ProducerVerdict.Accept;
    }

    /// <summary>Updates the state for any batch added to the log. Returns the transaction that it aborts, if any.</summary>
    /// <param name="header">Its header, with its offsets.</param>
    /// <param name="batch">The batch.</param>
    public AbortedRange? Appended(in BatchHeader header, ReadOnlySpan<byte> batch)
    {
        if (!header.HasProducer)
        {
            if (header.IsControl && MirrorBatches.IsProducerReset(batch))
            {
                Reset(header.BaseOffset);
            }
            return null;
        }
        if (header.IsControl)
        {
            return TransactionMarker.TryRead(batch) is { } marker ? Marked(header, marker) : null;
        }
        ProducerEntry entry = Entry(header);
        entry.Add(
            header.ProducerEpoch,
            new ProducerBatch(header.BaseSequence, header.LastSequence, header.BaseOffset, header.LastOffset, header.MaxTimestampMs)
        );
        // Only compaction leaves a batch without records. Its transaction has ended, and the marker may be gone.
        if (header.IsTransactional && header.RecordCount > 0 && entry.OpenFrom == Offset.None)
        {
            entry.Open(header.BaseOffset);
            Undecided.Opened(header.ProducerId, header.BaseOffset);
        }
        return null;
    }

    /// <summary>
    /// Removes producers that have no open transaction and were idle longer than <paramref name="expirationMs"/>
    /// (producer.id.expiration.ms).
    /// </summary>
    public void Expire(long expirationMs, ClockReading now)
    {
        foreach ((long producerId, ProducerEntry entry) in _producers)
        {
            if (now.AgeMs(entry.LastTimestampMs) > expirationMs && entry.OpenFrom == Offset.None)
            {
                _producers.Remove(producerId);
            }
        }
    }

    // A transaction is still open here only if its records were deleted.
    private void Reset(Offset offset)
    {
        foreach ((long producerId, ProducerEntry entry) in _producers.Where(pair => pair.Value.OpenFrom != Offset.None))
        {
            Undecided.Marked(producerId, entry.OpenFrom, offset);
        }
        _producers.Clear();
    }

    private AbortedRange? Marked(in BatchHeader header, TransactionMarker marker)
    {
        ProducerEntry entry = Entry(header);
        Offset from = entry.OpenFrom;
        entry.Close(header.ProducerEpoch, marker.CoordinatorEpoch, header.MaxTimestampMs);
        if (from == Offset.None)
        {
            return null;
        }
        Undecided.Marked(header.ProducerId, from, header.BaseOffset);
        return marker.IsCommit
            ? null
            : new AbortedRange(
                header.ProducerId,
                from,
                header.BaseOffset,
                Offset.Min(Undecided.FirstOpen ?? header.NextOffset, header.NextOffset)
            );
    }

    private ProducerEntry Entry(in BatchHeader header)
    {
        if (!_producers.TryGetValue(header.ProducerId, out ProducerEntry? entry))
        {
            entry = new ProducerEntry(header.ProducerEpoch);
            _producers.Add(header.ProducerId, entry);
        }
        return entry;
    }

    private static ProducerVerdict RefuseEpoch(in BatchHeader batch, ProducerEntry entry) =>
        ProducerVerdict.Refuse(
            ErrorCode.InvalidProducerEpoch,
            $"Producer {batch.ProducerId} has epoch {batch.ProducerEpoch}, but epoch {entry.Epoch} was seen; "
                + $"a newer instance has taken over."
        );

    private static ProducerVerdict CheckNewEpoch(in BatchHeader batch) =>
        batch.BaseSequence == 0
            ? ProducerVerdict.Accept
            : ProducerVerdict.Refuse(
                ErrorCode.OutOfOrderSequenceNumber,
                $"Producer {batch.ProducerId} begins epoch {batch.ProducerEpoch} with sequence {batch.BaseSequence}; it must begin with 0."
            );

    private static ProducerVerdict CheckSameEpoch(in BatchHeader batch, ProducerEntry entry)
    {
        if (entry.FindDuplicate(batch.BaseSequence, batch.LastSequence) is { } duplicate)
        {
            return new(ErrorCode.None, null, duplicate);
        }
        int lastSequence = entry.Batches.Count == 0 ? -1 : entry.Batches[^1].LastSequence;
        int expected = lastSequence == int.MaxValue ? 0 : lastSequence + 1;
        return batch.BaseSequence == expected
            ? ProducerVerdict.Accept
            : ProducerVerdict.Refuse(
                ErrorCode.OutOfOrderSequenceNumber,
                $"Producer {batch.ProducerId} sent sequence {batch.BaseSequence}; expected {expected}."
            );
    }
}

using StreamCoord.Clocks;
using StreamCoord.Log.Producers;
using StreamCoord.Records;

namespace StreamCoord.Log.Maintenance;

/// <summary>What one compaction pass keeps of each batch, on the disk or in the tier. Pure; not thread-safe.</summary>
internal sealed class BatchCleaner(LogConfig config, int keysMax, ClockReading now)
{
    private readonly KeyOffsetMap _newest = new(keysMax);
    private readonly TransactionCleaner _transactions = new();

    public HashSet<Offset> KeptMarkers { get; } = [];

    /// <summary>Cleared by the caller when it skips batches. They may need their markers.</summary>
    public bool HasSeenAll { get; set; } = true;

    /// <summary>From this offset on, tombstones and markers are neither dropped nor given a time at which they may be.</summary>
    public Offset TombstonesStayFrom { get; init; } = new(long.MaxValue);

    /// <summary>
    /// Only below this offset are they dropped, because an earlier pass has removed the records that they end. Otherwise a reader that this
    /// pass overtakes could get such a record without them.
    /// </summary>
    public Offset CleanedTo { get; init; } = new(long.MaxValue);

    /// <summary>They stay for so long, if <c>delete.retention.ms</c> is less.</summary>
    public long KeptMsMin { get; init; }

    /// <summary>Set when a batch is changed or dropped.</summary>
    public bool HasChanged { get; set; }

    /// <summary>Sets the aborted transactions that the next batches may belong to, in the order of their markers.</summary>
    public void UseAborted(IEnumerable<AbortedRange> aborted) => _transactions.Use(aborted);

    /// <summary>Forgets the batches that were cleaned so far, because the log now starts after some of them.</summary>
    public void Restart()
    {
        KeptMarkers.Clear();
        _transactions.Restart();
    }

    /// <summary>Notes a batch's keys. Returns false if no more fit.</summary>
    public bool TryMap(in BatchHeader header, ReadOnlySpan<byte> batch)
    {
        if (header.IsControl || _transactions.IsAborted(header))
        {
            return true;
        }
        if (_newest.IsFull)
        {
            return false;
        }
        using var reader = new RecordReader(batch);
        while (reader.MoveNext(out RecordView record))
        {
            if (!record.Key.IsNull)
            {
                _newest.Put(record.Key.Span, record.Offset);
            }
        }
        return true;
    }

    /// <summary>Writes what remains of a batch. Call it for all batches from the start of the log, in order.</summary>
    public void Clean(in BatchHeader header, ReadOnlySpan<byte> batch, Offset mappedTo, HashSet<Offset> indispensable, PooledBuffer output)
    {
        if (header.NextOffset > mappedTo)
        {
            KeepWhole(header, batch, output);
            return;
        }
        bool horizonPassed =
            header.NextOffset <= Offset.Min(TombstonesStayFrom, CleanedTo)
            && header.HasDeleteHorizon
            && now.AgeMs(header.BaseTimestampMs - config.DeleteRetentionMs) >= Math.Max(config.DeleteRetentionMs, KeptMsMin);
        if (header.IsControl)
        {
            // A producer reset stays, because a new replica would otherwise rebuild the state that it cleared.
            bool isDue = header.HasProducer && _transactions.IsWithoutRecords(header) && HasSeenAll;
            if (!isDue)
            {
                KeepWhole(header, batch, output);
                return;
            }
            Filter(header, batch, (in RecordView _) => !horizonPassed, indispensable, output);
            if (!horizonPassed)
            {
                KeptMarkers.Add(header.BaseOffset);
            }
            return;
        }
        _transactions.Met(header);
        bool isAborted = _transactions.IsAborted(header);
        Filter(
            header,
            batch,
            (in RecordView record) =>
                !isAborted
                && !record.Key.IsNull
                && _newest.IsNewest(record.Key.Span, record.Offset)
                && !(record.Value.IsNull && horizonPassed),
            indispensable,
            output
        );
    }

    private void KeepWhole(in BatchHeader header, ReadOnlySpan<byte> batch, PooledBuffer output)
    {
        if (header.IsControl)
        {
            KeptMarkers.Add(header.BaseOffset);
        }
        output.Write(batch[..header.SizeBytes]);
    }

    private void Filter(
        in BatchHeader header,
        ReadOnlySpan<byte> batch,
        RecordPredicate keeps,
        HashSet<Offset> indispensable,
        PooledBuffer output
    )
    {
        int before = output.WrittenBytes;
        long horizonMs = config.DeleteRetentionMs > long.MaxValue - now.NowMs ? long.MaxValue : now.NowMs + config.DeleteRetentionMs;
        FilterResult result = BatchRewriter.Filter(batch, keeps, header.NextOffset <= TombstonesStayFrom ? horizonMs : null, output);
        if (result.Problem != BatchProblem.None)
        {
            // The CRC is valid but the records cannot be parsed. Keep the batch unchanged.
            output.Truncate(before);
            KeepWhole(header, batch, output);
        }
        else if (result.KeptCount == 0 && !indispensable.Contains(header.LastOffset))
        {
            output.Truncate(before);
        }
        HasChanged |= !output.WrittenSpan[before..].SequenceEqual(batch[..header.SizeBytes]);
    }
}

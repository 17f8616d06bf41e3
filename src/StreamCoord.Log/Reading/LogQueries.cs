using StreamCoord.Log.Segments;
using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Replication;

namespace StreamCoord.Log.Reading;

/// <summary>
/// Serves fetches and offset lookups by timestamp. Thread-safe; runs on I/O threads, concurrently with the writer. Only replica reads
/// return records at or above the high watermark.
/// </summary>
internal sealed class LogQueries(LogContext context, PartitionLog owner)
{
    // Null until a backlog is read from the disk. Set once, atomically.
    private ReadAhead? _ahead;

    /// <summary>See <see cref="PartitionLog.ReadAsync"/>.</summary>
    public Task<FetchReply> ReadAsync(Offset from, int maxBytes, IsolationLevel isolation, int batchBytesMax, ReadMode mode) =>
        mode == ReadMode.InlineOrFiles && _ahead?.Find(from) is { } loading
            ? ReadAfterAsync(loading, from, maxBytes, isolation, batchBytesMax)
            : ReadNowAsync(from, maxBytes, isolation, batchBytesMax, mode);

    private async Task<FetchReply> ReadAfterAsync(Task loading, Offset from, int maxBytes, IsolationLevel isolation, int batchBytesMax)
    {
        await loading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return TryLocate(from, maxBytes, isolation)
            ?? await ReadNowAsync(from, maxBytes, isolation, batchBytesMax, ReadMode.InlineOrFiles).ConfigureAwait(false);
    }

    private Task<FetchReply> ReadNowAsync(Offset from, int maxBytes, IsolationLevel isolation, int batchBytesMax, ReadMode mode) =>
        TryReadCached(from, maxBytes, isolation, mode) is { } cached ? Task.FromResult(cached)
        : owner.HasTier || owner.IsRemote(from) ? ReadAnyTierAsync(from, maxBytes, isolation, batchBytesMax, mode)
        : ReadFromDiskAsync(from, maxBytes, isolation, batchBytesMax, mode);

    private Task<FetchReply> ReadFromDiskAsync(Offset from, int maxBytes, IsolationLevel isolation, int batchBytesMax, ReadMode mode) =>
        context.Io.Reads.RunAsync(
            owner.Demand.Read(from),
            () => Read(from, maxBytes, isolation, batchBytesMax, mode),
            resumesInline: mode != ReadMode.Pooled
        );

    private FetchReply Read(Offset from, int maxBytes, IsolationLevel isolation, int batchBytesMax, ReadMode mode)
    {
        while (true)
        {
            OpenLog log = owner.EnsureOpen();
            ReadRange range = RangeOf(log, from, isolation);
            if (!range.IsValid)
            {
                return Reply(RecordData.Empty, range, [], FetchBacklog.None) with
                {
                    Error = ErrorCode.OffsetOutOfRange,
                    Message = $"Offset {from} is not in the log, which holds offsets {range.Start} up to {range.End}.",
                };
            }
            ReadOutcome outcome = LogReader.Read(log, from, range.Readable, maxBytes, owner.Config, batchBytesMax);
            owner.Demand.NoteReader(outcome.Data.Bytes.Length);
            if (outcome.IsStale)
            {
                continue;
            }
            if (FindEndOfEmpty(outcome.Data, range) is { } next)
            {
                outcome.Data.Dispose();
                // The check below applies to the skipped part too.
                from = from >= log.StartOffset ? next : from;
                continue;
            }
            if (TrySwapForFile(outcome.Data, from, isolation, mode) is { } located)
            {
                ReadAhead ahead = _ahead ?? Interlocked.CompareExchange(ref _ahead, new ReadAhead(context, owner), null) ?? _ahead;
                ahead.TryUse(from);
                ahead.Start(outcome.Next, maxBytes);
                return located;
            }
            FetchReply reply = Reply(log, outcome, range);
            if (IfStillLocal(log, from, reply) is null)
            {
                continue;
            }
            if (outcome.Damage is { } damage)
            {
                owner.NoteDamage(damage);
                return reply with
                {
                    Error = ErrorCode.CorruptMessage,
                    Message =
                        $"Offsets {damage.From} up to {damage.To} cannot be read: {damage.File} is damaged at byte {damage.PositionBytes}. "
                        + $"Resume at offset {damage.To}.",
                    SkipTo = damage.To,
                };
            }
            return outcome.NeededBytes == 0 ? reply : reply with { NeededBytes = outcome.NeededBytes };
        }
    }

    /// <summary>The non-blocking fast path for a fetch from the page cache. Returns null if the read needs an I/O thread.</summary>
    private FetchReply? TryReadCached(Offset from, int maxBytes, IsolationLevel isolation, ReadMode mode)
    {
        if (owner.UseIfOpen() is not { } log || RangeOf(log, from, isolation) is not { IsValid: true } range)
        {
            return null;
        }
        if ((from >= range.Readable ? ReadOutcome.Nothing : SharedTails.TryRead(log, from, range.Readable, maxBytes)) is not { } outcome)
        {
            return null;
        }
        bool needsAborted = range.IsCommitted && outcome.Data.Bytes.Length > 0;
        if (
            FindEndOfEmpty(outcome.Data, range) is not null
            || (needsAborted && AbortedSearch.TryFindLoaded(log, from, outcome.Next) is null)
        )
        {
            outcome.Data.Dispose();
            return null;
        }
        return TrySwapForFile(outcome.Data, from, isolation, mode) ?? IfStillLocal(log, from, Reply(log, outcome, range));
    }

    // A read has loaded and checked the pages, so they can be sent without a second copy.
    private FetchReply? TrySwapForFile(RecordData read, Offset from, IsolationLevel isolation, ReadMode mode)
    {
        if (
            mode != ReadMode.InlineOrFiles
            || read.Bytes.Length < BatchLocator.RangeBytesMin
            || TryLocate(from, read.Bytes.Length, isolation, ahead: null) is not { } located
        )
        {
            return null;
        }
        read.Dispose();
        return located;
    }

    /// <summary>See <see cref="PartitionLog.TryLocate"/>.</summary>
    public FetchReply? TryLocate(Offset from, int maxBytes, IsolationLevel isolation) =>
        // A search would miss the cache, and so make the segment forget what is being checked.
        _ahead?.Find(from)
            is { IsCompleted: false }
            ? null
            : TryLocate(from, maxBytes, isolation, _ahead);

    private FetchReply? TryLocate(Offset from, int maxBytes, IsolationLevel isolation, ReadAhead? ahead)
    {
        // Read first, so that a truncation during the search invalidates the result.
        int truncations = owner.Truncations;
        if (owner.UseIfOpen() is not { } log || RangeOf(log, from, isolation) is not { IsValid: true } range || from >= range.Readable)
        {
            return null;
        }
        if (log.SegmentsFrom(from) is not [Segment segment, ..] || !segment.TryAcquire())
        {
            return null;
        }
        if (
            BatchLocator.TryLocate(segment, from, range.Readable, maxBytes) is { } batches
            && (range.IsCommitted ? AbortedSearch.TryFindLoaded(log, from, batches.End) : []) is { } aborted
        )
        {
            var records = new SegmentRecords(owner, truncations, segment, batches, context);
            FetchReply reply = Reply(new RecordData(records, records.SizeBytes), range, aborted, FindBacklog(log, batches.End, range));
            int end = batches.Position + batches.SizeBytes;
            if (ahead?.TryUse(from) == true && !segment.Validated.Contains(end, end + 1))
            {
                ahead.Start(batches.End, maxBytes);
            }
            return IfStillLocal(log, from, reply);
        }
        segment.Release();
        return null;
    }

    /// <summary>See <see cref="PartitionLog.ReadForReplicaAsync"/>.</summary>
    public ReplicaRead ReadForReplica(Offset from, int maxBytes)
    {
        while (true)
        {
            OpenLog log = owner.EnsureOpen();
            ReadOutcome outcome = LogReader.Read(log, from, owner.EndOffset, maxBytes, owner.Config);
            owner.Demand.NoteReader(outcome.Data.Bytes.Length);
            // Uncommitted records can be truncated and overwritten during the read.
            if (outcome.IsStale || (outcome.Damage is not null && owner.EnsureOpen() != log))
            {
                continue;
            }
            // Check after the read: retention raises the start offset before it removes a segment.
            if (from < log.StartOffset)
            {
                outcome.Data.Dispose();
                return ReplicaRead.Nothing with { Error = ErrorCode.OffsetOutOfRange };
            }
            if (outcome.Damage is { } damage)
            {
                owner.NoteDamage(damage);
                return ReplicaRead.Nothing with { Error = ErrorCode.CorruptMessage, Damage = damage };
            }
            return ForReplica(outcome.Data);
        }
    }

    /// <summary>The non-blocking fast path for a replica read. Returns null if the read needs an I/O thread.</summary>
    public ReplicaRead? TryReadTailForReplica(Offset from, int maxBytes)
    {
        if (owner.UseIfOpen() is not { } log || from < log.StartOffset)
        {
            return null;
        }
        Offset end = owner.EndOffset;
        // A follower that is further behind must not take the time of the thread that reads the responses of the others.
        return from >= end ? ReplicaRead.Nothing
            : log.Segments is not [.., var active] || active.FindTail(from) is null ? null
            : LogReader.TryReadCached(log, from, end, maxBytes) is { } outcome ? ForReplica(outcome.Data)
            : null;
    }

    // If the segment was deleted meanwhile, the read has skipped records that the tier may still have.
    private static FetchReply? IfStillLocal(OpenLog log, Offset from, FetchReply reply)
    {
        if (from >= log.StartOffset)
        {
            return reply;
        }
        reply.Data.Dispose();
        return null;
    }

    /// <summary>Reads from this disk. The tier serves what is below the local start, or damaged here.</summary>
    private async Task<FetchReply> ReadAnyTierAsync(Offset from, int maxBytes, IsolationLevel isolation, int batchBytesMax, ReadMode mode)
    {
        while (true)
        {
            if (!owner.IsRemote(from))
            {
                FetchReply local = await ReadFromDiskAsync(from, maxBytes, isolation, batchBytesMax, mode);
                bool hasLeftTheDisk =
                    local.Error == ErrorCode.OffsetOutOfRange && local.LogStartOffset <= from && from <= local.HighWatermark;
                if (!hasLeftTheDisk && !(local.Error == ErrorCode.CorruptMessage && from < owner.TieredEnd))
                {
                    return local;
                }
            }
            var range = new ReadRange(
                from,
                owner.LastStableOffset,
                owner.HighWatermark,
                owner.StartOffset,
                isolation == IsolationLevel.ReadCommitted,
                owner.LocalStartOffset,
                owner.EndOffset
            );
            RemoteRead read = await owner.Remote.ReadAsync(from, range.Readable, maxBytes, batchBytesMax);
            if (read.Error == ErrorCode.None && (read.SkipTo ?? FindEndOfEmpty(read.Data, range)) is { } next)
            {
                read.Data.Dispose();
                from = next;
                continue;
            }
            return Reply(
                read.Data,
                range,
                range.IsCommitted ? read.Aborted : [],
                from < range.Readable ? FetchBacklog.OlderSegment : FetchBacklog.None
            ) with
            {
                Error = read.Error,
                Message = read.Message,
                NeededBytes = read.NeededBytes,
                LogStartOffset = read.Error == ErrorCode.OffsetOutOfRange ? read.SkipTo!.Value : range.Start,
                SkipTo = read.Error == ErrorCode.CorruptMessage ? read.SkipTo ?? range.LocalStart : Offset.None,
            };
        }
    }

    private static ReplicaRead ForReplica(RecordData data)
    {
        List<BatchMark> marks = [];
        var batches = new BatchSequence(data.Bytes.Span);
        while (batches.MoveNext(out BatchHeader header, out _))
        {
            marks.Add(new BatchMark(header.BaseOffset, header.NextOffset, header.LeaderEpoch));
        }
        return new ReplicaRead(data, marks);
    }

    // Reads the last stable offset before the high watermark, so that it cannot exceed it.
    private ReadRange RangeOf(OpenLog log, Offset from, IsolationLevel isolation) =>
        new(
            from,
            owner.LastStableOffset,
            owner.HighWatermark,
            log.ReadableStart,
            isolation == IsolationLevel.ReadCommitted,
            log.StartOffset,
            owner.EndOffset
        );

    // Compaction leaves batches without records. librdkafka takes a response that has only those for a record that is too large, and
    // gives up after ten. The last ones are returned, so that a reader reaches the end.
    private static Offset? FindEndOfEmpty(RecordData data, in ReadRange range)
    {
        Offset? end = null;
        for (var batches = new BatchSequence(data.Bytes.Span); batches.MoveNext(out BatchHeader header, out _); end = header.NextOffset)
        {
            if (header.RecordCount > 0 || header.NextOffset >= range.Readable)
            {
                return null;
            }
        }
        return end;
    }

    private static FetchBacklog FindBacklog(OpenLog log, Offset next, in ReadRange range) =>
        range.From >= range.Readable ? FetchBacklog.None
        : log.SegmentsFrom(range.From) is [_, var later, ..] && later.BaseOffset <= range.Readable ? FetchBacklog.OlderSegment
        : next < range.Readable ? FetchBacklog.OverLimit
        : FetchBacklog.None;

    private FetchReply Reply(OpenLog log, in ReadOutcome outcome, in ReadRange range)
    {
        bool hasData = outcome.Data.Bytes.Length > 0;
        Offset next =
            hasData ? outcome.Next
            : outcome.NeededBytes > 0 ? range.From
            : range.Readable;
        return Reply(
            outcome.Data,
            range,
            range.IsCommitted && hasData ? AbortedSearch.Find(log, range.From, next) : [],
            FindBacklog(log, next, range)
        );
    }

    private FetchReply Reply(RecordData data, in ReadRange range, IReadOnlyList<AbortedTransaction> aborted, FetchBacklog backlog)
    {
        context.Metrics.Read(data.Bytes.Length);
        owner.Activity?.Read(data.Bytes.Length);
        return new FetchReply(ErrorCode.None, null, data, range.HighWatermark, range.Start, Offset.None)
        {
            LastStableOffset = range.Stable,
            Aborted = aborted,
            Backlog = backlog,
        };
    }

    /// <summary>See <see cref="PartitionLog.FindOffsetAsync"/>.</summary>
    public OffsetReply FindOffset(long timestampMs, IsolationLevel isolation)
    {
        OpenLog log = owner.EnsureOpen();
        Offset readable = owner.ReadableEnd(isolation);
        switch (timestampMs)
        {
            case OffsetTimestamps.Latest:
                return new OffsetReply(ErrorCode.None, null, readable, -1, log.Epochs.Latest);
            case OffsetTimestamps.Earliest:
                return new OffsetReply(ErrorCode.None, null, log.ReadableStart, -1, log.Epochs.EpochOf(log.ReadableStart));
            case OffsetTimestamps.LatestTiered or OffsetTimestamps.EarliestPendingUpload:
                return new OffsetReply(ErrorCode.None, null, Offset.None, -1, LeaderEpoch.Unknown);
            case OffsetTimestamps.EarliestLocal:
                return new OffsetReply(ErrorCode.None, null, log.StartOffset, -1, log.Epochs.EpochOf(log.StartOffset));
            case < OffsetTimestamps.MaxTimestamp:
                return new OffsetReply(
                    ErrorCode.UnsupportedVersion,
                    $"The special timestamp {timestampMs} is not supported.",
                    Offset.None,
                    -1,
                    LeaderEpoch.Unknown
                );
        }
        TimedRecord? found = owner.KeepOpen(() =>
            timestampMs == OffsetTimestamps.MaxTimestamp
                ? LogTimeSearch.Newest(owner.EnsureOpen(), readable, owner.Config)
                : LogTimeSearch.FirstAtOrAfter(owner.EnsureOpen(), timestampMs, readable, owner.Config)
        );
        return found is { } record
            ? new OffsetReply(ErrorCode.None, null, record.Offset, record.TimestampMs, record.Epoch)
            : new OffsetReply(ErrorCode.None, null, Offset.None, -1, LeaderEpoch.Unknown);
    }

    public long FindTimestamp(Offset from)
    {
        while (from < owner.EndOffset)
        {
            using RecordData batch = ReadForReplica(from, maxBytes: 1).Data;
            using var records = new RecordReader(batch.Bytes.Span);
            while (!records.Header.IsControl && records.MoveNext(out RecordView record))
            {
                if (record.Offset >= from)
                {
                    return record.TimestampMs;
                }
            }
            if (records.Problem != BatchProblem.None)
            {
                break;
            }
            from = records.Header.NextOffset;
        }
        return -1;
    }

    /// <summary>The fetch offset and a snapshot of the log offsets, which move concurrently.</summary>
    private readonly record struct ReadRange(
        Offset From,
        Offset Stable,
        Offset HighWatermark,
        Offset Start,
        bool IsCommitted,
        Offset LocalStart,
        Offset End
    )
    {
        // With acks=1, a producer knows offsets above the high watermark.
        public bool IsValid => LocalStart <= From && From <= End;

        public Offset Readable => IsCommitted ? Stable : HighWatermark;
    }
}

using StreamCoord.Log.Segments;
using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Replication;

namespace StreamCoord.Log.Reading;

/// <summary>
/// Reads a log's batches, from the disk or the tier, and lets readers wait for more. Only a read for a replica returns records at or above
/// the high watermark. Thread-safe; the public methods do not block. Reads run concurrently with the writer.
/// </summary>
public sealed class LogReads
{
    private readonly LogContext _context;
    private readonly LogSettings _settings;
    private readonly LogPositions _positions;
    private readonly LogHealth _health;
    private readonly LogTier _tier;
    private readonly LogFiles _files;

    // Null until a backlog is read from the disk. Set once, atomically.
    private ReadAhead? _ahead;

    internal LogReads(LogContext context, LogSettings settings, LogPositions positions, LogHealth health, LogTier tier, LogFiles files) =>
        (_context, _settings, _positions, _health, _tier, _files) = (context, settings, positions, health, tier, files);

    /// <summary>Raised when the offsets that a reader sees change, and when the log stops serving.</summary>
    public PartitionSignal Signal => _positions.Signal;

    /// <summary>
    /// Reads complete batches, starting with the one that contains <paramref name="from"/>. Returns at least one if any is below the high
    /// watermark. The caller disposes the data.
    /// </summary>
    /// <param name="from">The first offset to read.</param>
    /// <param name="maxBytes">The maximum bytes to return. The first batch may exceed it.</param>
    /// <param name="isolation">The isolation level.</param>
    /// <param name="batchBytesMax">
    /// The maximum size of the first batch. For a larger batch, only its size is returned (<see cref="FetchReply.NeededBytes"/>).
    /// </param>
    /// <param name="mode">Whether the read may save a thread switch or a copy.</param>
    public Task<FetchReply> ReadAsync(
        Offset from,
        int maxBytes,
        IsolationLevel isolation = IsolationLevel.ReadUncommitted,
        int batchBytesMax = int.MaxValue,
        ReadMode mode = ReadMode.Pooled
    ) =>
        mode == ReadMode.InlineOrFiles && _ahead?.Find(from) is { } loading
            ? ReadAfterAsync(loading, from, maxBytes, isolation, batchBytesMax)
            : ReadNowAsync(from, maxBytes, isolation, batchBytesMax, mode);

    /// <summary>
    /// Like <see cref="ReadAsync"/>, but returns <see cref="FileRecords"/> and never waits. Returns null if the batches are small, not
    /// cached or not yet validated.
    /// </summary>
    public FetchReply? TryLocate(Offset from, int maxBytes, IsolationLevel isolation) =>
        // A search would miss the cache, and so make the segment forget what is being checked.
        _ahead?.Find(from)
            is { IsCompleted: false }
            ? null
            : TryLocate(from, maxBytes, isolation, _ahead);

    /// <summary>
    /// Reads batches for a follower, including uncommitted and unflushed ones, starting with the batch that contains
    /// <paramref name="from"/>. Returns up to <paramref name="maxBytes"/>, but at least one batch unless at the log end. The caller
    /// disposes the data.
    /// </summary>
    public Task<ReplicaRead> ReadForReplicaAsync(Offset from, int maxBytes) =>
        TryReadTailForReplica(from, maxBytes) is { } newest
            ? Task.FromResult(newest)
            : _context.Io.Reads.RunAsync(_files.Demand.Read(from), () => ReadForReplica(from, maxBytes));

    /// <summary>True if the records from an offset on are probably too many for live work. Does not block.</summary>
    public bool IsBulkFrom(Offset from) => _files.Demand.IsBulkFrom(from);

    /// <summary>
    /// Completes when records at or after <paramref name="offset"/> may be readable, the log is removed, a write fails, or the wait is
    /// canceled.
    /// </summary>
    public Task WaitForRecordsAsync(Offset offset, CancellationToken cancellationToken) =>
        WaitForRecordsAsync(offset, IsolationLevel.ReadUncommitted, cancellationToken);

    /// <summary>Waits for records that are readable at the given isolation level.</summary>
    public Task WaitForRecordsAsync(Offset offset, IsolationLevel isolation, CancellationToken cancellationToken)
    {
        Task wait = _positions.WaitAsync(cancellationToken);
        if (_positions.ReadableEnd(isolation) > offset)
        {
            return Task.CompletedTask;
        }
        if (_positions.HighWatermark <= offset)
        {
            _files.Flusher.Want();
        }
        return wait;
    }

    /// <summary>
    /// Flushes the records that were acknowledged without a flush, if the high watermark waits for that. With one replica, they are
    /// readable afterwards.
    /// </summary>
    public ValueTask FlushAcknowledgedAsync() => _files.Flusher.FlushAcknowledgedAsync();

    /// <summary>Starts the flush that a reader on another replica waits for. Does not block.</summary>
    public void WantFlush() => _files.Flusher.Want();

    /// <summary>Makes waiting fetches check the partition again, after a change that the log does not know of. Does not block.</summary>
    public void RaiseSignal() => WokenFetches.Add(Signal.Raise());

    private async Task<FetchReply> ReadAfterAsync(Task loading, Offset from, int maxBytes, IsolationLevel isolation, int batchBytesMax)
    {
        await loading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return TryLocate(from, maxBytes, isolation)
            ?? await ReadNowAsync(from, maxBytes, isolation, batchBytesMax, ReadMode.InlineOrFiles).ConfigureAwait(false);
    }

    private Task<FetchReply> ReadNowAsync(Offset from, int maxBytes, IsolationLevel isolation, int batchBytesMax, ReadMode mode) =>
        TryReadCached(from, maxBytes, isolation, mode) is { } cached ? Task.FromResult(cached)
        : _tier.Exists || _tier.IsRemote(from) ? ReadAnyTierAsync(from, maxBytes, isolation, batchBytesMax, mode)
        : ReadFromDiskAsync(from, maxBytes, isolation, batchBytesMax, mode);

    private Task<FetchReply> ReadFromDiskAsync(Offset from, int maxBytes, IsolationLevel isolation, int batchBytesMax, ReadMode mode) =>
        _context.Io.Reads.RunAsync(
            _files.Demand.Read(from),
            () => Read(from, maxBytes, isolation, batchBytesMax, mode),
            resumesInline: mode != ReadMode.Pooled
        );

    private FetchReply Read(Offset from, int maxBytes, IsolationLevel isolation, int batchBytesMax, ReadMode mode)
    {
        while (true)
        {
            OpenLog log = _files.EnsureOpen();
            ReadRange range = RangeOf(log, from, isolation);
            if (!range.IsValid)
            {
                return Reply(RecordData.Empty, from, range, [], FetchBacklog.None) with
                {
                    Error = ErrorCode.OffsetOutOfRange,
                    Message = $"Offset {from} is not in the log, which holds offsets {range.Start} up to {range.End}.",
                };
            }
            ReadOutcome outcome = LogReader.Read(log, from, range.Readable, maxBytes, _settings.Config, batchBytesMax);
            _files.Demand.NoteReader(outcome.Data.Bytes.Length);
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
                ReadAhead ahead = _ahead
                    ?? Interlocked.CompareExchange(ref _ahead, new ReadAhead(_context, _settings, _positions, _files), null)
                    ?? _ahead;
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
                _health.ReportDamage(damage);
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
        if (_files.UseIfOpen() is not { } log || RangeOf(log, from, isolation) is not { IsValid: true } range)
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

    private FetchReply? TryLocate(Offset from, int maxBytes, IsolationLevel isolation, ReadAhead? ahead)
    {
        // Read first, so that a truncation during the search invalidates the result.
        int truncations = _files.Truncations;
        if (_files.UseIfOpen() is not { } log || RangeOf(log, from, isolation) is not { IsValid: true } range || from >= range.Readable)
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
            var records = new SegmentRecords(_files, truncations, segment, batches, _context);
            FetchReply reply = Reply(
                new RecordData(records, records.SizeBytes),
                batches.End,
                range,
                aborted,
                FindBacklog(log, batches.End, range)
            );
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

    /// <summary>Like <see cref="ReadForReplicaAsync"/>, but blocks. Any I/O thread.</summary>
    internal ReplicaRead ReadForReplica(Offset from, int maxBytes)
    {
        while (true)
        {
            OpenLog log = _files.EnsureOpen();
            ReadOutcome outcome = LogReader.Read(log, from, _positions.End, maxBytes, _settings.Config);
            _files.Demand.NoteReader(outcome.Data.Bytes.Length);
            // Uncommitted records can be truncated and overwritten during the read.
            if (outcome.IsStale || (outcome.Damage is not null && _files.EnsureOpen() != log))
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
                _health.ReportDamage(damage);
                return ReplicaRead.Nothing with { Error = ErrorCode.CorruptMessage, Damage = damage };
            }
            return ForReplica(outcome.Data);
        }
    }

    /// <summary>The non-blocking fast path for a replica read. Returns null if the read needs an I/O thread.</summary>
    private ReplicaRead? TryReadTailForReplica(Offset from, int maxBytes)
    {
        if (_files.UseIfOpen() is not { } log || from < log.StartOffset)
        {
            return null;
        }
        Offset end = _positions.End;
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
            if (!_tier.IsRemote(from))
            {
                FetchReply local = await ReadFromDiskAsync(from, maxBytes, isolation, batchBytesMax, mode);
                bool hasLeftTheDisk =
                    local.Error == ErrorCode.OffsetOutOfRange && local.LogStartOffset <= from && from <= local.HighWatermark;
                if (!hasLeftTheDisk && !(local.Error == ErrorCode.CorruptMessage && from < _tier.TieredEnd))
                {
                    return local;
                }
            }
            var range = new ReadRange(
                from,
                _positions.LastStable,
                _positions.HighWatermark,
                _positions.ReadableStart,
                isolation == IsolationLevel.ReadCommitted,
                _positions.Start,
                _positions.End
            );
            RemoteRead read = await _tier.Remote.ReadAsync(from, range.Readable, maxBytes, batchBytesMax);
            if (read.Error == ErrorCode.None && (read.SkipTo ?? FindEndOfEmpty(read.Data, range)) is { } next)
            {
                read.Data.Dispose();
                from = next;
                continue;
            }
            return Reply(
                read.Data,
                FindEnd(read.Data, from),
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
            _positions.LastStable,
            _positions.HighWatermark,
            log.ReadableStart,
            isolation == IsolationLevel.ReadCommitted,
            log.StartOffset,
            _positions.End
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

    private static Offset FindEnd(RecordData data, Offset from)
    {
        for (var batches = new BatchSequence(data.Bytes.Span); batches.MoveNext(out BatchHeader header, out _); )
        {
            from = header.NextOffset;
        }
        return from;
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
            next,
            range,
            range.IsCommitted && hasData ? AbortedSearch.Find(log, range.From, next) : [],
            FindBacklog(log, next, range)
        );
    }

    private FetchReply Reply(
        RecordData data,
        Offset next,
        in ReadRange range,
        IReadOnlyList<AbortedTransaction> aborted,
        FetchBacklog backlog
    )
    {
        _context.Metrics.Read(data.Bytes.Length);
        _files.Activity.Read(Math.Max(0, next - range.From), data.Bytes.Length);
        return new FetchReply(ErrorCode.None, null, data, range.HighWatermark, range.Start, Offset.None)
        {
            LastStableOffset = range.Stable,
            Aborted = aborted,
            Backlog = backlog,
        };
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

using StreamCoord.Log.Appending;
using StreamCoord.Log.Epochs;
using StreamCoord.Log.Keys;
using StreamCoord.Log.Maintenance;
using StreamCoord.Log.Producers;
using StreamCoord.Log.Segments;
using StreamCoord.Log.Storage;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Log;

/// <summary>
/// The in-memory state of an open log: segments, producers and epochs. <see cref="LogRecovery"/> can rebuild it from the files, so an idle
/// partition discards it.
/// </summary>
/// <remarks>
/// Owns its segments. Mutating methods require the log's lock and an I/O thread. <see cref="Segments"/> is copy-on-write and may be read
/// from any thread. Invariant: <see cref="StartOffset"/> &lt;= <see cref="FlushedOffset"/> &lt;= <see cref="EndOffset"/>. Data is in the
/// page cache after <see cref="BatchAppender.Append"/> and durable after <see cref="Flush"/>.
/// </remarks>
internal sealed class OpenLog
{
    private readonly LogContext _context;

    // Sorted by base offset; the last is the active segment. Replaced under the log's lock; any thread may read it.
    private Segment[] _segments = [];

    // The background flush whose result is not yet applied, or null. Guarded by the log's lock. Must be settled before another flush, a
    // roll or a truncation.
    private BackgroundFlush? _flushing;

    // The position of FlushedOffset in the active segment. Guarded by the log's lock.
    private int _flushedPosition;

    // When the active segment was created or opened, on the steady clock. Guarded by the log's lock.
    private long _activeSinceMs;

    // True if recovery found the active segment empty, so its creation may have been interrupted. A segment with data has a durable name.
    // Guarded by the log's lock.
    private bool _isActiveNameInDoubt;

    // Where the next recovery starts, from the start of the active segment. Negative in an earlier one. Guarded by the log's lock.
    private long _snapshotPosition;

    // The epochs that the state file is known to have, or null. Guarded by the log's lock.
    private EpochStart[]? _storedEpochs;

    // Set under the log's lock, before the segments are retired; any thread may read it.
    private volatile bool _isReleased;

    public OpenLog(LogContext context, LogSettings settings, LogPositions positions, LogTier tier, Lazy<PartitionKeys> keys, Offset flushed)
    {
        _context = context;
        _activeSinceMs = context.Now.SteadyMs;
        (Settings, Published, Tier, FlushedOffset) = (settings, positions, tier, flushed);
        Appender = new BatchAppender(this, context, keys);
    }

    public string Directory => Settings.Directory;

    /// <inheritdoc cref="LogSettings.Label"/>
    public string Label => Settings.Label;

    public LogSettings Settings { get; }

    /// <summary>The offsets that readers see. During a recovery, they are those from before the files were closed.</summary>
    public LogPositions Published { get; }

    public LogTier Tier { get; }

    public BatchAppender Appender { get; }

    /// <summary>The key index, or null until <see cref="KeyIndexer"/> has opened it. Any thread may read it.</summary>
    public KeyIndex? Keys
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The time since the active segment was created or opened.</summary>
    public long ActiveAgeMs => _context.Now.SteadyMs - _activeSinceMs;

    public Segment[] Segments => Volatile.Read(ref _segments);

    public ProducerStates Producers { get; } = new();

    public LeaderEpochHistory Epochs { get; } = new();

    /// <summary>The first offset that is read from this disk.</summary>
    public Offset StartOffset { get; private set; }

    /// <summary>The first offset that clients may read. Those below <see cref="StartOffset"/> are in the tier.</summary>
    public Offset ReadableStart { get; private set; }

    public Offset EndOffset { get; set; }

    public Offset FlushedOffset { get; private set; }

    /// <summary>The size of the batches from <see cref="FlushedOffset"/> on, which are all in the active segment.</summary>
    public int UnflushedBytes => FlushedOffset == EndOffset ? 0 : Segments[^1].SizeBytes - _flushedPosition;

    /// <summary>True if <see cref="TryShareFlush"/> is likely to succeed after a small write. Any thread.</summary>
    public bool SharesFlushes => Segments is [.., { SharesFlushes: true }];

    /// <summary>The log is compacted below this offset.</summary>
    public Offset CleanedTo { get; private set; }

    /// <summary>See <see cref="LogState.GapsBelow"/>.</summary>
    public Offset GapsBelow { get; private set; }

    /// <summary>The first offset that recovery found damaged, or missing; null when it found none.</summary>
    public Offset? DamagedFrom { get; private set; }

    /// <summary>The offset of the last batch, if recovery found its header damaged.</summary>
    public Offset? DamagedLastBatch { get; set; }

    /// <summary>Set by recovery, if the last batch that it has read begins a leader epoch.</summary>
    public LoneEpoch? LoneEpoch { get; set; }

    /// <summary>The offset of the latest producer snapshot on disk, where recovery starts.</summary>
    public Offset SnapshotOffset { get; private set; }

    /// <summary>The size of the batches from <see cref="SnapshotOffset"/> on, which the next recovery must read.</summary>
    public long RecoveryBytes => Segments is [.., Segment active] ? active.SizeBytes - _snapshotPosition : 0;

    /// <summary>
    /// True during a roll, a reset or a swap of segments, and after one has failed. The files may then be ahead of this object, so the log
    /// must be recovered before anything else changes them (ADR 0062).
    /// </summary>
    public bool IsHalfChanged { get; private set; }

    /// <summary>True once <see cref="Release"/> has been called.</summary>
    public bool IsReleased => _isReleased;

    public long SizeBytes => Segments.Sum(segment => (long)segment.SizeBytes);

    public string PathOf(string fileName) => Path.Combine(Directory, fileName);

    /// <summary>The segment that contains an offset, and all later ones. Any thread.</summary>
    public ArraySegment<Segment> SegmentsFrom(Offset offset)
    {
        Segment[] segments = Segments;
        int at = Math.Max(Array.FindLastIndex(segments, segment => segment.BaseOffset <= offset), 0);
        return new ArraySegment<Segment>(segments, at, segments.Length - at);
    }

    /// <summary>Loads the producer snapshot at an offset. Leaves the producers empty if there is none.</summary>
    public bool TryReadSnapshot(Offset offset, ProducerStates producers) =>
        ProducerSnapshot.TryRead(_context.Disk, PathOf(SegmentFileName.Snapshot(offset)), producers) is not null;

    /// <summary>Records a corrupt offset, keeping the lowest.</summary>
    public void NoteDamage(Offset from) => DamagedFrom = DamagedFrom is { } before ? Offset.Min(before, from) : from;

    /// <summary>Notes where recovery has started: a position in the active segment, or so many bytes before it.</summary>
    public void NoteSnapshot(Offset offset, long position) => (SnapshotOffset, _snapshotPosition) = (offset, position);

    /// <summary>Initializes the log with the result of recovery.</summary>
    public void Load(IEnumerable<Segment> segments, Offset startOffset, Offset endOffset, LogState? state)
    {
        Volatile.Write(ref _segments, [.. segments]);
        foreach (Segment finished in Segments.SkipLast(1))
        {
            finished.Finish(_context.OpenSegments);
        }
        StartOffset = startOffset;
        // The tier deletes what is below the readable start, so lost segments or a lost or outdated state file must not raise it. If the
        // tier has no such records, the leader corrects it.
        bool mayHaveLostFiles = Tier.Exists && state?.HadRecordsBelow(startOffset) != false;
        ReadableStart = state?.RemoteStart ?? (mayHaveLostFiles ? state?.StartOffset ?? Offset.Zero : startOffset);
        EndOffset = endOffset;
        (FlushedOffset, _flushedPosition) = (endOffset, Segments is [.., Segment active] ? active.SizeBytes : 0);
        _isActiveNameInDoubt = Segments is [.., { SizeBytes: 0 }];
        CleanedTo = Offset.Min(state?.CleanedTo ?? Offset.Zero, endOffset);
        GapsBelow = state?.GapsBelow ?? Offset.Zero;
    }

    /// <summary>
    /// Prepares a flush that runs concurrently with later appends. Returns null if there is nothing to flush or a flush is in progress. The
    /// caller runs it without the log's lock, then calls <see cref="SettleFlush"/>.
    /// </summary>
    public BackgroundFlush? TryBeginFlush()
    {
        if (_flushing is not null || FlushedOffset == EndOffset || !Segments[^1].TryAcquire())
        {
            return null;
        }
        return _flushing = new BackgroundFlush(Segments[^1], EndOffset);
    }

    /// <summary>Waits for any pending flush from <see cref="TryBeginFlush"/> and advances the flushed offset.</summary>
    /// <exception cref="FlushFailedException">The log must be truncated to <see cref="FlushedOffset"/>.</exception>
    public void SettleFlush()
    {
        if (_flushing is { } flushing)
        {
            _flushing = null;
            flushing.Join();
            (FlushedOffset, _flushedPosition) = (Offset.Max(FlushedOffset, flushing.End), flushing.EndPosition);
        }
    }

    /// <summary>
    /// Calls <see cref="SettleFlush"/> before a truncation, which reopens the files: new handles do not see errors reported to the old
    /// ones. Returns the truncation offset, lowered if the flush failed.
    /// </summary>
    public Offset SettleBeforeCut(Offset end)
    {
        try
        {
            SettleFlush();
            return end;
        }
        catch (FlushFailedException)
        {
            return Offset.Min(end, FlushedOffset);
        }
    }

    /// <summary>Makes everything appended so far durable.</summary>
    /// <exception cref="FlushFailedException">The log must be truncated to <see cref="FlushedOffset"/>.</exception>
    public void Flush()
    {
        SettleFlush();
        Offset end = EndOffset;
        if (FlushedOffset < end)
        {
            long started = _context.Time.GetTimestamp();
            Segments[^1].Flush();
            _context.Metrics.Flushed(_context.Time.GetElapsedTime(started));
            (FlushedOffset, _flushedPosition) = (end, Segments[^1].SizeBytes);
        }
    }

    /// <summary>Adds the unflushed batches to a shared flush. Returns true if <see cref="Flush"/> will only wait for that.</summary>
    public bool TryShareFlush() => FlushedOffset == EndOffset || (_flushing is null && Segments[^1].Log.TryShareFlush());

    /// <summary>Returns the active segment for a write, after making its name durable if necessary.</summary>
    public Segment PrepareWrite()
    {
        if (_isActiveNameInDoubt)
        {
            _context.Disk.FlushDirectory(Directory);
            _isActiveNameInDoubt = false;
        }
        return Segments[^1];
    }

    /// <summary>Seals the active segment and starts a new one, unless it is empty.</summary>
    public void Roll() => RollAt(EndOffset);

    /// <summary>Like <see cref="Roll"/>, but the new segment may start after a gap.</summary>
    public void RollAt(Offset baseOffset)
    {
        if (Segments.Length == 0)
        {
            _context.Disk.CreateDirectory(Directory);
        }
        else
        {
            if (Segments[^1].SizeBytes == 0)
            {
                return;
            }
            SealActive(baseOffset);
        }
        BeginSegment(baseOffset);
    }

    /// <summary>Starts a segment after offsets that are lost. The caller must reopen the log.</summary>
    public void RollAfterHole(Offset baseOffset)
    {
        if (Segments.Length == 0)
        {
            Roll();
        }
        SealActive(EndOffset);
        BeginSegment(baseOffset);
    }

    private void SealActive(Offset next)
    {
        SettleFlush();
        IsHalfChanged = true;
        SaveRecoveredAborts();
        Segments[^1].Seal(next);
        FlushedOffset = EndOffset;
        WriteState();
    }

    private void BeginSegment(Offset baseOffset)
    {
        // Without a snapshot, recovery starts at the first segment, which costs nothing extra while there is only one.
        if (Segments.Length > 0 || Producers.Producers.Count > 0)
        {
            new ProducerSnapshot(baseOffset, baseOffset, 0, -1, -1).Write(
                _context.Disk,
                PathOf(SegmentFileName.Snapshot(baseOffset)),
                Producers
            );
        }
        var segment = new Segment(_context.Disk, Directory, baseOffset);
        try
        {
            if (segment.Log.LengthBytes > 0)
            {
                segment.Log.SetLength(0);
            }
            if (_context.Disk.Exists(segment.IndexPath))
            {
                _context.Disk.Delete(segment.IndexPath);
            }
            segment.Aborted.Restore([]);
            _context.Disk.FlushDirectory(Directory);
        }
        catch
        {
            segment.Retire();
            throw;
        }
        _activeSinceMs = _context.Now.SteadyMs;
        (Segment? finished, Offset? replaced) = (Segments.LastOrDefault(), FindInnerSnapshot());
        (SnapshotOffset, _snapshotPosition, _flushedPosition) = (baseOffset, 0, 0);
        (EndOffset, FlushedOffset) = (Offset.Max(EndOffset, baseOffset), Offset.Max(FlushedOffset, baseOffset));
        Volatile.Write(ref _segments, [.. Segments, segment]);
        IsHalfChanged = false;
        finished?.Finish(_context.OpenSegments);
        if (replaced is { } inner && inner < baseOffset)
        {
            _context.Disk.Delete(PathOf(SegmentFileName.Snapshot(inner)));
        }
    }

    /// <summary>Raises the start offset; durable on return. Retention later deletes the segments below it.</summary>
    public void SetStartOffset(Offset offset) => SetStartOffsets(offset, Offset.Max(offset, StartOffset));

    /// <summary>Raises the first readable offset and the first local one; durable on return.</summary>
    public void SetStartOffsets(Offset readable, Offset offset)
    {
        Invariant.Holds(ReadableStart <= readable && readable <= offset && offset >= StartOffset && offset <= EndOffset);
        if (offset > FlushedOffset)
        {
            Flush();
        }
        (Offset, Offset) before = (ReadableStart, StartOffset);
        EpochStart[] epochsBefore = Epochs.Snapshot;
        (ReadableStart, StartOffset) = (readable, offset);
        Epochs.ForgetBelow(offset);
        try
        {
            WriteState();
        }
        catch (IOException)
        {
            (ReadableStart, StartOffset) = before;
            Epochs.Restore(epochsBefore);
            throw;
        }
    }

    /// <summary>Replaces the leader epoch of the last batch in the history.</summary>
    public void CorrectEpoch(Offset offset, LeaderEpoch epoch)
    {
        Epochs.TruncateTo(offset);
        Epochs.Append(epoch, Offset.Max(offset, StartOffset));
        if (SnapshotOffset > offset)
        {
            WriteState();
        }
    }

    /// <summary>Records compaction progress; durable on return.</summary>
    public void SetCleanedTo(Offset offset)
    {
        (Offset, Offset) before = (CleanedTo, GapsBelow);
        (CleanedTo, GapsBelow) = (offset, Offset.Max(GapsBelow, offset));
        try
        {
            WriteState();
        }
        catch (IOException)
        {
            (CleanedTo, GapsBelow) = before;
            throw;
        }
    }

    /// <summary>Permits offset gaps below an offset. Durable on return, so recovery does not mistake the gaps for corruption.</summary>
    public void AllowGapsBelow(Offset offset)
    {
        Offset before = GapsBelow;
        if (offset <= before)
        {
            return;
        }
        GapsBelow = offset;
        try
        {
            _context.Disk.CreateDirectory(Directory);
            WriteState();
        }
        catch (IOException)
        {
            GapsBelow = before;
            throw;
        }
    }

    /// <summary>
    /// Durably records a start offset at or beyond the log end, without an epoch history. The caller must delete the segments below it and
    /// reopen the log.
    /// </summary>
    public void ResetTo(Offset start, Offset readable, byte[]? producers)
    {
        Invariant.Holds(start >= EndOffset);
        IsHalfChanged = true;
        _context.Disk.CreateDirectory(Directory);
        if (producers is not null)
        {
            CheckedFile.Write(_context.Disk, PathOf(SegmentFileName.Snapshot(start)), producers);
        }
        new LogState(start, CleanedTo, GapsBelow, []) { RemoteStart = readable < start ? readable : null }.Write(_context.Disk, Directory);
    }

    /// <summary>
    /// Retires the oldest segments; their files remain for <c>file.delete.delay.ms</c>. Raises the start offset first, so a crash leaves
    /// extra files but never a hole.
    /// </summary>
    public void DeleteOldest(int count, long nowMs, bool staysReadable)
    {
        Segment[] segments = Segments;
        Invariant.Holds(count < segments.Length);
        Offset start = Offset.Max(StartOffset, segments[count].BaseOffset);
        SetStartOffsets(staysReadable ? ReadableStart : start, start);
        Volatile.Write(ref _segments, segments[count..]);
        try
        {
            Array.ForEach(segments[..count], segment => segment.Discard(nowMs));
        }
        finally
        {
            Array.ForEach(segments[..count], segment => segment.Retire());
        }
    }

    /// <summary>Replaces adjacent segments with the segment that compaction merged them into; durable on return.</summary>
    public void Replace(IReadOnlyList<Segment> old, Segment merged)
    {
        Segment[] segments = Segments;
        int at = Array.IndexOf(segments, old[0]);
        Invariant.Holds(at >= 0 && segments[at + old.Count - 1] == old[^1]);
        // Allow gaps first; otherwise readers and crash recovery would treat the missing offsets as corruption.
        AllowGapsBelow(old[^1].NextOffset);
        IsHalfChanged = true;
        new CompactionCommit([.. old.Select(segment => segment.BaseOffset)]).Write(_context.Disk, Directory);
        CompactionCommit.Finish(_context.Disk, Directory);
        IsHalfChanged = false;
        merged.Finish(_context.OpenSegments);
        Volatile.Write(ref _segments, [.. segments[..at], merged, .. segments[(at + old.Count)..]]);
        foreach (Segment segment in old)
        {
            segment.Retire();
        }
    }

    /// <summary>
    /// Flushes and writes a producer snapshot at the log end to speed up recovery. Skips the snapshot if little was written since the last
    /// one.
    /// </summary>
    public void Checkpoint(long unsnapshotBytesMax)
    {
        Flush();
        if (RecoveryBytes <= unsnapshotBytesMax || DescribeEnd() is not { } snapshot)
        {
            return;
        }
        Segments[^1].Index.Flush();
        SaveForSnapshot();
        Offset? replaced = FindInnerSnapshot();
        snapshot.Write(_context.Disk, PathOf(SegmentFileName.Snapshot(EndOffset)), Producers);
        NoteSnapshot(EndOffset, snapshot.Position);
        if (replaced is { } offset)
        {
            _context.Disk.Delete(PathOf(SegmentFileName.Snapshot(offset)));
        }
    }

    /// <summary>Describes the log's end for a snapshot. Null if the newest one is there already.</summary>
    public ProducerSnapshot? DescribeEnd() =>
        Segments is [.., Segment active] && SnapshotOffset != EndOffset
            ? new(EndOffset, active.BaseOffset, active.SizeBytes, active.FirstTimestampMs, active.MaxTimestampMs)
            : null;

    /// <summary>
    /// Makes a flushed file the newest snapshot, unless the log has rolled since or lacks durable records up to it. The caller flushes the
    /// directory, and then deletes the snapshot that was replaced.
    /// </summary>
    public bool TryAdoptSnapshot(ProducerSnapshot snapshot, string draftPath, out Offset? replaced)
    {
        replaced = FindInnerSnapshot();
        if (Segments[^1].BaseOffset != snapshot.SegmentBase || snapshot.Offset > FlushedOffset || snapshot.Offset <= SnapshotOffset)
        {
            return false;
        }
        SaveForSnapshot();
        _context.Disk.Rename(draftPath, PathOf(SegmentFileName.Snapshot(snapshot.Offset)));
        NoteSnapshot(snapshot.Offset, snapshot.Position);
        return true;
    }

    /// <summary>Closes the files as soon as the last reader is done.</summary>
    public void Release()
    {
        _isReleased = true;
        DropKeys();
        foreach (Segment segment in Segments)
        {
            segment.Retire();
        }
    }

    /// <summary>Closes the key index, if it is open. Its files stay.</summary>
    public void DropKeys()
    {
        (KeyIndex? open, Keys) = (Keys, null);
        open?.Dispose();
    }

    // The snapshot at a segment's start stays as long as the segment. One within it is needed only until the next.
    private Offset? FindInnerSnapshot() => Segments is [.., Segment active] && SnapshotOffset > active.BaseOffset ? SnapshotOffset : null;

    // Recovery from a snapshot reads no older batch, so what those would tell it must be durable first.
    private void SaveForSnapshot()
    {
        SaveRecoveredAborts();
        Segments[^1].Aborted.Save();
        if (_storedEpochs != Epochs.Snapshot)
        {
            WriteState();
        }
    }

    // The finished segments of a restored backup have no files with their aborted transactions. Recovery has found them by reading.
    private void SaveRecoveredAborts()
    {
        if (_snapshotPosition < 0)
        {
            Array.ForEach(Segments[..^1], segment => segment.Aborted.Save());
        }
    }

    private void WriteState()
    {
        EpochStart[] epochs = Epochs.Snapshot;
        _storedEpochs = null;
        new LogState(StartOffset, CleanedTo, GapsBelow, epochs) { RemoteStart = ReadableStart < StartOffset ? ReadableStart : null }.Write(
            _context.Disk,
            Directory
        );
        _storedEpochs = epochs;
    }
}

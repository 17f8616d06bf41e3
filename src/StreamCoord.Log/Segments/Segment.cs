using StreamCoord.Log.Epochs;
using StreamCoord.Log.Storage;
using StreamCoord.Records;

namespace StreamCoord.Log.Segments;

/// <summary>One log file and its index. Stores batches in offset order, starting at <see cref="BaseOffset"/>.</summary>
/// <remarks>
/// Owns its two files and opens them lazily. The single writer holds the log's lock. Readers run concurrently between
/// <see cref="TryAcquire"/> and <see cref="Release"/> and see data up to <see cref="SizeBytes"/>. After <see cref="Finish"/>, the files may
/// be closed at any other time, even under the log's lock. Data is in the page cache after <see cref="Write"/> and durable after
/// <see cref="Flush"/>. Invariants: <see cref="BaseOffset"/> &lt;= <see cref="NextOffset"/>, and visible batches are never modified in
/// place.
/// </remarks>
internal sealed class Segment(ILogDisk disk, string directory, Offset baseOffset)
{
    private const int TailMarksMax = 16;

    // Limits the entries that a rebuild holds in memory.
    private const int RebuiltBatchesMax = 2_048;

    // A read that finds only some of its pages in the cache is repeated, so a large one is made in steps.
    private const int CachedStepBytes = 128 * 1024;

    // Guards the opening and closing of _log and _index, and serializes EnsureSealed. Held during disk I/O.
    private readonly Lock _files = new();

    // A ring of the most recent write positions. Written under the log's lock; readers use volatile reads.
    private readonly TailMark?[] _tail = new TailMark?[TailMarksMax];

    // The log file and the index. Written under _files. Disposed by the last Release, or by TryCloseFiles.
    private ILogFile? _log;
    private SegmentIndex? _index;

    // Where a finished segment lists its open files, and whether it is listed there. Guarded by _files.
    private OpenSegments? _openSegments;
    private bool _isListed;

    // The log file's path after Discard, for a reader that has yet to open it. Guarded by _files.
    private string? _discardedPath;

    // Set before the log's own reference is released.
    private volatile bool _isRetired;

    // Whether it was acquired since TakeWasUsed. Only a hint; any thread.
    private volatile bool _wasUsed;

    // The reference count: one per reader or background flush, plus one for the log until Retire. Updated atomically; never rises from 0.
    private int _users = 1;

    // The bytes visible to readers. Published under the log's lock with a volatile write, after the data is in the file.
    private int _sizeBytes;

    // The value of Indexer; null until it is needed. Guarded by the log's lock.
    private SegmentIndexer? _indexer;

    // The number of marks written, which selects the next slot in _tail. Guarded by the log's lock.
    private int _tailCount;

    // True once EnsureSealed has loaded MaxTimestampMs. Guarded by _files.
    private bool _isSealLoaded;

    // The end of the last large read that needed the disk. Only a hint; any thread.
    private volatile int _missedTo;

    public Offset BaseOffset { get; } = baseOffset;

    /// <summary>How many bytes hold batches.</summary>
    public int SizeBytes => Volatile.Read(ref _sizeBytes);

    /// <summary>The offset after the last batch; in a sealed segment, the base offset of the next segment.</summary>
    public Offset NextOffset { get; private set; } = baseOffset;

    /// <summary>The largest timestamp of the first batch, or -1. <c>segment.ms</c> is measured from it.</summary>
    public long FirstTimestampMs { get; private set; } = -1;

    /// <summary>The largest timestamp, or -1 if no record has one. Milliseconds since 1970.</summary>
    public long MaxTimestampMs { get; private set; } = -1;

    /// <summary>The size of the index.</summary>
    public int IndexSizeBytes => Index.SizeBytes;

    public string FileName => SegmentFileName.Log(BaseOffset);

    public string LogPath => Path.Combine(directory, FileName);

    public string IndexPath => Path.Combine(directory, SegmentFileName.Index(BaseOffset));

    public string AbortedPath => Path.Combine(directory, SegmentFileName.Aborted(BaseOffset));

    /// <summary>The transactions whose abort markers are in this segment.</summary>
    public AbortedIndex Aborted { get; } = new(disk, Path.Combine(directory, SegmentFileName.Aborted(baseOffset)));

    /// <summary>The ranges that may be sent to clients without another CRC check (ADR 0024).</summary>
    public ValidatedRanges Validated { get; } = new();

    /// <summary>True if both files are open, so that <see cref="Log"/> and <see cref="Index"/> do not wait for the disk.</summary>
    public bool IsOpen => Volatile.Read(ref _log) is not null && Volatile.Read(ref _index) is not null;

    /// <summary>See <see cref="ILogFile.SharesFlushes"/>. Does not open the file.</summary>
    public bool SharesFlushes => Volatile.Read(ref _log) is { SharesFlushes: true };

    public ILogFile Log
    {
        get
        {
            if (!IsClosed && Volatile.Read(ref _log) is { } open)
            {
                return open;
            }
            lock (_files)
            {
                PrepareOpening();
                return _log ??= _discardedPath is null ? disk.Open(LogPath) : disk.OpenRead(_discardedPath);
            }
        }
    }

    public SegmentIndex Index
    {
        get
        {
            if (!IsClosed && Volatile.Read(ref _index) is { } open)
            {
                return open;
            }
            lock (_files)
            {
                PrepareOpening();
                return _index ??= SegmentIndex.Open(disk, IndexPath, BaseOffset);
            }
        }
    }

    /// <summary>
    /// Creates a sealed segment from its file size and the next segment's base offset. Its index is checked on first use and rebuilt if
    /// necessary.
    /// </summary>
    public static Segment Finished(ILogDisk disk, string directory, Offset baseOffset, int sizeBytes, Offset nextOffset) =>
        new(disk, directory, baseOffset) { _sizeBytes = sizeBytes, NextOffset = nextOffset };

    /// <summary>True once the segment is retired and has no readers. It cannot be acquired again.</summary>
    public bool IsClosed => Volatile.Read(ref _users) == 0;

    private SegmentIndexer Indexer => _indexer ??= new SegmentIndexer(this, _sizeBytes);

    /// <summary>Adds a reference that keeps the files open. Returns false if the segment is already closed.</summary>
    public bool TryAcquire()
    {
        int users = Volatile.Read(ref _users);
        while (users > 0)
        {
            int seen = Interlocked.CompareExchange(ref _users, users + 1, users);
            if (seen == users)
            {
                _wasUsed = true;
                return true;
            }
            users = seen;
        }
        return false;
    }

    /// <summary>Releases a reference from <see cref="TryAcquire"/>. The last release closes the files.</summary>
    public void Release()
    {
        if (Interlocked.Decrement(ref _users) == 0)
        {
            lock (_files)
            {
                _log?.Dispose();
                _index?.Dispose();
            }
        }
    }

    /// <summary>Releases the log's own reference, so the files close after the last reader.</summary>
    public void Retire()
    {
        _isRetired = true;
        Release();
    }

    /// <summary>Like <see cref="TryAcquire"/>, for the time until the result is disposed.</summary>
    /// <exception cref="ObjectDisposedException">The segment is already closed.</exception>
    public Use Acquire()
    {
        ObjectDisposedException.ThrowIf(!TryAcquire(), this);
        return new Use(this);
    }

    /// <summary>Notes that nothing is appended any more, so that the files need to be open only while they are read.</summary>
    public void Finish(OpenSegments openSegments)
    {
        lock (_files)
        {
            _openSegments = openSegments;
            if (_log is not null || _index is not null)
            {
                List();
            }
        }
    }

    /// <summary>Returns whether the segment was acquired since the previous call.</summary>
    public bool TakeWasUsed()
    {
        (bool wasUsed, _wasUsed) = (_wasUsed, false);
        return wasUsed;
    }

    /// <summary>Closes a finished segment's files until its next use. Returns false if they are in use. Never waits for a lock.</summary>
    public bool TryCloseFiles()
    {
        if (_files.IsHeldByCurrentThread || !_files.TryEnter())
        {
            return false;
        }
        try
        {
            // A read at a mark must not block, so it expects an open file.
            Array.Clear(_tail);
            // A reader counts itself before it reads the fields, and this clears them before it reads the count. So either it waits for
            // the lock, or it is seen here.
            (ILogFile? log, SegmentIndex? index) = (Interlocked.Exchange(ref _log, null), Interlocked.Exchange(ref _index, null));
            if (Volatile.Read(ref _users) != 1 || _isRetired)
            {
                (_log, _index) = (log, index);
                // The last reader of a retired segment closes it.
                return _isRetired;
            }
            _isListed = false;
            log?.Dispose();
            index?.Dispose();
            return true;
        }
        finally
        {
            _files.Exit();
        }
    }

    /// <summary>Starts a scan up to the segment's current size. The caller disposes the scanner.</summary>
    /// <param name="position">The file position of the first batch.</param>
    /// <param name="expected">The base offset of that batch, or a lower offset.</param>
    /// <param name="gapsAllowed">See <see cref="ScanRules"/>.</param>
    /// <param name="epochs">See <see cref="ScanRules"/>.</param>
    public BatchScanner Scan(int position, Offset expected, bool gapsAllowed = true, LeaderEpochHistory? epochs = null)
    {
        // The scan may reload pages from the disk or find corruption.
        Validated.Clear();
        return new(Log, Index, position, SizeBytes, expected, new ScanRules(NextOffset, gapsAllowed, epochs));
    }

    /// <summary>See <see cref="ILogFile.Read"/>.</summary>
    public int Read(Span<byte> buffer, long position)
    {
        for (int at = 0; at < buffer.Length; at += CachedStepBytes)
        {
            if (!TryReadCached(buffer.Slice(at, Math.Min(CachedStepBytes, buffer.Length - at)), position + at))
            {
                _missedTo = buffer.Length > CachedStepBytes ? (int)position + buffer.Length : _missedTo;
                return at + Log.Read(buffer[at..], position + at);
            }
        }
        return buffer.Length;
    }

    /// <summary>True if a read of this range continues one that needed the disk, and so will probably need it too.</summary>
    public bool FollowsMiss(int position, int sizeBytes) => _missedTo is > 0 and var end && position <= end && end - position < sizeBytes;

    /// <summary>See <see cref="ILogFile.TryReadCached"/>.</summary>
    public bool TryReadCached(Span<byte> buffer, long position) => NoteCached(Log.TryReadCached(buffer, position));

    /// <summary>See <see cref="ILogFile.CanSend"/>.</summary>
    public bool IsCached(long position, int sizeBytes) => NoteCached(Log.CanSend(position, sizeBytes));

    /// <summary>Appends batches to the file. Readers see them after <see cref="Note"/>.</summary>
    public void Write(IReadOnlyList<ReadOnlyMemory<byte>> batches)
    {
        if (batches.Count == 1)
        {
            Log.Write(batches[0].Span, _sizeBytes);
        }
        else
        {
            Log.Write(batches, _sizeBytes);
        }
    }

    /// <summary>Records the position of the next write, for tail reads. Writer only; readers may run concurrently.</summary>
    public void MarkTail(Offset baseOffset) => Volatile.Write(ref _tail[_tailCount++ % TailMarksMax], new TailMark(baseOffset, _sizeBytes));

    /// <summary>Returns the latest recorded write position at or before an offset, or null.</summary>
    public TailMark? FindTail(Offset offset)
    {
        TailMark? found = null;
        for (int i = 0; i < TailMarksMax; i++)
        {
            if (
                Volatile.Read(ref _tail[i]) is { } mark
                && mark.BaseOffset <= offset
                && (found is null || mark.BaseOffset > found.BaseOffset)
            )
            {
                found = mark;
            }
        }
        return found;
    }

    /// <summary>Makes the next written batch visible to readers and adds an index entry if one is due.</summary>
    public void Note(in BatchHeader batch, int indexIntervalBytes)
    {
        Invariant.Holds(batch.BaseOffset >= NextOffset);
        Indexer.Note(new IndexEntry(batch.BaseOffset, _sizeBytes, MaxTimestampMs), batch.BaseOffset > NextOffset, indexIntervalBytes);
        if (FirstTimestampMs < 0)
        {
            FirstTimestampMs = batch.MaxTimestampMs;
        }
        MaxTimestampMs = Math.Max(MaxTimestampMs, batch.MaxTimestampMs);
        NextOffset = batch.NextOffset;
        Volatile.Write(ref _sizeBytes, checked(_sizeBytes + batch.SizeBytes));
    }

    /// <summary>Advances the size and next offset past a corrupt range that stays in the file.</summary>
    public void NoteDamage(int sizeBytes, Offset nextOffset, Offset? anchor)
    {
        Indexer.NoteDamage(anchor is { } offset ? new IndexEntry(offset, _sizeBytes, MaxTimestampMs) : null);
        NextOffset = nextOffset;
        Volatile.Write(ref _sizeBytes, checked(_sizeBytes + sizeBytes));
    }

    /// <summary>Writes the index entries added by <see cref="Note"/>, making them searchable.</summary>
    public void WriteIndex() => Index.WriteAdded();

    /// <summary>
    /// Like <see cref="WriteIndex"/>, but tolerates a full disk so that the log can still be opened and read. Missing entries only slow
    /// down searches.
    /// </summary>
    public void WriteIndexIfThereIsRoom()
    {
        try
        {
            Index.WriteAdded();
        }
        catch (IOException exception) when (DiskErrors.IsFull(exception))
        {
            Index.ForgetAdded();
        }
    }

    /// <summary>Makes the batches durable. Data from a concurrent <see cref="Write"/> may or may not be included.</summary>
    /// <exception cref="FlushFailedException">The disk failed.</exception>
    public void Flush()
    {
        try
        {
            Log.Flush();
        }
        catch (IOException exception)
        {
            throw new FlushFailedException(exception);
        }
    }

    /// <summary>Completes the indexes after the last write and flushes all files of the segment.</summary>
    /// <param name="next">Where the next segment must begin, unless records are lost.</param>
    public void Seal(Offset next)
    {
        Aborted.Save();
        Indexer.Seal(new IndexEntry(next, _sizeBytes, MaxTimestampMs), isAfterGap: next > NextOffset);
        Index.WriteAdded();
        Index.Flush();
        Flush();
    }

    /// <summary>True if a finished segment's seal proves that its last batches, or the next segment, are lost.</summary>
    public bool LacksEnd() =>
        FindLastAnchor() is { } seal && (seal.Position > SizeBytes || (seal.Position == SizeBytes && seal.BaseOffset < NextOffset));

    /// <summary>See <see cref="SegmentIndex.FindLastAnchor"/>.</summary>
    public IndexEntry? FindLastAnchor()
    {
        using Use use = Acquire();
        return Index.FindLastAnchor();
    }

    /// <summary>See <see cref="ILogFile.ModifiedMs"/>.</summary>
    public long? ReadModifiedMs()
    {
        using Use use = Acquire();
        return Log.ModifiedMs;
    }

    /// <summary>Restores the recovered state at a file position and drops the index entries from there on.</summary>
    public void Resume(int position, Offset nextOffset, long maxTimestampMs, long firstTimestampMs)
    {
        Index.TruncateTo(position);
        Volatile.Write(ref _sizeBytes, position);
        _indexer = null;
        NextOffset = nextOffset;
        MaxTimestampMs = maxTimestampMs;
        FirstTimestampMs = firstTimestampMs;
    }

    /// <summary>Truncates the file; durable on return. The caller must then call <see cref="Resume"/> for the remaining data.</summary>
    /// <exception cref="FlushFailedException">The disk failed.</exception>
    public void Cut(int position)
    {
        Log.SetLength(position);
        Flush();
    }

    /// <summary>Loads a sealed segment's maximum timestamp from its index, first rebuilding the index if it is incomplete.</summary>
    public void EnsureSealed(int indexIntervalBytes)
    {
        lock (_files)
        {
            if (_isSealLoaded || MaxTimestampMs >= 0 || _sizeBytes == 0)
            {
                return;
            }
            // A new index would hide the loss.
            IndexEntry? seal = Index.FindSeal(_sizeBytes) ?? (LacksEnd() ? Index.FindLastAnchor() : null);
            MaxTimestampMs = seal is { } entry ? entry.MaxTimestampBeforeMs : RebuildIndex(indexIntervalBytes);
            _isSealLoaded = true;
        }
    }

    /// <summary>Loads a sealed segment's <see cref="FirstTimestampMs"/>, which its index does not store. Maintenance thread only.</summary>
    public void EnsureFirstTimestamp()
    {
        if (FirstTimestampMs < 0)
        {
            using Use use = Acquire();
            using BatchScanner scanner = Scan(0, BaseOffset);
            FirstTimestampMs = scanner.Next() == ScanResult.Batch ? scanner.Header.MaxTimestampMs : -1;
        }
    }

    /// <summary>
    /// The time from which the segment ages. As in Kafka, this is its largest timestamp or, without one, the file's modification time.
    /// Returns <paramref name="nowMs"/> if neither is known.
    /// </summary>
    public long ReadNewestMs(long nowMs) =>
        MaxTimestampMs >= 0 || (SizeBytes == 0 && !LacksEnd()) ? MaxTimestampMs : ReadModifiedMs() ?? nowMs;

    /// <summary>Deletes the indexes and snapshot, and renames the log file with a timestamp for delayed deletion.</summary>
    public void Discard(long nowMs)
    {
        string path = Path.Combine(directory, SegmentFileName.Deleted(BaseOffset, nowMs));
        lock (_files)
        {
            disk.Rename(LogPath, path);
            _discardedPath = path;
        }
        disk.Delete(IndexPath);
        disk.Delete(AbortedPath);
        disk.Delete(Path.Combine(directory, SegmentFileName.Snapshot(BaseOffset)));
    }

    private void PrepareOpening()
    {
        // Opening a file after the last release would leak it, or recreate a deleted file.
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _users) <= 0, this);
        List();
    }

    private void List()
    {
        if (_openSegments is not null && !_isListed)
        {
            _isListed = true;
            _openSegments.Add(this);
            _openSegments.MakeRoom();
        }
    }

    // A cache miss invalidates all ranges, because readahead reloads more pages than the reader checks.
    private bool NoteCached(bool isCached)
    {
        if (!isCached)
        {
            Validated.Clear();
        }
        return isCached;
    }

    private long RebuildIndex(int indexIntervalBytes)
    {
        Index.Clear();
        long maxTimestampMs = -1;
        var indexer = new SegmentIndexer(this, position: 0);
        (Offset end, int batchCount) = (BaseOffset, 0);
        using var scanner = new BatchScanner(Log, null, 0, _sizeBytes, BaseOffset, new ScanRules(NextOffset, GapsAllowed: true));
        ScanResult result;
        while ((result = scanner.Next()) is ScanResult.Batch or ScanResult.Damage)
        {
            if (result == ScanResult.Batch)
            {
                var entry = new IndexEntry(scanner.Header.BaseOffset, (int)scanner.Position, maxTimestampMs);
                indexer.Note(entry, isAfterGap: entry.BaseOffset > end, indexIntervalBytes);
                end = scanner.NextOffset;
                if (++batchCount % RebuiltBatchesMax == 0)
                {
                    WriteIndexIfThereIsRoom();
                }
                maxTimestampMs = Math.Max(maxTimestampMs, scanner.Header.MaxTimestampMs);
            }
        }
        indexer.Seal(new IndexEntry(NextOffset, _sizeBytes, maxTimestampMs), isAfterGap: end < NextOffset);
        WriteIndexIfThereIsRoom();
        return maxTimestampMs;
    }

    /// <summary>A reference that keeps the files open.</summary>
    internal readonly struct Use(Segment segment) : IDisposable
    {
        public void Dispose() => segment.Release();
    }
}

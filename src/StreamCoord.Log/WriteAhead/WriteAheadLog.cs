using Microsoft.Extensions.Logging;
using StreamCoord.Log.Scheduling;
using StreamCoord.Log.Storage;

namespace StreamCoord.Log.WriteAhead;

/// <summary>
/// Makes small appends of all partitions durable in a preallocated file, which is faster than flushing their segments (ADR 0029). There
/// are two, which exist only while flushes are frequent. While one takes entries, a checkpoint flushes the other's segments and empties it.
/// </summary>
/// <remarks>
/// Thread-safe; its methods block. Whenever the log is unavailable, callers flush their segments themselves, so its failures lose nothing.
/// Invariant: a segment that has an entry on the disk is in <see cref="Segments"/>, and is only appended to.
/// </remarks>
internal sealed partial class WriteAheadLog : IDisposable
{
    /// <summary>The longest time between checkpoints.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    /// <summary>A segment is busy if it is flushed again within this time.</summary>
    public static readonly TimeSpan BusyInterval = TimeSpan.FromSeconds(1);

    // A checkpoint flushes every covered segment, so a full file grows to this much for each.
    private const long BytesPerSegment = 1024 * 1024;

    private readonly ILogDisk _disk;
    private readonly string _directory;
    private readonly LogOptions _options;
    private readonly IoThreads _threads;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ITimer _timer;

    // Serializes recovery and checkpoints, and guards the files and _isDisposed. Held during disk I/O. Taken before _gate.
    private readonly Lock _checkpointing = new();

    // Guards _current, the halves, _flushCount and _countedSince. Never held during disk I/O. May be taken under a writer's lock.
    private readonly Lock _gate = new();

    // Empty while there are no files. Replaced under _checkpointing, and only while all are retired.
    private volatile WalHalf[] _halves = [];
    private bool _isDisposed;

    // Set under _checkpointing once the log of the previous process is replayed and deleted.
    private volatile bool _isRecovered;

    // The half that takes entries. Null without files, and while both are retired.
    private volatile WalHalf? _current;

    // True on systems without reads that never block. The bytes were just written, so an ordinary read finds them in the cache too.
    private volatile bool _copiesMayBlock;

    // The callers that wait for a checkpoint. Interlocked.
    private int _waitingCount;

    // True while a background flush of a segment is queued or running. Set atomically.
    private bool _isFlushingSegment;

    // The flushes that asked for the log since _countedSince, whether or not it took them.
    private int _flushCount;
    private long _countedSince;

    /// <summary>Creates the log's state without touching the disk.</summary>
    /// <param name="disk">The file system.</param>
    /// <param name="directory">The data directory.</param>
    /// <param name="options">The log options. With a size of 0, an existing file is still replayed.</param>
    /// <param name="threads">Runs checkpoints in the background.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">Where failures and recoveries are reported.</param>
    public WriteAheadLog(ILogDisk disk, string directory, LogOptions options, IoThreads threads, TimeProvider time, ILogger logger)
    {
        (_disk, _directory, _options, _threads, _time, _logger) = (disk, directory, options, threads, time, logger);
        Segments = new CoveredSegments(disk, directory, threads);
        _countedSince = time.GetTimestamp();
        _timer = time.CreateTimer(_ => InBackground(EndPeriod), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public CoveredSegments Segments { get; }

    /// <summary>True while the log takes entries. Does not block.</summary>
    public bool IsOpen => _current is not null;

    /// <summary>The monotonic clock, for <see cref="TryAdd"/>.</summary>
    public long Timestamp => _time.GetTimestamp();

    /// <summary>Restores the appends that the previous process left in its log. Call it before reading any segment. Idempotent.</summary>
    public void EnsureRecovered()
    {
        if (_isRecovered)
        {
            return;
        }
        lock (_checkpointing)
        {
            if (!_isRecovered)
            {
                WalFiles.ReadLeft(_disk, _directory, Replay);
                WalFiles.Delete(_disk, _directory);
                _isRecovered = true;
            }
        }
    }

    /// <summary>Adds a range of a segment, all before which is durable. Returns null if the caller must flush the segment.</summary>
    /// <param name="name">The segment's path, relative to the data directory.</param>
    /// <param name="segment">Its file.</param>
    /// <param name="position">The start of the range.</param>
    /// <param name="sizeBytes">Its size.</param>
    /// <param name="lastFlushed">The <see cref="Timestamp"/> of the segment's previous flush.</param>
    public WalCommit? TryAdd(string name, ILogFile segment, long position, int sizeBytes, long lastFlushed)
    {
        bool isBusy = _time.GetElapsedTime(lastFlushed) < BusyInterval;
        // An entry that fills one half goes to the other.
        WalWriter? tried = null;
        for (int attempts = 0; attempts < 2; attempts++)
        {
            lock (_gate)
            {
                _flushCount += tried is null ? 1 : 0;
                if (_current is not { } half)
                {
                    StartIfBusy(segment, position);
                    return null;
                }
                if (half.Writer == tried || !Segments.TryAdd(name, isBusy, half.Index))
                {
                    return null;
                }
                tried = half.Writer!;
            }
            if (tried.TryAdd(name, segment, position, sizeBytes, _copiesMayBlock) is { } added)
            {
                return added;
            }
        }
        return null;
    }

    /// <summary>Starts flushing a covered segment. Returns false while another is being flushed. Does not block.</summary>
    public bool TryFlushInBackground(string name)
    {
        if (Interlocked.Exchange(ref _isFlushingSegment, true))
        {
            return false;
        }
        InBackground(() =>
        {
            try
            {
                Segments.FlushIfCovered(name);
            }
            catch (IOException)
            {
                // The log still has the entries. The segment's writer reports a failed flush, and the next checkpoint repairs it.
            }
            finally
            {
                Volatile.Write(ref _isFlushingSegment, false);
            }
        });
        return true;
    }

    /// <summary>Removes the entries of a file or directory, so that it can be truncated, replaced or deleted.</summary>
    /// <exception cref="FlushFailedException">The checkpoint failed.</exception>
    public void Uncover(string name, bool isDirectory = false)
    {
        try
        {
            if (Segments.Contains(name, isDirectory))
            {
                CheckpointWithout(name, isDirectory);
            }
            Segments.ThrowIfFailed(name);
        }
        catch (IOException failure)
        {
            throw new FlushFailedException(failure);
        }
    }

    /// <summary>Like <see cref="Uncover"/>, but at the usual pace of a checkpoint. For callers that hold up nothing else.</summary>
    public void UncoverSlowly(string name)
    {
        if (Segments.Contains(name, isDirectory: false))
        {
            CheckpointWhileCovered(name, isDirectory: false);
        }
    }

    /// <summary>Flushes the segments and deletes the files. If that fails, they stay for the next process.</summary>
    public void Dispose()
    {
        Interlocked.Increment(ref _waitingCount);
        Run(() =>
        {
            _isDisposed = true;
            try
            {
                Stop();
            }
            finally
            {
                Array.ForEach(_halves, half => half.File.Dispose());
                _timer.Dispose();
            }
        });
    }

    private void Replay(IReadOnlyList<WalFile> left)
    {
        (int applied, int skipped) = Segments.Replay(left);
        LogReplayed(_logger, _directory, applied);
        if (skipped > 0)
        {
            LogSkipped(_logger, _directory, skipped);
        }
        if (left.Any(file => file.IsDamaged))
        {
            LogDamaged(_logger, _directory);
        }
    }

    // Requires _gate.
    private void StartIfBusy(ILogFile segment, long position)
    {
        if (_flushCount == _options.WalFlushesMin && _options.WalBytes > 0)
        {
            _copiesMayBlock = !segment.TryReadCached([0], position);
            InBackground(Start);
        }
        else if (_time.GetElapsedTime(_countedSince) > Period)
        {
            RestartCount();
        }
    }

    private int RestartCount()
    {
        lock (_gate)
        {
            (int count, _flushCount, _countedSince) = (_flushCount, 0, _time.GetTimestamp());
            return count;
        }
    }

    private void Start()
    {
        int lengthBytes = Math.Min(_options.WalFirstBytes, _options.WalBytes);
        if (_halves.Length > 0 || !HasRoomFor(lengthBytes))
        {
            return;
        }
        _timer.Change(Period, Period);
        try
        {
            _halves = [.. WalFiles.Create(_disk, _directory, lengthBytes / 2).Select((file, index) => new WalHalf(index, file))];
        }
        catch (IOException)
        {
            Stop();
            throw;
        }
        Array.ForEach(_halves, Open);
    }

    // The last free space is left to the records.
    private bool HasRoomFor(long lengthBytes) => _disk.MeasureVolume(_directory).UsableBytes >= 4 * lengthBytes;

    private void EndPeriod()
    {
        if (RestartCount() < _options.WalFlushesMin / 10 || _halves.Length == 0)
        {
            Stop();
        }
        else
        {
            Checkpoint();
        }
    }

    private void CheckpointWithout(string name, bool isDirectory)
    {
        Interlocked.Increment(ref _waitingCount);
        try
        {
            CheckpointWhileCovered(name, isDirectory);
        }
        finally
        {
            Interlocked.Decrement(ref _waitingCount);
        }
    }

    private void CheckpointWhileCovered(string name, bool isDirectory)
    {
        lock (_checkpointing)
        {
            while (Segments.Contains(name, isDirectory))
            {
                Invariant.Holds(_halves.Length > 0);
                Checkpoint();
            }
        }
    }

    // Removes all entries that exist now. The other half is emptied first, so that it can take over.
    private void Checkpoint()
    {
        ReopenRetired();
        if (_current is { } half)
        {
            Retire(half);
        }
        ReopenRetired();
    }

    private void ReopenRetired()
    {
        WalHalf[] retired;
        lock (_gate)
        {
            retired = Array.FindAll(_halves, half => half.IsRetired);
        }
        foreach (WalHalf half in retired)
        {
            long wantedBytes = Math.Min(Segments.Count * BytesPerSegment, _options.WalBytes / 2);
            Empty(half);
            if (half.IsFull && wantedBytes > half.File.LengthBytes && HasRoomFor(wantedBytes))
            {
                half.File.GrowTo(wantedBytes, isInterrupted: () => Volatile.Read(ref _waitingCount) > 0);
            }
            Open(half);
        }
    }

    // Emptying comes first, so that nothing depends on the deletion. The timer retries that.
    private void Stop()
    {
        Array.ForEach(_halves, half => Retire(half));
        Array.ForEach(_halves, Empty);
        Array.ForEach(_halves, half => half.File.Dispose());
        _halves = [];
        if (_isRecovered)
        {
            WalFiles.Delete(_disk, _directory);
        }
        _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    private void Retire(WalHalf half, bool isFull = false)
    {
        lock (_gate)
        {
            (half.IsRetired, half.IsFull) = (true, half.IsFull || isFull);
            _current = _current == half ? Array.Find(_halves, other => !other.IsRetired) : _current;
        }
    }

    private void Empty(WalHalf retired)
    {
        retired.Writer?.Close();
        Segments.FlushAll(retired, FindHaste);
        retired.File.Reset();
        lock (_gate)
        {
            Segments.Clear(retired.Index);
        }
    }

    // A checkpoint takes its time, unless a caller waits for it or the other half is filling up.
    private DiskClass? FindHaste() =>
        Volatile.Read(ref _waitingCount) > 0 ? DiskClass.Live
        : _current?.Writer?.IsHalfFull != false ? DiskClass.Bulk
        : null;

    private void Open(WalHalf half)
    {
        lock (_gate)
        {
            half.Open(failure => OnWriterEnded(half, failure));
            _current ??= half;
        }
    }

    // After a failure, the timer retries, so a failing disk is not kept busy.
    private void OnWriterEnded(WalHalf half, IOException? failure)
    {
        Retire(half, isFull: failure is null);
        InBackground(failure is null ? ReopenRetired : () => LogFailed(_logger, failure, _directory));
    }

    private void InBackground(Action action)
    {
        try
        {
            _ = _threads.RunAsync(() => Run(action));
        }
        catch (ObjectDisposedException)
        {
            // The silo is stopping, and Dispose makes the last checkpoint.
        }
    }

    private void Run(Action action)
    {
        using DiskWork.Scope scope = DiskWork.As(DiskClass.Bulk);
        lock (_checkpointing)
        {
            try
            {
                if (!_isDisposed)
                {
                    action();
                }
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                LogFailed(_logger, failure, _directory);
            }
        }
    }

    [LoggerMessage(LogEvents.WalReplayed, LogLevel.Information, "{Directory}: replayed {Applied} writes from the write-ahead log.")]
    private static partial void LogReplayed(ILogger logger, string directory, int applied);

    [LoggerMessage(
        LogEvents.WalSkipped,
        LogLevel.Error,
        "{Directory}: {Skipped} writes of the write-ahead log are lost on this silo, because their segments were deleted or cut short "
            + "while it was down. Find what changed those files. Without another replica, restore the records from a backup."
    )]
    private static partial void LogSkipped(ILogger logger, string directory, int skipped);

    [LoggerMessage(
        LogEvents.WalDamaged,
        LogLevel.Error,
        "{Directory}: the write-ahead log is corrupt. After a power failure, the newest records may be missing. Check the disk."
    )]
    private static partial void LogDamaged(ILogger logger, string directory);

    [LoggerMessage(
        LogEvents.WalFailed,
        LogLevel.Warning,
        "{Directory}: the write-ahead log failed. Partitions flush their own segments until it works again. Check the disk."
    )]
    private static partial void LogFailed(ILogger logger, Exception exception, string directory);
}

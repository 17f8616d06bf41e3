using Microsoft.Extensions.Logging;
using StreamCoord.Log.Appending;
using StreamCoord.Log.Epochs;
using StreamCoord.Log.Keys;
using StreamCoord.Log.Maintenance;
using StreamCoord.Log.Scheduling;
using StreamCoord.Log.Segments;
using StreamCoord.Log.Storage;
using StreamCoord.Log.Tiering;
using StreamCoord.Log.WriteAhead;
using StreamCoord.Threads;

namespace StreamCoord.Log;

/// <summary>
/// Owns a log's directory and its lock. It opens and closes the files, truncates them after a disk failure, and publishes the offsets
/// after each change. The other parts reach the files only through it.
/// </summary>
/// <remarks>
/// <list type="table">
/// <item><term>Unrecovered</term><description>At first. The offsets are unknown. Any use opens the files.</description></item>
/// <item><term>Open</term><description><see cref="Current"/> has the segments. A truncation replaces it.</description></item>
/// <item><term>Closed</term><description>Idle, or an open has failed. The offsets stay. Any use opens the files.</description></item>
/// <item><term>Removed</term><description>Final. An open throws <see cref="ObjectDisposedException"/>.</description></item>
/// </list>
/// Methods that return a task are thread-safe and do not block. The others run on an I/O thread and require <see cref="Writer"/>, unless
/// they say otherwise. A failed write truncates the log to its previous end, and a failed flush to the last flushed offset. In both cases
/// appends then require a new leader epoch.
/// </remarks>
public sealed partial class LogFiles
{
    // Rescanning this much on the next open takes under a millisecond, so a snapshot is not worthwhile.
    private const long UnsnapshotBytesMax = 1024 * 1024;

    private readonly LogContext _context;
    private readonly LogSettings _settings;
    private readonly LogPositions _positions;
    private readonly LogTerm _term;
    private readonly LogHealth _health;
    private readonly LogTier _tier;
    private readonly Lazy<PartitionKeys> _keys;
    private readonly Func<bool> _hasQueuedAppends;

    // Null while the files are closed. Written under Writer; any thread may read it.
    private OpenLog? _open;

    // The time of the last access, used to close idle logs. Volatile; written by any thread.
    private long _lastUsedTimestamp;

    // The size when the files were last closed, or -1. Volatile; written under Writer.
    private long _closedSizeBytes = -1;

    // The producer ids at that time. Written under Writer.
    private volatile int _closedProducerCount;

    // A pending truncation that the next open must apply. Guarded by Writer.
    private Offset? _cutTo;

    // True if a failed change may have left names in the directory that are not durable. Guarded by Writer.
    private bool _areNamesInDoubt;

    // The value of Truncations. Raised under Writer, before the files change; any thread may read it.
    private volatile int _truncations;

    // The number of holds from HoldOpen. Raised under Writer and lowered on any thread, both atomically.
    private int _scans;

    // True once this process has opened the log. Written under Writer; any thread may read it.
    private volatile bool _recovered;

    // True after Remove; the log never opens again. Written under Writer.
    private bool _removed;

    // The value of RecoveryBytes. Volatile; written under Writer.
    private long _recoveryBytes;

    internal LogFiles(
        LogContext context,
        LogSettings settings,
        LogPositions positions,
        LogTerm term,
        LogHealth health,
        LogTier tier,
        Lazy<PartitionKeys> keys,
        Func<bool> hasQueuedAppends
    )
    {
        (_context, _settings, _positions, _term) = (context, settings, positions, term);
        (_health, _tier, _keys, _hasQueuedAppends) = (health, tier, keys, hasQueuedAppends);
        Activity = new LogActivity(settings.Key.TopicId, context.Traffic.Join(settings.Key.TopicId), context.Active);
        Demand = new LogDemand(context.Io.Scheduler, settings, positions, this);
        Flusher = new LogFlusher(context, settings, positions, this);
    }

    /// <summary>The size, without touching the disk. Null until this process has opened the log.</summary>
    public long? KnownSizeBytes => Current?.SizeBytes ?? (Volatile.Read(ref _closedSizeBytes) is >= 0 and var sizeBytes ? sizeBytes : null);

    /// <summary>The log's lock. Serializes opening, closing and every change. Held during disk I/O, so only I/O threads take it.</summary>
    internal OrderedLock Writer { get; } = new(LockRank.Log);

    /// <summary>The open log, or null. Does not reset the idle time. Any thread.</summary>
    internal OpenLog? Current => Volatile.Read(ref _open);

    /// <summary>True while the log holds open files.</summary>
    internal bool IsOpen => Current is not null;

    internal bool IsRecovered => _recovered;

    internal bool IsRemoved => Volatile.Read(ref _removed);

    internal bool IsInUse => IsOpen || !_term.Uncommitted.IsEmpty;

    internal TimeSpan IdleTime => _context.Time.GetElapsedTime(Volatile.Read(ref _lastUsedTimestamp));

    /// <summary>Includes those that the next open would load. Read without the lock, so it may be slightly out of date.</summary>
    internal int ProducerCount =>
        Current?.Producers.Producers.Count
        ?? (
            _context.Time.GetElapsedTime(Volatile.Read(ref _lastUsedTimestamp)).TotalMilliseconds < _context.Options.ProducerIdExpirationMs
                ? _closedProducerCount
                : 0
        );

    /// <summary>What the next recovery must read; 0 until this process has opened the log. Any thread.</summary>
    internal long RecoveryBytes => Volatile.Read(ref _recoveryBytes);

    /// <summary>How often the files were truncated. A file position identifies the same batch while this is unchanged.</summary>
    internal int Truncations => _truncations;

    /// <summary>
    /// The segments as maintenance last saw them, or null. Cleared under <see cref="Writer"/> when the log opens or its end moves.
    /// </summary>
    internal SegmentFacts[]? UnchangedSegments { get; set; }

    /// <summary>What the first recovery has found, until it is checked. Guarded by <see cref="Writer"/>.</summary>
    internal LoneEpoch? LoneEpoch { get; set; }

    internal LogActivity Activity { get; }

    internal LogDemand Demand { get; }

    internal LogFlusher Flusher { get; }

    /// <summary>
    /// Recovers the log files and returns their latest leader epoch (<see cref="LeaderEpoch.Unknown"/> for an empty log). Idempotent.
    /// </summary>
    public Task<LeaderEpoch> RecoverAsync() => _context.Io.Reads.RunAsync(Demand.Recovery, () =>
        {
            using (Writer.Enter())
            {
                EnsureOpen();
                return _term.LastEpoch;
            }
        });

    /// <summary>
    /// Makes everything durable and closes the files; appends that wait for a commit are refused. The log opens again when it is used
    /// again.
    /// </summary>
    public Task CloseAsync() => _context.Io.Appends.RunAsync(Demand.Prompt, () =>
        {
            using (Writer.Enter())
            {
                Close();
                RefuseUncommitted(
                    ErrorCode.NotLeaderOrFollower,
                    "The partition's log was closed on this node; the records may or may not be committed. Retry."
                );
            }
        });

    /// <summary>Closes the files of a log that was not used for a while; true when it is closed.</summary>
    internal Task<bool> CloseIfIdleAsync(TimeSpan idle) => _context.Io.Maintenance.RunAsync(() => CloseIfIdle(idle));

    /// <summary>Permanently deletes the log. It cannot be used afterwards.</summary>
    internal Task RemoveAsync() => _context.Io.Appends.RunAsync(DiskClaim.Bulk, Remove);

    /// <summary>Runs a read as bulk work, and keeps the log open meanwhile.</summary>
    internal Task<T> QueryAsync<T>(Func<OpenLog, T> query) =>
        _context.Io.Reads.RunAsync(DiskClaim.Bulk, () => KeepOpen(() => query(EnsureOpen())));

    /// <summary>True if a write of this size should take part in <see cref="WriteRounds"/>. Any thread.</summary>
    internal bool FitsRound(long sizeBytes) =>
        sizeBytes <= (_positions.CommitLimit == LogPositions.NoLimit ? WriteAheadDisk.AppendBytesMax : WriteRounds.ReplicatedWriteBytesMax)
        && Current is { SharesFlushes: true }
        && !Demand.IsSlow;

    /// <summary>Resets the idle time and returns the open log, or null. Any thread.</summary>
    internal OpenLog? UseIfOpen()
    {
        Volatile.Write(ref _lastUsedTimestamp, _context.Time.GetTimestamp());
        return Current;
    }

    /// <summary>Returns the log, opening it if necessary. Any I/O thread, with or without the lock.</summary>
    internal OpenLog EnsureOpen()
    {
        if (UseIfOpen() is { } open)
        {
            return open;
        }
        using (Writer.Enter())
        {
            if (_open is null)
            {
                using DiskWork.Scope scope = DiskWork.As(Demand.Recovery.Class);
                try
                {
                    return OpenAt(_cutTo);
                }
                catch (IOException failure)
                {
                    _health.OpenFailure = failure.Message;
                    throw;
                }
            }
            return _open;
        }
    }

    /// <summary>Runs a scan of many segments, which would skip them if the log were closed as idle meanwhile. Any I/O thread.</summary>
    internal T KeepOpen<T>(Func<T> scan)
    {
        using OpenHold hold = HoldOpen(closesAfterwards: false);
        return scan();
    }

    /// <summary>Keeps the log from being closed as idle until the result is disposed. Any I/O thread.</summary>
    internal OpenHold HoldOpen(bool closesAfterwards)
    {
        using (Writer.Enter())
        {
            Interlocked.Increment(ref _scans);
        }
        return new OpenHold(this, closesAfterwards);
    }

    /// <summary>Closes the files unless the log is in use. Never waits for the lock, so the caller may hold another log's.</summary>
    internal void CloseUnlessBusy() => Writer.RunIfFree(() => CloseIfIdle(TimeSpan.Zero));

    /// <summary>Runs an action under the lock and publishes the resulting offsets. Any I/O thread.</summary>
    internal void UnderLock(Action<OpenLog> action)
    {
        // Appends wait for the lock, so its holder must not wait for the steps of bulk work.
        using DiskWork.Scope scope = DiskWork.As(Demand.Prompt.Class);
        using (Writer.Enter())
        {
            OpenLog log = EnsureOpen();
            try
            {
                action(log);
            }
            catch (FlushFailedException exception) when (log == _open)
            {
                // The kernel reports a failed flush only once, so a later one would acknowledge the lost appends.
                TruncateAfter(exception, log.FlushedOffset);
                throw;
            }
            catch (IOException) when (log == _open)
            {
                _areNamesInDoubt = true;
                // Otherwise the log stays open, because a disk that has become read-only could not open it again.
                if (log.IsHalfChanged)
                {
                    Close();
                    EnsureOpen();
                }
                throw;
            }
            Publish(log);
        }
    }

    /// <summary>Like <see cref="UnderLock"/>, but returns false instead if that log has been closed or truncated since.</summary>
    internal bool TryUnderLock(OpenLog log, Action action)
    {
        using (Writer.Enter())
        {
            if (log != _open)
            {
                return false;
            }
            UnderLock(_ => action());
            return true;
        }
    }

    /// <summary>Runs a disk operation. If it fails, truncates the log to a known good offset and rethrows.</summary>
    internal void GuardDisk(Offset endBefore, Action action)
    {
        try
        {
            action();
            _health.WriteSucceeded();
        }
        catch (IOException exception)
        {
            TruncateAfter(exception, exception is FlushFailedException ? _open!.FlushedOffset : endBefore);
            throw;
        }
    }

    /// <summary>Publishes the log's offsets and acknowledges the committed appends.</summary>
    internal void Publish(OpenLog log)
    {
        CountRecoveryBytes(log.RecoveryBytes);
        Demand.NoteUnflushed(log.UnflushedBytes);
        bool isMoved = _positions.Show(log, _settings.Config.WaitsForFlush);
        Activity.Touch();
        SettleCommitted();
        _settings.Owner?.OnChanged();
        if (isMoved)
        {
            UnchangedSegments = null;
            _settings.Owner?.OnMoved();
        }
    }

    /// <summary>Acknowledges the appends below the high watermark. Any thread.</summary>
    internal void SettleCommitted() => _term.Uncommitted.Settle(_positions.SignaledHighWatermark, _positions.ReadableStart);

    /// <summary>
    /// Truncates the log to an offset, rounded down to a batch boundary; durable on return. Rejects the uncommitted appends that are
    /// removed.
    /// </summary>
    internal void Truncate(Offset end, ErrorCode error, string message)
    {
        _term.Suspend();
        end = _open!.SettleBeforeCut(end);
        Offset certainEnd = Offset.Min(end, _open.FlushedOffset);
        ReleaseFiles();
        Lower(end, error, message);
        // If the truncation fails too, the next open must retry it.
        _cutTo = end;
        try
        {
            OpenAt(end);
        }
        catch (FlushFailedException exception)
        {
            // The failed flush also covered earlier writes, so those may be lost as well.
            _cutTo = certainEnd;
            Lower(certainEnd, ErrorCode.KafkaStorageError, DiskErrors.Describe(exception));
            throw;
        }
        finally
        {
            if (_open is null)
            {
                // Nothing commits the remaining appends until the disk recovers.
                RefuseUncommitted(ErrorCode.KafkaStorageError, "The disk failed; the records may or may not be committed. Retry.");
            }
        }
    }

    /// <summary>Discards all records and restarts the log at an offset beyond its end. Durable on return.</summary>
    internal OpenLog ResetTo(Offset start, Offset readable, byte[]? producers)
    {
        OpenLog log = _open!;
        GuardDisk(log.FlushedOffset, log.SettleFlush);
        UnderLock(open => open.ResetTo(start, readable, producers));
        Segment[] segments = log.Segments;
        ReleaseFiles();
        foreach (Segment segment in segments.Where(segment => segment.BaseOffset < start))
        {
            SegmentFiles.DeleteRetired(_context, segment);
        }
        SegmentFiles.DeleteSnapshots(_context, _settings.Directory, above: Offset.None, except: start);
        return EnsureOpen();
    }

    /// <summary>Recovers the log from its files, after a change that has left them ahead of <see cref="Current"/>.</summary>
    internal void Reopen()
    {
        ReleaseFiles();
        EnsureOpen();
    }

    private OpenLog OpenAt(Offset? end)
    {
        ObjectDisposedException.ThrowIf(_removed, typeof(PartitionLog));
        _context.LimitOpenFiles();
        if (_areNamesInDoubt && _context.Disk.List(_settings.Directory).Count > 0)
        {
            _context.Disk.FlushDirectory(_settings.Directory);
        }
        _areNamesInDoubt = true;
        if (end is { } cutTo)
        {
            _truncations++;
            LogTruncation.Truncate(_context, _settings.Directory, cutTo, _settings.IsOnlyReplica);
        }
        Offset flushed = end is null ? _positions.Flushed : Offset.Zero;
        OpenLog log = LogRecovery.Open(_context, _settings.Directory, isFirst: end is null && !_recovered, () =>
            new OpenLog(_context, _settings, _positions, _tier, _keys, flushed)
        );
        (_cutTo, _areNamesInDoubt, _health.OpenFailure) = (null, false, null);
        if (end is not null)
        {
            // Truncation removed the entire batch that contained the offset.
            _positions.LowerTo(log.EndOffset);
            _health.ForgetDamageFrom(log.EndOffset);
        }
        else if (log.EndOffset < _positions.End)
        {
            // Appending in the same epoch would give two different batches the same epoch and offset.
            LogShrunk(_context.Logger, _settings.Label, log.EndOffset, _positions.End);
            _term.Suspend();
            _positions.LowerTo(log.EndOffset);
        }
        if (log.DamagedFrom is { } damaged)
        {
            _health.NoteDamage(damaged);
        }
        Adopt(log);
        return log;
    }

    private void Adopt(OpenLog log)
    {
        _term.Observe(log.Epochs.Latest);
        Volatile.Write(ref _open, log);
        UnchangedSegments = null;
        _context.Metrics.Opened();
        if (!_recovered)
        {
            _recovered = true;
            LoneEpoch = log.LoneEpoch;
            _positions.Recovered(log);
            if (_settings.Config.IndexesKeys)
            {
                _keys.Value.Indexer.RequestUpkeep();
            }
        }
        Publish(log);
    }

    private bool CloseIfIdle(TimeSpan idle)
    {
        using (Writer.Enter())
        {
            if (!IsOpen)
            {
                return true;
            }
            if (_hasQueuedAppends() || Volatile.Read(ref _scans) > 0 || !_term.Uncommitted.IsEmpty || IdleTime < idle)
            {
                return false;
            }
            Close();
            return true;
        }
    }

    /// <summary>Makes everything durable and closes the files.</summary>
    private void Close()
    {
        Flusher.Disarm();
        if (_open is not { } log)
        {
            return;
        }
        IOException? failure = null;
        try
        {
            log.Checkpoint(UnsnapshotBytesMax);
        }
        catch (IOException exception)
        {
            // The next open recovers the data after the last checkpoint. Acknowledged appends were flushed earlier.
            LogCloseFailed(_context.Logger, exception, _settings.Directory);
            failure = exception;
        }
        Publish(log);
        if (failure is null && log.Keys is { } index)
        {
            _keys.Value.Indexer.Close(index);
        }
        if (failure is FlushFailedException)
        {
            // Unflushed data may still be readable but never reach the disk. Truncate it so that it is not recovered as durable.
            _cutTo = log.FlushedOffset;
            _term.Suspend();
            Lower(log.FlushedOffset, ErrorCode.KafkaStorageError, DiskErrors.Describe(failure));
        }
        ReleaseFiles();
    }

    /// <summary>Permanently deletes the log. Takes the lock.</summary>
    private void Remove()
    {
        using (Writer.Enter())
        {
            _removed = true;
            Activity.Touch();
            Flusher.Disarm();
            _term.End(ErrorCode.NotLeaderOrFollower, "The partition's log was removed from this node.");
            ReleaseFiles();
            CountRecoveryBytes(0);
            _context.Disk.DeleteDirectory(_settings.Directory);
            _context.Disk.TryDeleteEmptyDirectory(Path.GetDirectoryName(_settings.Directory)!);
        }
        _positions.Wake();
    }

    private void ReleaseFiles()
    {
        if (_open is { } log)
        {
            Volatile.Write(ref _closedSizeBytes, log.SizeBytes);
            _closedProducerCount = log.Producers.Producers.Count;
            log.Release();
            Volatile.Write(ref _open, null);
            _context.Metrics.Closed();
        }
    }

    private void TruncateAfter(IOException exception, Offset certainEnd)
    {
        bool isFirstFailure = !_health.IsDiskFailing;
        _health.WriteFailed();
        _context.Metrics.DiskFailed();
        if (isFirstFailure)
        {
            LogDiskFailed(_context.Logger, _settings.Label, certainEnd, _open!.EndOffset, exception.Message);
        }
        try
        {
            Truncate(certainEnd, ErrorCode.KafkaStorageError, DiskErrors.Describe(exception));
        }
        finally
        {
            // Wake waiting readers: another replica may be able to serve them.
            _positions.Wake();
        }
    }

    private void Lower(Offset end, ErrorCode error, string message)
    {
        bool isMoved = _positions.LowerTo(end);
        _term.Uncommitted.RefuseFrom(end, error, message);
        _settings.Owner?.OnChanged();
        if (isMoved)
        {
            UnchangedSegments = null;
            _settings.Owner?.OnMoved();
        }
    }

    private void CountRecoveryBytes(long sizeBytes)
    {
        long addedBytes = sizeBytes - _recoveryBytes;
        if (addedBytes != 0)
        {
            Volatile.Write(ref _recoveryBytes, sizeBytes);
            _context.Recovery.Add(addedBytes);
        }
    }

    private void RefuseUncommitted(ErrorCode error, string message) => _term.Uncommitted.RefuseFrom(Offset.Zero, error, message);

    [LoggerMessage(
        LogEvents.DiskFailed,
        LogLevel.Error,
        "{Directory}: the disk failed. The log was truncated to offset {CertainEnd}; unacknowledged records up to offset {EndOffset} "
            + "were discarded. {Reason}"
    )]
    private static partial void LogDiskFailed(ILogger logger, string directory, Offset certainEnd, Offset endOffset, string reason);

    [LoggerMessage(
        LogEvents.Shrunk,
        LogLevel.Error,
        "{Directory}: offsets {From} up to {To} have disappeared from the log's files while the silo was running. "
            + "Check the disk, and that no other program changes the data directory."
    )]
    private static partial void LogShrunk(ILogger logger, string directory, Offset from, Offset to);

    [LoggerMessage(
        LogEvents.CloseFailed,
        LogLevel.Error,
        "{Directory}: the log was not closed cleanly and will be recovered when it is reopened."
    )]
    private static partial void LogCloseFailed(ILogger logger, Exception exception, string directory);

    /// <summary>See <see cref="HoldOpen"/>.</summary>
    internal readonly struct OpenHold(LogFiles files, bool closesAfterwards) : IDisposable
    {
        public void Dispose()
        {
            Interlocked.Decrement(ref files._scans);
            if (closesAfterwards)
            {
                files.CloseUnlessBusy();
            }
        }
    }
}

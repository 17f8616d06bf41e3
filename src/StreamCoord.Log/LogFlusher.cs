using StreamCoord.Log.Appending;
using StreamCoord.Log.Scheduling;
using StreamCoord.Threads;

namespace StreamCoord.Log;

/// <summary>
/// Runs the flushes that the log writer does not: <c>flush.ms</c> after a write, as soon as a reader waits for unflushed data, and
/// concurrently with large writes (ADR 0006).
/// </summary>
/// <remarks>
/// Thread-safe, except that <see cref="Arm"/> and <see cref="Disarm"/> require the log's lock. Uses no thread or active timer while
/// everything is flushed.
/// </remarks>
internal sealed class LogFlusher
{
    /// <summary>From this size on, a write takes long enough to be worth overlapping with the previous flush.</summary>
    public const int OverlapBytesMin = 512 * 1024;

    /// <summary>Where readers see only flushed records, a longer <c>flush.ms</c> would hide acknowledged ones.</summary>
    private const int HiddenMsMax = 1_000;

    private readonly LogContext _context;
    private readonly LogSettings _settings;
    private readonly LogPositions _positions;
    private readonly LogFiles _files;
    private readonly DirtyTimer _timer;

    // True between BeginWrite and EndWrite. Written under the log's lock, read by any thread.
    private volatile bool _isWriting;

    // 1 if a reader wants a flush. Cleared atomically by the thread that schedules it.
    private int _isWanted;

    // Held by a background flush while it waits for the log's lock, which is not fair. Taken before that lock.
    private readonly Lock _turnstile = new();

    // True while FlushInBackground is queued or running, so there is at most one. Guarded by the log's lock.
    private bool _isFlushing;

    // True if a flush was requested after the running one began. Guarded by the log's lock.
    private bool _isRequested;

    // When the oldest append that waits for the next background flush was queued, or null. Guarded by the log's lock.
    private long? _awaitedSince;

    // The end of the last append that was acknowledged without waiting for a flush. Written under the log's lock, read by any thread.
    private long _acknowledgedEnd;

    public LogFlusher(LogContext context, LogSettings settings, LogPositions positions, LogFiles files)
    {
        (_context, _settings, _positions, _files) = (context, settings, positions, files);
        _timer = new DirtyTimer(context.Time, Request);
    }

    /// <summary>Schedules a flush if the log has unflushed data.</summary>
    public void Arm(OpenLog log)
    {
        if (log.FlushedOffset < log.EndOffset)
        {
            _timer.Arm(_settings.Config.WaitsForFlush ? Math.Min(_settings.Config.FlushMs, HiddenMsMax) : _settings.Config.FlushMs);
        }
    }

    /// <summary>Cancels the scheduled flush when the log is closed or removed.</summary>
    public void Disarm() => _timer.Disarm();

    /// <summary>
    /// Starts flushing in the background, so that the writer can continue. Returns false if the writer must flush: the write was small, or
    /// the disk has fallen behind. Requires the log's lock.
    /// </summary>
    public bool TryOverlap(OpenLog log, long queuedTimestamp)
    {
        LogOptions options = _context.Options;
        if (
            log.UnflushedBytes < OverlapBytesMin
            || log.UnflushedBytes > Math.Min(2L * options.GroupBytesMax, options.QueuedBytesMax)
            || !TryStart()
        )
        {
            return false;
        }
        _awaitedSince ??= queuedTimestamp;
        return true;
    }

    /// <summary>
    /// Keeps the silo's unflushed bytes within their bound, after a write that needs no flush. Returns true if the writer must flush
    /// anyway, which slows its producers. Requires the log's lock.
    /// </summary>
    public bool LimitUnflushed()
    {
        // Other work would hold up a thread that bulk work must leave free. The log's next write is bulk work.
        bool mustFlush = _files.Demand.MustFlush && DiskWork.Current == DiskClass.Bulk;
        _ = !mustFlush && _files.Demand.ShouldFlush && TryStart();
        return mustFlush;
    }

    /// <summary>
    /// Lets a waiting background flush take the log's lock first. A busy writer would otherwise delay its acknowledgements.
    /// </summary>
    public void YieldToFlush() => _turnstile.EnterScope().Dispose();

    /// <summary>
    /// Marks the start of a group write, which may include a flush. Requires the log's lock, as does <see cref="EndWrite"/>.
    /// </summary>
    public void BeginWrite() => _isWriting = true;

    /// <summary>Marks the end of a group write, after its offsets are published.</summary>
    public void EndWrite()
    {
        _isWriting = false;
        Interlocked.MemoryBarrier();
        FlushIfWanted();
    }

    /// <summary>Flushes on the calling thread, unless the log was closed. Requires the log's lock.</summary>
    public void FlushHere()
    {
        if (_files.Current is { } log)
        {
            Finish(log, log.Flush);
        }
    }

    /// <summary>
    /// Signals that a reader is waiting at the flushed offset. Unflushed data, or else the next group, is flushed promptly instead of after
    /// <c>flush.ms</c>. If a group is being written, the writer handles the request.
    /// </summary>
    public void Want()
    {
        Interlocked.Exchange(ref _isWanted, 1);
        if (!_isWriting)
        {
            FlushIfWanted();
        }
    }

    /// <summary>Records that an append was acknowledged without a flush. Requires the log's lock.</summary>
    public void NoteAcknowledged(Offset end) => Volatile.Write(ref _acknowledgedEnd, Math.Max(_acknowledgedEnd, end.Value));

    /// <summary>See <see cref="Reading.LogReads.FlushAcknowledgedAsync"/>.</summary>
    public ValueTask FlushAcknowledgedAsync()
    {
        Offset end = Offset.Min(new Offset(Volatile.Read(ref _acknowledgedEnd)), _positions.End);
        // The high watermark is compared, because it is published after the flushed offset.
        return !_settings.Config.WaitsForFlush || _positions.HighWatermark >= end ? default : FlushToAsync(end);
    }

    /// <summary>Flushes the log, unless it is durable below an offset by then. A failure only leaves it unflushed.</summary>
    public async ValueTask FlushToAsync(Offset end)
    {
        await _context.Io.Appends.RunAsync(_files.Demand.Flush, () =>
        {
            using (_files.Writer.Enter())
            {
                if (_positions.Flushed < end)
                {
                    FlushHere();
                }
            }
        });
    }

    // A reader sets _isWanted before reading _isWriting, and the writer clears _isWriting before reading _isWanted, so at least one of them
    // sees the other.
    private void FlushIfWanted()
    {
        if (
            Volatile.Read(ref _isWanted) == 1
            && _settings.Config.WaitsForFlush
            && _positions.Flushed < _positions.End
            && Interlocked.Exchange(ref _isWanted, 0) == 1
        )
        {
            Request();
        }
    }

    /// <summary>Queues a flush on an I/O thread.</summary>
    private void Request()
    {
        try
        {
            _ = _context.Io.Appends.RunAsync(_files.Demand.Flush, Flush);
        }
        catch (ObjectDisposedException)
        {
            // The silo is stopping, and closing the log flushes it.
        }
    }

    private void Flush()
    {
        using (_files.Writer.Enter())
        {
            // A waiting reader must not stall a writer that overlaps its flushes, and a large flush must not keep the lock.
            bool prefersBackground = _isFlushing || _files.Demand.Flush.Class == DiskClass.Bulk || !_settings.Config.WaitsForFlush;
            if (_files.Current is { } log && !(prefersBackground && TryStart()))
            {
                Finish(log, log.Flush);
            }
        }
    }

    // Returns false if the silo is stopping.
    private bool TryStart()
    {
        try
        {
            _ = _isFlushing ? Task.CompletedTask : _context.Io.Flushes.RunAsync(_files.Demand.Flush, FlushInBackground);
            return _isFlushing = _isRequested = true;
        }
        catch (ObjectDisposedException)
        {
            return false;
        }
    }

    private void FlushInBackground()
    {
        BackgroundFlush? flush;
        long? awaitedSince;
        using (EnterBeforeWriter())
        {
            flush = _files.Current?.TryBeginFlush();
            (awaitedSince, _awaitedSince, _isRequested) = (_awaitedSince, null, false);
        }
        long started = _context.Time.GetTimestamp();
        if (flush is not null)
        {
            _files.Demand.NoteBackgroundFlush(isRunning: true);
            flush.Run();
            _files.Demand.NoteBackgroundFlush(isRunning: false);
            _context.Metrics.Flushed(_context.Time.GetElapsedTime(started));
        }
        if (awaitedSince is { } queued)
        {
            _context.Metrics.Written(_context.Time.GetElapsedTime(queued));
        }
        var answered = new AnsweredAppends();
        using (answered.Collect())
        using (EnterBeforeWriter())
        {
            _isFlushing = false;
            // Truncating or closing a log settles its flush.
            if (_files.Current is { } log && _positions.Flushed < log.EndOffset)
            {
                // Queue again rather than loop, so that busy logs take turns.
                Finish(log, !_isRequested || TryStart() ? log.SettleFlush : log.Flush);
            }
        }
        answered.ResumeHere();
    }

    private OrderedLock.Scope EnterBeforeWriter()
    {
        lock (_turnstile)
        {
            return _files.Writer.Enter();
        }
    }

    private void Finish(OpenLog log, Action finish)
    {
        _files.Demand.NoteFlush(isRunning: true);
        try
        {
            _files.GuardDisk(log.FlushedOffset, finish);
            _files.Publish(log);
            Arm(log);
        }
        catch (IOException)
        {
            // GuardDisk has reported the failure, and rejected the appends that waited.
        }
        finally
        {
            _files.Demand.NoteFlush(isRunning: false);
        }
    }
}

using StreamCoord.Log.Storage;

namespace StreamCoord.Log.Appending;

/// <summary>
/// Group commit: combines appends from many callers into one write and one flush. The next group accumulates while the current one is
/// written. At most one group per partition is in flight, so queue order is log order.
/// </summary>
/// <remarks>
/// Owns the bounded queue. Thread-safe. <c>write</c> runs with one group at a time, on an append thread or a thread borrowed in its place.
/// It is responsible for completing its appends, and returns whether it flushed. Holds no thread while the queue is empty or
/// <c>gate</c> is closed.
/// </remarks>
internal sealed class AppendQueue(
    IoThreadPool threads,
    TimeProvider time,
    int groupBytesMax,
    int queuedBytesMax,
    Func<IReadOnlyList<PendingAppend>, bool> write,
    AppendGate? gate = null
) : IRoundWork
{
    // The operating system takes at most 1,024 buffers in one gathered write (IOV_MAX).
    private const int GroupRequestsMax = 1_000;

    // A caller whose append just completed usually sends the next one within this time, or much later.
    private static readonly TimeSpan GatherMax = TimeSpan.FromMicroseconds(500);

    // Bounds the wait if the clock does not advance. Normally GatherMax elapses long before.
    private const int YieldsMax = 10_000;

    // Guards _queue, _queuedBytes, _running and _deferred. Never held during disk I/O.
    private readonly Lock _gate = new();

    // The appends that are not yet in a group, in log order.
    private readonly Queue<PendingAppend> _queue = [];

    // The group being written, or waiting at the gate. Used only while running.
    private readonly List<PendingAppend> _group = [];

    // The total size of _queue. Exceeds queuedBytesMax only for a single oversized append.
    private long _queuedBytes;

    // The number of appends in flight when the last group was flushed, or 0 if it was not. Used only while running.
    private int _expectedCount;

    // The duration of the last group's write and flush. Used only while running.
    private TimeSpan _lastWrite;

    // True if Write found the gate closed, and left the group to Run. Used only while running.
    private bool _isHeldBack;

    // True while the queue is posted, deferred, parked or running, so it never runs twice at once. Always true if _queue is not empty.
    private bool _running;

    // The Run that the last append left to its own thread, or null.
    private IoThreadPool.DeferredWork? _deferred;

    /// <summary>Writes small groups in rounds with other logs. If null, every group has a thread of its own.</summary>
    public GroupWriter? Shared { get; init; }

    /// <summary>True while an append is queued or being written.</summary>
    public bool IsBusy
    {
        get
        {
            lock (_gate)
            {
                return _running;
            }
        }
    }

    /// <summary>Queues an append. Returns false if the queue is full.</summary>
    public bool TryEnqueue(PendingAppend append)
    {
        append.QueuedTimestamp = time.GetTimestamp();
        IoThreadPool.DeferredWork? earlier;
        bool needsThread;
        lock (_gate)
        {
            if (_queuedBytes > 0 && _queuedBytes + append.SizeBytes > queuedBytesMax)
            {
                return false;
            }
            _queue.Enqueue(append);
            _queuedBytes += append.SizeBytes;
            (earlier, _deferred) = (_deferred, _running || FindRounds() is not null ? null : threads.TryDefer(this));
            (needsThread, _running) = (!_running && _deferred is null, true);
        }
        // This append must not wait for the thread of an earlier one, which may be busy with other requests.
        earlier?.PostNow();
        ObjectDisposedException.ThrowIf(needsThread && !TryPost(), threads);
        return true;
    }

    public void Run()
    {
        do
        {
            if (_group.Count == 0)
            {
                AwaitReturningCallers();
                TakeGroup();
            }
            if (TryPark())
            {
                return;
            }
            WriteGroup();
            if (!EndGroup())
            {
                return;
            }
        } while ((!threads.IsContended && FindRounds() is null) || !TryPost());
    }

    public bool Write()
    {
        TakeGroup();
        _isHeldBack = gate is { IsClosed: true };
        return _isHeldBack || Shared!.WriteShared(_group);
    }

    public void Flush()
    {
        if (_isHeldBack)
        {
            ContinueUnless(threads.TryPost(this));
            return;
        }
        Shared!.FlushShared();
        _expectedCount = 0;
        ContinueUnless(!EndGroup() || TryPost());
    }

    // While the threads stop, they take no new work, so this one writes what is left.
    private void ContinueUnless(bool isDone)
    {
        if (!isDone)
        {
            Run();
        }
    }

    // The rounds in which the next group should be written, or null if it should have a thread of its own.
    private WriteRounds? FindRounds() => Shared?.RoundsFor(Volatile.Read(ref _queuedBytes)) is { IsNeeded: true } rounds ? rounds : null;

    private bool TryPost() => FindRounds()?.TryPost(this) ?? threads.TryPost(this);

    // Call it after the group is complete, so that the group has no append from after the gate closed.
    private bool TryPark() => gate is not null && gate.TryPark(() => threads.Post(this));

    private void WriteGroup()
    {
        long started = time.GetTimestamp();
        bool flushed = write(_group);
        _lastWrite = time.GetElapsedTime(started);
        _expectedCount = flushed ? _group.Count + QueuedCount() : 0;
    }

    // Resumes the group's callers. Returns true if more appends are queued.
    private bool EndGroup()
    {
        List<PendingAppend> answered = _group.FindAll(append => append.IsAnswered && !append.Reply.IsCompleted);
        _group.Clear();
        bool hasMore;
        lock (_gate)
        {
            hasMore = _running = _queue.Count > 0;
        }
        // With nothing else to write to this log, this thread sends the responses itself instead of waking another.
        if (!hasMore)
        {
            Resume(answered);
        }
        else if (answered.Count > 0)
        {
            ThreadPool.UnsafeQueueUserWorkItem(Resume, answered, preferLocal: false);
        }
        return hasMore;
    }

    // Last first: a connection waits for its oldest append, then finds all its responses ready and sends them together.
    private static void Resume(List<PendingAppend> answered)
    {
        for (int i = answered.Count - 1; i >= 0; i--)
        {
            answered[i].Execute();
        }
    }

    // The callers of the last group resume one by one. Without a short wait, the first would get a flush to itself and the rest would wait
    // for the next. The wait is at most half the last flush time, and is skipped for a single caller or an unflushed group.
    private void AwaitReturningCallers()
    {
        if (_expectedCount < 2)
        {
            return;
        }
        long started = time.GetTimestamp();
        TimeSpan patience = _lastWrite / 2 < GatherMax ? _lastWrite / 2 : GatherMax;
        for (int i = 0; i < YieldsMax && QueuedCount() < _expectedCount && time.GetElapsedTime(started) < patience; i++)
        {
            Thread.Yield();
        }
    }

    private int QueuedCount()
    {
        lock (_gate)
        {
            return _queue.Count;
        }
    }

    private void TakeGroup()
    {
        lock (_gate)
        {
            long groupBytes = 0;
            while (
                _queue.TryPeek(out PendingAppend? next)
                && _group.Count < GroupRequestsMax
                // Continuous small writes keep an overlapped flush busier than a few large ones.
                && groupBytes < LogFlusher.OverlapBytesMin
                && (_group.Count == 0 || groupBytes + next.SizeBytes <= groupBytesMax)
            )
            {
                _group.Add(_queue.Dequeue());
                groupBytes += next.SizeBytes;
            }
            _queuedBytes -= groupBytes;
        }
    }
}

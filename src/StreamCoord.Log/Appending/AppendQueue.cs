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
) : IIoWork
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

    // The group being written, or waiting at the gate. Used only by Run.
    private readonly List<PendingAppend> _group = [];

    // The total size of _queue. Exceeds queuedBytesMax only for a single oversized append.
    private long _queuedBytes;

    // The number of appends in flight when the last group was flushed, or 0 if it was not. Used only by Run.
    private int _expectedCount;

    // The duration of the last group's write and flush. Used only by Run.
    private TimeSpan _lastWrite;

    // True while Run is posted, deferred, parked or executing, so it never runs twice at once. Always true if _queue is not empty.
    private bool _running;

    // The Run that the last append left to its own thread, or null.
    private IoThreadPool.DeferredWork? _deferred;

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
            (earlier, _deferred) = (_deferred, _running ? null : threads.TryDefer(this));
            (needsThread, _running) = (!_running && _deferred is null, true);
        }
        // This append must not wait for the thread of an earlier one, which may be busy with other requests.
        earlier?.PostNow();
        if (needsThread)
        {
            threads.Post(this);
        }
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
            // Checked after the group is complete, so that it has no append from after the gate closed.
            if (gate is not null && gate.TryPark(() => threads.Post(this)))
            {
                return;
            }
            List<PendingAppend> answered = WriteGroup();
            bool isIdle;
            lock (_gate)
            {
                _running = _queue.Count > 0;
                isIdle = !_running;
            }
            // With nothing else to write to this log, this thread sends the responses itself instead of waking another.
            if (isIdle)
            {
                Resume(answered);
            }
            else if (answered.Count > 0)
            {
                ThreadPool.UnsafeQueueUserWorkItem(Resume, answered, preferLocal: false);
            }
            if (isIdle)
            {
                return;
            }
        } while (!threads.IsContended);
        threads.Post(this);
    }

    // Returns the appends whose callers must still be resumed.
    private List<PendingAppend> WriteGroup()
    {
        long started = time.GetTimestamp();
        bool flushed = write(_group);
        _lastWrite = time.GetElapsedTime(started);
        _expectedCount = flushed ? _group.Count + QueuedCount() : 0;
        List<PendingAppend> answered = _group.FindAll(append => append.IsAnswered && !append.Reply.IsCompleted);
        _group.Clear();
        return answered;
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

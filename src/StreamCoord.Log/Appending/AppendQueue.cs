using StreamCoord.Log.Scheduling;
using StreamCoord.Log.Storage;
using StreamCoord.Partitions;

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
    IoThreads threads,
    TimeProvider time,
    int groupBytesMax,
    int queuedBytesMax,
    Func<List<PendingAppend>, bool> write,
    AppendGate? gate = null
) : IRoundWork
{
    // The operating system takes at most 1,024 buffers in one gathered write (IOV_MAX).
    private const int GroupRequestsMax = 1_000;

    // Guards _queue, _queuedBytes, _needsFlush, _running, _returning and _deferred. Never held during disk I/O.
    private readonly Lock _gate = new();

    // The appends that are not yet in a group, in log order.
    private readonly Queue<PendingAppend> _queue = [];

    // The group being written, or waiting at the gate. Used only while running.
    private readonly List<PendingAppend> _group = [];

    // The total size of _queue. Exceeds queuedBytesMax only for a single oversized append.
    private long _queuedBytes;

    // What the next group waits for, if it has a thread of its own.
    private readonly ReturningCallers _returning = new(time);

    // The appends that Flush answered and Complete resumes. Used only while running.
    private AnsweredAppends? _flushed;

    // The size of the last group, which predicts that of the next. Written under _gate, and only while running.
    private long _lastGroupBytes;

    // True if the newest append needs a flush. Otherwise, an idle thread is faster than a round.
    private bool _needsFlush;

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

    public DiskClaim Claim => Shared?.ClaimFor(Volatile.Read(ref _queuedBytes), _needsFlush) ?? DiskClaim.Live;

    public bool IsUrgent => false;

    public long WrittenBytes => _lastGroupBytes;

    /// <summary>Queues an append. Returns false if the queue is full.</summary>
    public bool TryEnqueue(PendingAppend append)
    {
        append.QueuedTimestamp = time.GetTimestamp();
        IoThreadPool.DeferredWork? earlier = null;
        WriteRounds? rounds;
        bool needsThread;
        lock (_gate)
        {
            if (_queuedBytes > 0 && _queuedBytes + append.SizeBytes > queuedBytesMax)
            {
                return false;
            }
            _queue.Enqueue(append);
            _queuedBytes += append.SizeBytes;
            _needsFlush = append.Acks == RequiredAcks.All;
            rounds = FindRounds();
            // If this thread will write the group, and the group was waiting for this append, no other thread is needed.
            if (_deferred is not { IsForThisThread: true } || !_running || !WaitsFor(_queue.Count - 1))
            {
                (earlier, _deferred) = (_deferred, _running || rounds is not null ? null : threads.TryDefer(this));
            }
            (needsThread, _running) = (!_running && _deferred is null, true);
        }
        // This append must not wait for the thread of an earlier one, which may be busy with other requests.
        earlier?.PostNow();
        rounds?.NoteAppend();
        ObjectDisposedException.ThrowIf(needsThread && !TryPost(rounds), threads);
        return true;
    }

    public bool ExpectsMore()
    {
        lock (_gate)
        {
            return WaitsFor(_queue.Count);
        }
    }

    public void Run()
    {
        WriteRounds? rounds;
        do
        {
            if (_group.Count == 0)
            {
                while (ExpectsMore())
                {
                    threads.Yield();
                }
                TakeGroup();
            }
            if (TryPark())
            {
                return;
            }
            AnsweredAppends answered = WriteGroup();
            // This thread sends the responses itself if the next group is empty or waits for them. A pool thread would spin afterwards.
            if (!EndGroup(out rounds) || (ExpectsMore() && TryPost(rounds)))
            {
                answered.ResumeHere();
                return;
            }
            answered.ResumeOnPool();
        } while ((!threads.IsContended && rounds is null && Claim.Class == DiskWork.Current) || !TryPost(rounds));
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
            return;
        }
        _flushed = new AnsweredAppends();
        using (_flushed.Collect())
        {
            Shared!.FlushShared();
        }
    }

    public void Complete()
    {
        (AnsweredAppends? answered, _flushed) = (_flushed, null);
        bool isDone = _isHeldBack ? threads.TryPost(this) : !EndGroup(out WriteRounds? rounds) || TryPost(rounds);
        answered?.ResumeHere();
        // While the threads stop, they take no new work, so this one writes what is left.
        if (!isDone)
        {
            Run();
        }
    }

    // The rounds in which the next group should be written, or null if it should have a thread of its own. Requires _gate.
    private WriteRounds? FindRounds() =>
        _needsFlush || !threads.HasIdleThread ? Shared?.RoundsFor(Math.Max(_queuedBytes, _lastGroupBytes)) : null;

    private bool TryPost(WriteRounds? rounds) => rounds?.TryPost(this) ?? threads.TryPost(this);

    // Call it after the group is complete, so that the group has no append from after the gate closed.
    private bool TryPark() => gate is not null && gate.TryPark(() => threads.Post(this));

    private AnsweredAppends WriteGroup()
    {
        var answered = new AnsweredAppends();
        long started = time.GetTimestamp();
        using (answered.Collect())
        {
            if (write(_group))
            {
                lock (_gate)
                {
                    _returning.Expect(_group.Count + _queue.Count, time.GetElapsedTime(started));
                }
            }
        }
        return answered;
    }

    // Returns true if more appends are queued. Otherwise, another thread may run the queue from now on.
    private bool EndGroup(out WriteRounds? next)
    {
        _group.Clear();
        lock (_gate)
        {
            _running = _queue.Count > 0;
            next = _running ? FindRounds() : null;
            return _running;
        }
    }

    // Whether the next group waits for more than this many appends. A full one does not. Requires _gate.
    private bool WaitsFor(int queuedCount) => _queuedBytes < LogFlusher.OverlapBytesMin && _returning.ShouldWait(queuedCount);

    private void TakeGroup()
    {
        lock (_gate)
        {
            _returning.Expect(count: 0, TimeSpan.Zero);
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
            (_queuedBytes, _lastGroupBytes) = (_queuedBytes - groupBytes, groupBytes);
        }
    }
}

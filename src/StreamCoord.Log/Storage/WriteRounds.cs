namespace StreamCoord.Log.Storage;

/// <summary>
/// A small write and its flush. Either <see cref="IIoWork.Run"/> does both, or <see cref="Write"/> is followed by <see cref="Flush"/>,
/// possibly on another thread. No lock is held in between.
/// </summary>
internal interface IRoundWork : IIoWork
{
    /// <summary>Writes without flushing. Returns true if <see cref="Flush"/> will only wait for the shared flush.</summary>
    bool Write();

    /// <summary>Makes the write durable and reports its result.</summary>
    void Flush();
}

/// <summary>
/// Lets one thread write to many logs and then wait once for the flush that they share (ADR 0029). With a thread for each log, only as many
/// logs as there are threads could share a flush, and each would cost two thread switches. Thread-safe.
/// </summary>
/// <remarks>One round at a time takes work. The next can start on another thread while it waits for its flush.</remarks>
internal sealed class WriteRounds(IoThreadPool threads) : IIoWork
{
    /// <summary>Larger writes are faster on threads of their own, where they overlap each other's flushes.</summary>
    public const int WriteBytesMax = 8 * 1024;

    /// <summary>Bounds how long the first write of a round waits for the others.</summary>
    public const int WritesMax = 64;

    // The work that no round has taken. Its monitor guards the queue and _isTaking.
    private readonly Queue<IRoundWork> _waiting = new();

    // True while a round is posted or takes work. Always true if _waiting is not empty.
    private bool _isTaking;

    // The rounds that are posted or running. Updated atomically.
    private int _roundCount;

    /// <summary>True while a round is in progress or no thread is idle. Otherwise, a log is faster with a thread of its own.</summary>
    public bool IsNeeded => Volatile.Read(ref _roundCount) > 0 || !threads.HasIdleThread;

    /// <summary>Adds work to the next round; false once the threads are stopped.</summary>
    public bool TryPost(IRoundWork work)
    {
        lock (_waiting)
        {
            _isTaking = _isTaking || TryStart();
            if (_isTaking)
            {
                _waiting.Enqueue(work);
            }
            return _isTaking;
        }
    }

    /// <summary>Runs a round.</summary>
    public void Run()
    {
        List<IRoundWork> written = [];
        while (Take(written) is { } work)
        {
            // A log that needs a flush of its own must not delay the others.
            if (work.Write() || !threads.TryPost(new OwnFlush(work)))
            {
                written.Add(work);
            }
        }
        written.ForEach(work => work.Flush());
        Interlocked.Decrement(ref _roundCount);
    }

    private IRoundWork? Take(List<IRoundWork> written)
    {
        lock (_waiting)
        {
            if (_waiting.Count == 0)
            {
                _isTaking = false;
                return null;
            }
            // While the threads stop, this round takes all that is left.
            return written.Count >= WritesMax && TryStart() ? null : _waiting.Dequeue();
        }
    }

    // Requires the lock, which keeps the new round from ending before it is counted.
    private bool TryStart()
    {
        bool isPosted = threads.TryPost(this);
        if (isPosted)
        {
            Interlocked.Increment(ref _roundCount);
        }
        return isPosted;
    }

    private sealed class OwnFlush(IRoundWork work) : IIoWork
    {
        public void Run() => work.Flush();
    }
}

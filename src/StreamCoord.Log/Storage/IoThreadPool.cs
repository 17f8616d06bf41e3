using StreamCoord.Log.Scheduling;
using StreamCoord.Threads;

namespace StreamCoord.Log.Storage;

/// <summary>A <see cref="WorkQueue"/> with dedicated threads. Thread-safe.</summary>
/// <remarks>
/// Idle threads sleep immediately, because spinning would cost more than it saves. The thread that slept last is woken first, because its
/// caches are warm.
/// </remarks>
internal sealed class IoThreadPool : IoThreads
{
    // The pending work. Its monitor guards the queue, _idle and _isClosed.
    private readonly WorkQueue _queue;

    // The signals of the sleeping threads. Popping one reserves its thread. Set it outside the lock, which the thread needs next.
    private readonly Stack<AutoResetEvent> _idle = new();
    private readonly Thread[] _threads;

    // Set by Dispose. New work is rejected, and the threads exit once the queue is empty.
    private bool _isClosed;

    public IoThreadPool(string name, int threadCount)
    {
        _queue = new WorkQueue(threadCount);
        _threads = new Thread[threadCount];
        for (int i = 0; i < threadCount; i++)
        {
            _threads[i] = new Thread(Work, maxStackSize: 256 * 1024) { Name = $"{name}-{i}", IsBackground = true };
            _threads[i].Start();
        }
    }

    /// <summary>True if all its work is bulk work, whatever that claims.</summary>
    public bool IsBulk { get; init; }

    public override int ThreadCount => _threads.Length;

    public override bool IsContended
    {
        get
        {
            lock (_queue)
            {
                return _queue.Count > 0;
            }
        }
    }

    public override bool HasIdleThread
    {
        get
        {
            lock (_queue)
            {
                return _idle.Count > 0;
            }
        }
    }

    private static TimeSpan Now => TimeProvider.System.GetElapsedTime(0);

    public override bool TryPost(IIoWork work)
    {
        AutoResetEvent? idle = null;
        lock (_queue)
        {
            if (_isClosed)
            {
                return false;
            }
            _queue.Add(work, IsBulk ? DiskClaim.Bulk : work.Claim, Now);
            _ = _queue.HasRunnable && _idle.TryPop(out idle);
        }
        idle?.Set();
        return true;
    }

    public override DeferredWork? TryDefer(IIoWork work)
    {
        if (!SpareThreads.IsOffered || work.Claim.Class == DiskClass.Bulk)
        {
            return null;
        }
        lock (_queue)
        {
            if (!_idle.TryPeek(out AutoResetEvent? idle))
            {
                return null;
            }
            var deferred = new DeferredWork(this, work, idle);
            if (!SpareThreads.TryBorrow(deferred))
            {
                return null;
            }
            _idle.Pop();
            return deferred;
        }
    }

    public override void Dispose()
    {
        lock (_queue)
        {
            _isClosed = true;
            while (_idle.TryPop(out AutoResetEvent? idle))
            {
                idle.Set();
            }
        }
        foreach (Thread thread in _threads)
        {
            thread.Join();
        }
    }

    private void Work()
    {
        using var signal = new AutoResetEvent(initialState: false);
        for (QueuedWork? taken = Take(signal, ended: null); taken is { } next; taken = Take(signal, next))
        {
            Run(next.Work, next.Class, Now - next.QueuedAt);
        }
    }

    private void Run(IIoWork work, DiskClass kind, TimeSpan waited)
    {
        Started?.Invoke(kind, waited);
        using DiskWork.Scope scope = DiskWork.As(kind);
        try
        {
            work.Run();
        }
        catch (Exception failure) when (Failed is { } report)
        {
            report(failure);
        }
    }

    // Ends the reservation of a sleeping thread. It takes the given work even after Dispose, because that work was accepted before.
    private void Release(AutoResetEvent reserved, IIoWork? work)
    {
        lock (_queue)
        {
            if (work is not null)
            {
                _queue.Add(work, work.Claim, Now);
            }
            if (!_queue.HasRunnable && !_isClosed)
            {
                _idle.Push(reserved);
                return;
            }
        }
        reserved.Set();
    }

    private QueuedWork? Take(AutoResetEvent signal, QueuedWork? ended)
    {
        do
        {
            lock (_queue)
            {
                if (ended is { } last)
                {
                    _queue.End(last);
                    ended = null;
                }
                // Bulk work that is left after Dispose waits for a thread that is still running.
                QueuedWork? work = _queue.TryTake();
                if (work is not null || _isClosed)
                {
                    return work;
                }
                _idle.Push(signal);
            }
        } while (signal.WaitOne());
        return null;
    }

    /// <summary>
    /// Work that waits for a borrowed thread, and runs exactly once. A thread of the pool stays asleep meanwhile, so the pool's size still
    /// limits concurrency and <see cref="Dispose"/> waits for the work. Thread-safe.
    /// </summary>
    internal sealed class DeferredWork(IoThreadPool pool, IIoWork work, AutoResetEvent reserved) : IBorrower
    {
        // Set atomically by the first of PostNow and RunHere.
        private bool _isTaken;

        private readonly int _threadId = Environment.CurrentManagedThreadId;

        /// <summary>True on the thread that the work waits for.</summary>
        public bool IsForThisThread => _threadId == Environment.CurrentManagedThreadId;

        public bool ExpectsMore() => !Volatile.Read(ref _isTaken) && work.ExpectsMore();

        /// <summary>Passes the work to the pool, unless it has started.</summary>
        public void PostNow()
        {
            if (!Interlocked.Exchange(ref _isTaken, true))
            {
                pool.Release(reserved, work);
            }
        }

        /// <summary>Runs the work on the calling thread, unless the pool has it or it has grown into bulk work.</summary>
        public void RunHere()
        {
            DiskClass kind = work.Claim.Class;
            if (kind == DiskClass.Bulk)
            {
                PostNow();
            }
            else if (!Interlocked.Exchange(ref _isTaken, true))
            {
                pool.Run(work, kind, TimeSpan.Zero);
                pool.Release(reserved, work: null);
            }
        }
    }
}

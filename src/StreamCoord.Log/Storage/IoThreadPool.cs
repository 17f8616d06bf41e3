using StreamCoord.Threads;

namespace StreamCoord.Log.Storage;

/// <summary>A work item for an I/O thread, which may block.</summary>
internal interface IIoWork
{
    /// <summary>Runs the work. Must not throw: report failures to the requester instead.</summary>
    void Run();

    /// <summary>True while <see cref="Run"/> would first wait for more appends. Any thread.</summary>
    bool ExpectsMore() => false;
}

/// <summary>A FIFO work queue with dedicated threads. Thread-safe.</summary>
/// <remarks>
/// Idle threads sleep immediately, because spinning would cost more than it saves. The thread that slept last is woken first, because its
/// caches are warm.
/// </remarks>
internal sealed class IoThreadPool : IDisposable
{
    // The pending work. Its monitor guards the queue, _idle and _isClosed.
    private readonly Queue<IIoWork> _queue = new();

    // The signals of the sleeping threads. Popping one reserves its thread. Set it outside the lock, which the thread needs next.
    private readonly Stack<AutoResetEvent> _idle = new();
    private readonly Thread[] _threads;

    // Set by Dispose. New work is rejected, and the threads exit once the queue is empty.
    private bool _isClosed;

    public IoThreadPool(string name, int threadCount)
    {
        _threads = new Thread[threadCount];
        for (int i = 0; i < threadCount; i++)
        {
            _threads[i] = new Thread(Work, maxStackSize: 256 * 1024) { Name = $"{name}-{i}", IsBackground = true };
            _threads[i].Start();
        }
    }

    /// <summary>Receives an exception that posted work did not handle. If null, it ends the process. Set before the first work.</summary>
    public Action<Exception>? Failed { get; set; }

    public int ThreadCount => _threads.Length;

    /// <summary>True if work is waiting for a thread. A long-running work item should then yield.</summary>
    public bool IsContended
    {
        get
        {
            lock (_queue)
            {
                return _queue.Count > 0;
            }
        }
    }

    /// <summary>True if new work would start at once.</summary>
    public bool HasIdleThread
    {
        get
        {
            lock (_queue)
            {
                return _idle.Count > 0;
            }
        }
    }

    /// <summary>Queues work; <see cref="ObjectDisposedException"/> after <see cref="Dispose"/>.</summary>
    public void Post(IIoWork work) => ObjectDisposedException.ThrowIf(!TryPost(work), this);

    /// <summary>Queues work; false after <see cref="Dispose"/>.</summary>
    public bool TryPost(IIoWork work)
    {
        AutoResetEvent? idle;
        lock (_queue)
        {
            if (_isClosed)
            {
                return false;
            }
            _queue.Enqueue(work);
            _idle.TryPop(out idle);
        }
        idle?.Set();
        return true;
    }

    /// <summary>
    /// Schedules work on the calling thread, in place of an idle thread of this pool. Returns null unless there is one and the caller is
    /// one of the <see cref="SpareThreads"/>.
    /// </summary>
    public DeferredWork? TryDefer(IIoWork work)
    {
        if (!SpareThreads.IsOffered)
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

    /// <summary>Queues a function; its result or exception comes through the task, whose continuations run elsewhere.</summary>
    public Task<T> RunAsync<T>(Func<T> function)
    {
        var work = new FunctionWork<T>(function);
        Post(work);
        return work.Task;
    }

    /// <summary>As <see cref="RunAsync{T}"/> for a function without a result.</summary>
    public Task RunAsync(Action action) =>
        RunAsync(() =>
        {
            action();
            return true;
        });

    public void Dispose()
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
        while (Take(signal) is { } work)
        {
            Run(work);
        }
    }

    private void Run(IIoWork work)
    {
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
                _queue.Enqueue(work);
            }
            if (_queue.Count == 0 && !_isClosed)
            {
                _idle.Push(reserved);
                return;
            }
        }
        reserved.Set();
    }

    private IIoWork? Take(AutoResetEvent signal)
    {
        do
        {
            lock (_queue)
            {
                if (_queue.TryDequeue(out IIoWork? work) || _isClosed)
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

        /// <summary>Runs the work on the calling thread, unless the pool has it.</summary>
        public void RunHere()
        {
            if (!Interlocked.Exchange(ref _isTaken, true))
            {
                pool.Run(work);
                pool.Release(reserved, work: null);
            }
        }
    }

    private sealed class FunctionWork<T>(Func<T> function) : IIoWork
    {
        private readonly TaskCompletionSource<T> _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<T> Task => _completion.Task;

        public void Run()
        {
            try
            {
                _completion.SetResult(function());
            }
#pragma warning disable CA1031 // Every exception is propagated through the task.
            catch (Exception exception)
#pragma warning restore CA1031
            {
                _completion.SetException(exception);
            }
        }
    }
}

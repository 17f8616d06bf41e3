namespace StreamCoord.Log.Storage;

/// <summary>A work item for an I/O thread, which may block.</summary>
internal interface IIoWork
{
    /// <summary>Runs the work. Must not throw: report failures to the requester instead.</summary>
    void Run();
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

    // The signals of the sleeping threads. Each is set once by the caller that pops it, outside the lock, which the thread needs next.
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

    /// <summary>Queues work; <see cref="ObjectDisposedException"/> after <see cref="Dispose"/>.</summary>
    public void Post(IIoWork work)
    {
        AutoResetEvent? idle;
        lock (_queue)
        {
            ObjectDisposedException.ThrowIf(_isClosed, this);
            _queue.Enqueue(work);
            _idle.TryPop(out idle);
        }
        idle?.Set();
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
            try
            {
                work.Run();
            }
            catch (Exception failure) when (Failed is { } report)
            {
                report(failure);
            }
        }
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

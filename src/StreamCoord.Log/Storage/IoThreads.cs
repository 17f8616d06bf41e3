using StreamCoord.Log.Scheduling;
using StreamCoord.Threads;

namespace StreamCoord.Log.Storage;

/// <summary>A work item for an I/O thread, which may block.</summary>
internal interface IIoWork
{
    /// <summary>Is read when the work is queued. Must take no lock.</summary>
    DiskClaim Claim => DiskClaim.Live;

    /// <summary>Runs the work. Must not throw: report failures to the requester instead.</summary>
    void Run();

    /// <summary>True while <see cref="Run"/> would first wait for more appends. Any thread.</summary>
    bool ExpectsMore() => false;
}

/// <summary>Runs work that may block on the disk: an <see cref="IoThreadPool"/>, or the simulator's threads. Thread-safe.</summary>
internal abstract class IoThreads : IDisposable
{
    /// <summary>Receives an exception that posted work did not handle. If null, it ends the process. Set before the first work.</summary>
    public Action<Exception>? Failed { get; set; }

    /// <summary>Receives how long each work item has waited for its thread. Set before the first work.</summary>
    public Action<DiskClass, TimeSpan>? Started { get; set; }

    public abstract int ThreadCount { get; }

    /// <summary>True if work is waiting for a thread. A long-running work item should then yield.</summary>
    public abstract bool IsContended { get; }

    /// <summary>True if new work would start at once.</summary>
    public abstract bool HasIdleThread { get; }

    /// <summary>Queues work; false after <see cref="Dispose"/>.</summary>
    public abstract bool TryPost(IIoWork work);

    /// <summary>Queues work; <see cref="ObjectDisposedException"/> after <see cref="Dispose"/>.</summary>
    public void Post(IIoWork work) => ObjectDisposedException.ThrowIf(!TryPost(work), this);

    /// <summary>
    /// Schedules work on the calling thread, in place of an idle thread of this pool. Returns null unless there is one and the caller is
    /// one of the <see cref="SpareThreads"/>. Bulk work would keep that thread for too long.
    /// </summary>
    public virtual IoThreadPool.DeferredWork? TryDefer(IIoWork work) => null;

    /// <summary>Lets a moment pass, while running work waits for more appends.</summary>
    public virtual void Yield() => Thread.Yield();

    /// <summary>Queues a function. Its caller resumes elsewhere, unless it asks for this thread and will not block.</summary>
    public Task<T> RunAsync<T>(Func<T> function, bool resumesInline = false) => RunAsync(DiskClaim.Live, function, resumesInline);

    /// <summary>Queues a function with a claim.</summary>
    public Task<T> RunAsync<T>(DiskClaim claim, Func<T> function, bool resumesInline = false)
    {
        var work = new FunctionWork<T>(claim, function, resumesInline);
        Post(work);
        return work.Task;
    }

    /// <summary>Queues a function without a result.</summary>
    public Task RunAsync(Action action) => RunAsync(DiskClaim.Live, action);

    /// <summary>Queues a function without a result, with a claim.</summary>
    public Task RunAsync(DiskClaim claim, Action action) => RunAsync(claim, () =>
        {
            action();
            return true;
        });

    /// <summary>Rejects new work, and finishes what is queued.</summary>
    public abstract void Dispose();

    private sealed class FunctionWork<T>(DiskClaim claim, Func<T> function, bool resumesInline) : IIoWork
    {
        private readonly TaskCompletionSource<T> _completion = new(
            resumesInline ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously
        );

        public DiskClaim Claim => claim;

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

using System.Runtime.ExceptionServices;
using StreamCoord.Log.Scheduling;

namespace StreamCoord.Log.Storage;

/// <summary>
/// Runs a blocking action for many items, on the calling thread and the threads of a pool. The caller never waits for a thread to become
/// free, so it may belong to that pool, or hold a lock that the pool's other work waits for.
/// </summary>
internal sealed class ParallelWork<T>(IoThreads threads, IEnumerable<T> items, Action<T> action) : IIoWork
{
    // The items that are not started. Its monitor guards all fields.
    private readonly Queue<T> _left = new(items);
    private int _runningCount;
    private ExceptionDispatchInfo? _failure;

    public DiskClaim Claim { get; init; } = DiskClaim.Live;

    /// <summary>Blocks until all items are done. After a failure, starts no more, waits for the running ones, and throws it.</summary>
    public void Complete()
    {
        for (int helpers = Math.Min(threads.ThreadCount, _left.Count) - 1; helpers > 0; helpers--)
        {
            threads.TryPost(this);
        }
        while (TryRunNext()) { }
        lock (_left)
        {
            while (_runningCount > 0)
            {
#pragma warning disable RS0030 // Runs on a disk thread.
                Monitor.Wait(_left);
#pragma warning restore RS0030
            }
        }
        _failure?.Throw();
    }

    // Queues again after each item, so that the pool's other work gets its turn.
    void IIoWork.Run()
    {
        if (TryRunNext())
        {
            threads.TryPost(this);
        }
    }

    private bool TryRunNext()
    {
        T? item;
        lock (_left)
        {
            if (_failure is not null || !_left.TryDequeue(out item))
            {
                return false;
            }
            _runningCount++;
        }
        ExceptionDispatchInfo? failure = null;
        try
        {
            action(item);
        }
#pragma warning disable CA1031 // Complete throws it.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            failure = ExceptionDispatchInfo.Capture(exception);
        }
        lock (_left)
        {
            _failure ??= failure;
            if (--_runningCount == 0)
            {
                Monitor.Pulse(_left);
            }
        }
        return true;
    }
}

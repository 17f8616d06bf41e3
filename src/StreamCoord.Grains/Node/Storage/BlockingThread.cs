using System.Collections.Concurrent;

namespace StreamCoord.Grains.Storage;

/// <summary>
/// A dedicated thread for a library that blocks, such as SQLite, so that no pool or Orleans thread does. Thread-safe; work runs
/// sequentially in call order. <see cref="Dispose"/> waits for queued work.
/// </summary>
internal sealed class BlockingThread : IDisposable
{
    private readonly BlockingCollection<Action> _queue = [];
    private readonly Thread _thread;
    private bool _isDisposed;

    public BlockingThread(string name)
    {
        _thread = new Thread(RunQueue) { Name = name, IsBackground = true };
        _thread.Start();
    }

    /// <summary>
    /// Runs <paramref name="work"/> on the thread until its first incomplete await. SQLite calls always complete synchronously.
    /// </summary>
    /// <exception cref="ObjectDisposedException">The thread has ended.</exception>
    public Task<T> RunAsync<T>(Func<Task<T>> work)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            _queue.Add(() => _ = CompleteAsync(work, done));
        }
        catch (InvalidOperationException)
        {
            throw new ObjectDisposedException(_thread.Name, $"The thread '{_thread.Name}' has ended, because the silo is stopping.");
        }
        return done.Task;
    }

    public void Dispose()
    {
        if (!Interlocked.Exchange(ref _isDisposed, true))
        {
            _queue.CompleteAdding();
            _thread.Join();
            _queue.Dispose();
        }
    }

    private static async Task CompleteAsync<T>(Func<Task<T>> work, TaskCompletionSource<T> done)
    {
        try
        {
            done.SetResult(await work().ConfigureAwait(false));
        }
        catch (Exception failure)
        {
            done.SetException(failure);
        }
    }

    private void RunQueue()
    {
        foreach (Action work in _queue.GetConsumingEnumerable())
        {
            work();
        }
    }
}

using StreamCoord.Threads;

namespace StreamCoord.Grains.Embedding;

/// <summary>Runs timer and thread pool callbacks, where an unhandled exception ends the process. Thread-safe.</summary>
/// <param name="failed">Receives the exception instead; null in a silo process, which should end.</param>
internal sealed class CallbackGuard(Action<Exception>? failed)
{
    public static CallbackGuard None { get; } = new(null);

    public Action<Exception>? Failed => failed;

    /// <summary>Adds the callback to the thread pool's global queue.</summary>
    public void Queue<T>(Action<T> callback, T state) =>
        ThreadPool.UnsafeQueueUserWorkItem(new Queued<T>(this, callback, state), preferLocal: false);

    /// <summary>Adds the callback to the <see cref="FollowUps"/>.</summary>
    public void FollowUp<T>(Action<T> callback, T state) => FollowUps.Add(new Queued<T>(this, callback, state));

    public void Run<T>(Action<T> callback, T state)
    {
        try
        {
            callback(state);
        }
        catch (Exception failure) when (failed is not null)
        {
            failed(failure);
        }
    }

    private sealed class Queued<T>(CallbackGuard guard, Action<T> callback, T state) : IThreadPoolWorkItem
    {
        public void Execute() => guard.Run(callback, state);
    }
}

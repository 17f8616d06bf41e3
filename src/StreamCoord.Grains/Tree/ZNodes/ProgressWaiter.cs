namespace StreamCoord.Grains.ZNodes;

/// <summary>Lets callers wait until an increasing value reaches a target. Thread-safe.</summary>
internal sealed class ProgressWaiter
{
    // Waiters by target. Every target is above _reached.
    private readonly PriorityQueue<TaskCompletionSource, long> _waiting = new();

    // Guards all other fields.
    private readonly Lock _lock = new();

    // The current value.
    private long _reached = long.MinValue;

    // Once set, every wait fails with this exception.
    private Exception? _failure;

    /// <summary>Completes when <paramref name="number"/> is reached.</summary>
    public Task WaitAsync(long number)
    {
        lock (_lock)
        {
            if (_failure is not null)
            {
                return Task.FromException(_failure);
            }
            if (_reached >= number)
            {
                return Task.CompletedTask;
            }
            var waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Enqueue(waiter, number);
            return waiter.Task;
        }
    }

    /// <summary>Completes all waits for <paramref name="number"/> or less.</summary>
    public void Reach(long number)
    {
        lock (_lock)
        {
            _reached = number;
            while (_waiting.TryPeek(out _, out long next) && next <= number)
            {
                _waiting.Dequeue().SetResult();
            }
        }
    }

    /// <summary>Fails all current and future waits.</summary>
    public void Fail(Exception failure)
    {
        lock (_lock)
        {
            _failure = failure;
            while (_waiting.TryDequeue(out TaskCompletionSource? waiter, out _))
            {
                waiter.SetException(failure);
            }
        }
    }
}

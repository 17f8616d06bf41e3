namespace StreamCoord.Log.Keys;

/// <summary>Runs background work once at a time. A request during a run causes another. Thread-safe.</summary>
/// <param name="run">Must not fail. It starts on the requester's thread, which may hold locks, so it must first leave that thread.</param>
internal sealed class SerialWork(Func<Task> run)
{
    // Guards the two fields below.
    private readonly Lock _gate = new();
    private TaskCompletionSource? _running;
    private bool _isDue;

    /// <summary>Completes when no run is in progress.</summary>
    public Task Idle
    {
        get
        {
            lock (_gate)
            {
                return _running?.Task ?? Task.CompletedTask;
            }
        }
    }

    public void Request()
    {
        lock (_gate)
        {
            _isDue = _running is not null;
            if (_isDue)
            {
                return;
            }
            _running = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
        _ = RepeatAsync();
    }

    private async Task RepeatAsync()
    {
        do
        {
            await run().ConfigureAwait(false);
        } while (TakeRequest());
    }

    private bool TakeRequest()
    {
        lock (_gate)
        {
            if (_isDue)
            {
                _isDue = false;
                return true;
            }
            _running!.SetResult();
            _running = null;
            return false;
        }
    }
}

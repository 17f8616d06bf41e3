namespace StreamCoord.Memory;

/// <summary>Limits the bytes that are held for one purpose. Thread-safe; waiters are served in FIFO order.</summary>
/// <remarks>Reserved bytes never exceed <paramref name="bytesMax"/>, except for a single oversized reservation.</remarks>
internal sealed class ByteBudget(long bytesMax)
{
    private readonly Lock _gate = new();

    // The pending reservations; the first does not fit yet. Guarded by _gate.
    private readonly Queue<(long Bytes, TaskCompletionSource Granted)> _waiting = new();

    // The bytes currently reserved. Guarded by _gate.
    private long _taken;

    /// <summary>Completes when the bytes are reserved. Release them with <see cref="Return"/>.</summary>
    public Task TakeAsync(long bytes)
    {
        lock (_gate)
        {
            if (_waiting.Count == 0 && Fits(bytes))
            {
                _taken += bytes;
                return Task.CompletedTask;
            }
            var granted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Enqueue((bytes, granted));
            return granted.Task;
        }
    }

    /// <summary>Releases reserved bytes.</summary>
    public void Return(long bytes)
    {
        lock (_gate)
        {
            _taken -= bytes;
            while (_waiting.TryPeek(out (long Bytes, TaskCompletionSource Granted) next) && Fits(next.Bytes))
            {
                _taken += _waiting.Dequeue().Bytes;
                next.Granted.SetResult();
            }
        }
    }

    private bool Fits(long bytes) => _taken == 0 || _taken + bytes <= bytesMax;
}

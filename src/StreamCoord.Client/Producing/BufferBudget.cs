namespace StreamCoord.Client.Producing;

/// <summary>Limits the memory used by undelivered records. Callers wait for memory in strict FIFO order. Safe for concurrent use.</summary>
/// <remarks>Invariant: 0 &lt;= free &lt;= size. Memory is reserved in chunks instead of per record, to keep lock contention low.</remarks>
internal sealed class BufferBudget(long sizeBytes)
{
    // Guards _waiting, the pending reservations in arrival order, and _freeBytes.
    private readonly Lock _gate = new();
    private readonly LinkedList<(long SizeBytes, TaskCompletionSource Granted)> _waiting = [];
    private readonly long _sizeBytes = sizeBytes;
    private long _freeBytes = sizeBytes;

    /// <summary>The free memory, in bytes.</summary>
    public long FreeBytes
    {
        get
        {
            lock (_gate)
            {
                return _freeBytes;
            }
        }
    }

    /// <summary>Whether a caller is waiting for memory.</summary>
    public bool IsAwaited
    {
        get
        {
            lock (_gate)
            {
                return _waiting.Count > 0;
            }
        }
    }

    /// <summary>Reserves memory if it is free and no other caller is waiting.</summary>
    public bool TryTake(long wantedBytes)
    {
        lock (_gate)
        {
            if (_waiting.Count > 0 || wantedBytes > _freeBytes)
            {
                return false;
            }
            _freeBytes -= wantedBytes;
            return true;
        }
    }

    /// <summary>Waits for free memory and reserves it.</summary>
    /// <param name="wantedBytes">The size to reserve, at most the whole budget.</param>
    /// <param name="cancellationToken">Cancels the wait without reserving memory.</param>
    public async Task TakeAsync(long wantedBytes, CancellationToken cancellationToken)
    {
        Invariant.Holds(wantedBytes <= _sizeBytes);
        cancellationToken.ThrowIfCancellationRequested();
        LinkedListNode<(long SizeBytes, TaskCompletionSource Granted)> place;
        lock (_gate)
        {
            place = _waiting.AddLast((wantedBytes, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)));
            GrantLocked();
        }
        try
        {
            await place.Value.Granted.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            GiveUp(place);
            throw;
        }
    }

    /// <summary>Releases reserved memory.</summary>
    public void Return(long returnedBytes)
    {
        lock (_gate)
        {
            _freeBytes += returnedBytes;
            Invariant.Holds(_freeBytes <= _sizeBytes);
            GrantLocked();
        }
    }

    private void GiveUp(LinkedListNode<(long SizeBytes, TaskCompletionSource Granted)> place)
    {
        lock (_gate)
        {
            if (place.List is not null)
            {
                _waiting.Remove(place);
            }
            else
            {
                // The reservation was granted concurrently with the cancellation.
                _freeBytes += place.Value.SizeBytes;
            }
            GrantLocked();
        }
    }

    private void GrantLocked()
    {
        while (_waiting.First is { } first && first.Value.SizeBytes <= _freeBytes)
        {
            _freeBytes -= first.Value.SizeBytes;
            _waiting.RemoveFirst();
            first.Value.Granted.SetResult();
        }
    }
}

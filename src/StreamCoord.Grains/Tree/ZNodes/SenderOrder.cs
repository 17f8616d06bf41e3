namespace StreamCoord.Grains.ZNodes;

/// <summary>
/// Restores the order of one sender's batches, which may arrive in any order. A sender that has given up on a batch starts its next
/// generation, which retires all earlier ones: the batch may still arrive, and must not overwrite what came after it. Not thread-safe.
/// </summary>
internal sealed class SenderOrder
{
    // Batches of the current generation that arrived ahead of their turn, by number.
    private readonly Dictionary<long, TaskCompletionSource> _early = [];

    private long _generation;

    // The number of the next batch to execute.
    private long _next;

    /// <summary>Completes when it is the batch's turn, or when that will never come. Call <see cref="TryTakeTurn"/> then.</summary>
    public Task WaitAsync(long generation, long number)
    {
        if (generation > _generation)
        {
            ReleaseAll();
            (_generation, _next) = (generation, 0);
        }
        if (generation < _generation || number <= _next)
        {
            return Task.CompletedTask;
        }
        _early.TryAdd(number, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        return _early[number].Task;
    }

    /// <summary>Returns false for a duplicate or a retired batch. Otherwise the caller must execute the batch before it awaits.</summary>
    public bool TryTakeTurn(long generation, long number)
    {
        if ((generation, number) != (_generation, _next))
        {
            return false;
        }
        if (_early.Remove(++_next, out TaskCompletionSource? turn))
        {
            turn.SetResult();
        }
        return true;
    }

    public void ReleaseAll()
    {
        foreach (TaskCompletionSource turn in _early.Values)
        {
            turn.SetResult();
        }
        _early.Clear();
    }
}

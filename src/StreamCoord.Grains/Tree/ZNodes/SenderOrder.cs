namespace StreamCoord.Grains.ZNodes;

/// <summary>Restores the order of one sender's batches, which may arrive in any order. Not thread-safe.</summary>
internal sealed class SenderOrder
{
    // Batches that arrived ahead of their turn, by number.
    private readonly Dictionary<long, TaskCompletionSource> _early = [];

    // The number of the next batch to execute.
    private long _next;

    /// <summary>Waits for the batch's turn. Returns false for a duplicate.</summary>
    public async Task<bool> TryTakeTurnAsync(long number)
    {
        if (number == _next)
        {
            return true;
        }
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (number < _next || !_early.TryAdd(number, turn))
        {
            return false;
        }
        await turn.Task;
        return true;
    }

    public void Advance()
    {
        _next++;
        if (_early.Remove(_next, out TaskCompletionSource? turn))
        {
            turn.SetResult();
        }
    }

    public void ReleaseAll()
    {
        foreach (TaskCompletionSource turn in _early.Values)
        {
            turn.TrySetResult();
        }
        _early.Clear();
    }
}

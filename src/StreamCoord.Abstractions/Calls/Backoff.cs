namespace StreamCoord;

/// <summary>Exponential backoff with an upper limit. Not safe for concurrent use; keep it in a local variable.</summary>
internal sealed class Backoff(int firstMs, int maxMs)
{
    private int _nextMs = firstMs;

    /// <summary>Waits for the current delay and doubles the next one.</summary>
    public Task WaitAsync(TimeProvider time, CancellationToken cancellationToken)
    {
        int nowMs = _nextMs;
        _nextMs = (int)Math.Min(2L * nowMs, maxMs);
        return Task.Delay(TimeSpan.FromMilliseconds(nowMs), time, cancellationToken);
    }
}

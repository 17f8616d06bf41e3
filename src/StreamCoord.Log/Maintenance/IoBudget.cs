namespace StreamCoord.Log.Maintenance;

/// <summary>Throttles background I/O to a byte rate, which all its callers share. Thread-safe.</summary>
internal sealed class IoBudget(TimeProvider time, long bytesPerSecond)
{
    // The time that the work itself takes counts, but an unused budget does not accumulate beyond this.
    private static readonly TimeSpan CreditMax = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();

    // When the bytes used so far are paid for, on the monotonic clock. Guarded by _lock.
    private TimeSpan _paidAt = TimeSpan.MinValue;

    /// <summary>Counts bytes that were read or written, and waits until the rate allows more.</summary>
    public Task UseAsync(long sizeBytes)
    {
        if (bytesPerSecond == 0)
        {
            return Task.CompletedTask;
        }
        TimeSpan ahead;
        lock (_lock)
        {
            TimeSpan now = time.GetElapsedTime(0);
            _paidAt = (_paidAt > now - CreditMax ? _paidAt : now - CreditMax) + TimeSpan.FromSeconds((double)sizeBytes / bytesPerSecond);
            ahead = _paidAt - now;
        }
        return ahead > TimeSpan.Zero ? Task.Delay(ahead, time) : Task.CompletedTask;
    }
}

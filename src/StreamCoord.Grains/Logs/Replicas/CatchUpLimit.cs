namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Limits the total rate at which a silo sends to out-of-sync replicas (restarted, new or reassigned). One per silo; thread-safe.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="bytesPerSecond">The rate; 0 for no limit.</param>
internal sealed class CatchUpLimit(TimeProvider time, long bytesPerSecond)
{
    /// <summary>How often a throttled sender checks whether the limit still applies.</summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private readonly long _origin = time.GetTimestamp();

    // The time, relative to _origin, at which all bytes charged so far fit the rate. Guarded by _lock.
    private TimeSpan _paidUntil;

    private TimeSpan Now => time.GetElapsedTime(_origin);

    /// <summary>
    /// Charges the sent bytes and waits until they and all earlier ones fit the rate. Returns early when <paramref name="isOwed"/> returns
    /// false.
    /// </summary>
    public async Task PayAsync(int sizeBytes, Func<bool> isOwed)
    {
        if (bytesPerSecond == 0 || sizeBytes == 0)
        {
            return;
        }
        TimeSpan until;
        lock (_lock)
        {
            // Unused capacity does not accumulate.
            _paidUntil = (_paidUntil > Now ? _paidUntil : Now) + TimeSpan.FromSeconds((double)sizeBytes / bytesPerSecond);
            until = _paidUntil;
        }
        // Task.Delay rounds a sub-millisecond delay down to zero.
        while (until - Now is { TotalMilliseconds: >= 1 } left && isOwed())
        {
            await Task.Delay(left < LookInterval ? left : LookInterval, time);
        }
    }
}

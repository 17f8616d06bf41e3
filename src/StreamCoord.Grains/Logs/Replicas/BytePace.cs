namespace StreamCoord.Grains.Replicas;

/// <summary>Holds senders to a shared rate that can change while they wait. Thread-safe.</summary>
internal sealed class BytePace(TimeProvider time)
{
    /// <summary>How often a waiting sender looks at the rate again.</summary>
    private const double LookMs = 50;

    // Guards the three fields below. The debt is kept in bytes, not in time, so that a new rate also applies to it.
    private readonly Lock _lock = new();
    private double _chargedBytes;
    private double _paidBytes;
    private long _paidAt = time.GetTimestamp();

    /// <summary>Charges sent bytes, and waits until they and all earlier ones fit the rate.</summary>
    /// <param name="sizeBytes">What was sent.</param>
    /// <param name="bytesPerSecond">The current rate. Null means no limit, and ends the wait.</param>
    public async Task PayAsync(int sizeBytes, Func<long?> bytesPerSecond)
    {
        if (bytesPerSecond() is not { } first)
        {
            return;
        }
        double ticket;
        lock (_lock)
        {
            Pay(first);
            ticket = _chargedBytes += sizeBytes;
        }
        while (bytesPerSecond() is { } rate)
        {
            double leftMs = (ticket - Pay(rate)) * 1_000 / Math.Max(rate, 1);
            // Task.Delay rounds a sub-millisecond delay down to zero.
            if (leftMs < 1)
            {
                return;
            }
            await Task.Delay(TimeSpan.FromMilliseconds(Math.Min(leftMs, LookMs)), time);
        }
    }

    private double Pay(long bytesPerSecond)
    {
        lock (_lock)
        {
            long now = time.GetTimestamp();
            // Unused capacity does not accumulate.
            _paidBytes = Math.Min(_chargedBytes, _paidBytes + (time.GetElapsedTime(_paidAt, now).TotalSeconds * bytesPerSecond));
            _paidAt = now;
            return _paidBytes;
        }
    }
}

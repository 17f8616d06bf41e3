namespace StreamCoord.Memory;

/// <summary>
/// Bounds the grains that stay active although they hold nothing. Every name that a client asks about has a grain, even if it does not
/// exist or is refused. A grain that is not kept costs an activation at its next call. Thread-safe.
/// </summary>
/// <param name="max">How many more are kept in each period.</param>
/// <param name="time">The clock.</param>
internal sealed class IdleGrains(long max, TimeProvider time)
{
    /// <summary>How long Orleans keeps an idle grain.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromMinutes(15);

    // Guards the fields below.
    private readonly Lock _lock = new();
    private long _begunAt = time.GetTimestamp();
    private long _count;

    public bool TryKeep()
    {
        lock (_lock)
        {
            if (time.GetElapsedTime(_begunAt) >= Period)
            {
                (_begunAt, _count) = (time.GetTimestamp(), 0);
            }
            return ++_count <= max;
        }
    }
}

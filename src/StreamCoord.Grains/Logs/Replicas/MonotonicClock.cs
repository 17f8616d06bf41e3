namespace StreamCoord.Grains.Replicas;

/// <summary>A monotonic millisecond clock with an arbitrary origin. Thread-safe.</summary>
internal sealed class MonotonicClock(TimeProvider time)
{
    private readonly long _origin = time.GetTimestamp();

    /// <summary>The milliseconds since the origin.</summary>
    public long NowMs => (long)time.GetElapsedTime(_origin).TotalMilliseconds;

    /// <summary>The underlying time provider.</summary>
    public TimeProvider Time => time;
}

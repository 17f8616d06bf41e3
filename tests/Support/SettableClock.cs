namespace StreamCoord.TestSupport;

/// <summary>
/// Wraps a time provider so that a test can step the wall clock, as an operator or NTP does. Timers and monotonic timestamps are
/// unaffected.
/// </summary>
public sealed class SettableClock(TimeProvider clocks) : TimeProvider
{
    private long _aheadTicks;

    /// <inheritdoc/>
    public override long TimestampFrequency => clocks.TimestampFrequency;

    /// <summary>Sets the wall clock forward, or back.</summary>
    public void Set(TimeSpan difference) => Interlocked.Add(ref _aheadTicks, difference.Ticks);

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow() => clocks.GetUtcNow().AddTicks(Volatile.Read(ref _aheadTicks));

    /// <inheritdoc/>
    public override long GetTimestamp() => clocks.GetTimestamp();

    /// <inheritdoc/>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        clocks.CreateTimer(callback, state, dueTime, period);
}

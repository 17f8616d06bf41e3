namespace StreamCoord.Silo.Hosting;

/// <summary>
/// The system's clock, whose slow periodic timers fire together: in steps of 100 ms, or at each second if their period has whole seconds.
/// Waking the thread pool costs an idle silo more than what its timers do. Only the first tick moves, so periods and timeouts stay as they
/// are. Thread-safe.
/// </summary>
internal sealed class AlignedTimers : TimeProvider
{
    private const int StepMs = 100;
    private const int SecondMs = 1_000;

    private static readonly PunctualClock Punctual = new(System);

    // When a step began. Volatile.
    private long _origin = System.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        period > TimeSpan.Zero
            ? new AlignedTimer(this, Punctual.CreateTimer(callback, state, Align(dueTime, period), period))
            : System.CreateTimer(callback, state, dueTime, period);

    /// <summary>Makes later timers fire together with one that starts now, and that must not be delayed.</summary>
    public void Follow(TimeSpan period)
    {
        if (period.TotalMilliseconds == StepMs)
        {
            Volatile.Write(ref _origin, System.GetTimestamp());
        }
    }

    /// <summary>Returns the time until a timer first fires. A span of more than a day could exceed the limit of a timer.</summary>
    internal static TimeSpan Align(TimeSpan dueTime, TimeSpan period, long nowMs)
    {
        long dueMs = (long)dueTime.TotalMilliseconds;
        bool isSlow = dueMs >= StepMs && period.TotalMilliseconds >= StepMs && dueTime <= TimeSpan.FromDays(1);
        if (isSlow && dueTime == period && dueMs % SecondMs == 0)
        {
            // The nearest second, so that no first tick is more than half a second early or late.
            return dueTime + TimeSpan.FromMilliseconds((SecondMs / 2) - ((nowMs + (SecondMs / 2)) % SecondMs));
        }
        return isSlow ? dueTime + TimeSpan.FromMilliseconds((StepMs - ((nowMs + dueMs) % StepMs)) % StepMs) : dueTime;
    }

    private TimeSpan Align(TimeSpan dueTime, TimeSpan period) =>
        Align(dueTime, period, (long)System.GetElapsedTime(Volatile.Read(ref _origin)).TotalMilliseconds);

    private sealed class AlignedTimer(AlignedTimers owner, ITimer timer) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => timer.Change(owner.Align(dueTime, period), period);

        public void Dispose() => timer.Dispose();

        public ValueTask DisposeAsync() => timer.DisposeAsync();
    }
}

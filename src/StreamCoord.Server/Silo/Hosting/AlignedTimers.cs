namespace StreamCoord.Silo.Hosting;

/// <summary>
/// The system's clock, whose slow periodic timers fire together on multiples of 100 ms. Waking the thread pool costs an idle silo more
/// than what its timers do. Only the first tick is delayed, so periods and timeouts stay as they are. Thread-safe.
/// </summary>
internal sealed class AlignedTimers : TimeProvider
{
    private const int StepMs = 100;

    private static long NowMs => (long)System.GetElapsedTime(0).TotalMilliseconds;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        new AlignedTimer(System.CreateTimer(callback, state, Align(dueTime, period, NowMs), period));

    /// <summary>Returns the time until a timer first fires. A span of more than a day could exceed the limit of a timer.</summary>
    internal static TimeSpan Align(TimeSpan dueTime, TimeSpan period, long nowMs)
    {
        long dueMs = (long)dueTime.TotalMilliseconds;
        bool isSlow = dueMs >= StepMs && period.TotalMilliseconds >= StepMs && dueTime <= TimeSpan.FromDays(1);
        return isSlow ? dueTime + TimeSpan.FromMilliseconds((StepMs - ((nowMs + dueMs) % StepMs)) % StepMs) : dueTime;
    }

    private sealed class AlignedTimer(ITimer timer) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => timer.Change(Align(dueTime, period, NowMs), period);

        public void Dispose() => timer.Dispose();

        public ValueTask DisposeAsync() => timer.DisposeAsync();
    }
}

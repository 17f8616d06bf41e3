namespace StreamCoord.Silo.Hosting;

/// <summary>A clock that starts at the system's time and then runs ten times slower, with its timers. Thread-safe.</summary>
internal sealed class SlowClock : TimeProvider
{
    private const int Factor = 10;

    private readonly DateTimeOffset _startedAt = System.GetUtcNow();
    private readonly long _startedTimestamp = System.GetTimestamp();

    public override DateTimeOffset GetUtcNow() => _startedAt + (System.GetElapsedTime(_startedTimestamp) / Factor);

    public override long GetTimestamp() => System.GetTimestamp() / Factor;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        new SlowTimer(System.CreateTimer(callback, state, Stretch(dueTime), Stretch(period)));

    // Infinite is negative. A span of more than a day could exceed the limit of a timer.
    private static TimeSpan Stretch(TimeSpan span) => span < TimeSpan.Zero || span > TimeSpan.FromDays(1) ? span : span * Factor;

    private sealed class SlowTimer(ITimer timer) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => timer.Change(Stretch(dueTime), Stretch(period));

        public void Dispose() => timer.Dispose();

        public ValueTask DisposeAsync() => timer.DisposeAsync();
    }
}

namespace StreamCoord.Silo.Hosting;

/// <summary>
/// A clock whose periodic timers stay on their schedule, however late a tick was. A system timer shifts for good after a pause of one
/// period. Thread-safe.
/// </summary>
/// <param name="clock">Provides the time, and timers that fire once.</param>
/// <param name="starting">Gets the period of each new timer.</param>
internal sealed class PunctualClock(TimeProvider clock, Action<TimeSpan>? starting = null) : TimeProvider
{
    public override long TimestampFrequency => clock.TimestampFrequency;

    public override DateTimeOffset GetUtcNow() => clock.GetUtcNow();

    public override long GetTimestamp() => clock.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new PunctualTimer(clock, callback, state);
        timer.Change(dueTime, period);
        starting?.Invoke(period);
        return timer;
    }

    private sealed class PunctualTimer : ITimer
    {
        private readonly TimeProvider _clock;
        private readonly ITimer _once;

        // Guards the schedule, and keeps it equal to that of _once.
        private readonly Lock _lock = new();
        private (long Start, TimeSpan Due, TimeSpan Period) _schedule;

        public PunctualTimer(TimeProvider clock, TimerCallback callback, object? state)
        {
            _clock = clock;
            _once = clock.CreateTimer(Tick, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

            void Tick(object? given)
            {
                ScheduleNext();
                callback(given);
            }
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (_lock)
            {
                _schedule = (_clock.GetTimestamp(), dueTime, period);
                return _once.Change(dueTime, Timeout.InfiniteTimeSpan);
            }
        }

        public void Dispose() => _once.Dispose();

        public ValueTask DisposeAsync() => _once.DisposeAsync();

        private void ScheduleNext()
        {
            lock (_lock)
            {
                (long start, TimeSpan due, TimeSpan period) = _schedule;
                if (period > TimeSpan.Zero && due >= TimeSpan.Zero)
                {
                    TimeSpan elapsed = _clock.GetElapsedTime(start);
                    _schedule.Due += period * (1 + Math.Max(0, (elapsed - due).Ticks / period.Ticks));
                    _once.Change(_schedule.Due - elapsed, Timeout.InfiniteTimeSpan);
                }
            }
        }
    }
}

using System.Collections.Concurrent;

namespace StreamCoord.Testing;

/// <summary>
/// A clock that runs in real time and can skip ahead. Unlike a frozen fake clock, it keeps long polls, retries and real clients working.
/// Thread-safe.
/// </summary>
public sealed class TestClock : TimeProvider
{
    private readonly long _started = System.GetTimestamp();

    // The timers that are not disposed.
    private readonly ConcurrentDictionary<SkippingTimer, bool> _timers = new();

    // The sum of all advances. Changed with Interlocked.
    private long _skippedTicks;

    /// <inheritdoc/>
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow() => System.GetUtcNow().AddTicks(Interlocked.Read(ref _skippedTicks));

    /// <inheritdoc/>
    public override long GetTimestamp() => System.GetElapsedTime(_started).Ticks + Interlocked.Read(ref _skippedTicks);

    /// <inheritdoc/>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new SkippingTimer(this, () => callback(state));
        _timers[timer] = true;
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Skips time. Each timer that becomes due fires once, in the background, so wait for the effect that you expect.</summary>
    public void Advance(TimeSpan duration)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(duration, TimeSpan.Zero);
        Interlocked.Add(ref _skippedTicks, duration.Ticks);
        foreach (SkippingTimer timer in _timers.Keys)
        {
            timer.Arm();
        }
    }

    private sealed class SkippingTimer : ITimer
    {
        private readonly TestClock _clock;
        private readonly ITimer _real;

        // Guards _due and _period, and orders the changes of _real.
        private readonly Lock _gate = new();

        // The clock's timestamp of the next callback; null while stopped.
        private long? _due;
        private TimeSpan _period;

        public SkippingTimer(TestClock clock, Action callback)
        {
            _clock = clock;
            _real = System.CreateTimer(_ => Fire(callback), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (_gate)
            {
                (_due, _period) = (dueTime == Timeout.InfiniteTimeSpan ? null : _clock.GetTimestamp() + dueTime.Ticks, period);
                return Arm();
            }
        }

        public bool Arm()
        {
            lock (_gate)
            {
                TimeSpan wait = _due is { } due
                    ? TimeSpan.FromMilliseconds(Math.Ceiling(new TimeSpan(Math.Max(0, due - _clock.GetTimestamp())).TotalMilliseconds))
                    : Timeout.InfiniteTimeSpan;
                return _real.Change(wait, Timeout.InfiniteTimeSpan);
            }
        }

        public void Dispose()
        {
            _clock._timers.TryRemove(this, out _);
            _real.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            _clock._timers.TryRemove(this, out _);
            return _real.DisposeAsync();
        }

        private void Fire(Action callback)
        {
            lock (_gate)
            {
                // The real timer can fire early, or twice if an advance has armed it again.
                if (_due is not { } due || due > _clock.GetTimestamp())
                {
                    Arm();
                    return;
                }
                Change(_period > TimeSpan.Zero ? _period : Timeout.InfiniteTimeSpan, _period);
            }
            callback();
        }
    }
}

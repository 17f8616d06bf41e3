using StreamCoord.Silo.Hosting;

namespace StreamCoord.Silo.Tests.Hosting;

public sealed class PunctualClockTests
{
    [Theory]
    [InlineData(100, 200)]
    [InlineData(97, 200)]
    [InlineData(160, 200)]
    [InlineData(1_240, 1_300)]
    public void AfterAnEarlyOrLateTick_TheNextIsOnSchedule(int tickMs, int nextMs)
    {
        using var system = new ManualTimer();
        int ticks = 0;
        using ITimer timer = new PunctualClock(system).CreateTimer(_ => ticks++, null, Ms(100), Ms(100));
        Assert.Equal(Ms(100), system.Due);

        system.FireAt(Ms(tickMs));

        Assert.Equal((1, Ms(nextMs)), (ticks, system.Due));
    }

    [Fact]
    public void ATimerWithoutAPeriod_FiresOnce()
    {
        using var system = new ManualTimer();
        using ITimer timer = new PunctualClock(system).CreateTimer(_ => { }, null, Ms(100), Timeout.InfiniteTimeSpan);

        system.FireAt(Ms(100));

        Assert.Null(system.Due);
    }

    private static TimeSpan Ms(int count) => TimeSpan.FromMilliseconds(count);

    // A clock with one timer. FakeTimeProvider cannot fire one late.
    private sealed class ManualTimer : TimeProvider, ITimer
    {
        private TimeSpan _now;
        private TimerCallback? _callback;

        public TimeSpan? Due { get; private set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => _now.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _callback = callback;
            return this;
        }

        public void FireAt(TimeSpan time)
        {
            (_now, Due) = (time, null);
            _callback!(null);
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            Assert.Equal(Timeout.InfiniteTimeSpan, period);
            Due = _now + dueTime;
            return true;
        }

        void IDisposable.Dispose() { }

        ValueTask IAsyncDisposable.DisposeAsync() => ValueTask.CompletedTask;
    }
}

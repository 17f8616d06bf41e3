using System.Runtime.CompilerServices;

namespace StreamCoord.Clocks;

/// <summary>
/// The silo's clock. Tracks wall clock adjustments so that they expire nothing early. All decisions based on a timestamp's age use
/// <see cref="ServiceClocks.Read"/>. Thread-safe.
/// </summary>
/// <param name="system">The system clock.</param>
/// <param name="onSet">Called with the size of each detected wall clock adjustment.</param>
internal sealed class ServiceClock(TimeProvider system, Action<TimeSpan> onSet) : TimeProvider
{
    /// <summary>A longer pause between reading the two clocks could look like an adjustment, so the read is retried.</summary>
    private static readonly TimeSpan ReadingMax = TimeSpan.FromMilliseconds(ClockSettings.ToleranceMs / 5);

    /// <summary>A silo that was off for longer may have started with a wrong clock.</summary>
    private static readonly TimeSpan GapMax = TimeSpan.FromDays(1);

    /// <summary>
    /// How long a suspect gap is excluded from ages in a host that cannot confirm it. Gives NTP time to correct the clock.
    /// </summary>
    private static readonly TimeSpan ConfirmedAfter = TimeSpan.FromHours(1);

    private readonly SteadyClock _steady = new(system);

    // The observed clock offsets. Replaced by compare-and-swap; only the thread that wins calls onSet.
    private ClockSettings _settings = new(0, []);

    // How far the wall clock was ahead of the steady one when it was confirmed, or null. Replaced whole.
    private volatile StrongBox<TimeSpan>? _confirmed;

    /// <summary>How long the silo may have run after <see cref="LastRan"/>, which is only recorded periodically.</summary>
    private static TimeSpan LastRanPrecision => 2 * LastRanInterval;

    /// <summary>How often a silo records <see cref="LastRan"/>.</summary>
    public static TimeSpan LastRanInterval { get; } = TimeSpan.FromSeconds(10);

    /// <summary>The wall clock time when the silo last ran; null on first startup or if unknown.</summary>
    public DateTimeOffset? LastRan { get; init; }

    /// <summary>
    /// The apparent downtime since the last run, while it may be a clock error; otherwise null. It does not count toward the age of earlier
    /// timestamps.
    /// </summary>
    public TimeSpan? UnconfirmedGap =>
        LastRan is { } last
        && _steady.StartedAt - last > GapMax
        && _confirmed is null
        && (AwaitsConfirmation ? GetUtcNow() - _steady.Elapsed - last > GapMax : _steady.Elapsed < ConfirmedAfter)
            ? _steady.StartedAt - last
            : null;

    /// <summary>If set, the <see cref="UnconfirmedGap"/> lasts until <see cref="Confirm"/> is called, or the clock is corrected.</summary>
    internal bool AwaitsConfirmation { get; set; }

    /// <summary>How far the wall clock has jumped ahead since startup or its confirmation, if that may be an error; otherwise 0.</summary>
    internal TimeSpan UnconfirmedJump
    {
        get
        {
            TimeSpan expected = _confirmed?.Value ?? (LastRan is { } last && last > _steady.StartedAt ? last - _steady.StartedAt : default);
            TimeSpan jump = GetUtcNow() - _steady.GetUtcNow() - expected;
            return jump > GapMax ? jump : TimeSpan.Zero;
        }
    }

    /// <summary>A provider whose UTC time advances monotonically from startup, ignoring wall clock adjustments.</summary>
    public TimeProvider Steady => _steady;

    /// <inheritdoc/>
    public override long TimestampFrequency => system.TimestampFrequency;

    /// <inheritdoc/>
    public override TimeZoneInfo LocalTimeZone => system.LocalTimeZone;

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow() => system.GetUtcNow();

    /// <inheritdoc/>
    public override long GetTimestamp() => system.GetTimestamp();

    /// <inheritdoc/>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        system.CreateTimer(callback, state, dueTime, period);

    /// <summary>Accepts the wall clock's present time as right.</summary>
    internal void Confirm() => _confirmed = new(GetUtcNow() - _steady.GetUtcNow());

    internal ClockReading Read()
    {
        DateTimeOffset now;
        DateTimeOffset steady;
        long started;
        do
        {
            started = system.GetTimestamp();
            now = system.GetUtcNow();
            steady = _steady.GetUtcNow();
        } while (system.GetElapsedTime(started) > ReadingMax);

        ClockSettings before = Volatile.Read(ref _settings);
        ClockSettings after = before.Observe((long)(now - steady).TotalMilliseconds);
        if (after != before && Interlocked.CompareExchange(ref _settings, after, before) == before)
        {
            onSet(TimeSpan.FromMilliseconds(after.CurrentMs - before.CurrentMs));
        }
        long[] earlierMs = UnconfirmedGap is { } gap
            ? [.. after.EarlierMs, -(long)gap.TotalMilliseconds, -(long)(gap - LastRanPrecision).TotalMilliseconds]
            : after.EarlierMs;
        return new ClockReading(now.ToUnixTimeMilliseconds(), steady.ToUnixTimeMilliseconds(), earlierMs)
        {
            BehindLastRunMs = LastRan is { } last ? Math.Max(0, (long)(last - _steady.StartedAt).TotalMilliseconds) : 0,
        };
    }

    private sealed class SteadyClock(TimeProvider system) : TimeProvider
    {
        private readonly long _started = system.GetTimestamp();

        public DateTimeOffset StartedAt { get; } = system.GetUtcNow();

        public TimeSpan Elapsed => system.GetElapsedTime(_started);

        public override long TimestampFrequency => system.TimestampFrequency;

        public override TimeZoneInfo LocalTimeZone => system.LocalTimeZone;

        public override DateTimeOffset GetUtcNow() => StartedAt + Elapsed;

        public override long GetTimestamp() => system.GetTimestamp();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            system.CreateTimer(callback, state, dueTime, period);
    }
}

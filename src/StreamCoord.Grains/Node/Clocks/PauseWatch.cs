namespace StreamCoord.Grains.Clocks;

/// <summary>
/// Notices that the process or its machine was paused, by the ticks that it has missed. No heartbeat can be received in a pause, so that
/// time must not count against a client. Owns a timer. One per silo; thread-safe.
/// </summary>
internal sealed class PauseWatch : IDisposable
{
    private const int TickMs = 1_000;
    private const int PauseMsMin = 2 * TickMs;

    /// <summary>Enough for a client that has given up its connection to find its coordinator again.</summary>
    private const int GraceMsMax = 10_000;

    private readonly TimeProvider _time;
    private readonly long _origin;
    private readonly ITimer _timer;

    // Guards the fields below: the last reading, the sum of all pauses, and the end of the grace after the last one.
    private readonly Lock _lock = new();
    private long _seenMs;
    private long _pausedMs;
    private long _graceEndMs;

    public PauseWatch(TimeProvider time)
    {
        (_time, _origin) = (time, time.GetTimestamp());
        _timer = time.CreateTimer(_ => Read(), null, TimeSpan.FromMilliseconds(TickMs), TimeSpan.FromMilliseconds(TickMs));
    }

    /// <summary>A monotonic clock that stops during a pause.</summary>
    public long RunningMs => Read().RunningMs;

    /// <summary>How long deadlines on other clocks must still wait after a pause, so that the delayed heartbeats come first.</summary>
    public long GraceLeftMs => Read().GraceLeftMs;

    public void Dispose() => _timer.Dispose();

    // After a pause, any caller may run before the timer.
    private (long RunningMs, long GraceLeftMs) Read()
    {
        lock (_lock)
        {
            long nowMs = (long)_time.GetElapsedTime(_origin).TotalMilliseconds;
            if (nowMs - _seenMs is > PauseMsMin and var pauseMs)
            {
                _pausedMs += pauseMs - TickMs;
                _graceEndMs = Math.Max(_graceEndMs, nowMs + Math.Min(pauseMs, GraceMsMax));
            }
            _seenMs = nowMs;
            return (nowMs - _pausedMs, Math.Max(0, _graceEndMs - nowMs));
        }
    }
}

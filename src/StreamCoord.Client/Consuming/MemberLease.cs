namespace StreamCoord.Client.Consuming;

/// <summary>
/// The time for which a member may rely on its partitions. It counts from when a heartbeat was sent, so it ends before the coordinator can
/// give them to another member. Once it has ended, it stays so. One caller renews it; any may read it.
/// </summary>
internal sealed class MemberLease(TimeProvider time) : IDisposable
{
    /// <summary>The default of silos that do not tell their session timeout.</summary>
    private const int AssumedTimeoutMs = 45_000;

    private readonly CancellationTokenSource _ended = new(Timeout.InfiniteTimeSpan, time);

    // The timestamp at which it ends.
    private long _endsAt = long.MaxValue;
    private volatile bool _wasOver;

    public CancellationToken Ended => _ended.Token;

    /// <summary>Reads the clock, because a process that was paused may run before its timers do.</summary>
    public bool IsOver
    {
        get
        {
            if (_ended.IsCancellationRequested || time.GetTimestamp() >= Volatile.Read(ref _endsAt))
            {
                _wasOver = true;
            }
            return _wasOver;
        }
    }

    public void Renew(long sentAt, int sessionTimeoutMs, int intervalMs)
    {
        int timeoutMs = sessionTimeoutMs > 0 ? sessionTimeoutMs : Math.Max(AssumedTimeoutMs, 2 * intervalMs);
        // The margin is for the handlers to notice, and for clocks that run at different rates.
        var duration = TimeSpan.FromMilliseconds(timeoutMs - Math.Clamp((timeoutMs - intervalMs) / 2, 0, timeoutMs / 10));
        Volatile.Write(ref _endsAt, sentAt + (long)(duration.TotalSeconds * time.TimestampFrequency));
        TimeSpan left = duration - time.GetElapsedTime(sentAt);
        _ended.CancelAfter(left > TimeSpan.Zero ? left : TimeSpan.Zero);
    }

    public void Dispose() => _ended.Dispose();
}

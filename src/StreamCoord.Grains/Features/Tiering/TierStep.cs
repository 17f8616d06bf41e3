using StreamCoord.Grains.Jobs;

namespace StreamCoord.Grains.Tiering;

/// <summary>
/// Work that runs in the background, once at a time, and pauses after a failure. Started by one caller; read from any thread.
/// </summary>
internal sealed class TierStep(TimeProvider time, Attempts attempts)
{
    private const int PauseMsMax = 10_000;

    private Task _running = Task.CompletedTask;
    private volatile string? _problem;

    // Written by the running work, and read after it has ended.
    private long _failedAt;
    private int _pauseMs;

    /// <summary>Why the last run failed, or null.</summary>
    public string? Problem => _problem;

    /// <summary>Does nothing while the work runs or pauses.</summary>
    public void Start(Func<Task> work)
    {
        if (_running.IsCompleted && (_pauseMs == 0 || time.GetElapsedTime(_failedAt).TotalMilliseconds >= _pauseMs))
        {
            _running = RunAsync(work);
        }
    }

    private async Task RunAsync(Func<Task> work)
    {
        _problem = await attempts.TryAsync(work);
        (_failedAt, _pauseMs) = (time.GetTimestamp(), _problem is null ? 0 : Math.Clamp(2 * _pauseMs, 500, PauseMsMax));
    }
}

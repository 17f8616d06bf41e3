namespace StreamCoord.Simulator.GrainRuntime;

/// <summary>A grain's timer. Ticks never overlap: the next wait, also a changed one, begins when a tick has ended.</summary>
internal sealed class GrainTimer : IGrainTimer
{
    private readonly Activation _activation;
    private readonly Func<Task> _tick;
    private readonly ITimer _timer;
    private TimeSpan _nextWait;
    private TimeSpan _period;
    private bool _isTicking;
    private bool _isDisposed;

    public GrainTimer(Activation activation, TimeProvider time, Func<Task> tick, GrainTimerCreationOptions options)
    {
        (_activation, _tick, _period) = (activation, tick, options.Period);
        _timer = time.CreateTimer(_ => Fire(), null, options.DueTime, Timeout.InfiniteTimeSpan);
    }

    public void Change(TimeSpan dueTime, TimeSpan period)
    {
        (_nextWait, _period) = (dueTime, period);
        if (!_isTicking && !_isDisposed)
        {
            _timer.Change(dueTime, Timeout.InfiniteTimeSpan);
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        _timer.Dispose();
    }

    private void Fire()
    {
        if (!_activation.IsEnding)
        {
            _isTicking = true;
            _activation.Run(TickAsync);
        }
    }

    private async Task TickAsync()
    {
        _nextWait = _period;
        await _tick().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        _isTicking = false;
        Change(_nextWait, _period);
    }
}

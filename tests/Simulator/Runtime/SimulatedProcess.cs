using Microsoft.Extensions.Logging;

namespace StreamCoord.Simulator.Runtime;

/// <summary>
/// One run of a program. Its events wait while it is paused, and are dropped once it has ended. It is also the program's clock, which
/// drifts, and its logger.
/// </summary>
internal sealed class SimulatedProcess(World world, int machine) : TimeProvider, ILoggerProvider, ILogger
{
    public const double RateMax = 1.01;

    public static readonly DateTimeOffset Origin = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    // Up to 2% between two machines. Leases allow for 2.5%.
    private readonly double _rate = world.Between(0.99, RateMax);
    private readonly List<Action> _held = [];

    /// <summary>Raised once, when the process ends.</summary>
    public event Action? Ended;

    public World World => world;

    public int Machine => machine;

    public bool IsAlive { get; private set; } = true;

    /// <summary>From then on, a critical error fails the schedule. Before, it only fails the startup.</summary>
    public bool HasStarted { get; set; }

    public bool IsPaused { get; private set; }

    public override long TimestampFrequency => 1_000_000;

    public override long GetTimestamp() => (long)(world.NowUs * _rate);

    public override DateTimeOffset GetUtcNow() => Origin.AddMicroseconds(GetTimestamp());

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Runs an action in this process after some true time.</summary>
    public void After(double ms, Action action) => world.After(ms, () => Run(action));

    /// <summary>Runs an action in this process now or, if it is paused, when it resumes.</summary>
    public void Run(Action action)
    {
        if (IsAlive && IsPaused)
        {
            _held.Add(action);
        }
        else if (IsAlive)
        {
            action();
        }
    }

    public void Pause() => IsPaused = true;

    /// <summary>
    /// Continues with the events that were held, in a new order: a process has no fixed order for its threads to wake in.
    /// </summary>
    public void Resume()
    {
        IsPaused = false;
        _held.ForEach(action => After(world.Between(0, 2), action));
        _held.Clear();
    }

    public void End()
    {
        if (IsAlive)
        {
            IsAlive = false;
            Ended?.Invoke();
        }
    }

    public ILogger CreateLogger(string categoryName) => this;

    public bool IsEnabled(LogLevel logLevel) => IsAlive && (world.IsTraced || logLevel >= LogLevel.Warning);

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (IsEnabled(logLevel) && exception?.IsUnexpected() == true)
        {
            world.Fail($"node {machine} has logged an unexpected exception: {exception}");
        }
        else if (IsAlive && (world.IsTraced || logLevel == LogLevel.Critical))
        {
            string line = $"node {machine} {logLevel}: {formatter(state, exception)} {exception?.Message}";
            (logLevel == LogLevel.Critical && HasStarted ? (Action<string>)world.Fail : world.Trace)(line);
        }
    }

    void IDisposable.Dispose() { }

    private sealed class Timer(SimulatedProcess process, Action callback) : ITimer
    {
        // Raised by each change, which cancels the event that is queued.
        private int _version;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            int version = ++_version;
            if (dueTime != Timeout.InfiniteTimeSpan)
            {
                process.After(dueTime.TotalMilliseconds / process._rate, () => Fire(version, period));
            }
            return true;
        }

        public void Dispose() => _version++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }

        private void Fire(int version, TimeSpan period)
        {
            if (version == _version)
            {
                Change(period == TimeSpan.Zero ? Timeout.InfiniteTimeSpan : period, period);
                callback();
            }
        }
    }
}

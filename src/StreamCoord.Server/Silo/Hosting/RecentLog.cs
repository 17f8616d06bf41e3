using System.Globalization;

namespace StreamCoord.Silo.Hosting;

/// <summary>Keeps the latest lines of the silo's log in memory, for a bug report. Thread-safe.</summary>
internal sealed class RecentLog(TimeProvider time) : ILoggerProvider
{
    private const int LinesMax = 2_000;
    private const int LineLengthMax = 2_000;

    // Guarded by its own lock.
    private readonly Queue<string> _lines = [];

    public string[] Lines
    {
        get
        {
            lock (_lines)
            {
                return [.. _lines];
            }
        }
    }

    public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName);

    public void Dispose() { }

    private void Add(string entry)
    {
        string line = string.Create(CultureInfo.InvariantCulture, $"{time.GetUtcNow():yyyy-MM-dd'T'HH:mm:ss.fff'Z'} {entry}");
        lock (_lines)
        {
            _lines.Enqueue(line[..Math.Min(line.Length, LineLengthMax)].ReplaceLineEndings(" "));
            if (_lines.Count > LinesMax)
            {
                _lines.Dequeue();
            }
        }
    }

    private sealed class Logger(RecentLog log, string category) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        // Lower levels can have what clients sent, such as credentials.
        public bool IsEnabled(LogLevel logLevel) => logLevel is >= LogLevel.Information and < LogLevel.None;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (IsEnabled(logLevel))
            {
                log.Add($"{logLevel}: {category}[{eventId.Id}] {formatter(state, exception)} {exception}".TrimEnd());
            }
        }
    }
}

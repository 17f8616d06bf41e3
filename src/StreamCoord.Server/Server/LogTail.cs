using System.Collections.Concurrent;

namespace StreamCoord.Server;

/// <summary>Keeps the last log lines of an in-process server, and passes each line on. Thread-safe.</summary>
internal sealed class LogTail(Action<string>? forward) : ILoggerProvider
{
    private const int LinesMax = 30;

    private readonly ConcurrentQueue<string> _lines = new();

    /// <summary>Appends the kept lines to an error message.</summary>
    public string AppendTo(string message) => string.Join(Environment.NewLine, [message, "The server's last log lines:", .. _lines]);

    public void Add(string line)
    {
        _lines.Enqueue(line);
        if (_lines.Count > LinesMax)
        {
            _lines.TryDequeue(out _);
        }
        try
        {
            forward?.Invoke(line);
        }
        catch (InvalidOperationException)
        {
            // xUnit rejects output after its test has ended. That must not fail the request that is logging.
        }
    }

    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName);

    /// <inheritdoc/>
    public void Dispose() { }

    private sealed class Logger(LogTail tail, string category) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => tail.Add($"{logLevel}: {category}[{eventId.Id}] {formatter(state, exception)} {exception}".TrimEnd());
    }
}

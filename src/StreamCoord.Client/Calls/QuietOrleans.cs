using Microsoft.Extensions.Logging;

namespace StreamCoord.Client.Calls;

/// <summary>
/// The logging of the library's own Orleans client. That warns of each failed attempt, which the library repeats and
/// <see cref="OutageLog"/> sums up. So its messages are lowered to Debug, except for errors that are not about a lost connection.
/// </summary>
internal sealed class QuietOrleans(ILoggerFactory host, OutageLog outage) : ILoggerFactory
{
    public ILogger CreateLogger(string categoryName) => new Logger(host.CreateLogger(categoryName), outage);

    public void AddProvider(ILoggerProvider provider) => host.AddProvider(provider);

    // The host owns its factory.
    public void Dispose() { }

    private sealed class Logger(ILogger inner, OutageLog outage) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(Lower(logLevel, failure: null));

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            LogLevel level = Lower(logLevel, exception);
            inner.Log(level, eventId, state, exception, formatter);
        }

        private LogLevel Lower(LogLevel level, Exception? failure) =>
            level == LogLevel.Trace
            || (level >= LogLevel.Error && outage.IsConnected && (failure is null || !GrainFailures.IsTransient(failure)))
                ? level
                : LogLevel.Debug;
    }
}

using System.Data.Common;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Options;
using StreamCoord.Grains.Logging;

namespace StreamCoord.Silo.Hosting;

/// <summary>
/// Keeps the log readable while a silo, the network or the store is down. The silo logs such a cause once, but it also breaks many calls,
/// probes and connections. Orleans' reports of those become Debug entries, as do repeated reports of retries. Other entries lose only the
/// fault's stack trace. Thread-safe.
/// </summary>
internal sealed class FaultLogging(ILoggerFactory loggers, LevelOverrides levels, TimeProvider time) : ILoggerFactory
{
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromSeconds(30);

    /// <summary>The parts of Orleans whose warnings report only the effects of a missing silo, also without an exception.</summary>
    private static readonly string[] FaultReporters =
    [
        "Orleans.Runtime.MembershipService.",
        "Orleans.Runtime.Messaging.",
        "Orleans.Runtime.CallbackData",
        "Orleans.Runtime.AsyncTimer.",
        "Orleans.Messaging",
        "Orleans.Networking",
    ];

    /// <summary>The silo's events that are logged for each attempt or partition for as long as a fault lasts.</summary>
    private static readonly int[] RetryEvents = [2403, 2431, 2432, 2501, 2511, 2543, 2831, 2852];

    // When each kind of entry was last logged. Guarded by its own lock.
    private readonly Dictionary<(string Category, int EventId), long> _loggedAt = [];

    /// <summary>Wraps the container's logger factory, and lets it follow the levels that are changed at run time.</summary>
    public static void Register(IServiceCollection services, LevelOverrides levels) =>
        services
            .AddSingleton(levels)
            .AddSingleton<IPostConfigureOptions<LoggerFilterOptions>>(levels)
            .AddSingleton<IOptionsChangeTokenSource<LoggerFilterOptions>>(levels)
            .AddSingleton<LoggerFactory>()
            .AddSingleton<ILoggerFactory>(provider => new FaultLogging(
                provider.GetRequiredService<LoggerFactory>(),
                levels,
                TimeProvider.System
            ));

    public ILogger CreateLogger(string categoryName)
    {
        levels.Add(categoryName);
        return new Logger(this, categoryName, loggers.CreateLogger(categoryName));
    }

    public void AddProvider(ILoggerProvider provider) => loggers.AddProvider(provider);

    // The container disposes the inner factory.
    public void Dispose() { }

    private static bool IsFault(Exception failure) =>
        failure switch
        {
            AggregateException all => all.InnerExceptions.All(IsFault),
            SocketException or ConnectionAbortedException or ConnectionResetException or TimeoutException => true,
            DbException { IsTransient: true } => true,
            { InnerException: { } cause } => IsFault(cause),
            _ => failure is OrleansException,
        };

    private bool IsRepeat(string category, EventId eventId)
    {
        lock (_loggedAt)
        {
            bool isRepeat = _loggedAt.TryGetValue((category, eventId.Id), out long at) && time.GetElapsedTime(at) < RepeatInterval;
            _loggedAt[(category, eventId.Id)] = isRepeat ? at : time.GetTimestamp();
            return isRepeat;
        }
    }

    private sealed class Logger(FaultLogging owner, string category, ILogger inner) : ILogger
    {
        private readonly bool _isOrleans = category.StartsWith("Orleans.", StringComparison.Ordinal);
        private readonly bool _reportsFaults = FaultReporters.Any(prefix => category.StartsWith(prefix, StringComparison.Ordinal));

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            bool isFault = exception is not null && IsFault(exception);
            // If another process takes a port during the start, the silo starts again, or ends with a message of its own.
            bool isPortTaken = exception is not null && Ports.IsTaken(exception);
            if (logLevel is LogLevel.Warning or LogLevel.Error && (isPortTaken || IsNoise(eventId, isFault)))
            {
                inner.Log(LogLevel.Debug, eventId, state, exception, formatter);
            }
            else if (logLevel is > LogLevel.Debug and < LogLevel.Critical && (isFault || exception is null))
            {
                inner.Log(logLevel, eventId, state, null, (same, _) =>
                    WithoutStackTrace($"{formatter(same, exception)} {exception?.Message}")
                );
            }
            else
            {
                inner.Log(logLevel, eventId, state, exception, formatter);
            }
        }

        // Orleans puts a whole exception into the message of a rejected call, which entries quote as their reason.
        private static string WithoutStackTrace(string text) =>
            text.Split([$"{Environment.NewLine}   at "], 2, StringSplitOptions.None)[0].TrimEnd();

        private bool IsNoise(EventId eventId, bool isFault) =>
            _reportsFaults
            || (_isOrleans && (isFault || eventId.Id == (int)Orleans.ErrorCode.Stream_ProducerIsDead))
            || ((_isOrleans || RetryEvents.Contains(eventId.Id)) && owner.IsRepeat(category, eventId));
    }
}

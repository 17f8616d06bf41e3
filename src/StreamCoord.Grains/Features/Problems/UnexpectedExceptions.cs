using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using StreamCoord.Events;
using StreamCoord.Grains.Jobs;
using StreamCoord.Problems;

namespace StreamCoord.Grains.Problems;

/// <summary>
/// Lists a problem for an hour after the server has logged an unexpected exception. It reads the log, because jobs, grains and gateways all
/// report there. One per silo; thread-safe.
/// </summary>
internal sealed class UnexpectedExceptions : ILoggerProvider, ILogger, IProblemSource
{
    private static readonly TimeSpan ListedFor = TimeSpan.FromHours(1);

    private static readonly ProblemKind Kind = new(
        "unexpected-exception",
        SubjectKinds.Broker,
        "This is a bug in StreamCoord. A request or a background step has failed."
    );

    private readonly NodeId _node;
    private readonly TimeProvider _time;
    private volatile Logged? _last;

    public UnexpectedExceptions(ClusterIdentity identity, TimeProvider time, ILoggerFactory loggers)
    {
        (_node, _time) = (identity.NodeId, time);
        loggers.AddProvider(this);
    }

    // The exception's message is left out, because it can name what the reader may not see.
    public IEnumerable<ClusterProblem> Problems =>
        _last is { } last && _time.GetElapsedTime(last.Timestamp) < ListedFor
            ?
            [
                Kind.Of(
                    _node,
                    $"Broker {_node} has logged an unexpected {last.Name} as event {last.EventId}. Report it with its stack trace."
                ),
            ]
            : [];

    // In an app's silo, other categories have the exceptions of the app and of its handlers.
    public ILogger CreateLogger(string categoryName) =>
        categoryName.Split('.') is ["StreamCoord", "Grains" or "Gateway" or "Log" or "Quorum", ..] ? this : NullLogger.Instance;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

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
            _last = new Logged(exception.GetType().Name, eventId.Id, _time.GetTimestamp());
        }
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void Dispose() { }

    private sealed record Logged(string Name, int EventId, long Timestamp);
}

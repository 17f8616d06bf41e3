namespace StreamCoord.Silo.Hosting;

/// <summary>
/// Logs one line and exits immediately when the silo must leave the cluster, usually because it was declared dead while paused. No further
/// request is served. Acknowledged writes are on disk.
/// </summary>
internal sealed partial class FatalErrors(ILogger<FatalErrors> logger) : IFatalErrorHandler
{
    private const int ExitCode = 1;

    /// <inheritdoc/>
    public bool IsUnexpected(Exception exception) => exception is not ThreadAbortException;

    /// <inheritdoc/>
    public void OnFatalException(object? sender, string? context, Exception? exception)
    {
        LogFatal(logger, context ?? exception?.Message ?? "unknown");
        Console.Out.Flush();
        ImmediateExit.With(ExitCode);
    }

    [LoggerMessage(1006, LogLevel.Critical, "Fatal error; the silo is exiting: {Reason}")]
    private static partial void LogFatal(ILogger logger, string reason);
}

namespace StreamCoord.Server;

/// <summary>Leaves signals to the program that hosts the server, and stops only the server after a fatal error.</summary>
internal sealed partial class InProcessLifetime(IHostApplicationLifetime server, ILogger<InProcessLifetime> logger)
    : IHostLifetime,
        IFatalErrorHandler
{
    /// <inheritdoc/>
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public bool IsUnexpected(Exception exception) => true;

    /// <inheritdoc/>
    public void OnFatalException(object? sender, string? context, Exception? exception)
    {
        LogFatal(logger, context ?? exception?.Message ?? "unknown");
        server.StopApplication();
    }

    [LoggerMessage(1030, LogLevel.Critical, "Fatal error; the server is stopping: {Reason}")]
    private static partial void LogFatal(ILogger logger, string reason);
}

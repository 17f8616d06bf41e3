namespace StreamCoord.Server;

/// <summary>Writes the log of StreamCoord inside an app's silo to the app's loggers.</summary>
internal sealed class AppLog(ILoggerFactory app) : ILoggerProvider
{
    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName) => app.CreateLogger(categoryName);

    /// <inheritdoc/>
    public void Dispose() { }
}

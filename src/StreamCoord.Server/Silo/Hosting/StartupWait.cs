namespace StreamCoord.Silo.Hosting;

/// <summary>Paces the retries of a silo that waits for others, and logs what it waits for. Not thread-safe.</summary>
internal sealed partial class StartupWait(ILogger logger, CancellationToken cancellationToken)
{
    // Silos that start together find each other within this time.
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromSeconds(30);

    private readonly long _startedAt = TimeProvider.System.GetTimestamp();
    private (string? What, TimeSpan At) _logged;

    public Task ForAsync(string what)
    {
        TimeSpan waited = TimeProvider.System.GetElapsedTime(_startedAt);
        if (waited - _logged.At > (what == _logged.What ? RepeatInterval : QuietTime))
        {
            _logged = (what, waited);
            LogWaits(logger, what);
        }
        return Task.Delay(TimeSpan.FromMilliseconds(waited < QuietTime ? 50 : 250), TimeProvider.System, cancellationToken);
    }

    [LoggerMessage(7510, LogLevel.Warning, "Waiting for {What}.")]
    private static partial void LogWaits(ILogger logger, string what);
}

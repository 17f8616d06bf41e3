using Microsoft.Extensions.Logging;

namespace StreamCoord.EventSourcing.Journals;

/// <summary>The provider's log messages.</summary>
internal static partial class JournalLog
{
    [LoggerMessage(1, LogLevel.Warning, "The events of '{Key}' in topic '{Topic}' are not confirmed yet, and are retried: {Reason}")]
    public static partial void Retrying(ILogger logger, string key, string topic, string reason);

    [LoggerMessage(2, LogLevel.Error, "The grain of '{Key}' in topic '{Topic}' is deactivated with {Count} unconfirmed events.")]
    public static partial void Failed(ILogger logger, string key, string topic, int count, Exception failure);

    [LoggerMessage(3, LogLevel.Warning, "The record of '{Key}' at offset {Offset} of topic '{Topic}' repeats an event, and is skipped.")]
    public static partial void Skipped(ILogger logger, string key, string topic, long offset);

    [LoggerMessage(4, LogLevel.Warning, "The snapshot of '{Key}' cannot be {What}, so its events are replayed: {Reason}")]
    public static partial void SnapshotFailed(ILogger logger, string key, string what, string reason);
}

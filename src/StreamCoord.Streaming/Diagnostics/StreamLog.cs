using Microsoft.Extensions.Logging;

namespace StreamCoord.Streaming.Diagnostics;

/// <summary>The stream providers' log messages.</summary>
internal static partial class StreamLog
{
    [LoggerMessage(1, LogLevel.Warning, "{Partition} cannot be read now: {Reason}")]
    public static partial void NotRead(ILogger logger, TopicPartition partition, string reason);

    [LoggerMessage(2, LogLevel.Warning, "Could not commit checkpoint {Offset} of {Partition} for group {Group}: {Reason}")]
    public static partial void CheckpointFailed(ILogger logger, string group, TopicPartition partition, Offset offset, string reason);

    [LoggerMessage(4, LogLevel.Warning, "Znode changes cannot be read now: {Reason}")]
    public static partial void TreeNotRead(ILogger logger, string reason);
}

using Microsoft.Extensions.Logging;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>Log messages of v2 consumers. Event ids 5210 to 5219.</summary>
internal static partial class ConsumerLog
{
    [LoggerMessage(
        EventId = 5210,
        Level = LogLevel.Debug,
        Message = "Consumer {Consumer} joined generation {Generation} of group {Group} with {Count} partitions."
    )]
    public static partial void Joined(this ILogger logger, string consumer, string group, int generation, int count);

    [LoggerMessage(
        EventId = 5211,
        Level = LogLevel.Warning,
        Message = "Consumer {Consumer} failed to join or stay in group {Group} and will retry: {Reason}"
    )]
    public static partial void MembershipFailed(this ILogger logger, string consumer, string group, string reason);

    [LoggerMessage(
        EventId = 5212,
        Level = LogLevel.Information,
        Message = "Consumer {Consumer} could not leave group {Group} and will be removed when its session expires: {Reason}"
    )]
    public static partial void LeavingFailed(this ILogger logger, string consumer, string group, string reason);

    [LoggerMessage(
        EventId = 5213,
        Level = LogLevel.Information,
        Message = "Consumer {Consumer} of group {Group} was deleted after its idle timeout."
    )]
    public static partial void Expired(this ILogger logger, string consumer, string group);

    [LoggerMessage(EventId = 5214, Level = LogLevel.Error, Message = "Consumer {Consumer} of the group {Group} failed.")]
    public static partial void Failed(this ILogger logger, Exception exception, string consumer, string group);
}

namespace StreamCoord.Protocol.Kafka.Client;

/// <summary>A request to another cluster failed. The message never contains credentials.</summary>
public sealed class KafkaClientException(ErrorCode error, string message) : IOException(message)
{
    /// <summary>The broker's error, or <see cref="ErrorCode.RequestTimedOut"/> if it did not respond properly.</summary>
    public ErrorCode Error => error;

    /// <summary>Whether the cluster lacks the feature, which no retry or permission changes.</summary>
    public bool IsUnsupported => error is ErrorCode.UnsupportedVersion or ErrorCode.SecurityDisabled;

    /// <summary>Describes a broker's error for an action, such as "read the ACLs".</summary>
    public static string Describe(ErrorCode error, string action) =>
        $"Could not {action} at the source: {error.WireName()}."
        + (
            error is ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed
                ? " Grant the mirror's user the permission there."
                : ""
        );

    internal static void ThrowIfFailed(short error, string action)
    {
        if (error != 0)
        {
            throw new KafkaClientException((ErrorCode)error, Describe((ErrorCode)error, action));
        }
    }
}

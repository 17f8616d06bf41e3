namespace StreamCoord.ClientMetrics;

/// <summary>The limits of the metrics that Kafka clients push. Immutable.</summary>
public sealed class ClientMetricsOptions
{
    /// <summary>
    /// <c>ClientMetrics:PushBytesMax</c>: the largest push, which may decompress to four times that. The default is Kafka's, and then fits
    /// a collector's default limit.
    /// </summary>
    public int PushBytesMax { get; init; } = 1024 * 1024;

    /// <summary><c>ClientMetrics:ClientsMax</c>: how many clients a silo lists, at about 1 KB each.</summary>
    public int ClientsMax { get; init; } = 10_000;

    /// <summary><c>ClientMetrics:SubscriptionsMax</c>: the most subscriptions. Each push is matched against all of them.</summary>
    public int SubscriptionsMax { get; init; } = 100;
}

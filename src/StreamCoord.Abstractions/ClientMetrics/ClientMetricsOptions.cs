using StreamCoord.Configuration;

namespace StreamCoord.ClientMetrics;

/// <summary>The limits of the metrics that Kafka clients push. Immutable.</summary>
internal sealed class ClientMetricsOptions
{
    /// <summary>
    /// The largest push, which may decompress to four times that. The default is Kafka's, and then fits a collector's default limit.
    /// </summary>
    [Option("ClientMetrics:PushBytesMax", min: Sizes.KiB, max: 16 * Sizes.MiB)]
    public int PushBytesMax { get; init; } = 1024 * 1024;

    /// <summary>The most subscriptions. Each push is matched against all of them.</summary>
    [Option("ClientMetrics:SubscriptionsMax", min: 0, max: 1_000)]
    public int SubscriptionsMax { get; init; } = 100;
}

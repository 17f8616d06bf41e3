using StreamCoord.Configuration;

namespace StreamCoord.ClientMetrics;

/// <summary>The limits of the metrics that Kafka clients push. Immutable.</summary>
public sealed class ClientMetricsOptions
{
    /// <summary>
    /// The largest push, which may decompress to four times that. The default is Kafka's, and then fits a collector's default limit.
    /// </summary>
    [Option("ClientMetrics:PushBytesMax", min: Sizes.KiB, max: 16 * Sizes.MiB)]
    public int PushBytesMax { get; init; } = 1024 * 1024;

    /// <summary>How many clients a silo lists, at about 1 KB each.</summary>
    [Option("ClientMetrics:ClientsMax", min: 1, max: 100_000)]
    public int ClientsMax { get; init; } = 10_000;

    /// <summary>The most subscriptions. Each push is matched against all of them.</summary>
    [Option("ClientMetrics:SubscriptionsMax", min: 0, max: 1_000)]
    public int SubscriptionsMax { get; init; } = 100;
}

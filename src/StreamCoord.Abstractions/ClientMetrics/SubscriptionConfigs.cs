using StreamCoord.Topics;

namespace StreamCoord.ClientMetrics;

/// <summary>One configuration of a client metrics subscription.</summary>
internal sealed record SubscriptionConfig(string Name, TopicConfigType Type, string Default, string Documentation);

/// <summary>The configurations of a client metrics subscription, with Kafka's names.</summary>
internal static class SubscriptionConfigs
{
    /// <summary>The prefixes of the wanted metrics' names.</summary>
    public const string Metrics = "metrics";

    /// <summary>The time between a client's pushes.</summary>
    public const string IntervalMs = "interval.ms";

    /// <summary>The conditions that a client must meet.</summary>
    public const string Match = "match";

    /// <summary>The default of <see cref="IntervalMs"/>. A client without a subscription asks for one this often.</summary>
    public const int IntervalMsDefault = 300_000;

    /// <summary>All of them.</summary>
    public static IReadOnlyList<SubscriptionConfig> All { get; } =
    [
        new(IntervalMs, TopicConfigType.Int, $"{IntervalMsDefault}", "The time between a client's pushes: 100 ms to 1 hour."),
        new(Match, TopicConfigType.WordList, "", "Conditions such as client_id=orders-.* that a client must all meet."),
        new(Metrics, TopicConfigType.WordList, "", "Prefixes of metric names, or * for all metrics."),
    ];
}

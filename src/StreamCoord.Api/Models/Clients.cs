namespace StreamCoord.Api.Models;

/// <summary>A Kafka client that has a metrics subscription.</summary>
/// <param name="Broker">The broker that receives its metrics.</param>
/// <param name="IdleMs">The time since it has pushed, or asked for its subscription.</param>
/// <param name="Latencies">The latest that it has reported, by kind: request, queue, fetch, commit or rebalance.</param>
public sealed record ClientSummary(
    string InstanceId,
    string ClientId,
    string User,
    string Address,
    string Software,
    string Version,
    int Broker,
    long IdleMs,
    bool HasClosed,
    IReadOnlyDictionary<string, Latency> Latencies
)
{
    /// <summary>The kinds of latencies, in the order in which they are shown.</summary>
    public static IReadOnlyList<string> LatencyKinds { get; } = ["request", "queue", "fetch", "commit", "rebalance"];

    /// <summary>Formats a latency as its average and maximum in milliseconds; null if the client has not reported it.</summary>
    public string? FormatLatency(string kind) =>
        Latencies.GetValueOrDefault(kind) is { } latency ? $"{Format(latency.AverageMs)}/{Format(latency.MaxMs)}" : null;

    private static string Format(double? ms) =>
        ms?.ToString(ms < 10 ? "0.#" : "0", System.Globalization.CultureInfo.InvariantCulture) ?? "-";
}

/// <summary>A time that a client has measured. A value is null if the client does not report it.</summary>
public sealed record Latency(double? AverageMs, double? MaxMs);

/// <summary>Says which Kafka clients push which metrics. A request takes the name from its path.</summary>
/// <param name="Metrics">Prefixes of metric names, or * for all.</param>
/// <param name="IntervalMs">The time between a client's pushes; null in a request for five minutes.</param>
/// <param name="Match">Conditions such as client_id=orders-.* that a client must all meet.</param>
public sealed record MetricsSubscription(string? Name, IReadOnlyList<string>? Metrics, long? IntervalMs, IReadOnlyList<string>? Match);

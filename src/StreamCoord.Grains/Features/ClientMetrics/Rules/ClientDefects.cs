using System.Text.RegularExpressions;
using StreamCoord.ClientMetrics;

namespace StreamCoord.Grains.ClientMetrics;

/// <summary>The defects of client libraries that a subscription must not trigger. Pure.</summary>
internal static partial class ClientDefects
{
    // librdkafka computes up to 1.2 intervals in microseconds, in 32 bits. After an overflow, it sends requests without a pause.
    private const int LibrdkafkaIntervalMsMax = 29 * 60_000;

    /// <summary>
    /// False for librdkafka 2.5.0, which aborts its process if none of its metrics matches, and for the Java clients whose close waits for
    /// a last push until it times out (KAFKA-17731).
    /// </summary>
    public static bool CanPush(ClientInstance client) =>
        client is not { Software: "apache-kafka-java", Version: "3.7.0" or "3.7.1" or "3.8.0" }
        && !(client.UsesLibrdkafka() && AbortingVersion.IsMatch(client.Version));

    public static int LimitIntervalMs(ClientInstance client, int intervalMs) =>
        client.UsesLibrdkafka() ? Math.Min(intervalMs, LibrdkafkaIntervalMsMax) : intervalMs;

    // A binding may put its own version first, as in 2.5.3-rdkafka-2.5.0.
    [GeneratedRegex(@"(^|rdkafka-)v?2\.5\.0(?!.*rdkafka)")]
    private static partial Regex AbortingVersion { get; }
}

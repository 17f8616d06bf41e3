using System.Globalization;
using System.Text.Json;
using StreamCoord.Brokers;

namespace StreamCoord.Grains.Brokers;

/// <summary>The JSON of /brokers/ids/N (Kafka's BrokerIdZNode, version 5). Immutable.</summary>
internal sealed record BrokerNode
{
    private const string Plaintext = "PLAINTEXT";
    private const string HttpListener = "HTTP";
    private const string NameEnd = "://";

    /// <summary>The listeners that do not serve Kafka's protocol. All others do.</summary>
    private static readonly string[] OtherListeners = [HttpListener, "SILO", "GATEWAY"];

    public int Version { get; init; } = 5;

    public required string Host { get; init; }

    /// <summary>The port of the plaintext Kafka listener; -1 if there is none, as in Kafka.</summary>
    public int Port { get; init; } = -1;

    public int JmxPort { get; init; } = -1;

    /// <summary>Milliseconds since 1970.</summary>
    public required string Timestamp { get; init; }

    public required IReadOnlyList<string> Endpoints { get; init; }

    public required IReadOnlyDictionary<string, string> ListenerSecurityProtocolMap { get; init; }

    public string? Rack { get; init; }

    public IReadOnlyDictionary<string, string> Features { get; init; } = new Dictionary<string, string>();

    public static byte[] Write(BrokerEndpoints endpoints, long nowMs)
    {
        var node = new BrokerNode
        {
            Host = endpoints.Host,
            Port = endpoints.Listeners.FirstOrDefault(listener =>
                listener.SecurityProtocol == Plaintext && !OtherListeners.Contains(listener.Name)
            )
                is { } plain
                ? PortOf(plain.Address) ?? -1
                : -1,
            Timestamp = nowMs.ToString(CultureInfo.InvariantCulture),
            Endpoints = [.. endpoints.Listeners.Select(listener => $"{listener.Name}://{listener.Address}")],
            ListenerSecurityProtocolMap = endpoints.Listeners.ToDictionary(
                listener => listener.Name,
                listener => listener.SecurityProtocol
            ),
            Rack = endpoints.Rack,
        };
        return JsonSerializer.SerializeToUtf8Bytes(node, KafkaJson.Default.BrokerNode);
    }

    /// <summary>Parses a broker znode. Returns null if it is invalid or has no Kafka listener.</summary>
    /// <param name="name">The znode name, which is the broker id.</param>
    /// <param name="data">The znode data.</param>
    public static LiveBroker? TryRead(string name, ReadOnlyMemory<byte> data)
    {
        if (
            !int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out int node)
            || TryParse(data) is not { Endpoints: { } endpoints } broker
            || endpoints.Contains(null!)
        )
        {
            return null;
        }
        BrokerAddress[] kafka =
        [
            .. endpoints.Select(TryReadAddress).OfType<BrokerAddress>().Where(address => !OtherListeners.Contains(address.Listener)),
        ];
        return kafka is [var first, ..]
            ? new LiveBroker(new NodeId(node), first.Host, first.Port, broker.Rack, AddressOf(endpoints, HttpListener))
            {
                Addresses = kafka,
            }
            : null;
    }

    private static BrokerNode? TryParse(ReadOnlyMemory<byte> data)
    {
        try
        {
            return JsonSerializer.Deserialize(data.Span, KafkaJson.Default.BrokerNode);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static BrokerAddress? TryReadAddress(string endpoint)
    {
        int nameEnd = endpoint.IndexOf(NameEnd, StringComparison.Ordinal);
        int hostEnd = endpoint.LastIndexOf(':');
        return nameEnd > 0 && hostEnd >= nameEnd + NameEnd.Length && PortOf(endpoint) is { } port
            ? new BrokerAddress(endpoint[..nameEnd], endpoint[(nameEnd + NameEnd.Length)..hostEnd].Trim('[', ']'), port)
            : null;
    }

    private static string? AddressOf(IReadOnlyList<string> endpoints, string listener) =>
        endpoints
            .FirstOrDefault(endpoint => endpoint.StartsWith(listener + NameEnd, StringComparison.Ordinal))
            ?[(listener.Length + NameEnd.Length)..];

    private static int? PortOf(string address) =>
        int.TryParse(address[(address.LastIndexOf(':') + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out int port)
            ? port
            : null;
}

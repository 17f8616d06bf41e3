namespace StreamCoord.Brokers;

/// <summary>A live broker as advertised to clients. Immutable.</summary>
/// <param name="NodeId">The broker id.</param>
/// <param name="Host">The host advertised to Kafka clients.</param>
/// <param name="Port">The port advertised to Kafka clients.</param>
/// <param name="Rack">The broker's rack; null if not configured.</param>
/// <param name="HttpAddress">The advertised HTTP host:port; null if not yet known.</param>
public sealed record LiveBroker(NodeId NodeId, string Host, int Port, string? Rack, string? HttpAddress)
{
    /// <summary>The advertised address of each listener; empty if there is a single listener with an unknown name.</summary>
    public IReadOnlyList<BrokerAddress> Addresses { get; init; } = [];
}

namespace StreamCoord.Grains.Brokers;

/// <summary>The endpoints that a silo registers in the tree. Immutable.</summary>
/// <param name="Host">The name or address that clients use.</param>
/// <param name="Listeners">The silo's listeners.</param>
/// <param name="Rack">The rack, or null if not configured.</param>
internal sealed record BrokerEndpoints(string Host, IReadOnlyList<BrokerListener> Listeners, string? Rack);

/// <summary>One listener. Immutable.</summary>
/// <param name="Name">The upper-case name, such as <c>HTTP</c>; unique within a silo.</param>
/// <param name="SecurityProtocol">The Kafka security protocol, such as <c>PLAINTEXT</c>.</param>
/// <param name="Address"><c>host:port</c>.</param>
internal sealed record BrokerListener(string Name, string SecurityProtocol, string Address);

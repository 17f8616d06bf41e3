using System.Net;
using StreamCoord.Gateway.Kafka.Clients;

namespace StreamCoord.Silo.Options;

/// <summary>One listener for Kafka's protocol. Immutable.</summary>
/// <param name="Key">The option that defines the listener.</param>
/// <param name="Name">The listener name, in upper case.</param>
/// <param name="Security">The security protocol.</param>
/// <param name="Endpoint">The bind address.</param>
/// <param name="Advertised">The advertised host:port; null to use the bind address.</param>
internal sealed record KafkaListenerOptions(string Key, string Name, ListenerSecurity Security, IPEndPoint Endpoint, string? Advertised);

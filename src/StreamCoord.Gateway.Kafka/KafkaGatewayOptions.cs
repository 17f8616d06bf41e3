using StreamCoord.Configuration;
using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Fetching;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka;

/// <summary>Options of the Kafka gateway.</summary>
public sealed class KafkaGatewayOptions
{
    /// <summary>Maximum request size (<c>socket.request.max.bytes</c>). A larger request closes the connection.</summary>
    [Option("Kafka:RequestBytesMax", min: Sizes.KiB, max: Sizes.GiB)]
    public int RequestBytesMax { get; init; } = 104_857_600;

    /// <summary>Maximum bytes per fetch (<c>fetch.max.bytes</c>). The first batch may exceed it.</summary>
    [Option("Kafka:FetchBytesMax", min: Sizes.KiB, max: Sizes.GiB)]
    public int FetchBytesMax { get; init; } = 57_671_680;

    /// <summary>Idle connection timeout (<c>connections.max.idle.ms</c>).</summary>
    [Option("Kafka:IdleMs", min: 1_000)]
    public int IdleMs { get; init; } = 600_000;

    /// <summary>The security protocol (<c>listener.security.protocol.map</c>). Ssl and SaslSsl need Tls:CertificatePath.</summary>
    [Option("Kafka:Security")]
    public ListenerSecurity Security { get; init; }

    /// <summary><c>Kafka:SaslMechanisms</c>: comma-separated SASL mechanisms (<c>sasl.enabled.mechanisms</c>).</summary>
    public IReadOnlyList<SaslMechanism> SaslMechanisms { get; init; } =
    [SaslMechanism.Plain, SaslMechanism.ScramSha256, SaslMechanism.ScramSha512];

    /// <summary>Maximum request size before authentication (<c>sasl.server.max.receive.size</c>).</summary>
    [Option("Kafka:SaslMessageBytesMax", min: 512, max: Sizes.MiB)]
    public int SaslMessageBytesMax { get; init; } = 65_536;

    /// <summary>Time before an unauthenticated connection is closed.</summary>
    [Option("Kafka:AuthenticateMs", min: 100)]
    public int AuthenticateMs { get; init; } = 30_000;

    /// <summary>
    /// Time until a client must reauthenticate or be disconnected (<c>connections.max.reauth.ms</c>, KIP-368). 0 for never.
    /// </summary>
    [Option("Kafka:ReauthenticateMs", min: 0)]
    public int ReauthenticateMs { get; init; }

    /// <summary>
    /// Response delay after a failed login, to slow password guessing (<c>connection.failed.authentication.delay.ms</c>).
    /// </summary>
    [Option("Kafka:FailedAuthenticationDelayMs", min: 0, max: 60_000)]
    public int FailedAuthenticationDelayMs { get; init; } = 100;

    /// <summary>
    /// <c>Kafka:PrincipalMappingRules</c>: maps certificate subjects to users (<c>ssl.principal.mapping.rules</c>, KIP-371).
    /// </summary>
    public PrincipalMapping PrincipalMapping { get; init; } = PrincipalMapping.Default;

    /// <summary>Maximum connections (<c>max.connections</c>). Further ones are closed immediately.</summary>
    [Option("Kafka:ConnectionsMax", min: 1)]
    public int ConnectionsMax { get; init; } = int.MaxValue;

    /// <summary>Maximum connections per address (<c>max.connections.per.ip</c>).</summary>
    [Option("Kafka:ConnectionsMaxPerAddress", min: 1)]
    public int ConnectionsMaxPerAddress { get; init; } = int.MaxValue;

    /// <summary>
    /// Maximum fetch sessions (<c>max.incremental.fetch.session.cache.slots</c>); other clients use full fetches. 0 for none.
    /// </summary>
    [Option("Kafka:FetchSessionsMax", min: 0, max: 1_000_000)]
    public int FetchSessionsMax { get; init; } = 1_000;

    /// <summary>Maximum partitions in all fetch sessions. Default 200,000, about 50 MB.</summary>
    /// <remarks>The connections without a session may together watch as many between their fetches.</remarks>
    [Option("Kafka:FetchSessionPartitionsMax", min: 0, max: 100_000_000)]
    public int FetchSessionPartitionsMax { get; init; } = 200_000;

    /// <summary>
    /// Where consumers read (<c>replica.selector.class</c>). None (default): the leader, which has new records first. RackAware: an in-sync
    /// replica in the consumer's <c>client.rack</c>.
    /// </summary>
    [Option("Kafka:ReplicaSelector")]
    public ReplicaSelector ReplicaSelector { get; init; }
}

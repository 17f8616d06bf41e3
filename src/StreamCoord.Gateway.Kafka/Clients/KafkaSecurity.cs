using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using StreamCoord.Events;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka.Clients;

/// <summary>The authentication, authorization and quota services of the Kafka listeners. One per silo; thread-safe.</summary>
internal sealed partial class KafkaSecurity(
    UserDirectory users,
    ISecurityStore store,
    AuthorizationOptions authorization,
    ClientQuotas quotas,
    KafkaGatewayOptions options,
    TimeProvider time,
    ILogger<KafkaSecurity> logger,
    IEventLog? events = null,
    UserTraffic? traffic = null
)
{
    private const int NonceBytes = 24;

    /// <summary>The stored users, ACLs and quotas.</summary>
    public ISecurityStore Store => store;

    public IEventLog? Events => events;

    /// <summary>The authorization options.</summary>
    public AuthorizationOptions Authorization => authorization;

    /// <summary>The client quotas.</summary>
    public ClientQuotas Quotas => quotas;

    /// <summary>The metrics by user.</summary>
    public UserTraffic? Traffic => traffic;

    /// <summary>Completes when the stored users and ACLs are loaded, or immediately if the listener does not need them.</summary>
    public Task ReadyFor(KafkaEndpoint endpoint) =>
        authorization.Enabled || endpoint.Security.HasSasl() ? store.Loaded : Task.CompletedTask;

    /// <summary>Creates the SASL state for a new connection.</summary>
    public SaslExchange NewExchange(ListenerSecurity security) =>
        new(security, users, options, time, () => Convert.ToBase64String(RandomNumberGenerator.GetBytes(NonceBytes)));

    /// <summary>Maps a client certificate to a principal. Returns null if no mapping rule matches it.</summary>
    public Principal? Identify(X509Certificate2? certificate, ListenerSecurity security)
    {
        if (certificate is null || security != ListenerSecurity.Ssl)
        {
            return Principal.Anonymous;
        }
        return options.PrincipalMapping.Map(DistinguishedNames.Write(certificate.SubjectName)) is { Length: > 0 } name
            ? Principal.User(name)
            : null;
    }

    /// <summary>Logs a failed authentication and delays the response.</summary>
    public Task HoldUpAsync(string clientHost, string reason, CancellationToken stop)
    {
        LogFailed(logger, clientHost, reason);
        return Task.Delay(TimeSpan.FromMilliseconds(options.FailedAuthenticationDelayMs), time, stop);
    }

    [LoggerMessage(5110, LogLevel.Warning, "The Kafka client at {ClientHost} failed to authenticate: {Reason}")]
    private static partial void LogFailed(ILogger logger, string clientHost, string reason);
}

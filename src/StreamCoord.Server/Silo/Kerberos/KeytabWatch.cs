using StreamCoord.Events;
using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Grains.Jobs;
using StreamCoord.Problems;
using StreamCoord.Security;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Kerberos;

/// <summary>The service whose tickets a protocol accepts.</summary>
/// <param name="Protocol">The protocol's name in messages.</param>
/// <param name="Name">The first component of the service's principals.</param>
/// <param name="IsOffered">Whether the options ask for Kerberos there. The other protocols accept it whenever there is a keytab.</param>
internal sealed record KerberosService(string Protocol, string Name, bool IsOffered)
{
    /// <summary>Lists the services of the listeners that accept Kerberos.</summary>
    public static IReadOnlyList<KerberosService> ListAll(SiloOptionsSet options)
    {
        bool hasKafka =
            options.KafkaGateway.SaslMechanisms.Contains(SaslMechanism.Gssapi)
            && options.Listeners.Kafka.Any(listener => listener.Security is ListenerSecurity.SaslPlaintext or ListenerSecurity.SaslSsl);
        return
        [
            .. hasKafka ? new KerberosService[] { new("Kafka", options.Kerberos.KafkaService, IsOffered: true) } : [],
            new("ZooKeeper", options.Kerberos.ZooKeeperService, IsOffered: false),
            new("HTTP", "HTTP", IsOffered: false),
        ];
    }
}

/// <summary>Warns at startup and after each change of the keytab if it has no key for a listener's service. Thread-safe.</summary>
internal sealed partial class KeytabWatch(
    GssAcceptor acceptor,
    IReadOnlyList<KerberosService> services,
    ClusterIdentity identity,
    TimeProvider time,
    ILogger<KeytabWatch> logger
) : BackgroundJob(new JobSchedule(IntervalMs: 5_000), time, logger), IProblemSource
{
    private static readonly ProblemKind Lacking = new("keytab-incomplete", SubjectKinds.Broker, "Those Kerberos logins fail there.");

    // The services without a key in the last round. Written only by the rounds.
    private volatile KerberosService[] _missing = [];

    public IEnumerable<ClusterProblem> Problems =>
        _missing is var missing && (missing.Length == services.Count || missing.Any(service => service.IsOffered))
            ? [Lacking.Of(identity.NodeId, Describe(missing))]
            : [];

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        // A keytab that cannot be read is the acceptor's problem.
        if (await acceptor.TryReadKeytabAsync() is not { } keytab)
        {
            return;
        }
        KerberosService[] missing = [.. services.Where(service => !keytab.HasService(service.Name))];
        if (missing.Length > 0 && !missing.SequenceEqual(_missing))
        {
            LogMissing(logger, Describe(missing));
        }
        _missing = missing;
    }

    [LoggerMessage(5115, LogLevel.Warning, "{Problem}")]
    private static partial void LogMissing(ILogger logger, string problem);

    private string Describe(KerberosService[] missing) =>
        $"The keytab of node {identity.NodeId} has no key for {string.Join(" or ", missing.Select(service => $"{service.Name}/HOST"))}, so "
        + $"{string.Join(" and ", missing.Select(service => service.Protocol))} clients cannot log in with Kerberos. "
        + "Add the keys if they should.";
}

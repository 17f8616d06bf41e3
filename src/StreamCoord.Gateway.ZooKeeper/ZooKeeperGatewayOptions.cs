using StreamCoord.Configuration;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.ZooKeeper;

/// <summary>Limits and timeouts of the ZooKeeper gateway.</summary>
public sealed class ZooKeeperGatewayOptions
{
    /// <summary>Maximum request size (<c>jute.maxbuffer</c>). A larger request closes the connection.</summary>
    [Option("ZooKeeper:JuteMaxBufferBytes", min: Sizes.KiB, max: 256 * Sizes.MiB)]
    public int JuteMaxBufferBytes { get; init; } = 1_048_575;

    /// <summary>Maximum connections per address (<c>maxClientCnxns</c>); 0 is unlimited.</summary>
    /// <value>0 if ZooKeeper:Endpoint is loopback, where clients share one address; otherwise 60, as in ZooKeeper.</value>
    [Option("ZooKeeper:MaxClientConnections", min: 0)]
    public int MaxClientConnections { get; init; } = 60;

    /// <summary>Enables all words when listed in <see cref="FourLetterWords"/>.</summary>
    public const string AnyWord = "*";

    /// <summary>
    /// <c>ZooKeeper:FourLetterWords</c>: enabled four-letter words, comma-separated (<c>4lw.commands.whitelist</c>); <c>*</c> for all.
    /// </summary>
    /// <value>The words that only report statistics.</value>
    public IReadOnlySet<string> FourLetterWords { get; init; } =
        new HashSet<string> { "ruok", "srvr", "stat", "mntr", "conf", "isro", "envi", "cons", "wchs", "dirs" };

    /// <summary><c>ZooKeeper:SaslUsers</c>: DIGEST-MD5 users and passwords (the JAAS <c>Server</c> section). Empty disables SASL.</summary>
    public IReadOnlyDictionary<string, string> SaslUsers { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// <c>ZooKeeper:RequiredAuthSchemes</c>: clients must authenticate with one of these schemes (<c>enforce.auth.schemes</c>). Empty makes
    /// authentication optional.
    /// </summary>
    public IReadOnlySet<string> RequiredAuthSchemes { get; init; } = new HashSet<string>();

    /// <summary>Whether clients must log in: by SASL, by certificate, or with a Kafka user's password in <c>addauth digest</c>.</summary>
    [Option("ZooKeeper:RequiresLogin")]
    public bool RequiresLogin { get; init; }

    /// <summary>
    /// <c>ZooKeeper:SuperUsers</c>: SASL or certificate identities with full access to all znodes (<c>superUser</c>,
    /// <c>X509AuthenticationProvider.superUser</c>).
    /// </summary>
    public IReadOnlySet<AuthIdentity> SuperUsers { get; init; } = new HashSet<AuthIdentity>();

    /// <summary>Enables ClickHouse Keeper's extra operations and advertises them in <c>/keeper</c>.</summary>
    [Option("ZooKeeper:KeeperExtensions")]
    public bool KeeperExtensions { get; init; }

    /// <summary>A new connection is closed unless it requests a session within this time.</summary>
    [Option("ZooKeeper:ConnectMs", min: 100)]
    public int ConnectMs { get; init; } = 30_000;

    /// <summary>In-flight requests at which reading pauses (<c>globalOutstandingLimit</c>, but per connection).</summary>
    [Option("ZooKeeper:OutstandingRequestsMax", min: 1, max: 1_000_000)]
    public int OutstandingRequestsMax { get; init; } = 1_000;

    /// <summary>In-flight request and reply bytes per connection at which reading pauses. One request is always allowed.</summary>
    internal int OutstandingBytesMax { get; init; } = 16 * 1_048_576;

    /// <summary>Maximum unsent events before the connection is closed. About 10 MB by default.</summary>
    [Option("ZooKeeper:UnsentEventsMax", min: 1, max: 100_000_000)]
    public int UnsentEventsMax { get; init; } = 100_000;
}

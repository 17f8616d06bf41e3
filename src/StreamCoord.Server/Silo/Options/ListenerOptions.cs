using System.Net;
using System.Net.Sockets;

namespace StreamCoord.Silo.Options;

/// <summary>The silo's listener endpoints; loopback by default. Immutable; a change needs a restart.</summary>
internal sealed class ListenerOptions
{
    public const string HttpKey = "Http:Endpoint";
    public const string HttpSecureKey = "Http:SecureEndpoint";
    public const string SchemasKey = "Schemas:Endpoint";
    public const string ZooKeeperKey = "ZooKeeper:Endpoint";
    public const string ZooKeeperSecureKey = "ZooKeeper:SecureEndpoint";
    public const string SiloKey = "Orleans:SiloEndpoint";
    public const string GatewayKey = "Orleans:GatewayEndpoint";

    public static readonly IPEndPoint DefaultHttp = new(IPAddress.Loopback, 8080);
    public static readonly IPEndPoint DefaultKafka = new(IPAddress.Loopback, 9092);
    public static readonly IPEndPoint DefaultZooKeeper = new(IPAddress.Loopback, 2181);

    /// <summary><c>Http:Endpoint</c>: the HTTP gateway, health and metrics.</summary>
    /// <value>127.0.0.1:8080.</value>
    public required IPEndPoint Http { get; init; }

    /// <summary>
    /// <c>Http:SecureEndpoint</c>: an additional HTTPS listener. Runs alongside <see cref="Http"/> and needs Tls:CertificatePath.
    /// </summary>
    /// <value>None.</value>
    public IPEndPoint? HttpSecure { get; init; }

    /// <summary>
    /// <c>Http:AdvertisedEndpoint</c>: the address advertised to HTTP clients. Required if <see cref="Http"/> is a wildcard.
    /// </summary>
    /// <value>None: the endpoint itself.</value>
    public string? HttpAdvertised { get; init; }

    /// <summary><c>Schemas:Endpoint</c>: an additional listener for the schema registry alone. Uses TLS if Http:Endpoint does.</summary>
    /// <value>None: the registry is served on the HTTP listeners. Its usual port is 8081.</value>
    public IPEndPoint? Schemas { get; init; }

    /// <summary>The Kafka listeners; at least one.</summary>
    public required IReadOnlyList<KafkaListenerOptions> Kafka { get; init; }

    /// <summary><c>ZooKeeper:Endpoint</c>: the ZooKeeper listener (<c>clientPort</c>).</summary>
    /// <value>127.0.0.1:2181.</value>
    public required IPEndPoint ZooKeeper { get; init; }

    /// <summary>
    /// <c>ZooKeeper:SecureEndpoint</c>: an additional TLS listener (<c>secureClientPort</c>). Runs alongside <see cref="ZooKeeper"/> and
    /// needs Tls:CertificatePath.
    /// </summary>
    /// <value>None.</value>
    public IPEndPoint? ZooKeeperSecure { get; init; }

    /// <summary>
    /// <c>ZooKeeper:AdvertisedEndpoint</c>: the address published in <c>/zookeeper/config</c> for clients such as Curator. A standalone
    /// silo publishes none.
    /// </summary>
    /// <value>None: clients use their configured addresses.</value>
    public string? ZooKeeperAdvertised { get; init; }

    /// <summary><c>Orleans:SiloEndpoint</c>: the listener for other silos.</summary>
    /// <value>127.0.0.1:11111.</value>
    public required IPEndPoint Silo { get; init; }

    /// <summary><c>Orleans:GatewayEndpoint</c>: the listener for Orleans clients.</summary>
    /// <value>127.0.0.1:30000.</value>
    public required IPEndPoint Gateway { get; init; }

    public static ListenerOptions Read(SettingsReader settings, TlsSettings tls)
    {
        var options = new ListenerOptions
        {
            Http = settings.Endpoint(HttpKey, DefaultHttp),
            HttpSecure = ReadSecure(HttpSecureKey, settings, tls),
            Schemas = settings.OptionalEndpoint(SchemasKey),
            HttpAdvertised = settings.Text("Http:AdvertisedEndpoint", accepted: "host:port"),
            Kafka = KafkaListenerSettings.Read(settings, tls),
            ZooKeeper = settings.Endpoint(ZooKeeperKey, DefaultZooKeeper),
            ZooKeeperSecure = ReadSecure(ZooKeeperSecureKey, settings, tls),
            ZooKeeperAdvertised = settings.Text("ZooKeeper:AdvertisedEndpoint", accepted: "host:port"),
            Silo = settings.Endpoint(SiloKey, new IPEndPoint(IPAddress.Loopback, 11111)),
            Gateway = settings.Endpoint(GatewayKey, new IPEndPoint(IPAddress.Loopback, 30000)),
        };
        RequireAdvertised(HttpKey, options.Http, "Http:AdvertisedEndpoint", options.HttpAdvertised);
        foreach (KafkaListenerOptions kafka in options.Kafka)
        {
            RequireAdvertised(
                kafka.Key,
                kafka.Endpoint,
                kafka.Key == KafkaListenerSettings.EndpointKey ? "Kafka:AdvertisedEndpoint" : "Kafka:AdvertisedListeners",
                kafka.Advertised
            );
        }
        RefuseWildcard(SiloKey, options.Silo);
        (string Key, IPEndPoint Endpoint)[] all = [.. options.All];
        for (int i = 0; i < all.Length; i++)
        {
            foreach ((string otherKey, IPEndPoint other) in all[(i + 1)..])
            {
                RefuseSame(all[i].Key, all[i].Endpoint, otherKey, other);
            }
        }
        return options;
    }

    /// <summary>Every endpoint with its option.</summary>
    public IEnumerable<(string Key, IPEndPoint Endpoint)> All =>
        [
            (HttpKey, Http),
            .. Optional(HttpSecureKey, HttpSecure),
            .. Optional(SchemasKey, Schemas),
            .. Kafka.Select(kafka => (kafka.Key, kafka.Endpoint)),
            (ZooKeeperKey, ZooKeeper),
            .. Optional(ZooKeeperSecureKey, ZooKeeperSecure),
            (SiloKey, Silo),
            (GatewayKey, Gateway),
        ];

    /// <summary>Whether the endpoint binds all interfaces.</summary>
    public static bool IsWildcard(IPEndPoint endpoint) =>
        endpoint.Address.Equals(endpoint.AddressFamily == AddressFamily.InterNetwork ? IPAddress.Any : IPAddress.IPv6Any);

    private static IPEndPoint? ReadSecure(string key, SettingsReader settings, TlsSettings tls)
    {
        IPEndPoint? endpoint = settings.OptionalEndpoint(key);
        tls.RequireCertificate(key, endpoint?.ToString());
        return endpoint;
    }

    private static (string, IPEndPoint)[] Optional(string key, IPEndPoint? endpoint) => endpoint is null ? [] : [(key, endpoint)];

    private static void RequireAdvertised(string key, IPEndPoint endpoint, string advertisedKey, string? advertised)
    {
        if (IsWildcard(endpoint) && advertised is null)
        {
            throw SettingsReader.Refuse(
                key,
                endpoint.ToString(),
                $"a wildcard address needs StreamCoord:{advertisedKey}, the host and port that clients connect to"
            );
        }
    }

    public static void RefuseWildcard(string key, IPEndPoint endpoint)
    {
        if (IsWildcard(endpoint))
        {
            throw SettingsReader.Refuse(
                key,
                endpoint.ToString(),
                "other silos connect to this address, so it cannot be a wildcard; use an address of this machine"
            );
        }
    }

    // The IPv6 wildcard also binds IPv4 addresses.
    private static bool Covers(IPEndPoint wildcard, IPEndPoint other) =>
        IsWildcard(wildcard) && (wildcard.AddressFamily == AddressFamily.InterNetworkV6 || wildcard.AddressFamily == other.AddressFamily);

    private static void RefuseSame(string key, IPEndPoint endpoint, string otherKey, IPEndPoint other)
    {
        bool sameAddress = endpoint.Address.Equals(other.Address) || Covers(endpoint, other) || Covers(other, endpoint);
        if (endpoint.Port != 0 && endpoint.Port == other.Port && sameAddress)
        {
            throw SettingsReader.Refuse(
                otherKey,
                other.ToString(),
                $"StreamCoord:{key} has that port already; use another port, or 0 for a free one"
            );
        }
    }
}

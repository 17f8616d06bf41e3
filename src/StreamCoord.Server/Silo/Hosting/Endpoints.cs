using System.Globalization;
using System.Net;
using StreamCoord.Gateway.Kafka;
using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.ZooKeeper;
using StreamCoord.Grains.Brokers;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Hosting;

/// <summary>The listener endpoints for one startup attempt. Immutable.</summary>
/// <param name="Http">The HTTP gateway; port 0 lets the listener choose.</param>
/// <param name="HttpSecure">The additional HTTPS listener, or null.</param>
/// <param name="Kafka">The Kafka listeners; at least one.</param>
/// <param name="ZooKeeper">The ZooKeeper listener.</param>
/// <param name="ZooKeeperSecure">The additional ZooKeeper TLS listener, or null.</param>
/// <param name="ZooKeeperAddress">The host:port that ZooKeeper clients connect to.</param>
/// <param name="Silo">The listener for other silos.</param>
/// <param name="Gateway">The listener for Orleans clients.</param>
internal sealed record Endpoints(
    IPEndPoint Http,
    IPEndPoint? HttpSecure,
    IReadOnlyList<Endpoints.KafkaBinding> Kafka,
    IPEndPoint ZooKeeper,
    IPEndPoint? ZooKeeperSecure,
    string ZooKeeperAddress,
    IPEndPoint Silo,
    IPEndPoint Gateway
)
{
    /// <summary>
    /// The accept backlog of each listener, capped by the operating system. It is large because all clients can reconnect at once, and a
    /// dropped attempt is retried only after a second.
    /// </summary>
    public const int ConnectionsWaitingMax = 4_096;

    /// <summary>The schema registry's own listener, or null.</summary>
    public IPEndPoint? Schemas { get; init; }

    /// <summary>The advertised host:port of the first Kafka listener.</summary>
    public string KafkaAddress => Kafka[0].Address;

    /// <summary>Where Orleans clients connect: <see cref="Gateway"/>, with the silo's address in place of a wildcard.</summary>
    public IPEndPoint GatewayAddress => ListenerOptions.IsWildcard(Gateway) ? new IPEndPoint(Silo.Address, Gateway.Port) : Gateway;

    /// <summary>Resolves the configured endpoints, picking free ports for listeners that cannot pick their own.</summary>
    /// <exception cref="StartRefusedException">An endpoint cannot be bound.</exception>
    public static Endpoints Choose(ListenerOptions options)
    {
        Ports.Choose(ListenerOptions.HttpKey, options.Http);
        IPEndPoint zooKeeper = Ports.Choose(ListenerOptions.ZooKeeperKey, options.ZooKeeper);
        IPEndPoint silo = Ports.Choose(ListenerOptions.SiloKey, options.Silo);
        return new Endpoints(
            options.Http,
            ChooseOptional(ListenerOptions.HttpSecureKey, options.HttpSecure),
            [.. options.Kafka.Select(KafkaBinding.Choose)],
            zooKeeper,
            ChooseOptional(ListenerOptions.ZooKeeperSecureKey, options.ZooKeeperSecure),
            options.ZooKeeperAdvertised
                ?? (ListenerOptions.IsWildcard(zooKeeper) ? new IPEndPoint(silo.Address, zooKeeper.Port) : zooKeeper).ToString(),
            silo,
            Ports.Choose(ListenerOptions.GatewayKey, options.Gateway)
        )
        {
            Schemas = ChooseOptional(ListenerOptions.SchemasKey, options.Schemas),
        };
    }

    /// <summary>Describes this silo as advertised to Kafka clients.</summary>
    public KafkaListener ListenKafka(NodeId nodeId, string? rack)
    {
        KafkaEndpoint[] endpoints = [.. Kafka.Select(binding => binding.Describe())];
        return new KafkaListener(nodeId, endpoints[0].Host, endpoints[0].Port, rack) { Endpoints = endpoints };
    }

    /// <summary>Describes this silo as advertised to ZooKeeper clients.</summary>
    public ZooKeeperListener ListenZooKeeper(NodeId nodeId, SiloOptionsSet options)
    {
        (string host, int port) = Split(ZooKeeperAddress);
        var listener = new ZooKeeperListener(nodeId, host, port, options.Tls.HasZooKeeperTls, ConnectionsWaitingMax)
        {
            IsInCluster = !options.Cluster.IsStandalone,
            IsPublished = options.Listeners.ZooKeeperAdvertised is not null,
        };
        return ZooKeeperSecure is { } secure ? listener with { SecurePort = secure.Port } : listener;
    }

    /// <summary>The endpoints for the broker's znode, which other silos and clients read.</summary>
    /// <param name="httpAddress">Where clients reach the HTTP gateway.</param>
    /// <param name="rack">The silo's rack.</param>
    /// <param name="hasHttps">Whether <see cref="Http"/> is encrypted.</param>
    public BrokerEndpoints Describe(string httpAddress, string? rack, bool hasHttps)
    {
        const string Plain = "PLAINTEXT";
        BrokerListener[] others =
        [
            new("HTTP", hasHttps ? "SSL" : Plain, httpAddress),
            new("SILO", Plain, Silo.ToString()),
            new("GATEWAY", Plain, GatewayAddress.ToString()),
        ];
        return new BrokerEndpoints(
            KafkaAddress[..KafkaAddress.LastIndexOf(':')],
            [.. Kafka.Select(binding => new BrokerListener(binding.Name, binding.Security.Name(), binding.Address)), .. others],
            rack
        );
    }

    /// <summary>The endpoints by name, for local programs.</summary>
    /// <param name="httpAddress">Where clients reach the HTTP gateway.</param>
    public Dictionary<string, string> ByName(string httpAddress)
    {
        (string Name, string? Address)[] all =
        [
            ("kafka", KafkaAddress),
            ("kafka_listeners", Kafka.Count > 1 ? string.Join(',', Kafka.Select(binding => binding.Describe())) : null),
            ("zookeeper", ZooKeeperAddress),
            ("zookeeper_secure", ZooKeeperSecure?.ToString()),
            ("http", httpAddress),
            ("http_secure", HttpSecure?.ToString()),
            ("schemas", Schemas?.ToString()),
            ("silo", Silo.ToString()),
            ("gateway", GatewayAddress.ToString()),
        ];
        return all.Where(one => one.Address is not null).ToDictionary(one => one.Name, one => one.Address!);
    }

    private static IPEndPoint? ChooseOptional(string key, IPEndPoint? endpoint) => endpoint is null ? null : Ports.Choose(key, endpoint);

    private static (string Host, int Port) Split(string address)
    {
        int colon = address.LastIndexOf(':');
        return (address[..colon].Trim('[', ']'), int.Parse(address[(colon + 1)..], CultureInfo.InvariantCulture));
    }

    /// <summary>One listener for Kafka's protocol. Immutable.</summary>
    /// <param name="Name">The listener name.</param>
    /// <param name="Security">The security protocol.</param>
    /// <param name="Endpoint">The bind address.</param>
    /// <param name="Address">The advertised host:port.</param>
    internal sealed record KafkaBinding(string Name, ListenerSecurity Security, IPEndPoint Endpoint, string Address)
    {
        public static KafkaBinding Choose(KafkaListenerOptions options)
        {
            IPEndPoint endpoint = Ports.Choose(options.Key, options.Endpoint);
            return new KafkaBinding(options.Name, options.Security, endpoint, options.Advertised ?? endpoint.ToString());
        }

        public KafkaEndpoint Describe()
        {
            (string host, int port) = Split(Address);
            return new KafkaEndpoint(Name, Security, host, port);
        }
    }
}

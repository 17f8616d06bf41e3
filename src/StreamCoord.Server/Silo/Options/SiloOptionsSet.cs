using System.Net;
using StreamCoord.Brokers;
using StreamCoord.Gateway.Http;
using StreamCoord.Gateway.Kafka;
using StreamCoord.Gateway.ZooKeeper;
using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Hosting;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Topics;
using StreamCoord.Log;
using StreamCoord.Schemas.Registry;
using StreamCoord.Security;
using StreamCoord.Silo.Backups;
using StreamCoord.Silo.Securing;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Silo.Options;

/// <summary>All silo options: those of the host, its logs and its gateways, and those that the features read. Immutable.</summary>
internal sealed class SiloOptionsSet
{
    public required NodeOptions Node { get; init; }

    public required ListenerOptions Listeners { get; init; }

    public required ClusterSettings Cluster { get; init; }

    public required TopicOptions Topics { get; init; }

    /// <summary>The option objects of the <see cref="BrokerFeatures"/>.</summary>
    public required IReadOnlyList<object> Features { get; init; }

    public required LogOptions Log { get; init; }

    public required ZNodeOptions ZNodes { get; init; }

    public required HttpGatewayOptions HttpGateway { get; init; }

    /// <summary><c>Console:Enabled</c>: serves the web console; the default is false unless HTTP listens only on loopback.</summary>
    public required bool HasConsole { get; init; }

    public required KafkaGatewayOptions KafkaGateway { get; init; }

    public required ZooKeeperGatewayOptions ZooKeeperGateway { get; init; }

    public required BackupSettings? Backup { get; init; }

    /// <summary>Null without a tier.</summary>
    public required TierSettings? Tier { get; init; }

    /// <summary><c>Backup:KeyFile</c>: a file with the keys that encrypt backups and the tier; changes to it need no restart.</summary>
    public required string? KeyFilePath { get; init; }

    public required MemoryOptions Memory { get; init; }

    public required TlsSettings Tls { get; init; }

    /// <summary>What <c>--secure</c> is made of.</summary>
    public required SecureSettings Secure { get; init; }

    public required OrleansSettings Orleans { get; init; }

    public required OAuthSettings OAuth { get; init; }

    public required KerberosOptions Kerberos { get; init; }

    /// <summary><c>Kafka:SaslUsers</c>: static users and their passwords. They can use every password mechanism and HTTP Basic.</summary>
    public required IReadOnlyDictionary<string, string> KafkaUsers { get; init; }

    public required AuthorizationOptions Authorization { get; init; }

    /// <inheritdoc cref="SettingsReader.Given"/>
    public required IReadOnlyDictionary<string, string> Given { get; init; }

    /// <summary>Lists every option with its default.</summary>
    public static IReadOnlyCollection<Setting> Describe()
    {
        var reader = new SettingsReader(new ConfigurationBuilder().Build());
        Read(reader);
        return reader.Known;
    }

    /// <summary>Reads and checks all options.</summary>
    /// <exception cref="StartRefusedException">A value is wrong, or a key does not exist.</exception>
    public static SiloOptionsSet Read(IConfiguration configuration)
    {
        return Read(new SettingsReader(configuration));
    }

    /// <summary>Reads and checks all options. Afterwards the reader lists every valid key.</summary>
    /// <exception cref="StartRefusedException">A value is wrong, or a key does not exist.</exception>
    public static SiloOptionsSet Read(SettingsReader settings)
    {
        TlsSettings tls = TlsSettings.Read(settings);
        NodeOptions node = NodeOptions.Read(settings);
        ListenerOptions listeners = ListenerOptions.Read(settings, tls);
        ClusterSettings cluster = ClusterSettings.Read(settings);
        OAuthSettings oauth = OAuthSettings.Read(settings);
        KerberosOptions kerberos = KerberosSettings.Read(settings);
        KafkaGatewayOptions kafka = KafkaSettings.Read(settings, oauth, kerberos);
        ZooKeeperGatewayOptions zooKeeper = ZooKeeperSettings.Read(settings, listeners.ZooKeeper);
        object[] features = BrokerFeatures.ReadOptions(settings);
        var options = new SiloOptionsSet
        {
            Node = node,
            Listeners = listeners,
            Cluster = cluster,
            Orleans = OrleansSettings.Read(settings, tls, cluster),
            Topics = ReadTopics(settings, cluster),
            Features = features,
            Log = settings.BindUnchecked(new LogOptions()),
            ZNodes = ZNodeSettings.Read(settings, zooKeeper.JuteMaxBufferBytes),
            HttpGateway = HttpSettings.Read(settings, listeners),
            HasConsole = settings.Flag(
                "Console:Enabled",
                IPAddress.IsLoopback(listeners.Http.Address) && IPAddress.IsLoopback((listeners.HttpSecure ?? listeners.Http).Address)
            ),
            Memory = settings.Bind(new MemoryOptions()),
            Tier = TierSettings.Read(settings),
            Backup = BackupSettingsReader.Read(settings),
            KeyFilePath = KeyFile.ReadPath(settings),
            Tls = tls,
            Secure = SecureSettings.Read(settings),
            OAuth = oauth,
            Kerberos = kerberos,
            KafkaGateway = kafka,
            ZooKeeperGateway = zooKeeper,
            KafkaUsers = UserList.Read(settings, "Kafka:SaslUsers"),
            Authorization = AuthorizationSettings.Read(settings, kafka, features.OfType<SchemaOptions>().Single().Topic),
            // Last, when all keys are known.
            Given = settings.Given,
        };
        settings.RefuseUnknownKeys(new OptionNames(settings.Known.Select(setting => setting.Key)));
        settings.CheckLogLevels();
        options.Orleans.RequireSafe(listeners, cluster, options.Authorization);
        options.Secure.Check(listeners, tls);
        string[] dependent =
        [
            "Http:RequiresLogin",
            "ZooKeeper:RequiresLogin",
            "Authorization:ProtectsMetadata",
            "Authorization:ReportOnly",
        ];
        return !options.Authorization.Enabled && dependent.FirstOrDefault(key => settings.Flag(key, false)) is { } needy
            ? throw SettingsReader.Refuse(needy, "true", "it needs StreamCoord:Authorization:Enabled=true")
            : options;
    }

    /// <summary>Runs the validators that the logs and the HTTP gateway also offer to other hosts.</summary>
    /// <exception cref="StartRefusedException">A value is out of range.</exception>
    public void CheckRanges()
    {
        IEnumerable<string>? failures = new LogOptionsValidator().Validate(null, Log).Failures
            ?? new HttpGatewayOptionsValidator().Validate(null, HttpGateway).Failures;
        if (failures is not null)
        {
            throw new StartRefusedException(failures.First());
        }
    }

    private static TopicOptions ReadTopics(SettingsReader settings, ClusterSettings cluster)
    {
        Dictionary<string, string> configs = ReadTopicDefaults(settings);
        TopicOptions options = settings.Bind(
            new TopicOptions { DefaultReplicationFactor = (short)(cluster.IsStandalone ? 1 : 3), Defaults = configs }
        );
        options.HasBuiltInFactor = settings.Given.GetValueOrDefault("Topics:DefaultReplicationFactor") is null or "";
        // A database does not say how many silos there will be, so there the replication factor stands for that.
        if (
            (
                cluster.UsesQuorum ? cluster.InitialVoters
                : cluster.IsStandalone ? 1
                : options.DefaultReplicationFactor
            ) >= 3
        )
        {
            configs.TryAdd(TopicConfigs.MinInsyncReplicas, "2");
        }
        return options;
    }

    private static Dictionary<string, string> ReadTopicDefaults(SettingsReader settings)
    {
        const string Key = "Topics:Defaults";
        string text = settings.Text(Key, accepted: "name=value; name=value") ?? "";
        return BrokerSettings.TryParse(text, out Dictionary<string, string> defaults) is { } problem
            ? throw SettingsReader.Refuse(Key, text, problem)
            : defaults;
    }
}

using System.Net;
using StreamCoord.Brokers;
using StreamCoord.ClientMetrics;
using StreamCoord.Gateway.Http;
using StreamCoord.Gateway.Kafka;
using StreamCoord.Gateway.ZooKeeper;
using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Balancing;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Topics;
using StreamCoord.Groups;
using StreamCoord.Log;
using StreamCoord.Schemas.Registry;
using StreamCoord.Security;
using StreamCoord.Tables;
using StreamCoord.Topics;
using StreamCoord.Transactions;
using StreamCoord.ZNodes;

namespace StreamCoord.Silo.Options;

/// <summary>
/// All silo options. Options of other projects are only read here; <see cref="CheckRanges"/> runs their validators. Immutable.
/// </summary>
internal sealed class SiloOptionsSet
{
    public required NodeOptions Node { get; init; }

    public required ListenerOptions Listeners { get; init; }

    public required ClusterSettings Cluster { get; init; }

    public required TopicOptions Topics { get; init; }

    public required BalanceOptions Balance { get; init; }

    public required LogOptions Log { get; init; }

    public required ZNodeOptions ZNodes { get; init; }

    public required GroupOptions Groups { get; init; }

    /// <summary><c>Figures:History</c>: stores rates, sizes and lag for 7 days. Use the same value on all silos.</summary>
    public required bool KeepsFigures { get; init; }

    public required TransactionOptions Transactions { get; init; }

    public required SchemaOptions Schemas { get; init; }

    public required HttpGatewayOptions HttpGateway { get; init; }

    /// <summary><c>Console:Enabled</c>: serves the web console; the default is false unless HTTP listens only on loopback.</summary>
    public required bool HasConsole { get; init; }

    public required KafkaGatewayOptions KafkaGateway { get; init; }

    public required ZooKeeperGatewayOptions ZooKeeperGateway { get; init; }

    public required BackupSettings? Backup { get; init; }

    /// <summary>Null without a tier.</summary>
    public required TierSettings? Tier { get; init; }

    public required TableOptions Tables { get; init; }

    public required MemoryOptions Memory { get; init; }

    public required TlsSettings Tls { get; init; }

    public required OrleansSettings Orleans { get; init; }

    public required OAuthSettings OAuth { get; init; }

    public required KerberosOptions Kerberos { get; init; }

    public required DelegationOptions Delegation { get; init; }

    public required ClientMetricsOptions ClientMetrics { get; init; }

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
        SchemaOptions schemas = SchemaSettings.Read(settings);
        var options = new SiloOptionsSet
        {
            Node = node,
            Listeners = listeners,
            Cluster = cluster,
            Orleans = OrleansSettings.Read(settings, tls, cluster),
            Topics = ReadTopics(settings, cluster),
            Balance = BalanceSettings.Read(settings),
            Log = ReadLog(settings),
            ZNodes = ZNodeSettings.Read(settings),
            KeepsFigures = settings.Flag("Figures:History", true),
            Groups = GroupSettings.Read(settings),
            Transactions = TransactionSettings.Read(settings),
            Schemas = schemas,
            HttpGateway = HttpSettings.Read(settings, listeners),
            HasConsole = settings.Flag(
                "Console:Enabled",
                IPAddress.IsLoopback(listeners.Http.Address) && IPAddress.IsLoopback((listeners.HttpSecure ?? listeners.Http).Address)
            ),
            Memory = MemoryOptions.Read(settings),
            Tier = TierSettings.Read(settings),
            Tables = TableSettings.Read(settings),
            Backup = BackupSettingsReader.Read(settings),
            Tls = tls,
            OAuth = oauth,
            Kerberos = kerberos,
            Delegation = DelegationSettings.Read(settings),
            ClientMetrics = ClientMetricsSettings.Read(settings),
            KafkaGateway = KafkaSettings.Read(settings, oauth, kerberos),
            ZooKeeperGateway = ZooKeeperSettings.Read(settings, listeners.ZooKeeper),
            KafkaUsers = UserList.Read(settings, "Kafka:SaslUsers"),
            Authorization = AuthorizationSettings.Read(settings, schemas.Topic),
            // Last, when all keys are known.
            Given = settings.Given,
        };
        settings.RefuseUnknownKeys(new OptionNames(settings.Known.Select(setting => setting.Key)));
        settings.CheckLogLevels();
        options.Orleans.RequireSafe(listeners, cluster, options.Authorization);
        return options.HttpGateway.RequiresLogin && !options.Authorization.Enabled
            ? throw SettingsReader.Refuse("Http:RequiresLogin", "true", "it needs StreamCoord:Authorization:Enabled=true")
            : options;
    }

    /// <summary>Runs the validators of the projects that own the options.</summary>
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
        var defaults = new TopicOptions { DefaultReplicationFactor = (short)Math.Clamp(cluster.InitialVoters, 1, 3) };
        Dictionary<string, string> configs = ReadTopicDefaults(settings);
        if (defaults.DefaultReplicationFactor == 3)
        {
            configs.TryAdd(TopicConfigs.MinInsyncReplicas, "2");
        }
        return new TopicOptions
        {
            DefaultPartitions = settings.Number(
                "Topics:DefaultPartitions",
                defaults.DefaultPartitions,
                1,
                CreateTopicRequest.PartitionCountMax
            ),
            DefaultReplicationFactor = (short)
                settings.Number("Topics:DefaultReplicationFactor", (int)defaults.DefaultReplicationFactor, 1, short.MaxValue),
            InternalReplicationFactor = settings.Number("Topics:InternalReplicationFactor", defaults.InternalReplicationFactor, 3, 7),
            AutoCreate = settings.Flag("Topics:AutoCreate", defaults.AutoCreate),
            Defaults = configs,
            LeaderBalanceIntervalMs = settings.Number("Topics:LeaderBalanceIntervalMs", defaults.LeaderBalanceIntervalMs, 0, int.MaxValue),
            CatchUpBytesPerSecond = settings.Number("Topics:CatchUpBytesPerSecond", defaults.CatchUpBytesPerSecond, 0, long.MaxValue),
        };
    }

    private static Dictionary<string, string> ReadTopicDefaults(SettingsReader settings)
    {
        const string Key = "Topics:Defaults";
        string text = settings.Text(Key, accepted: "name=value; name=value") ?? "";
        return BrokerSettings.TryParse(text, out Dictionary<string, string> defaults) is { } problem
            ? throw SettingsReader.Refuse(Key, text, problem)
            : defaults;
    }

    private static LogOptions ReadLog(SettingsReader settings)
    {
        var defaults = new LogOptions();
        return new LogOptions
        {
            AppendThreads = settings.Number("Log:AppendThreads", defaults.AppendThreads, int.MinValue, int.MaxValue),
            ReadThreads = settings.Number("Log:ReadThreads", defaults.ReadThreads, int.MinValue, int.MaxValue),
            WalBytes = settings.Number("Log:WalBytes", defaults.WalBytes, int.MinValue, int.MaxValue),
            GroupBytesMax = settings.Number("Log:GroupBytesMax", defaults.GroupBytesMax, int.MinValue, int.MaxValue),
            QueuedBytesMax = settings.Number("Log:QueuedBytesMax", defaults.QueuedBytesMax, int.MinValue, int.MaxValue),
            FreeBytesMin = settings.Number("Log:FreeBytesMin", defaults.FreeBytesMin, long.MinValue, long.MaxValue),
            ReserveBytes = settings.Number("Log:ReserveBytes", defaults.ReserveBytes, long.MinValue, long.MaxValue),
            StallTimeoutMs = settings.Number("Log:StallTimeoutMs", defaults.StallTimeoutMs, int.MinValue, int.MaxValue),
            ScrubIntervalMs = settings.Number("Log:ScrubIntervalMs", defaults.ScrubIntervalMs, long.MinValue, long.MaxValue),
            ScrubBytesPerSecond = settings.Number("Log:ScrubBytesPerSecond", defaults.ScrubBytesPerSecond, long.MinValue, long.MaxValue),
            IdleCloseMs = settings.Number("Log:IdleCloseMs", defaults.IdleCloseMs, int.MinValue, int.MaxValue),
            MaintenanceIntervalMs = settings.Number(
                "Log:MaintenanceIntervalMs",
                defaults.MaintenanceIntervalMs,
                int.MinValue,
                int.MaxValue
            ),
            CompactionIntervalMs = settings.Number("Log:CompactionIntervalMs", defaults.CompactionIntervalMs, int.MinValue, int.MaxValue),
            MaintenanceBytesPerSecond = settings.Number(
                "Log:MaintenanceBytesPerSecond",
                defaults.MaintenanceBytesPerSecond,
                long.MinValue,
                long.MaxValue
            ),
            DecompressedBytesMax = settings.Number("Log:DecompressedBytesMax", defaults.DecompressedBytesMax, int.MinValue, int.MaxValue),
            CompactionKeysMax = settings.Number("Log:CompactionKeysMax", defaults.CompactionKeysMax, int.MinValue, int.MaxValue),
            KeyIndexMemoryBytes = settings.Number("Log:KeyIndexMemoryBytes", defaults.KeyIndexMemoryBytes, long.MinValue, long.MaxValue),
            ProducerIdExpirationMs = settings.Number(
                "Log:ProducerIdExpirationMs",
                defaults.ProducerIdExpirationMs,
                long.MinValue,
                long.MaxValue
            ),
        };
    }
}

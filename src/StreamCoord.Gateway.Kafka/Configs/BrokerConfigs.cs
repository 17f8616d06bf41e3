using System.Globalization;
using StreamCoord.Brokers;
using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Fetching;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Security;
using StreamCoord.Shares;
using StreamCoord.Topics;
using StreamCoord.Transactions;

namespace StreamCoord.Gateway.Kafka.Configs;

/// <summary>
/// The Kafka broker configurations that have an equivalent in StreamCoord. Thread-safe; dynamic values are read on each access.
/// </summary>
internal sealed class BrokerConfigs
{
    private const string True = "true";
    private const long MinuteMs = 60_000;
    private const int OwnTopicReplicas = 3;
    private const string RackAwareSelector = "org.apache.kafka.common.replica.RackAwareReplicaSelector";

    private readonly KafkaTopicDefaults _topics;
    private readonly IBrokerSettings _settings;
    private readonly BrokerConfig[] _options;

    /// <summary>Derives the configurations from the corresponding options.</summary>
    public BrokerConfigs(
        KafkaListener listener,
        KafkaGatewayOptions options,
        KafkaTopicDefaults topics,
        GroupOptions groups,
        TransactionOptions transactions,
        ILogDirectory logs,
        IBrokerSettings settings
    )
    {
        (_topics, _settings) = (topics, settings);
        var defaults = new KafkaGatewayOptions();
        IReadOnlyList<KafkaEndpoint> endpoints = listener.Endpoints is []
            ? [new(options.Security.Name(), options.Security, listener.Host, listener.Port)]
            : listener.Endpoints;
        _options =
        [
            .. settings.OfLogs,
            Text("advertised.listeners", string.Join(',', endpoints.AsEnumerable()), null, "Addresses advertised to clients."),
            Number("broker.id", listener.NodeId.Value, null, "The broker id."),
            .. listener.Rack is { } rack ? [Text("broker.rack", rack, null, "The broker's rack.")] : Array.Empty<BrokerConfig>(),
            Number(
                "connection.failed.authentication.delay.ms",
                options.FailedAuthenticationDelayMs,
                defaults.FailedAuthenticationDelayMs,
                "Response delay after failed authentication."
            ),
            new("connections.max.idle.ms", TopicConfigType.Long, Plain(options.IdleMs), Plain(defaults.IdleMs), "Idle connection timeout."),
            new(
                "connections.max.reauth.ms",
                TopicConfigType.Long,
                Plain(options.ReauthenticateMs),
                Plain(defaults.ReauthenticateMs),
                "SASL session lifetime; 0 for unlimited."
            ),
            Number(
                "fetch.max.bytes",
                options.FetchBytesMax,
                defaults.FetchBytesMax,
                "Maximum bytes per fetch; the first batch may exceed it."
            ),
            .. OfGroups(groups),
            .. OfTransactions(transactions),
            new("log.cleaner.enable", TopicConfigType.Boolean, True, True, "Compaction is always enabled."),
            Text("log.dir", logs.Path, null, "The log directory."),
            Text(
                "listener.security.protocol.map",
                string.Join(',', endpoints.Select(endpoint => $"{endpoint.Name}:{endpoint.Security.Name()}")),
                null,
                "How each listener is secured."
            ),
            Text("log.dirs", logs.Path, null, "The log directory."),
            Number("max.connections", options.ConnectionsMax, defaults.ConnectionsMax, "Maximum connections."),
            Number(
                "max.connections.per.ip",
                options.ConnectionsMaxPerAddress,
                defaults.ConnectionsMaxPerAddress,
                "Maximum connections per address."
            ),
            Number(
                "max.incremental.fetch.session.cache.slots",
                options.FetchSessionsMax,
                defaults.FetchSessionsMax,
                "Maximum fetch sessions."
            ),
            Number("node.id", listener.NodeId.Value, null, "The broker id."),
            .. options.ReplicaSelector == ReplicaSelector.RackAware
                ? [Text("replica.selector.class", RackAwareSelector, null, "Selects the preferred read replica.")]
                : Array.Empty<BrokerConfig>(),
            Text(
                "sasl.enabled.mechanisms",
                endpoints.Any(endpoint => endpoint.Security.HasSasl()) ? Names(options) : "",
                null,
                "Enabled SASL mechanisms; empty without SASL."
            ),
            Number(
                "sasl.server.max.receive.size",
                options.SaslMessageBytesMax,
                defaults.SaslMessageBytesMax,
                "Maximum request size before authentication."
            ),
            Number(
                "socket.request.max.bytes",
                options.RequestBytesMax,
                defaults.RequestBytesMax,
                "Maximum request size; exceeding it closes the connection."
            ),
        ];
    }

    /// <summary>All configurations, sorted by name in ordinal order.</summary>
    public IReadOnlyList<BrokerConfig> All
    {
        get
        {
            BrokerSettings settings = _settings.Current;
            return
            [
                .. _options
                    .Append(Changeable(BrokerConfigTable.Partitions, TopicConfigType.Int, Plain(_topics.Partitions), "1", settings))
                    .Append(
                        Changeable(
                            BrokerConfigTable.DefaultReplicationFactor,
                            TopicConfigType.Int,
                            Plain(_topics.ReplicationFactor),
                            "1",
                            settings
                        )
                    )
                    .Append(
                        Changeable(BrokerConfigTable.AutoCreateTopics, TopicConfigType.Boolean, Flag(_topics.AutoCreate), True, settings)
                    )
                    .Append(Changeable(BrokerConfigTable.DeleteTopics, TopicConfigType.Boolean, True, True, settings))
                    .Concat(TopicConfigs.All.SelectMany(definition => OfTopics(definition, settings)))
                    .Concat(OnlyIfSet(settings))
                    .OrderBy(config => config.Name, StringComparer.Ordinal),
            ];
        }
    }

    // The throttles, and configurations that are accepted but have no effect, are reported only if set.
    private static IEnumerable<BrokerConfig> OnlyIfSet(BrokerSettings settings) =>
        from definition in BrokerConfigTable.All
        where
            definition
                is { Use: BrokerConfigUse.Accepted, CheckValue: null }
                    or { Name: BrokerConfigTable.LeaderThrottledRate or BrokerConfigTable.FollowerThrottledRate }
        let set = settings.Find(definition.Name).ToArray()
        where set.Length > 0
        select new BrokerConfig(definition.Name, TopicConfigType.Word, set[0].Value, null, definition.Documentation)
        {
            IsReadOnly = false,
            Set = set,
        };

    private static BrokerConfig Changeable(string name, TopicConfigType type, string option, string @default, BrokerSettings settings)
    {
        SetConfig[] set = [.. settings.Find(name)];
        return new BrokerConfig(name, type, set.Length > 0 ? set[0].Value : option, @default, BrokerConfigTable.Find(name)!.Documentation)
        {
            IsReadOnly = false,
            Set = set,
        };
    }

    // Report a synonym with a larger unit only if the value converts exactly.
    private static IEnumerable<BrokerConfig> OfTopics(TopicConfigDefinition definition, BrokerSettings settings)
    {
        SetConfig[] set = [.. settings.Find(definition)];
        string value = settings.ValueOf(definition) ?? definition.Default;
        return definition
            .BrokerNames.Where(name => name.ToBrokerValue(value) is not null)
            .Select(
                (name, i) =>
                    new BrokerConfig(
                        name.Name,
                        definition.Type,
                        name.ToBrokerValue(value)!,
                        name.ToBrokerValue(definition.Default),
                        BrokerConfigTable.Find(name.Name)!.Documentation
                    )
                    {
                        IsReadOnly = i > 0,
                        Set = set,
                    }
            );
    }

    private static IEnumerable<BrokerConfig> OfShares(ShareOptions shares)
    {
        var defaults = new ShareOptions();
        return
        [
            new(
                "errors.deadletterqueue.auto.create.topics.enable",
                TopicConfigType.Boolean,
                Flag(shares.CreatesDeadLetterTopics),
                Flag(false),
                "Whether missing dead letter topics are created."
            ),
            Text(
                "errors.deadletterqueue.topic.name.prefix",
                shares.DeadLetterPrefix,
                defaults.DeadLetterPrefix,
                "The prefix of dead letter topics."
            ),
            Limit("group.share.delivery.count.limit", options => options.DeliveryLimit),
            Limit("group.share.heartbeat.interval.ms", options => options.HeartbeatIntervalMs),
            Limit("group.share.max.delivery.count.limit", options => options.DeliveryLimitMax),
            Limit("group.share.max.heartbeat.interval.ms", options => options.HeartbeatIntervalMsMax),
            Limit("group.share.max.partition.max.record.locks", options => options.RecordLocksMax),
            Limit("group.share.max.record.lock.duration.ms", options => options.LockDurationMsMax),
            Limit("group.share.max.session.timeout.ms", options => options.SessionTimeoutMsMax),
            Limit("group.share.max.share.sessions", options => options.SessionsMax),
            Limit("group.share.max.size", options => options.MembersMax),
            Limit("group.share.min.delivery.count.limit", options => options.DeliveryLimitMin),
            Limit("group.share.min.heartbeat.interval.ms", options => options.HeartbeatIntervalMsMin),
            Limit("group.share.min.partition.max.record.locks", options => options.RecordLocksMin),
            Limit("group.share.min.record.lock.duration.ms", options => options.LockDurationMsMin),
            Limit("group.share.min.session.timeout.ms", options => options.SessionTimeoutMsMin),
            Limit("group.share.partition.max.record.locks", options => options.RecordLocks),
            Limit("group.share.record.lock.duration.ms", options => options.LockDurationMs),
            Limit("group.share.session.timeout.ms", options => options.SessionTimeoutMs),
        ];

        BrokerConfig Limit(string name, Func<ShareOptions, int> read) =>
            Number(name, read(shares), read(defaults), "A default or limit of share groups.");
    }

    private static IEnumerable<BrokerConfig> OfStreams(StreamsGroupOptions streams)
    {
        var defaults = new StreamsGroupOptions();
        return
        [
            Limit("group.streams.heartbeat.interval.ms", options => options.HeartbeatIntervalMs),
            Limit("group.streams.initial.rebalance.delay.ms", options => options.InitialRebalanceDelayMs),
            Limit("group.streams.max.heartbeat.interval.ms", options => options.HeartbeatIntervalMsMax),
            Limit("group.streams.max.session.timeout.ms", options => options.SessionTimeoutMsMax),
            Limit("group.streams.max.size", options => options.MembersMax),
            Limit("group.streams.max.standby.replicas", options => options.StandbyReplicasMax),
            Limit("group.streams.min.heartbeat.interval.ms", options => options.HeartbeatIntervalMsMin),
            Limit("group.streams.min.session.timeout.ms", options => options.SessionTimeoutMsMin),
            Limit("group.streams.num.standby.replicas", options => options.StandbyReplicas),
            Limit("group.streams.session.timeout.ms", options => options.SessionTimeoutMs),
        ];

        BrokerConfig Limit(string name, Func<StreamsGroupOptions, int> read) =>
            Number(name, read(streams), read(defaults), "A default or limit of streams groups.");
    }

    private static IEnumerable<BrokerConfig> OfGroups(GroupOptions groups)
    {
        var defaults = new GroupOptions();
        string assignors = string.Join(',', GroupOptions.ConsumerAssignors);
        return
        [
            .. OfShares(groups.Shares),
            .. OfStreams(groups.Streams),
            new(
                "group.consumer.assignors",
                TopicConfigType.WordList,
                assignors,
                assignors,
                "Server-side assignors; the first is the default."
            ),
            Number(
                "group.consumer.heartbeat.interval.ms",
                groups.ConsumerHeartbeatIntervalMs,
                defaults.ConsumerHeartbeatIntervalMs,
                "Consumer group heartbeat interval."
            ),
            Number(
                "group.consumer.max.heartbeat.interval.ms",
                groups.ConsumerHeartbeatIntervalMsMax,
                defaults.ConsumerHeartbeatIntervalMsMax,
                "Maximum per-group heartbeat interval."
            ),
            Number(
                "group.consumer.max.session.timeout.ms",
                groups.ConsumerSessionTimeoutMsMax,
                defaults.ConsumerSessionTimeoutMsMax,
                "Maximum per-group session timeout."
            ),
            Number(
                "group.consumer.max.size",
                groups.ConsumerMembersMax,
                defaults.ConsumerMembersMax,
                "Maximum members per consumer group."
            ),
            Text(
                "group.consumer.migration.policy",
                Name(groups.MigrationPolicy),
                Name(defaults.MigrationPolicy),
                "Allowed protocol migrations of non-empty groups."
            ),
            Number(
                "group.consumer.min.heartbeat.interval.ms",
                groups.ConsumerHeartbeatIntervalMsMin,
                defaults.ConsumerHeartbeatIntervalMsMin,
                "Minimum per-group heartbeat interval."
            ),
            Number(
                "group.consumer.min.session.timeout.ms",
                groups.ConsumerSessionTimeoutMsMin,
                defaults.ConsumerSessionTimeoutMsMin,
                "Minimum per-group session timeout."
            ),
            Number(
                "group.consumer.session.timeout.ms",
                groups.ConsumerSessionTimeoutMs,
                defaults.ConsumerSessionTimeoutMs,
                "Consumer group session timeout."
            ),
            Number(
                "group.initial.rebalance.delay.ms",
                groups.InitialRebalanceDelayMs,
                defaults.InitialRebalanceDelayMs,
                "Wait for more members before the first rebalance."
            ),
            Number(
                "group.max.session.timeout.ms",
                groups.SessionTimeoutMsMax,
                defaults.SessionTimeoutMsMax,
                "Maximum member session timeout."
            ),
            Number("group.max.size", groups.MembersMax, defaults.MembersMax, "Maximum members per group."),
            Number(
                "group.min.session.timeout.ms",
                groups.SessionTimeoutMsMin,
                defaults.SessionTimeoutMsMin,
                "Minimum member session timeout."
            ),
            Number("offset.metadata.max.bytes", groups.OffsetMetadataMax, defaults.OffsetMetadataMax, "Maximum offset metadata size."),
            new(
                "offsets.retention.check.interval.ms",
                TopicConfigType.Long,
                Plain(groups.RetentionCheckIntervalMs),
                Plain(defaults.RetentionCheckIntervalMs),
                "Check interval for expired offsets."
            ),
            Number(
                "offsets.retention.minutes",
                (int)(groups.OffsetsIdleMs / MinuteMs),
                (int)(defaults.OffsetsIdleMs / MinuteMs),
                "Offset retention after a group becomes empty."
            ),
            Number(
                "offsets.topic.num.partitions",
                groups.OffsetsPartitions,
                defaults.OffsetsPartitions,
                "Partitions of __consumer_offsets in a new cluster."
            ),
            Number("offsets.topic.replication.factor", OwnTopicReplicas, OwnTopicReplicas, "Replicas per partition, given enough brokers."),
            new(
                "group.coordinator.rebalance.protocols",
                TopicConfigType.WordList,
                "classic,consumer,share",
                "classic,consumer,share",
                "Supported group protocols."
            ),
        ];
    }

    private static IEnumerable<BrokerConfig> OfTransactions(TransactionOptions transactions)
    {
        var defaults = new TransactionOptions();
        return
        [
            Number(
                "transaction.abort.timed.out.transaction.cleanup.interval.ms",
                transactions.CheckIntervalMs,
                defaults.CheckIntervalMs,
                "Check interval for timed-out transactions."
            ),
            Number("transaction.max.timeout.ms", transactions.TimeoutMsMax, defaults.TimeoutMsMax, "Maximum transaction timeout."),
            Number("transaction.state.log.min.isr", 2, 2, "Minimum in-sync replicas of __transaction_state, if it has three."),
            Number(
                "transaction.state.log.num.partitions",
                transactions.StatePartitions,
                defaults.StatePartitions,
                "Partitions of __transaction_state in a new cluster."
            ),
            Number(
                "transaction.state.log.replication.factor",
                OwnTopicReplicas,
                OwnTopicReplicas,
                "Replicas per partition, given enough brokers."
            ),
            new(
                "transactional.id.expiration.ms",
                TopicConfigType.Int,
                transactions.IdExpirationMs.ToString(CultureInfo.InvariantCulture),
                defaults.IdExpirationMs.ToString(CultureInfo.InvariantCulture),
                "Idle time before a transactional id expires."
            ),
        ];
    }

    private static string Name(GroupMigrationPolicy policy) => policy.ToString().ToLowerInvariant();

    private static string Names(KafkaGatewayOptions options) =>
        string.Join(',', options.SaslMechanisms.Select(mechanism => mechanism.Name()));

    private static BrokerConfig Text(string name, string value, string? @default, string documentation) =>
        new(name, TopicConfigType.Word, value, @default, documentation);

    private static BrokerConfig Number(string name, int value, int? @default, string documentation) =>
        new(name, TopicConfigType.Int, Plain(value), @default is { } number ? Plain(number) : null, documentation);

    private static string Plain(int number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Flag(bool value) => value ? True : "false";
}

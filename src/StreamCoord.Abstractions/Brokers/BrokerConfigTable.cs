using System.Collections.Frozen;
using System.Globalization;
using StreamCoord.Topics;

namespace StreamCoord.Brokers;

/// <summary>
/// Kafka's broker configs and how the service supports each. Used to validate dynamic changes and to generate the documentation. Topic
/// defaults are derived from <see cref="TopicConfigs"/>.
/// </summary>
internal static class BrokerConfigTable
{
#pragma warning disable CS1591 // Each constant is documented in its definition below.
    public const string AutoCreateTopics = "auto.create.topics.enable";
    public const string DefaultReplicationFactor = "default.replication.factor";
    public const string DeleteTopics = "delete.topic.enable";
    public const string FollowerThrottledRate = "follower.replication.throttled.rate";
    public const string LeaderThrottledRate = "leader.replication.throttled.rate";
    public const string Partitions = "num.partitions";
#pragma warning restore CS1591

    private static readonly BrokerConfigDefinition[] Definitions =
    [
        .. TopicConfigs.All.SelectMany(OfTopics),
        Number(Partitions, 1, CreateTopicRequest.PartitionCountMax, "The default partition count."),
        Number(DefaultReplicationFactor, 1, short.MaxValue, "The default replication factor."),
        Number(FollowerThrottledRate, 0, long.MaxValue, "Bytes per second that a broker's throttled followers may receive."),
        Number(LeaderThrottledRate, 0, long.MaxValue, "Bytes per second that a broker's throttled leaders may send."),
        Flag(AutoCreateTopics, "Creates topics on first use."),
        Flag(DeleteTopics, "Whether topics can be deleted. Only for the whole cluster."),
        Option("advertised.listeners", "Kafka:AdvertisedListeners"),
        Option("authorizer.class.name", "Authorization:Enabled"),
        Option("auto.leader.rebalance.enable", "Topics:LeaderBalanceIntervalMs"),
        Option("broker.id", "NodeId"),
        Option("broker.rack", "Rack"),
        Option("connection.failed.authentication.delay.ms", "Kafka:FailedAuthenticationDelayMs"),
        Option("connections.max.idle.ms", "Kafka:IdleMs"),
        Option("connections.max.reauth.ms", "Kafka:ReauthenticateMs"),
        Option("delegation.token.expiry.time.ms", "DelegationTokens:RenewPeriodMs"),
        Option("delegation.token.max.lifetime.ms", "DelegationTokens:LifetimeMsMax"),
        Option("fetch.max.bytes", "Kafka:FetchBytesMax"),
        Option("group.consumer.heartbeat.interval.ms", "Groups:ConsumerHeartbeatIntervalMs"),
        Option("group.consumer.max.heartbeat.interval.ms", "Groups:ConsumerHeartbeatIntervalMsMax"),
        Option("group.consumer.max.session.timeout.ms", "Groups:ConsumerSessionTimeoutMsMax"),
        Option("group.consumer.max.size", "Groups:ConsumerMembersMax"),
        Option("group.consumer.migration.policy", "Groups:MigrationPolicy"),
        Option("group.consumer.min.heartbeat.interval.ms", "Groups:ConsumerHeartbeatIntervalMsMin"),
        Option("group.consumer.min.session.timeout.ms", "Groups:ConsumerSessionTimeoutMsMin"),
        Option("group.consumer.session.timeout.ms", "Groups:ConsumerSessionTimeoutMs"),
        Option("errors.deadletterqueue.auto.create.topics.enable", "Shares:CreatesDeadLetterTopics"),
        Option("errors.deadletterqueue.topic.name.prefix", "Shares:DeadLetterPrefix"),
        Option("group.share.delivery.count.limit", "Shares:DeliveryLimit"),
        Option("group.share.heartbeat.interval.ms", "Shares:HeartbeatIntervalMs"),
        Option("group.share.max.delivery.count.limit", "Shares:DeliveryLimitMax"),
        Option("group.share.max.heartbeat.interval.ms", "Shares:HeartbeatIntervalMsMax"),
        Option("group.share.max.partition.max.record.locks", "Shares:RecordLocksMax"),
        Option("group.share.max.record.lock.duration.ms", "Shares:LockDurationMsMax"),
        Option("group.share.max.session.timeout.ms", "Shares:SessionTimeoutMsMax"),
        Option("group.share.max.share.sessions", "Shares:SessionsMax"),
        Option("group.share.max.size", "Shares:MembersMax"),
        Option("group.share.min.delivery.count.limit", "Shares:DeliveryLimitMin"),
        Option("group.share.min.heartbeat.interval.ms", "Shares:HeartbeatIntervalMsMin"),
        Option("group.share.min.partition.max.record.locks", "Shares:RecordLocksMin"),
        Option("group.share.min.record.lock.duration.ms", "Shares:LockDurationMsMin"),
        Option("group.share.min.session.timeout.ms", "Shares:SessionTimeoutMsMin"),
        Option("group.share.partition.max.record.locks", "Shares:RecordLocks"),
        Option("group.share.record.lock.duration.ms", "Shares:LockDurationMs"),
        Option("group.share.session.timeout.ms", "Shares:SessionTimeoutMs"),
        Option("group.streams.heartbeat.interval.ms", "StreamsGroups:HeartbeatIntervalMs"),
        Option("group.streams.initial.rebalance.delay.ms", "StreamsGroups:InitialRebalanceDelayMs"),
        Option("group.streams.max.heartbeat.interval.ms", "StreamsGroups:HeartbeatIntervalMsMax"),
        Option("group.streams.max.session.timeout.ms", "StreamsGroups:SessionTimeoutMsMax"),
        Option("group.streams.max.size", "StreamsGroups:MembersMax"),
        Option("group.streams.max.standby.replicas", "StreamsGroups:StandbyReplicasMax"),
        Option("group.streams.min.heartbeat.interval.ms", "StreamsGroups:HeartbeatIntervalMsMin"),
        Option("group.streams.min.session.timeout.ms", "StreamsGroups:SessionTimeoutMsMin"),
        Option("group.streams.num.standby.replicas", "StreamsGroups:StandbyReplicas"),
        Option("group.streams.session.timeout.ms", "StreamsGroups:SessionTimeoutMs"),
        Option("group.initial.rebalance.delay.ms", "Groups:InitialRebalanceDelayMs"),
        Option("group.max.session.timeout.ms", "Groups:SessionTimeoutMsMax"),
        Option("group.max.size", "Groups:MembersMax"),
        Option("group.min.session.timeout.ms", "Groups:SessionTimeoutMsMin"),
        Option("leader.imbalance.check.interval.seconds", "Topics:LeaderBalanceIntervalMs"),
        Option("listener.security.protocol.map", "Kafka:ListenerSecurityProtocolMap"),
        Option("listeners", "Kafka:Listeners"),
        Option("log.cleaner.backoff.ms", "Log:CompactionIntervalMs"),
        Option("log.cleaner.io.max.bytes.per.second", "Log:MaintenanceBytesPerSecond"),
        Option("log.dir", "DataDirectory"),
        Option("log.dirs", "DataDirectory"),
        Option("log.retention.check.interval.ms", "Log:MaintenanceIntervalMs"),
        Option("max.connections", "Kafka:ConnectionsMax"),
        Option("max.connections.per.ip", "Kafka:ConnectionsMaxPerAddress"),
        Option("max.incremental.fetch.session.cache.slots", "Kafka:FetchSessionsMax"),
        Option("node.id", "NodeId"),
        Option("offset.metadata.max.bytes", "Groups:OffsetMetadataMax"),
        Option("offsets.retention.check.interval.ms", "Groups:RetentionCheckIntervalMs"),
        Option("offsets.retention.minutes", "Groups:OffsetsRetentionMs"),
        Option("offsets.topic.num.partitions", "Groups:OffsetsPartitions"),
        Option("producer.id.expiration.ms", "Log:ProducerIdExpirationMs"),
        Option("replica.selector.class", "Kafka:ReplicaSelector"),
        Option("sasl.enabled.mechanisms", "Kafka:SaslMechanisms"),
        Option("sasl.oauthbearer.clock.skew.seconds", "OAuth:ClockSkewMs"),
        Option("sasl.oauthbearer.expected.audience", "OAuth:Audience"),
        Option("sasl.oauthbearer.expected.issuer", "OAuth:Issuer"),
        Option("sasl.oauthbearer.jwks.endpoint.refresh.ms", "OAuth:JwksRefreshMs"),
        Option("sasl.oauthbearer.jwks.endpoint.url", "OAuth:JwksUrl"),
        Option("sasl.oauthbearer.sub.claim.name", "OAuth:UserClaim"),
        Option("sasl.server.max.receive.size", "Kafka:SaslMessageBytesMax"),
        Option("socket.request.max.bytes", "Kafka:RequestBytesMax"),
        Option("ssl.principal.mapping.rules", "Kafka:PrincipalMappingRules"),
        Option("telemetry.max.bytes", "ClientMetrics:PushBytesMax"),
        Option("transaction.abort.timed.out.transaction.cleanup.interval.ms", "Transactions:CheckIntervalMs"),
        Option("transaction.max.timeout.ms", "Transactions:TimeoutMsMax"),
        Option("transaction.state.log.num.partitions", "Transactions:StatePartitions"),
        Option("transactional.id.expiration.ms", "Transactions:IdExpirationMs"),
        .. Accepted(
            "Threads are managed automatically.",
            """
            background.threads group.coordinator.threads log.cleaner.threads num.io.threads num.network.threads
            num.recovery.threads.per.data.dir num.replica.alter.log.dirs.threads num.replica.fetchers
            """
        ),
        .. Accepted("A silo has one data directory.", "replica.alter.log.dirs.io.max.bytes.per.second"),
        .. Accepted(
            "Use `Log:CompactionKeysMax`.",
            "log.cleaner.dedupe.buffer.size log.cleaner.io.buffer.load.factor log.cleaner.io.buffer.size"
        ),
        .. Refused("No plug-ins.", "alter.config.policy.class.name create.topic.policy.class.name"),
        .. Refused(
            "Quota windows are fixed.",
            """
            alter.log.dirs.replication.quota.window.num alter.log.dirs.replication.quota.window.size.seconds client.quota.callback.class
            quota.window.num quota.window.size.seconds replication.quota.window.num replication.quota.window.size.seconds
            """
        ),
        .. Refused(
            "Metadata is in znodes; no controllers to configure.",
            """
            broker.heartbeat.interval.ms broker.session.timeout.ms controller.listener.names controller.quorum.append.linger.ms
            controller.quorum.bootstrap.servers controller.quorum.election.backoff.max.ms controller.quorum.election.timeout.ms
            controller.quorum.fetch.timeout.ms controller.quorum.request.timeout.ms controller.quorum.retry.backoff.ms
            controller.quorum.voters controller.quota.window.num controller.quota.window.size.seconds early.start.listeners
            initial.broker.registration.timeout.ms metadata.log.dir metadata.log.max.record.bytes.between.snapshots
            metadata.log.max.snapshot.interval.ms metadata.log.segment.bytes metadata.log.segment.ms metadata.max.idle.interval.ms
            metadata.max.retention.bytes metadata.max.retention.ms process.roles
            """
        ),
        .. Refused("Shutdown always transfers leadership.", "controlled.shutdown.enable"),
        .. Refused("The shutdown deadline applies.", "controlled.shutdown.max.retries controlled.shutdown.retry.backoff.ms"),
        .. Refused("Each token has a random secret.", "delegation.token.secret.key"),
        .. Refused("Expired tokens are deleted every 10 minutes.", "delegation.token.expiry.check.interval.ms"),
        .. Refused(
            "No request purgatory.",
            "delete.records.purgatory.purge.interval.requests fetch.purgatory.purge.interval.requests "
                + "producer.purgatory.purge.interval.requests"
        ),
        .. Refused("The assignors are `uniform` and `range`.", "group.consumer.assignors"),
        .. Refused(
            "No equivalent.",
            """
            group.coordinator.append.linger.ms offsets.commit.timeout.ms offsets.load.buffer.size offsets.topic.compression.codec
            offsets.topic.segment.bytes transaction.remove.expired.transaction.cleanup.interval.ms transaction.state.log.load.buffer.size
            transaction.state.log.segment.bytes
            """
        ),
        .. Refused("All protocols are enabled.", "group.coordinator.rebalance.protocols"),
        .. Refused(
            "Share groups keep their state in __consumer_offsets.",
            """
            share.coordinator.append.linger.ms share.coordinator.load.buffer.size share.coordinator.snapshot.update.records.per.snapshot
            share.coordinator.state.topic.compression.codec share.coordinator.state.topic.min.isr
            share.coordinator.state.topic.num.partitions share.coordinator.state.topic.replication.factor
            share.coordinator.state.topic.segment.bytes share.coordinator.threads share.coordinator.write.timeout.ms
            share.fetch.purgatory.purge.interval.requests group.share.max.groups
            """
        ),
        .. Refused(
            "No equivalent.",
            """
            inter.broker.listener.name replica.fetch.backoff.ms replica.fetch.max.bytes replica.fetch.min.bytes
            replica.fetch.response.max.bytes replica.fetch.wait.max.ms replica.high.watermark.checkpoint.interval.ms replica.lag.time.max.ms
            replica.socket.receive.buffer.bytes replica.socket.timeout.ms
            """
        ),
        .. Refused(
            "Use `/metrics` or OpenTelemetry.",
            """
            kafka.metrics.polling.interval.secs kafka.metrics.reporters metric.reporters metrics.num.samples metrics.recording.level
            metrics.sample.window.ms
            """
        ),
        .. Refused("The limit is fixed.", "leader.imbalance.per.broker.percentage max.request.partition.size.limit"),
        .. Refused("Always enabled.", "log.cleaner.enable"),
        .. Refused(
            "No equivalent.",
            "log.dir.failure.timeout.ms log.flush.offset.checkpoint.interval.ms log.flush.start.offset.checkpoint.interval.ms"
        ),
        .. Refused(
            "Use options `Kafka:…` and `Memory:…`.",
            """
            max.connection.creation.rate max.connections.per.ip.overrides queued.max.request.bytes queued.max.requests request.timeout.ms
            socket.connection.setup.timeout.max.ms socket.connection.setup.timeout.ms socket.listen.backlog.size socket.receive.buffer.bytes
            socket.send.buffer.bytes
            """
        ),
        .. Refused("Fixed at 3 once there are three brokers.", "offsets.topic.replication.factor transaction.state.log.replication.factor"),
        .. Refused(
            "Use options `Kafka:…`, `Kerberos:…` and `OAuth:…`.",
            """
            principal.builder.class sasl.client.callback.handler.class sasl.jaas.config sasl.kerberos.kinit.cmd
            sasl.kerberos.min.time.before.relogin sasl.kerberos.principal.to.local.rules sasl.kerberos.service.name
            sasl.kerberos.ticket.renew.jitter sasl.kerberos.ticket.renew.window.factor sasl.login.callback.handler.class sasl.login.class
            sasl.login.connect.timeout.ms sasl.login.read.timeout.ms sasl.login.refresh.buffer.seconds sasl.login.refresh.min.period.seconds
            sasl.login.refresh.window.factor sasl.login.refresh.window.jitter sasl.login.retry.backoff.max.ms sasl.login.retry.backoff.ms
            sasl.mechanism.controller.protocol sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms
            sasl.oauthbearer.jwks.endpoint.retry.backoff.ms sasl.oauthbearer.scope.claim.name
            sasl.oauthbearer.token.endpoint.url sasl.server.callback.handler.class security.providers
            """
        ),
        Option("remote.log.manager.copy.max.bytes.per.second", "Tier:UploadBytesPerSecond"),
        Option("remote.log.manager.task.interval.ms", "Tier:UploadIntervalMs"),
        Option("remote.log.storage.system.enable", "Tier:Location"),
        .. Refused(
            "Use options `Tier:…`, and quotas for reads.",
            """
            remote.fetch.max.wait.ms remote.list.offsets.request.timeout.ms remote.log.index.file.cache.total.size.bytes
            remote.log.manager.copier.thread.pool.size remote.log.manager.copy.quota.window.num
            remote.log.manager.copy.quota.window.size.seconds remote.log.manager.expiration.thread.pool.size
            remote.log.manager.fetch.max.bytes.per.second remote.log.manager.fetch.quota.window.num
            remote.log.manager.fetch.quota.window.size.seconds remote.log.manager.thread.pool.size
            remote.log.metadata.custom.metadata.max.bytes remote.log.metadata.manager.class.name remote.log.metadata.manager.class.path
            remote.log.metadata.manager.impl.prefix remote.log.metadata.manager.listener.name remote.log.reader.max.pending.tasks
            remote.log.reader.threads remote.log.storage.manager.class.name remote.log.storage.manager.class.path
            remote.log.storage.manager.impl.prefix
            """
        ),
        .. Refused(
            "Use options `Tls:…` and `Kafka:…`.",
            """
            ssl.allow.dn.changes ssl.allow.san.changes ssl.cipher.suites ssl.client.auth ssl.enabled.protocols
            ssl.endpoint.identification.algorithm ssl.engine.factory.class ssl.key.password ssl.keymanager.algorithm
            ssl.keystore.certificate.chain ssl.keystore.key ssl.keystore.location ssl.keystore.password ssl.keystore.type ssl.protocol
            ssl.provider ssl.secure.random.implementation ssl.trustmanager.algorithm ssl.truststore.certificates ssl.truststore.location
            ssl.truststore.password ssl.truststore.type
            """
        ),
        .. Refused("Always enabled.", "transaction.partition.verification.enable"),
        .. Refused("Fixed at 2 once there are three replicas.", "transaction.state.log.min.isr"),
    ];

    private static readonly FrozenDictionary<string, BrokerConfigDefinition> ByName = Definitions.ToFrozenDictionary(definition =>
        definition.Name
    );

    /// <summary>Every configuration, sorted by name (ordinal).</summary>
    public static IReadOnlyList<BrokerConfigDefinition> All { get; } =
    [.. Definitions.OrderBy(definition => definition.Name, StringComparer.Ordinal)];

    /// <summary>The configuration of that name, or null.</summary>
    public static BrokerConfigDefinition? Find(string name) => ByName.GetValueOrDefault(name);

    /// <summary>Returns an error message for the first config that cannot be set at run time, or null.</summary>
    public static string? Check(IEnumerable<KeyValuePair<string, string>> configs) =>
        configs
            .Select(config =>
                Find(config.Key) is { } definition ? definition.Check(config.Value) : $"Unknown broker configuration '{config.Key}'."
            )
            .FirstOrDefault(problem => problem is not null);

    /// <summary>Applies changes to a copy of the per-broker or cluster-wide configs. Returns the first error, or null.</summary>
    public static ConfigReply? TryChange(
        IReadOnlyDictionary<string, string> present,
        IReadOnlyList<ConfigChange> changes,
        out Dictionary<string, string> changed
    )
    {
        changed = new Dictionary<string, string>(present);
        foreach (ConfigChange change in changes)
        {
            // Deleting an unset or unknown config has no effect.
            changed.Remove(change.Name);
            if (change.Operation != ConfigOperation.Set || change.Value is not null)
            {
                changed.Add(
                    change.Name,
                    change.Operation == ConfigOperation.Set
                        ? change.Value!.Trim()
                        : change.ToWords(present.GetValueOrDefault(change.Name, ""))
                );
            }
        }
        return changes.DistinctBy(change => change.Name).Count() < changes.Count
                ? new ConfigReply(ErrorCode.InvalidRequest, "A configuration is changed twice in one request.")
            : Check(changed) is { } problem ? new ConfigReply(ErrorCode.InvalidRequest, problem)
            : null;
    }

    // As in Kafka, only the first synonym can be changed at run time.
    private static IEnumerable<BrokerConfigDefinition> OfTopics(TopicConfigDefinition topic) =>
        topic.BrokerNames.Select(
            (name, i) =>
                i == 0
                    ? new BrokerConfigDefinition(
                        name.Name,
                        topic.Acts ? BrokerConfigUse.Changeable : BrokerConfigUse.Accepted,
                        $"The default `{topic.Name}`."
                    )
                    {
                        CheckValue = value => topic.Check(value)?.Replace(topic.Name, name.Name, StringComparison.Ordinal),
                    }
                    : new BrokerConfigDefinition(
                        name.Name,
                        BrokerConfigUse.Option,
                        $"Use option `Topics:Defaults` (or `{topic.BrokerNames[0].Name}`, which is dynamic)."
                    )
        );

    private static BrokerConfigDefinition Flag(string name, string note) =>
        new(name, BrokerConfigUse.Changeable, note)
        {
            CheckValue = value =>
                value.Trim().ToLowerInvariant() is "true" or "false"
                    ? null
                    : $"'{value}' is not a valid value for {name}, which takes true or false.",
        };

    private static BrokerConfigDefinition Number(string name, long min, long max, string documentation) =>
        new(name, BrokerConfigUse.Changeable, documentation)
        {
            CheckValue = value =>
                long.TryParse(value, NumberStyles.Integer, CultureInfo.InvariantCulture, out long number) && number >= min && number <= max
                    ? null
                    : string.Create(
                        CultureInfo.InvariantCulture,
                        $"'{value}' is not a valid value for {name}, which takes a number from {min} to {max}."
                    ),
        };

    private static BrokerConfigDefinition Option(string name, string option) =>
        new(name, BrokerConfigUse.Option, $"Use option `{option}`.");

    private static IEnumerable<BrokerConfigDefinition> Accepted(string reason, string names) =>
        Split(names).Select(name => new BrokerConfigDefinition(name, BrokerConfigUse.Accepted, reason));

    private static IEnumerable<BrokerConfigDefinition> Refused(string reason, string names) =>
        Split(names).Select(name => new BrokerConfigDefinition(name, BrokerConfigUse.Refused, reason));

    private static string[] Split(string names) => names.Split((char[])[' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);
}

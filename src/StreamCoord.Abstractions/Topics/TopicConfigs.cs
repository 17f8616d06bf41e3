using System.Collections.Frozen;
using System.Globalization;
using StreamCoord.Tables;

namespace StreamCoord.Topics;

/// <summary>
/// The topic configs. Names, defaults and ranges match Apache Kafka, except that the defaults of <c>flush.messages</c> and <c>flush.ms</c>
/// make acknowledged records durable on a single machine. Configs whose <see cref="TopicConfigDefinition.Acts"/> is false accept only
/// values compatible with the service's behavior.
/// </summary>
public static class TopicConfigs
{
#pragma warning disable CS1591 // Each constant is documented in its definition below.
    public const string CleanupPolicy = "cleanup.policy";
    public const string CompressionGzipLevel = "compression.gzip.level";
    public const string CompressionLz4Level = "compression.lz4.level";
    public const string CompressionType = "compression.type";
    public const string CompressionZstdLevel = "compression.zstd.level";
    public const string KeySchemaValidation = "confluent.key.schema.validation";
    public const string KeySubjectNameStrategy = "confluent.key.subject.name.strategy";
    public const string ValueSchemaValidation = "confluent.value.schema.validation";
    public const string ValueSubjectNameStrategy = "confluent.value.subject.name.strategy";
    public const string DeleteRetentionMs = "delete.retention.ms";
    public const string AcceptsDeadLetters = "errors.deadletterqueue.group.enable";
    public const string FileDeleteDelayMs = "file.delete.delay.ms";
    public const string FlushMessages = "flush.messages";
    public const string FlushMs = "flush.ms";
    public const string FollowerThrottledReplicas = "follower.replication.throttled.replicas";
    public const string IndexIntervalBytes = "index.interval.bytes";
    public const string LeaderThrottledReplicas = "leader.replication.throttled.replicas";
    public const string LocalRetentionBytes = "local.retention.bytes";
    public const string LocalRetentionMs = "local.retention.ms";
    public const string MaxCompactionLagMs = "max.compaction.lag.ms";
    public const string MaxMessageBytes = "max.message.bytes";
    public const string MessageTimestampAfterMaxMs = "message.timestamp.after.max.ms";
    public const string MessageTimestampBeforeMaxMs = "message.timestamp.before.max.ms";
    public const string MessageTimestampType = "message.timestamp.type";
    public const string MinCleanableDirtyRatio = "min.cleanable.dirty.ratio";
    public const string MinCompactionLagMs = "min.compaction.lag.ms";
    public const string MinInsyncReplicas = "min.insync.replicas";
    public const string Preallocate = "preallocate";
    public const string RemoteLogCopyDisable = "remote.log.copy.disable";
    public const string RemoteLogDeleteOnDisable = "remote.log.delete.on.disable";
    public const string RemoteStorageEnable = "remote.storage.enable";
    public const string RetentionBytes = "retention.bytes";
    public const string RetentionMs = "retention.ms";
    public const string SegmentBytes = "segment.bytes";
    public const string SegmentIndexBytes = "segment.index.bytes";
    public const string SegmentJitterMs = "segment.jitter.ms";
    public const string SegmentMs = "segment.ms";
    public const string CommitRule = "streamcoord.commit.rule";
    public const string DeletesFinished = "streamcoord.delete.finished.jobs";
    public const string FencePath = "streamcoord.fence.path";
    public const string KeyIndex = "streamcoord.key.index";
    public const string LeaderRacks = "streamcoord.leader.racks";
    public const string Mirror = "streamcoord.mirror";
    public const string Protected = "streamcoord.protected";
    public const string Table = "streamcoord.table";
    public const string TableDecode = "streamcoord.table.decode";
    public const string TablePartitioning = "streamcoord.table.partitioning";
    public const string TableRetentionMs = "streamcoord.table.retention.ms";
    public const string UndoMs = "streamcoord.undo.ms";
    public const string ZNodesPath = "streamcoord.znodes.path";
    public const string UncleanLeaderElectionEnable = "unclean.leader.election.enable";
#pragma warning restore CS1591

    private const long Unlimited = long.MaxValue;
    private const long MinuteMs = 60_000;
    private const long HourMs = 60 * MinuteMs;

    private static readonly TopicConfigDefinition[] Definitions = Complete([
        Words(
            CleanupPolicy,
            TopicConfigType.WordList,
            "delete",
            ["delete", "compact"],
            "'delete' applies retention; 'compact' keeps each key's newest record; empty keeps everything."
        ),
        Int(CompressionGzipLevel, -1, -1, 9, "The level for compression.type=gzip: 1 to 9, or -1 for the default."),
        Int(CompressionLz4Level, 9, 1, 17, "The level for compression.type=lz4."),
        Words(
            CompressionType,
            TopicConfigType.Word,
            "producer",
            ["producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"],
            "The codec on disk; 'producer' keeps the original."
        ),
        Int(CompressionZstdLevel, 3, -131_072, 22, "The level for compression.type=zstd."),
        Words(KeySchemaValidation, TopicConfigType.Boolean, "false", [], "Accept only keys with a schema id of their subject."),
        Strategy(KeySubjectNameStrategy),
        Words(ValueSchemaValidation, TopicConfigType.Boolean, "false", [], "Accept only values with a schema id of their subject."),
        Strategy(ValueSubjectNameStrategy),
        Long(DeleteRetentionMs, 86_400_000, 0, Unlimited, "How long compaction keeps a tombstone."),
        new(AcceptsDeadLetters, TopicConfigType.Boolean, "false", 0, 0, [], "Whether share groups may write dead letters here."),
        Long(FileDeleteDelayMs, 60_000, 0, Unlimited, "The delay before deleting a segment file."),
        Long(
            FlushMessages,
            1,
            1,
            Unlimited,
            "Records between flushes. 1 flushes before acknowledging acks=all; the maximum leaves flushing to the OS."
        ),
        Long(FlushMs, 1_000, 0, Unlimited, "The longest a record stays unflushed."),
        Replicas(FollowerThrottledReplicas, "The replicas to which follower.replication.throttled.rate applies."),
        Int(IndexIntervalBytes, 4_096, 0, int.MaxValue, "Log bytes between index entries."),
        Replicas(LeaderThrottledReplicas, "The replicas to which leader.replication.throttled.rate applies."),
        Long(LocalRetentionBytes, -2, -2, Unlimited, "The size of a tiered log to keep on the disk; -2 for retention.bytes."),
        Long(LocalRetentionMs, -2, -2, Unlimited, "How long uploaded records stay on the disk; -2 for retention.ms."),
        Long(MaxCompactionLagMs, Unlimited, 1, Unlimited, "The longest a record stays uncompacted."),
        Int(MaxMessageBytes, 1_048_588, 0, int.MaxValue, "The largest batch accepted."),
        Long(MessageTimestampAfterMaxMs, 3_600_000, 0, Unlimited, "How far a timestamp may be ahead of the leader's clock."),
        Long(MessageTimestampBeforeMaxMs, Unlimited, 0, Unlimited, "How far a timestamp may lag the leader's clock."),
        Words(MessageTimestampType, TopicConfigType.Word, "CreateTime", ["CreateTime", "LogAppendTime"], "Producer or leader timestamps."),
        new(MinCleanableDirtyRatio, TopicConfigType.Double, "0.5", 0, 1, [], "The uncompacted fraction that triggers compaction."),
        Long(MinCompactionLagMs, 0, 0, Unlimited, "The minimum record age for compaction."),
        Int(MinInsyncReplicas, 1, 1, int.MaxValue, "In-sync replicas required for acks=all, capped at the replica count."),
        Words(Preallocate, TopicConfigType.Boolean, "false", [], "Log files grow on demand.") with
        {
            Acts = false,
        },
        Words(RemoteLogCopyDisable, TopicConfigType.Boolean, "false", [], "Stops uploads. Uploaded records stay readable."),
        Words(
            RemoteLogDeleteOnDisable,
            TopicConfigType.Boolean,
            "false",
            [],
            "Confirms that turning tiering off deletes the tier's records."
        ),
        Words(RemoteStorageEnable, TopicConfigType.Boolean, "false", [], "Uploads the records to the tier."),
        Long(RetentionBytes, -1, long.MinValue, Unlimited, "The log size to retain; negative for no limit."),
        Long(
            RetentionMs,
            604_800_000,
            -1,
            Unlimited,
            "How long to retain segments; -1 for no limit, which is the default with a key index."
        ),
        Int(SegmentBytes, 1_073_741_824, 14, int.MaxValue, "The maximum segment size."),
        Int(SegmentIndexBytes, 10_485_760, 4, int.MaxValue, "The index size that rolls a segment."),
        Long(SegmentJitterMs, 0, 0, Unlimited, "The maximum random jitter subtracted from segment.ms."),
        Long(SegmentMs, 604_800_000, 1, Unlimited, "The age that rolls a segment."),
        Words(
            CommitRule,
            TopicConfigType.Word,
            CommitRules.Majority,
            [CommitRules.InSync, CommitRules.Majority],
            "Whether acks=all waits for every in-sync replica, or for a majority."
        ),
        new(DeletesFinished, TopicConfigType.Boolean, "false", 0, 0, [], "Whether records are deleted once all queues have finished them."),
        new(FencePath, TopicConfigType.Word, "", 0, 0, [], "If set, only the holder of this lock may produce."),
        new(
            KeyIndex,
            TopicConfigType.Boolean,
            "false",
            0,
            0,
            [],
            "Whether records can be read by key, and appended on a condition. If set to false, conditions are ignored, not refused."
        ),
        new(LeaderRacks, TopicConfigType.WordList, "", 0, 0, [], "If set, balancing moves the leaders to these racks."),
        new(Mirror, TopicConfigType.Word, "", 0, 0, [], "Set by the service while this mirror writes the topic.")
        {
            Form = ("the name of a mirror, or empty", name => name.Length == 0 || TopicName.Check(name) is null),
        },
        new(Protected, TopicConfigType.Boolean, "false", 0, 0, [], "Whether deletion, truncation and a shorter retention are refused."),
        Words(
            Table,
            TopicConfigType.Word,
            TableModes.Off,
            [TableModes.Off, TableModes.Append, TableModes.Upsert],
            "Writes the records into an Iceberg table: one row for each record, or for each key."
        ),
        new(TableDecode, TopicConfigType.Boolean, "false", 0, 0, [], "Whether the table also decodes keys, and Kafka Connect's JSON."),
        Words(
            TablePartitioning,
            TopicConfigType.Word,
            "auto",
            ["auto", "day", "hour", "none"],
            "The partitions of an append table. With auto, a new table has days, and an existing one keeps its own."
        ),
        Long(TableRetentionMs, -1, -1, Unlimited, "How long an append table keeps its rows; -1 for no limit."),
        Long(UndoMs, TimeSpan.MillisecondsPerDay, 0, 365 * TimeSpan.MillisecondsPerDay, "How long a deleted topic can return."),
        new(ZNodesPath, TopicConfigType.Word, "", 0, 0, [], "If set, the topic is a read-only change feed of this subtree."),
        Never(UncleanLeaderElectionEnable, "An out-of-sync replica never leads automatically."),
    ]);

    private static readonly FrozenDictionary<string, TopicConfigDefinition> ByName = Definitions.ToFrozenDictionary(d => d.Name);

    /// <summary>Every configuration, sorted by name (ordinal).</summary>
    public static IReadOnlyList<TopicConfigDefinition> All => Definitions;

    /// <summary>The configuration of that name, or null.</summary>
    public static TopicConfigDefinition? Find(string name) => ByName.GetValueOrDefault(name);

    /// <summary>
    /// Returns an error message for the first invalid name or value, or null. Callers report it as <see cref="ErrorCode.InvalidConfig"/>.
    /// </summary>
    public static string? Check(IEnumerable<KeyValuePair<string, string>> configs)
    {
        foreach ((string name, string value) in configs)
        {
            string? problem = Find(name) is { } definition
                ? definition.Check(value)
                : $"There is no topic configuration '{name}'. Valid names: {string.Join(", ", Definitions.Select(d => d.Name))}.";
            if (problem is not null)
            {
                return problem;
            }
        }
        return null;
    }

    /// <summary>Normalizes valid configs for storage.</summary>
    public static Dictionary<string, string> Clean(IEnumerable<KeyValuePair<string, string>> configs) =>
        configs.ToDictionary(config => config.Key, config => ByName[config.Key].Clean(config.Value));

    /// <summary>The value set for the topic, or the default.</summary>
    public static string Value(IReadOnlyDictionary<string, string> configs, string name) =>
        configs.TryGetValue(name, out string? value) ? value : ByName[name].DefaultFor(configs);

    /// <summary>True if the topic promises each key's newest record, so that its records must not be deleted by offset.</summary>
    public static bool IsOnlyCompacted(IReadOnlyDictionary<string, string> configs) =>
        TopicConfigDefinition.SplitWords(Value(configs, CleanupPolicy)) is [_, ..] policies && !policies.Contains("delete");

    /// <summary>True if the topic sets <see cref="KeyIndex"/>.</summary>
    public static bool HasKeyIndex(IReadOnlyDictionary<string, string> configs) => bool.Parse(Value(configs, KeyIndex));

    /// <summary>Says that a topic cannot be read by key or written on a condition, and what to do.</summary>
    public static string DescribeMissingKeyIndex(string topic) =>
        $"The topic '{topic}' has no key index, which conditions and reads by key need. Set {KeyIndex}=true on it.";

    /// <summary>As <see cref="Value"/>, for a <see cref="TopicConfigType.Int"/> or <see cref="TopicConfigType.Long"/>.</summary>
    public static long Number(IReadOnlyDictionary<string, string> configs, string name) =>
        long.Parse(Value(configs, name), CultureInfo.InvariantCulture);

    private static TopicConfigDefinition[] Complete(TopicConfigDefinition[] definitions) =>
        [
            .. definitions.Select(definition =>
                definition with
                {
                    BrokerNames = BrokerNamesOf(definition.Name),
                    IsForInternalTopics =
                        IsOfLogFiles(definition.Name) || definition.Name is FollowerThrottledReplicas or LeaderThrottledReplicas,
                }
            ),
        ];

    // Only these and the throttles can be set on internal topics. The service's data depends on all others.
    private static bool IsOfLogFiles(string name) =>
        name
            is DeleteRetentionMs
                or FileDeleteDelayMs
                or IndexIntervalBytes
                or MaxCompactionLagMs
                or MinCleanableDirtyRatio
                or MinCompactionLagMs
                or SegmentBytes
                or SegmentIndexBytes
                or SegmentJitterMs
                or SegmentMs;

    private static BrokerSynonym[] BrokerNamesOf(string name) =>
        name switch
        {
            CompressionGzipLevel
            or CompressionLz4Level
            or CompressionType
            or CompressionZstdLevel
            or CommitRule
            or UndoMs
            or MinInsyncReplicas
            or UncleanLeaderElectionEnable => [new(name)],
            DeleteRetentionMs or MaxCompactionLagMs or MinCompactionLagMs => [new($"log.cleaner.{name}")],
            FileDeleteDelayMs => [new("log.segment.delete.delay.ms")],
            FlushMessages => [new("log.flush.interval.messages")],
            FlushMs => [new("log.flush.interval.ms"), new("log.flush.scheduler.interval.ms")],
            MaxMessageBytes => [new("message.max.bytes")],
            MinCleanableDirtyRatio => [new("log.cleaner.min.cleanable.ratio")],
            RetentionMs => [new("log.retention.ms"), new("log.retention.minutes", MinuteMs), new("log.retention.hours", HourMs)],
            SegmentIndexBytes => [new("log.index.size.max.bytes")],
            SegmentJitterMs => [new("log.roll.jitter.ms"), new("log.roll.jitter.hours", HourMs)],
            SegmentMs => [new("log.roll.ms"), new("log.roll.hours", HourMs)],
            FollowerThrottledReplicas
            or LeaderThrottledReplicas
            or RemoteLogCopyDisable
            or RemoteLogDeleteOnDisable
            or RemoteStorageEnable
            or KeySchemaValidation
            or KeySubjectNameStrategy
            or ValueSchemaValidation
            or ValueSubjectNameStrategy
            or AcceptsDeadLetters
            or DeletesFinished
            or FencePath
            or KeyIndex
            or LeaderRacks
            or Mirror
            or Table
            or TableDecode
            or TablePartitioning
            or TableRetentionMs
            or ZNodesPath => [],
            _ => [new($"log.{name}")],
        };

    // Defines a boolean config for which only false is supported.
    private static TopicConfigDefinition Never(string name, string documentation) =>
        new(name, TopicConfigType.Boolean, "false", 0, 0, ["false"], documentation) { Acts = false };

    private static TopicConfigDefinition Replicas(string name, string documentation) =>
        new(name, TopicConfigType.WordList, "", 0, 0, [], documentation);

    private static TopicConfigDefinition Strategy(string name)
    {
        const string Package = "io.confluent.kafka.serializers.subject";
        string[] classes = [$"{Package}.TopicNameStrategy", $"{Package}.RecordNameStrategy", $"{Package}.TopicRecordNameStrategy"];
        return Words(name, TopicConfigType.Word, classes[0], classes, "How schema validation and tables name the subject.");
    }

    private static TopicConfigDefinition Words(string name, TopicConfigType type, string @default, string[] words, string documentation) =>
        new(name, type, @default, 0, 0, words, documentation);

    private static TopicConfigDefinition Int(string name, int @default, int min, int max, string documentation) =>
        new(name, TopicConfigType.Int, @default.ToString(CultureInfo.InvariantCulture), min, max, [], documentation);

    private static TopicConfigDefinition Long(string name, long @default, long min, long max, string documentation) =>
        new(name, TopicConfigType.Long, @default.ToString(CultureInfo.InvariantCulture), min, max, [], documentation);
}

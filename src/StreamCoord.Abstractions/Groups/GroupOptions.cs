using StreamCoord.Configuration;
using StreamCoord.Shares;

namespace StreamCoord.Groups;

/// <summary>Limits and timeouts for consumer groups and committed offsets. Immutable; a change needs a restart.</summary>
public sealed class GroupOptions
{
    /// <summary>The supported server-side assignors; the first is the default.</summary>
    public static IReadOnlyList<string> ConsumerAssignors { get; } = ["uniform", "range"];

    /// <summary>The options of share groups.</summary>
    public ShareOptions Shares { get; init; } = new();

    /// <summary>The options of streams groups.</summary>
    public StreamsGroupOptions Streams { get; init; } = new();

    /// <summary>
    /// The partition count of <c>__consumer_offsets</c> in a new cluster. Once the topic exists, the count in the leadership table applies,
    /// because it determines each group's partition. Default 50, as Kafka's <c>offsets.topic.num.partitions</c>.
    /// </summary>
    [Option("Groups:OffsetsPartitions", min: 1, max: 1_000)]
    public int OffsetsPartitions { get; init; } = 50;

    /// <summary>
    /// The minimum member session timeout. Default 6 s, as Kafka's <c>group.min.session.timeout.ms</c>; with less, a GC pause looks like a
    /// crash.
    /// </summary>
    [Option("Groups:SessionTimeoutMsMin", min: 1)]
    public int SessionTimeoutMsMin { get; init; } = 6_000;

    /// <summary>
    /// The maximum member session timeout. Default 30 min, as Kafka's <c>group.max.session.timeout.ms</c>. A crashed member can keep its
    /// partitions this long.
    /// </summary>
    [Option("Groups:SessionTimeoutMsMax", min: 1)]
    public int SessionTimeoutMsMax { get; init; } = 1_800_000;

    /// <summary>
    /// How long the first rebalance waits for more members. Each new member extends the wait by this delay, up to the rebalance timeout.
    /// Default 300 ms, because the 3 s of Kafka's <c>group.initial.rebalance.delay.ms</c> makes consumers slow to start.
    /// </summary>
    [Option("Groups:InitialRebalanceDelayMs", min: 0)]
    public int InitialRebalanceDelayMs { get; init; } = 300;

    /// <summary>
    /// The maximum group size. Default 10,000, because the leader receives all members' metadata in one response. Kafka's
    /// <c>group.max.size</c> is unlimited.
    /// </summary>
    [Option("Groups:MembersMax", min: 1, max: 1_000_000)]
    public int MembersMax { get; init; } = 10_000;

    /// <summary>
    /// The maximum offset metadata length, in characters. Default 4096, as Kafka's <c>offset.metadata.max.bytes</c>, which also counts
    /// characters. Any string within the limit fits in a record.
    /// </summary>
    [Option("Groups:OffsetMetadataMax", min: 0, max: 8_000)]
    public int OffsetMetadataMax { get; init; } = 4_096;

    /// <summary>
    /// How long offsets are kept after the group empties or a standalone consumer commits. Default -1, because the seven days of
    /// Kafka's <c>offsets.retention.minutes</c> make an app skip records after a longer pause.
    /// </summary>
    [Option("Groups:OffsetsRetentionMs", min: 1, MinusOne = "as long as their records")]
    public long OffsetsRetentionMs { get; init; } = -1;

    /// <summary>How long offsets stay in any case.</summary>
    internal long OffsetsIdleMs => OffsetsRetentionMs < 0 ? 7 * TimeSpan.MillisecondsPerDay : OffsetsRetentionMs;

    /// <summary>How often expired offsets are removed. Default 10 min, as Kafka's <c>offsets.retention.check.interval.ms</c>.</summary>
    [Option("Groups:RetentionCheckIntervalMs", min: 1)]
    public int RetentionCheckIntervalMs { get; init; } = 600_000;

    /// <summary>
    /// How long a request waits before failing with COORDINATOR_LOAD_IN_PROGRESS. Default 5 s, because a client retry is never faster than
    /// waiting for the coordinator to load.
    /// </summary>
    internal int LoadWaitMs { get; init; } = 5_000;

    /// <summary>
    /// The default <c>consumer.session.timeout.ms</c> of KIP-848 groups. Default 45 s, as Kafka's <c>group.consumer.session.timeout.ms</c>.
    /// </summary>
    [Option("Groups:ConsumerSessionTimeoutMs", min: 1)]
    public int ConsumerSessionTimeoutMs { get; init; } = 45_000;

    /// <summary>
    /// The minimum <c>consumer.session.timeout.ms</c>. Default 45 s, as Kafka's <c>group.consumer.min.session.timeout.ms</c>.
    /// </summary>
    [Option("Groups:ConsumerSessionTimeoutMsMin", min: 1)]
    public int ConsumerSessionTimeoutMsMin { get; init; } = 45_000;

    /// <summary>
    /// The maximum <c>consumer.session.timeout.ms</c>. Default 60 s, as Kafka's <c>group.consumer.max.session.timeout.ms</c>.
    /// </summary>
    [Option("Groups:ConsumerSessionTimeoutMsMax", min: 1)]
    public int ConsumerSessionTimeoutMsMax { get; init; } = 60_000;

    /// <summary>
    /// The default <c>consumer.heartbeat.interval.ms</c> of KIP-848 groups. Heartbeats also deliver assignments. Default 5 s, as Kafka's
    /// <c>group.consumer.heartbeat.interval.ms</c>.
    /// </summary>
    [Option("Groups:ConsumerHeartbeatIntervalMs", min: 1)]
    public int ConsumerHeartbeatIntervalMs { get; init; } = 5_000;

    /// <summary>
    /// The minimum <c>consumer.heartbeat.interval.ms</c>. Default 5 s, as Kafka's <c>group.consumer.min.heartbeat.interval.ms</c>.
    /// </summary>
    [Option("Groups:ConsumerHeartbeatIntervalMsMin", min: 1)]
    public int ConsumerHeartbeatIntervalMsMin { get; init; } = 5_000;

    /// <summary>
    /// The maximum <c>consumer.heartbeat.interval.ms</c>. Default 15 s, as Kafka's <c>group.consumer.max.heartbeat.interval.ms</c>.
    /// </summary>
    [Option("Groups:ConsumerHeartbeatIntervalMsMax", min: 1)]
    public int ConsumerHeartbeatIntervalMsMax { get; init; } = 15_000;

    /// <summary>
    /// The maximum KIP-848 group size. Default 10,000, because each join or leave recomputes the assignment. Kafka's
    /// <c>group.consumer.max.size</c> is unlimited.
    /// </summary>
    [Option("Groups:ConsumerMembersMax", min: 1, max: 1_000_000)]
    public int ConsumerMembersMax { get; init; } = 10_000;

    /// <summary>
    /// Whether non-empty groups can switch protocol. Default Bidirectional, as Kafka's <c>group.consumer.migration.policy</c>, which allows
    /// rolling client upgrades and downgrades.
    /// </summary>
    [Option("Groups:MigrationPolicy")]
    public GroupMigrationPolicy MigrationPolicy { get; init; } = GroupMigrationPolicy.Bidirectional;
}

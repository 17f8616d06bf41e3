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
    /// <c>Groups:OffsetsPartitions</c>: the partition count of <c>__consumer_offsets</c> in a new cluster. 1 to 1000. Once the topic
    /// exists, the count in the leadership table applies, because it determines each group's partition. Default 50, as Kafka's
    /// <c>offsets.topic.num.partitions</c>.
    /// </summary>
    public int OffsetsPartitions { get; init; } = 50;

    /// <summary>
    /// <c>Groups:SessionTimeoutMsMin</c>: the minimum member session timeout. 1 or more. Default 6 s, as Kafka's
    /// <c>group.min.session.timeout.ms</c>; with less, a GC pause looks like a crash.
    /// </summary>
    public int SessionTimeoutMsMin { get; init; } = 6_000;

    /// <summary>
    /// <c>Groups:SessionTimeoutMsMax</c>: the maximum member session timeout. Default 30 min, as Kafka's
    /// <c>group.max.session.timeout.ms</c>. A crashed member can keep its partitions this long.
    /// </summary>
    public int SessionTimeoutMsMax { get; init; } = 1_800_000;

    /// <summary>
    /// <c>Groups:InitialRebalanceDelayMs</c>: how long the first rebalance waits for more members. 0 or more. Each new member extends the
    /// wait by this delay, up to the rebalance timeout. Default 300 ms, because the 3 s of Kafka's <c>group.initial.rebalance.delay.ms</c>
    /// makes consumers slow to start.
    /// </summary>
    public int InitialRebalanceDelayMs { get; init; } = 300;

    /// <summary>
    /// <c>Groups:MembersMax</c>: the maximum group size. 1 or more. Default 10,000, because the leader receives all members' metadata in
    /// one response. Kafka's <c>group.max.size</c> is unlimited.
    /// </summary>
    public int MembersMax { get; init; } = 10_000;

    /// <summary>
    /// <c>Groups:OffsetMetadataMax</c>: the maximum offset metadata length, in characters. 0 or more. Default 4096, as Kafka's
    /// <c>offset.metadata.max.bytes</c>, which also counts characters.
    /// </summary>
    public int OffsetMetadataMax { get; init; } = 4_096;

    /// <summary>
    /// <c>Groups:OffsetsRetentionMs</c>: how long offsets are kept after the group empties or a standalone consumer commits. 1 or more.
    /// Default 7 days, as Kafka's <c>offsets.retention.minutes</c>.
    /// </summary>
    public long OffsetsRetentionMs { get; init; } = 7L * 24 * 60 * 60 * 1_000;

    /// <summary>
    /// <c>Groups:RetentionCheckIntervalMs</c>: how often expired offsets are removed. 1 or more. Default 10 min, as Kafka's
    /// <c>offsets.retention.check.interval.ms</c>.
    /// </summary>
    public int RetentionCheckIntervalMs { get; init; } = 600_000;

    /// <summary>
    /// <c>Groups:LoadWaitMs</c>: how long a request waits before failing with COORDINATOR_LOAD_IN_PROGRESS. 0 or more. Default 5 s, because
    /// a client retry is never faster than waiting for the coordinator to load.
    /// </summary>
    public int LoadWaitMs { get; init; } = 5_000;

    /// <summary>
    /// <c>Groups:ConsumerSessionTimeoutMs</c>: the default <c>consumer.session.timeout.ms</c> of KIP-848 groups. Default 45 s, as Kafka's
    /// <c>group.consumer.session.timeout.ms</c>.
    /// </summary>
    public int ConsumerSessionTimeoutMs { get; init; } = 45_000;

    /// <summary>
    /// <c>Groups:ConsumerSessionTimeoutMsMin</c>: the minimum <c>consumer.session.timeout.ms</c>. Default 45 s, as Kafka's
    /// <c>group.consumer.min.session.timeout.ms</c>.
    /// </summary>
    public int ConsumerSessionTimeoutMsMin { get; init; } = 45_000;

    /// <summary>
    /// <c>Groups:ConsumerSessionTimeoutMsMax</c>: the maximum <c>consumer.session.timeout.ms</c>. Default 60 s, as Kafka's
    /// <c>group.consumer.max.session.timeout.ms</c>.
    /// </summary>
    public int ConsumerSessionTimeoutMsMax { get; init; } = 60_000;

    /// <summary>
    /// <c>Groups:ConsumerHeartbeatIntervalMs</c>: the default <c>consumer.heartbeat.interval.ms</c> of KIP-848 groups. Heartbeats also
    /// deliver assignments. Default 5 s, as Kafka's <c>group.consumer.heartbeat.interval.ms</c>.
    /// </summary>
    public int ConsumerHeartbeatIntervalMs { get; init; } = 5_000;

    /// <summary>
    /// <c>Groups:ConsumerHeartbeatIntervalMsMin</c>: the minimum <c>consumer.heartbeat.interval.ms</c>. Default 5 s, as Kafka's
    /// <c>group.consumer.min.heartbeat.interval.ms</c>.
    /// </summary>
    public int ConsumerHeartbeatIntervalMsMin { get; init; } = 5_000;

    /// <summary>
    /// <c>Groups:ConsumerHeartbeatIntervalMsMax</c>: the maximum <c>consumer.heartbeat.interval.ms</c>. Default 15 s, as Kafka's
    /// <c>group.consumer.max.heartbeat.interval.ms</c>.
    /// </summary>
    public int ConsumerHeartbeatIntervalMsMax { get; init; } = 15_000;

    /// <summary>
    /// <c>Groups:ConsumerMembersMax</c>: the maximum KIP-848 group size. 1 or more. Default 10,000, because each join or leave recomputes
    /// the assignment. Kafka's <c>group.consumer.max.size</c> is unlimited.
    /// </summary>
    public int ConsumerMembersMax { get; init; } = 10_000;

    /// <summary>
    /// <c>Groups:MigrationPolicy</c>: whether non-empty groups can switch protocol. Default Bidirectional, as Kafka's
    /// <c>group.consumer.migration.policy</c>, which allows rolling client upgrades and downgrades.
    /// </summary>
    public GroupMigrationPolicy MigrationPolicy { get; init; } = GroupMigrationPolicy.Bidirectional;
}

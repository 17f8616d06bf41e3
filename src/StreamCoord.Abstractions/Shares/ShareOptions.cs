using StreamCoord.Configuration;

namespace StreamCoord.Shares;

/// <summary>The defaults and limits of share groups, which are Kafka's. Immutable; a change needs a restart.</summary>
public sealed class ShareOptions
{
    /// <summary>The default <c>share.record.lock.duration.ms</c>.</summary>
    [Option("Shares:LockDurationMs", min: 1_000, max: 3_600_000)]
    public int LockDurationMs { get; init; } = 30_000;

    /// <summary>The minimum <c>share.record.lock.duration.ms</c>.</summary>
    [Option("Shares:LockDurationMsMin", min: 1_000, max: 3_600_000)]
    public int LockDurationMsMin { get; init; } = 15_000;

    /// <summary>The maximum <c>share.record.lock.duration.ms</c>.</summary>
    [Option("Shares:LockDurationMsMax", min: 1_000, max: 3_600_000)]
    public int LockDurationMsMax { get; init; } = 60_000;

    /// <summary>The default <c>share.delivery.count.limit</c>.</summary>
    [Option("Shares:DeliveryLimit", min: 2, max: 25)]
    public int DeliveryLimit { get; init; } = 5;

    /// <summary>The minimum <c>share.delivery.count.limit</c>.</summary>
    [Option("Shares:DeliveryLimitMin", min: 2, max: 25)]
    public int DeliveryLimitMin { get; init; } = 2;

    /// <summary>The maximum <c>share.delivery.count.limit</c>.</summary>
    [Option("Shares:DeliveryLimitMax", min: 2, max: 25)]
    public int DeliveryLimitMax { get; init; } = 10;

    /// <summary>The default <c>share.partition.max.record.locks</c>.</summary>
    [Option("Shares:RecordLocks", min: 100, max: 10_000)]
    public int RecordLocks { get; init; } = 2_000;

    /// <summary>The minimum <c>share.partition.max.record.locks</c>.</summary>
    [Option("Shares:RecordLocksMin", min: 100, max: 10_000)]
    public int RecordLocksMin { get; init; } = 100;

    /// <summary>The maximum <c>share.partition.max.record.locks</c>.</summary>
    [Option("Shares:RecordLocksMax", min: 100, max: 10_000)]
    public int RecordLocksMax { get; init; } = 4_000;

    /// <summary>The default <c>share.session.timeout.ms</c>.</summary>
    [Option("Shares:SessionTimeoutMs", min: 1)]
    public int SessionTimeoutMs { get; init; } = 45_000;

    /// <summary>The minimum <c>share.session.timeout.ms</c>.</summary>
    [Option("Shares:SessionTimeoutMsMin", min: 1)]
    public int SessionTimeoutMsMin { get; init; } = 45_000;

    /// <summary>The maximum <c>share.session.timeout.ms</c>.</summary>
    [Option("Shares:SessionTimeoutMsMax", min: 1)]
    public int SessionTimeoutMsMax { get; init; } = 60_000;

    /// <summary>The default <c>share.heartbeat.interval.ms</c>.</summary>
    [Option("Shares:HeartbeatIntervalMs", min: 1)]
    public int HeartbeatIntervalMs { get; init; } = 5_000;

    /// <summary>The minimum <c>share.heartbeat.interval.ms</c>.</summary>
    [Option("Shares:HeartbeatIntervalMsMin", min: 1)]
    public int HeartbeatIntervalMsMin { get; init; } = 5_000;

    /// <summary>The maximum <c>share.heartbeat.interval.ms</c>.</summary>
    [Option("Shares:HeartbeatIntervalMsMax", min: 1)]
    public int HeartbeatIntervalMsMax { get; init; } = 15_000;

    /// <summary>The default <c>share.retention.wait.max.bytes</c>.</summary>
    [Option("Shares:RetainedBytes", min: 0, MaxFrom = nameof(RetainedBytesMax))]
    public long RetainedBytes { get; init; } = 10L << 30;

    /// <summary>The maximum <c>share.retention.wait.max.bytes</c>.</summary>
    [Option("Shares:RetainedBytesMax", min: 0)]
    public long RetainedBytesMax { get; init; } = 1L << 40;

    /// <summary>The maximum size of a share group.</summary>
    [Option("Shares:MembersMax", min: 1, max: 1_000)]
    public int MembersMax { get; init; } = 200;

    /// <summary>The share sessions of Kafka clients that a silo accepts.</summary>
    [Option("Shares:SessionsMax", min: 1)]
    public int SessionsMax { get; init; } = 2_000;

    /// <summary>How the name of a dead letter topic must begin; * allows any name.</summary>
    [Option("Shares:DeadLetterPrefix", Accepts = "a prefix, or *")]
    public string DeadLetterPrefix { get; init; } = "dlq.";

    /// <summary>Whether a missing dead letter topic is created.</summary>
    [Option("Shares:CreatesDeadLetterTopics")]
    public bool CreatesDeadLetterTopics { get; init; }
}

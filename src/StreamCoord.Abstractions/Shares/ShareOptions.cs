namespace StreamCoord.Shares;

/// <summary>The defaults and limits of share groups, which are Kafka's. Immutable; a change needs a restart.</summary>
public sealed class ShareOptions
{
    /// <summary><c>Shares:LockDurationMs</c>: the default <c>share.record.lock.duration.ms</c>.</summary>
    public int LockDurationMs { get; init; } = 30_000;

    /// <summary><c>Shares:LockDurationMsMin</c>: the minimum <c>share.record.lock.duration.ms</c>.</summary>
    public int LockDurationMsMin { get; init; } = 15_000;

    /// <summary><c>Shares:LockDurationMsMax</c>: the maximum <c>share.record.lock.duration.ms</c>.</summary>
    public int LockDurationMsMax { get; init; } = 60_000;

    /// <summary><c>Shares:DeliveryLimit</c>: the default <c>share.delivery.count.limit</c>.</summary>
    public int DeliveryLimit { get; init; } = 5;

    /// <summary><c>Shares:DeliveryLimitMin</c>: the minimum <c>share.delivery.count.limit</c>.</summary>
    public int DeliveryLimitMin { get; init; } = 2;

    /// <summary><c>Shares:DeliveryLimitMax</c>: the maximum <c>share.delivery.count.limit</c>.</summary>
    public int DeliveryLimitMax { get; init; } = 10;

    /// <summary><c>Shares:RecordLocks</c>: the default <c>share.partition.max.record.locks</c>.</summary>
    public int RecordLocks { get; init; } = 2_000;

    /// <summary><c>Shares:RecordLocksMin</c>: the minimum <c>share.partition.max.record.locks</c>.</summary>
    public int RecordLocksMin { get; init; } = 100;

    /// <summary><c>Shares:RecordLocksMax</c>: the maximum <c>share.partition.max.record.locks</c>.</summary>
    public int RecordLocksMax { get; init; } = 4_000;

    /// <summary><c>Shares:SessionTimeoutMs</c>: the default <c>share.session.timeout.ms</c>.</summary>
    public int SessionTimeoutMs { get; init; } = 45_000;

    /// <summary><c>Shares:SessionTimeoutMsMin</c>: the minimum <c>share.session.timeout.ms</c>.</summary>
    public int SessionTimeoutMsMin { get; init; } = 45_000;

    /// <summary><c>Shares:SessionTimeoutMsMax</c>: the maximum <c>share.session.timeout.ms</c>.</summary>
    public int SessionTimeoutMsMax { get; init; } = 60_000;

    /// <summary><c>Shares:HeartbeatIntervalMs</c>: the default <c>share.heartbeat.interval.ms</c>.</summary>
    public int HeartbeatIntervalMs { get; init; } = 5_000;

    /// <summary><c>Shares:HeartbeatIntervalMsMin</c>: the minimum <c>share.heartbeat.interval.ms</c>.</summary>
    public int HeartbeatIntervalMsMin { get; init; } = 5_000;

    /// <summary><c>Shares:HeartbeatIntervalMsMax</c>: the maximum <c>share.heartbeat.interval.ms</c>.</summary>
    public int HeartbeatIntervalMsMax { get; init; } = 15_000;

    /// <summary><c>Shares:RetainedBytes</c>: the default <c>share.retention.wait.max.bytes</c>.</summary>
    public long RetainedBytes { get; init; } = 10L << 30;

    /// <summary><c>Shares:RetainedBytesMax</c>: the maximum <c>share.retention.wait.max.bytes</c>.</summary>
    public long RetainedBytesMax { get; init; } = 1L << 40;

    /// <summary><c>Shares:MembersMax</c>: the maximum size of a share group.</summary>
    public int MembersMax { get; init; } = 200;

    /// <summary><c>Shares:SessionsMax</c>: the share sessions of Kafka clients that a silo accepts.</summary>
    public int SessionsMax { get; init; } = 2_000;

    /// <summary><c>Shares:DeadLetterPrefix</c>: how the name of a dead letter topic must begin; * allows any name.</summary>
    public string DeadLetterPrefix { get; init; } = "dlq.";

    /// <summary><c>Shares:CreatesDeadLetterTopics</c>: whether a missing dead letter topic is created.</summary>
    public bool CreatesDeadLetterTopics { get; init; }
}

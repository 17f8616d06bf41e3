namespace StreamCoord.Replication;

/// <summary>How a partition is replicated. Immutable.</summary>
/// <remarks><see cref="HeartbeatMs"/> * 2 must be below <see cref="LeaseMs"/>, so that the lease survives one lost heartbeat.</remarks>
public sealed record ReplicationOptions
{
    /// <summary>
    /// How long a follower's reply lets the leader serve, measured from when the push was sent. Default 2,000, less than it takes to
    /// declare a silo dead.
    /// </summary>
    public int LeaseMs { get; init; } = 2_000;

    /// <summary>
    /// The margin for clock drift that a replica adds to <see cref="LeaseMs"/> before taking over. Default 50, a hundred times the drift of
    /// a quartz clock.
    /// </summary>
    public int ClockDriftMs { get; init; } = 50;

    /// <summary>The maximum interval between pushes to a follower. Default 500.</summary>
    public int HeartbeatMs { get; init; } = 500;

    /// <summary>
    /// A follower that has not caught up for this long leaves the in-sync set (Kafka's <c>replica.lag.time.max.ms</c>). Default 10,000.
    /// </summary>
    public int LagMsMax { get; init; } = 10_000;

    /// <summary>The in-sync replicas required to commit (Kafka's <c>min.insync.replicas</c>). At least 1; default 1.</summary>
    public int InSyncMin { get; init; } = 1;

    /// <summary>
    /// True if a record is committed once a majority of the in-sync replicas, and at least <see cref="InSyncMin"/>, have it. By default
    /// all of them must, as in Kafka.
    /// </summary>
    public bool CommitsOnMajority { get; init; }

    /// <summary>
    /// The number of replicas, from the start of the assignment, that may be in sync. The rest are learners, which receive all records but
    /// never delay commits or lead. At least 1; unlimited by default.
    /// </summary>
    public int InSyncMax { get; init; } = int.MaxValue;

    /// <summary>True if records are acknowledged once flushed; false if once written.</summary>
    public bool CountsFlushed { get; init; } = true;

    /// <summary>The maximum pushes in flight per follower. At least 1; default 4, enough to overlap disk and network I/O.</summary>
    public int PushesUnderWayMax { get; init; } = 4;

    /// <summary>
    /// True to send each new high watermark immediately to all followers, because their silos wait for it. By default, only followers that
    /// serve consumers get it immediately.
    /// </summary>
    public bool IsReadEverywhere { get; init; }

    /// <summary>Returns how many replicas of an in-sync set of this size a commit can do without.</summary>
    public int LaggingMaxOf(int memberCount) =>
        CommitsOnMajority ? Math.Max(0, memberCount - Math.Max(InSyncMin, (memberCount / 2) + 1)) : 0;

    /// <summary>Returns the offset up to which a log can be acknowledged.</summary>
    public Offset Counting(IReplicaLog log) => CountsFlushed ? log.FlushedOffset : log.EndOffset;
}

namespace StreamCoord.Replication;

/// <summary>
/// A replication request from leader to follower. Describes the batches that follow an offset at which both logs match; without batches it
/// is a heartbeat. The batch data is passed separately. Immutable.
/// </summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.Push")]
public sealed record Push
{
    /// <summary>The leader epoch. A replica that knows a newer one rejects the push.</summary>
    [Id(0)]
    public required LeaderEpoch Epoch { get; init; }

    /// <summary>The sequence number for this replica and epoch, starting at 0.</summary>
    [Id(1)]
    public required long Number { get; init; }

    /// <summary>The send time on the leader's monotonic clock. The reply echoes it, and the lease starts from it.</summary>
    [Id(2)]
    public required long SentAtMs { get; init; }

    /// <summary>The offset at which the batches start.</summary>
    [Id(3)]
    public required Offset From { get; init; }

    /// <summary>The epoch of the leader's record before <see cref="From"/>; unknown at the start of its log.</summary>
    [Id(4)]
    public required LeaderEpoch EpochBefore { get; init; }

    /// <summary>
    /// Whether the replica must restart its log at <see cref="From"/>, the leader's log start, because the leader no longer has the records
    /// that follow the replica's.
    /// </summary>
    [Id(5)]
    public bool IsReset { get; init; }

    /// <summary>The batches in order. Compaction can leave gaps between them.</summary>
    [Id(6)]
    public IReadOnlyList<BatchMark> Batches { get; init; } = [];

    /// <summary>The high watermark; <see cref="Offset.None"/> until the leader knows it.</summary>
    [Id(7)]
    public Offset HighWatermark { get; init; } = Offset.None;

    /// <summary>The leader's log start offset. The replica deletes earlier records once it knows they are committed.</summary>
    [Id(8)]
    public Offset StartOffset { get; init; } = Offset.Zero;

    /// <summary>
    /// The leader, if it has nothing more to send. It asks the replica to join the lease that its idle partitions share; see
    /// <see cref="PushReply.Grant"/>. Any later push ends that membership.
    /// </summary>
    [Id(9)]
    public ReplicaId? IdleLeader { get; init; }

    /// <summary>
    /// The leader's log end offset. A restarted replica that reaches it has everything that it acknowledged before the restart.
    /// </summary>
    [Id(10)]
    public Offset EndOffset { get; init; }

    /// <summary>
    /// The replica is known to have had all records below this offset, so a shorter log has lost some.
    /// </summary>
    [Id(11)]
    public Offset ExpectedOffset { get; init; }

    /// <summary>The tier has the records below this offset, so the replica may delete them from its disk.</summary>
    [Id(12)]
    public Offset TieredEnd { get; init; }

    /// <summary>For a reset that skips the tier's records: their producer state, as a snapshot file.</summary>
    [Id(13)]
    public byte[]? Producers { get; init; }
}

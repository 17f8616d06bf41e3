namespace StreamCoord.Partitions;

/// <summary>A request to append batches to a partition.</summary>
/// <param name="Data">One or more whole v2 batches. See <c>RecordData</c> for memory ownership.</param>
/// <param name="Acks">The required acknowledgements.</param>
/// <param name="Term">
/// For a coordinator, the epoch it was loaded in (<see cref="IPartitionGrain.BeginTerm"/>). The append is rejected if the epoch has
/// changed. Required for internal topics.
/// </param>
[GenerateSerializer, Immutable, Alias("StreamCoord.AppendRequest")]
public sealed record AppendRequest(
    [property: Id(0)] RecordData Data,
    [property: Id(1)] RequiredAcks Acks,
    [property: Id(2)] LeaderEpoch? Term = null
)
{
    /// <summary>
    /// If set, the partition is added to this id's transaction before the append (KIP-890). Null for non-transactional batches, or if the
    /// gateway has already done so.
    /// </summary>
    [Id(3)]
    public string? TransactionalId { get; init; }

    /// <summary>
    /// The producer's client id, or null. Identifies the holder of the topic's lock when records have no <see cref="FenceHeader"/>.
    /// </summary>
    [Id(4)]
    public string? ClientId { get; init; }

    /// <summary>
    /// True if the producer sent this batch behind one that is not confirmed. A partition that does not know the producer then refuses it,
    /// because the earlier batch is missing. Otherwise it accepts any first sequence number, since it forgets idle producers.
    /// </summary>
    [Id(5)]
    public bool FollowsUnconfirmed { get; init; }

    /// <summary>
    /// True if the producer begins each transaction with sequence 0 (KIP-890), so that a partition that does not know it accepts no other.
    /// </summary>
    [field: NonSerialized]
    internal bool BeginsAtZero { get; init; }

    /// <summary>Names a Kafka client, as for the limit on producer ids, and is null for others. It stays on the client's silo.</summary>
    [field: NonSerialized]
    internal string? Sender { get; init; }

    /// <summary>Whether the records' <see cref="AppendCondition"/> headers are checked.</summary>
    [Id(6)]
    public ConditionHandling Conditions { get; init; }

    /// <summary>The topics from which the offsets in the conditions were read, in record order. Null if none is known.</summary>
    [Id(7)]
    public IReadOnlyList<ConditionOrigin>? Origins { get; init; }

    /// <summary>Names the client to people who ask who writes the topic, or null. It proves nothing.</summary>
    [Id(8)]
    public string? Writer { get; init; }

    /// <summary>The topic that the sender means. The next topic of its name refuses the batches. Null means any.</summary>
    [Id(9)]
    internal TopicId? TopicId { get; init; }

    /// <summary>The records, by their index, that demand an absent key although another partition has it. Set on the leader.</summary>
    [field: NonSerialized]
    internal IReadOnlyDictionary<int, AppendConflict>? ConflictsElsewhere { get; init; }
}

/// <summary>The result of starting a coordinator's term.</summary>
/// <param name="Error"><see cref="ErrorCode.None"/> on success.</param>
/// <param name="Message">The error message; null on success.</param>
/// <param name="Epoch">The term's leader epoch.</param>
/// <param name="EndOffset">
/// The log end offset. All earlier records are committed, and the coordinator must load them before serving requests.
/// </param>
[GenerateSerializer, Immutable, Alias("StreamCoord.TermReply")]
public sealed record TermReply(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] LeaderEpoch Epoch,
    [property: Id(3)] Offset EndOffset
);

/// <summary>The outcome of an append: either every batch of the request has its offsets, or none was written.</summary>
/// <param name="Error"><see cref="ErrorCode.None"/> on success.</param>
/// <param name="Message">The error message; null on success.</param>
/// <param name="BaseOffset">The offset of the first record; <see cref="Offset.None"/> on failure.</param>
/// <param name="LastOffset">The offset of the last record; <see cref="Offset.None"/> on failure.</param>
/// <param name="LogAppendTimeMs">The leader's time for a topic with LogAppendTime, else -1. Milliseconds since 1970.</param>
/// <param name="LogStartOffset">The first retained offset.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.AppendReply")]
public sealed record AppendReply(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] Offset BaseOffset,
    [property: Id(3)] Offset LastOffset,
    [property: Id(4)] long LogAppendTimeMs,
    [property: Id(5)] Offset LogStartOffset
)
{
    /// <summary>
    /// If conditions did not hold, their records in order, and <see cref="Error"/> is <see cref="ErrorCode.PolicyViolation"/>. Otherwise
    /// null.
    /// </summary>
    [Id(6)]
    public IReadOnlyList<AppendConflict>? Conflicts { get; init; }

    /// <summary>If the batch was refused because of an invalid record, the index of the first such record. Otherwise null.</summary>
    [Id(7)]
    public int? InvalidRecordIndex { get; init; }

    /// <summary>
    /// True if the batches were refused before they reached a log, so that even a producer without idempotence may send them again. The
    /// same errors can also follow a write.
    /// </summary>
    [Id(8)]
    internal bool IsUntouched { get; init; }

    /// <summary>True if nothing was written, and the same batches would be refused again.</summary>
    internal bool IsFinal =>
        !Error.IsRetriable() && Error is not (ErrorCode.None or ErrorCode.CorruptMessage or ErrorCode.UnknownServerError);

    /// <summary>True if a condition cannot be checked yet. Nothing was written, so the append can be repeated.</summary>
    internal bool IsUndecided =>
        Error is ErrorCode.OffsetNotAvailable or ErrorCode.ConcurrentTransactions or ErrorCode.UnstableOffsetCommit;

    /// <summary>Creates an error response that is <see cref="IsUntouched"/>.</summary>
    internal static AppendReply Untouched(ErrorCode error, string message) => Refused(error, message) with { IsUntouched = true };

    /// <summary>Creates an error response. Nothing was written.</summary>
    public static AppendReply Refused(ErrorCode error, string message) => new(error, message, Offset.None, Offset.None, -1, Offset.None);
}

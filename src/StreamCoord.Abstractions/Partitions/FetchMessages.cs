namespace StreamCoord.Partitions;

/// <summary>A request for batches from an offset up to the high watermark.</summary>
/// <param name="From">The first offset wanted; the first batch of the reply may begin before it.</param>
/// <param name="MaxBytes">How much to return; at least one whole batch is returned even when it is larger (KIP-74).</param>
/// <param name="MaxWaitMs">How long to wait for a record when there is none; 0 does not wait. At most <see cref="MaxWaitMsLimit"/>.</param>
/// <param name="Isolation">The transaction isolation level.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.FetchRequest")]
public sealed record FetchRequest(
    [property: Id(0)] Offset From,
    [property: Id(1)] int MaxBytes,
    [property: Id(2)] int MaxWaitMs,
    [property: Id(3)] IsolationLevel Isolation = IsolationLevel.ReadUncommitted
)
{
    /// <summary>The longest wait in one call, which is below the grain call timeout. To wait longer, call again.</summary>
    public const int MaxWaitMsLimit = 20_000;

    /// <summary>
    /// The hard limit for a first batch that exceeds <see cref="MaxBytes"/>; 0 for none. For a larger batch only its size is returned, in
    /// <see cref="FetchReply.NeededBytes"/>.
    /// </summary>
    [Id(4)]
    public int BatchBytesMax { get; init; }
}

/// <summary>The response to a fetch.</summary>
/// <param name="Error"><see cref="ErrorCode.None"/> on success, even if there are no records.</param>
/// <param name="Message">The error message; null on success.</param>
/// <param name="Data">Whole batches; the receiver disposes it.</param>
/// <param name="HighWatermark">The high watermark. Consumers can read the records below it.</param>
/// <param name="LogStartOffset">The first retained offset.</param>
/// <param name="SkipTo">
/// With <see cref="ErrorCode.CorruptMessage"/>, the first readable offset after the damaged range; otherwise <see cref="Offset.None"/>.
/// </param>
[GenerateSerializer, Immutable, Alias("StreamCoord.FetchReply")]
public sealed record FetchReply(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] RecordData Data,
    [property: Id(3)] Offset HighWatermark,
    [property: Id(4)] Offset LogStartOffset,
    [property: Id(5)] Offset SkipTo
)
{
    /// <summary>
    /// The last stable offset: no transaction below it is open. At most <see cref="HighWatermark"/>, and equal to it without transactions.
    /// </summary>
    [Id(6)]
    public Offset LastStableOffset { get; init; } = HighWatermark;

    /// <summary>For <see cref="IsolationLevel.ReadCommitted"/>: the aborted transactions that have records in <see cref="Data"/>.</summary>
    [Id(7)]
    public IReadOnlyList<AbortedTransaction> Aborted { get; init; } = [];

    /// <summary>
    /// The size of the next batch if it exceeds <see cref="FetchRequest.BatchBytesMax"/>; otherwise 0. Reserve that much memory and retry.
    /// </summary>
    [Id(8)]
    public int NeededBytes { get; init; }

    /// <summary>Whether the partition has more than <see cref="Data"/>, which tells a waiting fetch if it can grow.</summary>
    [Id(9)]
    public FetchBacklog Backlog { get; init; }

    /// <summary>The topic that was read, so that a reader notices when its name passes to another. Null if unknown.</summary>
    [Id(10)]
    public TopicId? TopicId { get; init; }

    /// <summary>The leader's epoch, so that a reader notices a truncation before it has read any record. Null if unknown.</summary>
    [Id(11)]
    public LeaderEpoch? LeaderEpoch { get; init; }
}

namespace StreamCoord.Transactions;

/// <summary>Requests a producer id and epoch, and fences the previous producer (Kafka's InitProducerId).</summary>
/// <param name="TimeoutMs">How long a transaction may stay open. Milliseconds.</param>
/// <param name="ProducerId">The current producer id, to bump its epoch (KIP-360); -1 for a new producer.</param>
/// <param name="ProducerEpoch">Its epoch, or -1.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.InitProducerRequest")]
public sealed record InitProducerRequest(
    [property: Id(0)] int TimeoutMs,
    [property: Id(1)] long ProducerId,
    [property: Id(2)] short ProducerEpoch
);

/// <summary>A response with a producer id and epoch.</summary>
/// <param name="Error"><see cref="ErrorCode.None"/> on success.</param>
/// <param name="Message">The error message; null on success.</param>
/// <param name="ProducerId">The producer's id, or -1.</param>
/// <param name="ProducerEpoch">Its epoch, or -1.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.ProducerReply")]
public sealed record ProducerReply(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] long ProducerId,
    [property: Id(3)] short ProducerEpoch
)
{
    /// <summary>Creates an error response.</summary>
    public static ProducerReply Refused(ErrorCode error, string? message) => new(error, message, -1, -1);
}

/// <summary>
/// Adds partitions to the producer's transaction, or verifies that they are in it. The first partition starts the transaction.
/// </summary>
/// <param name="ProducerId">The producer.</param>
/// <param name="ProducerEpoch">Its epoch.</param>
/// <param name="Partitions">The partitions.</param>
/// <param name="Mode">How to handle partitions that are not in the transaction.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.EnterTransactionRequest")]
public sealed record EnterTransactionRequest(
    [property: Id(0)] long ProducerId,
    [property: Id(1)] short ProducerEpoch,
    [property: Id(2)] IReadOnlyList<TopicPartition> Partitions,
    [property: Id(3)] EnterMode Mode
);

/// <summary>How to handle partitions that are not in the transaction.</summary>
public enum EnterMode
{
    /// <summary>Add them at the client's request (before KIP-890).</summary>
    Add,

    /// <summary>Add them at the partition leader's request (KIP-890, where each commit or abort bumps the epoch).</summary>
    AddByLeader,

    /// <summary>Reject them with <see cref="ErrorCode.TransactionAbortable"/>.</summary>
    Verify,
}

/// <summary>The outcome of a request about a transaction.</summary>
/// <param name="Error"><see cref="ErrorCode.None"/> on success.</param>
/// <param name="Message">The error message; null on success.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.TransactionReply")]
public sealed record TransactionReply([property: Id(0)] ErrorCode Error, [property: Id(1)] string? Message)
{
    /// <summary>Success.</summary>
    public static TransactionReply Done { get; } = new(ErrorCode.None, null);
}

/// <summary>Ends a transaction (Kafka's EndTxn).</summary>
/// <param name="ProducerId">The producer.</param>
/// <param name="ProducerEpoch">Its epoch.</param>
/// <param name="IsCommit">True to commit, false to abort.</param>
/// <param name="RaisesEpoch">Whether the next transaction uses the next epoch (KIP-890).</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.EndTransactionRequest")]
public sealed record EndTransactionRequest(
    [property: Id(0)] long ProducerId,
    [property: Id(1)] short ProducerEpoch,
    [property: Id(2)] bool IsCommit,
    [property: Id(3)] bool RaisesEpoch
);

/// <summary>Delegates a transaction's outcome to the znode tree.</summary>
/// <param name="ProducerId">The producer.</param>
/// <param name="ProducerEpoch">Its epoch.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.LeaveToTreeRequest")]
public sealed record LeaveToTreeRequest([property: Id(0)] long ProducerId, [property: Id(1)] short ProducerEpoch);

/// <summary>Identifies the znode that decides the transaction.</summary>
/// <param name="Error"><see cref="ErrorCode.None"/> on success.</param>
/// <param name="Message">The error message; null on success.</param>
/// <param name="Path">The path of the <see cref="TransactionVote"/> znode; null on failure.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.VoteReply")]
public sealed record VoteReply([property: Id(0)] ErrorCode Error, [property: Id(1)] string? Message, [property: Id(2)] string? Path);

/// <summary>A snapshot of a transactional id.</summary>
/// <param name="Error"><see cref="ErrorCode.None"/>, <see cref="ErrorCode.TransactionalIdNotFound"/>, or a coordinator error.</param>
/// <param name="Message">The error message; null on success.</param>
/// <param name="TransactionalId">The id.</param>
/// <param name="State">The transaction state.</param>
/// <param name="TimeoutMs">The transaction timeout.</param>
/// <param name="StartedMs">When its open transaction began, milliseconds since 1970, or -1.</param>
/// <param name="ProducerId">Its producer.</param>
/// <param name="ProducerEpoch">The producer's epoch.</param>
/// <param name="Partitions">The partitions in its transaction.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.TransactionDescription")]
public sealed record TransactionDescription(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] string TransactionalId,
    [property: Id(3)] TransactionState State,
    [property: Id(4)] int TimeoutMs,
    [property: Id(5)] long StartedMs,
    [property: Id(6)] long ProducerId,
    [property: Id(7)] short ProducerEpoch,
    [property: Id(8)] IReadOnlyList<TopicPartition> Partitions
)
{
    /// <summary>Creates an error response.</summary>
    public static TransactionDescription Refused(ErrorCode error, string? message, string transactionalId) =>
        new(error, message, transactionalId, TransactionState.Dead, 0, -1, -1, -1, []);
}

/// <summary>The list of transactional ids.</summary>
/// <param name="Error"><see cref="ErrorCode.None"/> if the list is complete.</param>
/// <param name="Message">The error message; null on success.</param>
/// <param name="Transactions">The ids, unordered.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.ListTransactionsReply")]
public sealed record ListTransactionsReply(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] IReadOnlyList<TransactionDescription> Transactions
)
{
    /// <summary>The coordinator partitions that one silo's list covers. Null in other lists.</summary>
    [Id(3)]
    public IReadOnlyList<int>? Partitions { get; init; }
}

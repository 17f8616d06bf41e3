using StreamCoord.Transactions;

namespace StreamCoord.Groups.Transactions;

/// <summary>The durable state of one transactional id: the value of its record in <c>__transaction_state</c>. Immutable.</summary>
/// <param name="ProducerId">The producer.</param>
/// <param name="ProducerEpoch">The epoch that its next request must have; in <c>Prepare…</c> that of the markers.</param>
/// <param name="TimeoutMs">How long a transaction may stay open. Milliseconds.</param>
/// <param name="State">The transaction state.</param>
/// <param name="Partitions">
/// The transaction's partitions; empty except in <see cref="TransactionState.Ongoing"/> and <c>Prepare…</c>.
/// </param>
/// <param name="StartedMs">When the transaction began, milliseconds since 1970, or -1.</param>
/// <param name="UpdatedMs">The time of the last update, in milliseconds since 1970.</param>
public sealed record TransactionImage(
    long ProducerId,
    short ProducerEpoch,
    int TimeoutMs,
    TransactionState State,
    IReadOnlySet<TopicPartition> Partitions,
    long StartedMs,
    long UpdatedMs
)
{
    /// <summary>No producer id.</summary>
    public const long NoProducer = -1;

    /// <summary>No epoch.</summary>
    public const short NoEpoch = -1;

    /// <summary>
    /// The previous producer id, whose epochs were exhausted, or <see cref="NoProducer"/>. A retried request may still use it.
    /// </summary>
    public long PreviousProducerId { get; init; } = NoProducer;

    /// <summary>In <c>Prepare…</c>, the next producer id if this one's epochs are exhausted; otherwise <see cref="NoProducer"/>.</summary>
    public long NextProducerId { get; init; } = NoProducer;

    /// <summary>
    /// The epoch before the last bump, or <see cref="NoEpoch"/>. A retried request may still use it. Not persisted, as in Kafka.
    /// </summary>
    public short LastProducerEpoch { get; init; } = NoEpoch;

    /// <summary>
    /// True if the last transaction used KIP-890, where every commit or abort bumps the epoch. False if a request of the older flow
    /// ended it, or if the coordinator did and fenced the producer.
    /// </summary>
    public bool RaisesEpoch { get; init; }

    /// <summary>The znode that decides this transaction (<see cref="TransactionVote"/>), or null if the producer decides.</summary>
    public string? VotePath { get; init; }

    /// <inheritdoc cref="StreamCoord.Partitions.ProducerMarker.AbortedEpoch"/>
    public short? AbortedEpoch { get; init; }

    /// <summary>In <c>Prepare…</c>, whether the producer id is retired after the markers. Not persisted.</summary>
    internal bool IsRetiring { get; init; }

    /// <summary>True while markers are being written.</summary>
    public bool IsDecided => State is TransactionState.PrepareCommit or TransactionState.PrepareAbort;

    /// <summary>True if the next epoch bump requires a new producer id.</summary>
    public bool IsEpochExhausted => ProducerEpoch >= short.MaxValue - 1;
}

using StreamCoord.Partitions;

namespace StreamCoord.Client.Producing;

/// <summary>The result of sending a batch. Immutable.</summary>
/// <param name="BaseOffset">The offset of its first record, or <see cref="Offset.None"/>.</param>
/// <param name="LogAppendTimeMs">The log append time in milliseconds since 1970 if the topic uses it, otherwise -1.</param>
/// <param name="Failure">The failure, or null if the batch was written.</param>
internal sealed record BatchOutcome(Offset BaseOffset, long LogAppendTimeMs, BatchFailure? Failure)
{
    /// <summary>Set, together with <see cref="Failure"/>, if the batch was refused only for the conditions of some records.</summary>
    public ConditionRefusal? Refusal { get; init; }

    /// <summary>If the batch was split, the outcome of each record, which replaces the other properties. Otherwise null.</summary>
    public BatchOutcome[]? Records { get; init; }

    /// <summary>The offset of a record by its position, or <see cref="Offset.None"/>.</summary>
    public Offset OffsetOf(int index) => BaseOffset == Offset.None ? Offset.None : BaseOffset + index;

    /// <summary>Creates the outcome of a batch that failed or may not have been written.</summary>
    public static BatchOutcome Failed(BatchFailure failure) => new(Offset.None, -1, failure);
}

/// <summary>The refusal of a batch for its conditions.</summary>
/// <param name="Conflicts">The records whose condition failed; null if the topic checks no conditions.</param>
/// <param name="Batch">A copy of the batch.</param>
internal sealed record ConditionRefusal(IReadOnlyList<AppendConflict>? Conflicts, ReadOnlyMemory<byte> Batch = default);

/// <summary>Why a batch failed. Immutable: each record's waiter gets an exception of its own.</summary>
/// <param name="Code">The Kafka error code.</param>
/// <param name="Message">What is wrong and what to do.</param>
/// <param name="MayBeWritten">Whether the batch may be in the log despite the failure.</param>
/// <param name="Cause">The underlying exception, or null.</param>
internal sealed record BatchFailure(ErrorCode Code, string Message, bool MayBeWritten, Exception? Cause = null)
{
    /// <summary>For a fenced producer: its transactional id.</summary>
    public string? FencedId { get; init; }

    /// <summary>For a condition that does not hold: the partition, and its current offset.</summary>
    public (TopicPartition Partition, Offset Current)? Conflict { get; init; }

    /// <summary>Creates a new exception for one waiter.</summary>
    public StreamCoordException Again() =>
        FencedId is { } id ? new ProducerFencedException(Code, id, Message)
        : Conflict is var (partition, current) ? new AppendConflictException(partition, current, Message)
        : ToDeliveryFailure();

    /// <summary>Creates a delivery exception, even if the producer was fenced.</summary>
    public DeliveryFailedException ToDeliveryFailure() => new(Code, Message, MayBeWritten, Cause);
}

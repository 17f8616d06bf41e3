namespace StreamCoord.Client;

/// <summary>
/// The consumer's offset is missing or out of range, and <see cref="ConsumerOptions.OffsetReset"/> does not allow a reset. Seek to a valid
/// offset, then resume reading.
/// </summary>
[GenerateSerializer, Alias("StreamCoord.OffsetGoneException")]
public sealed class OffsetGoneException : StreamCoordException
{
    internal OffsetGoneException(TopicPartition partition, Offset offset, Offset logStart)
        : base(
            ErrorCode.OffsetOutOfRange,
            offset == Offset.None
                ? $"No offset is committed for {partition}, and the reset policy is none. Seek, or choose another policy."
                : $"Offset {offset} is out of range for {partition}, which starts at {logStart}. "
                    + $"Seek to a valid offset, or choose another reset policy."
        ) => (Partition, Offset, LogStart) = (partition, offset, logStart);

    /// <summary>The partition.</summary>
    [Id(0)]
    public TopicPartition Partition { get; }

    /// <summary>The requested offset; <see cref="StreamCoord.Offset.None"/> if there was no start offset.</summary>
    [Id(1)]
    public Offset Offset { get; }

    /// <summary>The log start offset, or <see cref="StreamCoord.Offset.None"/> if unknown.</summary>
    [Id(2)]
    public Offset LogStart { get; }
}

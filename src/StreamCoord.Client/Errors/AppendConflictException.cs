namespace StreamCoord.Client;

/// <summary>
/// The condition of a write does not hold, and none of the call's records was written. A read that follows sees the conflicting record. The
/// producer stays usable, but its open transaction can only be aborted.
/// </summary>
[GenerateSerializer, Alias("StreamCoord.AppendConflictException")]
public sealed class AppendConflictException : StreamCoordException
{
    internal AppendConflictException(TopicPartition partition, Offset currentOffset, string message)
        : base(ErrorCode.PolicyViolation, message) => (Partition, CurrentOffset) = (partition, currentOffset);

    /// <summary>The topic, and the partition in which the condition does not hold.</summary>
    [Id(0)]
    public TopicPartition Partition { get; }

    /// <summary>
    /// The offset of the key's last record, or <see cref="Offset.None"/> if it has none. For
    /// <see cref="Partitions.AppendCondition.NextOffset"/>, the partition's next offset.
    /// </summary>
    [Id(1)]
    public Offset CurrentOffset { get; }
}

using StreamCoord.Figures;

namespace StreamCoord.Gateway.Http.Groups;

/// <summary>A group's lag on one partition. Immutable.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Committed">The next offset to read; <see cref="Offset.None"/> if none was committed, so that all records count.</param>
/// <param name="End">The high watermark.</param>
/// <param name="Reader">The member assigned to the partition, or null.</param>
internal sealed record ConsumerLag(TopicPartition Partition, Offset Committed, Offset End, GroupMemberView? Reader)
{
    /// <summary>The log start offset. Deleted records do not count as lag.</summary>
    public Offset Start { get; init; }

    public long RecordCount => CommittedLag.Count(Committed, Start, End);
}

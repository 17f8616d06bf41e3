using System.Collections.ObjectModel;

namespace StreamCoord.Groups.Consumer;

/// <summary>A member's current assignment: Kafka's ConsumerGroupCurrentMemberAssignmentValue. Immutable.</summary>
/// <param name="Epoch">The member epoch; <see cref="GroupEpoch.LeavingForRestart"/> for a static member that has left temporarily.</param>
/// <param name="PreviousEpoch">The previous epoch, which the member still sends if a response was lost.</param>
/// <param name="State">The reconciliation state.</param>
/// <param name="Assigned">The partitions it may consume.</param>
/// <param name="Revoking">The partitions pending revocation.</param>
public sealed record MemberProgress(
    GroupEpoch Epoch,
    GroupEpoch PreviousEpoch,
    MemberState State,
    PartitionSet Assigned,
    PartitionSet Revoking
)
{
    /// <summary>The state of a new member.</summary>
    public static MemberProgress New { get; } =
        new(GroupEpoch.Joining, GroupEpoch.Leaving, MemberState.Stable, PartitionSet.Empty, PartitionSet.Empty);

    /// <summary>The epochs in which it got its partitions. One that is not listed counts as assigned in the member epoch.</summary>
    public IReadOnlyDictionary<TopicIdPartition, GroupEpoch> AssignedAt { private get; init; } =
        ReadOnlyDictionary<TopicIdPartition, GroupEpoch>.Empty;

    /// <summary>The partitions that no other member may own: assigned or pending revocation.</summary>
    public IEnumerable<TopicIdPartition> Held => Assigned.Concat(Revoking);

    /// <summary>Returns true if the member has reached the target of that epoch.</summary>
    public bool IsReconciledTo(GroupEpoch targetEpoch) => State == MemberState.Stable && Epoch == targetEpoch;

    /// <summary>Returns the epoch since which it has held a partition without a break, or null if it does not hold it.</summary>
    public GroupEpoch? HeldSince(TopicIdPartition partition) =>
        Assigned.Contains(partition) || Revoking.Contains(partition)
            ? AssignedAt.GetValueOrDefault(partition, Epoch < GroupEpoch.Joining ? GroupEpoch.Joining : Epoch)
            : null;

    /// <inheritdoc/>
    public bool Equals(MemberProgress? other) =>
        ReferenceEquals(this, other)
        || (
            other is not null
            && (Epoch, PreviousEpoch, State) == (other.Epoch, other.PreviousEpoch, other.State)
            && Assigned.Equals(other.Assigned)
            && Revoking.Equals(other.Revoking)
            && Held.All(partition => HeldSince(partition) == other.HeldSince(partition))
        );

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Epoch, State, Assigned);
}

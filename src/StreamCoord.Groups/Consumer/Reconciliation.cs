namespace StreamCoord.Groups.Consumer;

/// <summary>
/// Moves one member toward its target, independently of the others: it revokes partitions before it receives new ones (KIP-848). Pure.
/// </summary>
internal static class Reconciliation
{
    /// <summary>Returns the member's state after a heartbeat.</summary>
    /// <param name="progress">The current state.</param>
    /// <param name="target">The target assignment.</param>
    /// <param name="targetEpoch">The target's epoch.</param>
    /// <param name="owned">The partitions it reports as owned. If null, it is assumed to still own everything it was assigned.</param>
    /// <param name="isHeldByAnother">Tests whether another member owns a partition.</param>
    public static MemberProgress Step(
        MemberProgress progress,
        PartitionSet target,
        GroupEpoch targetEpoch,
        PartitionSet? owned,
        Predicate<TopicIdPartition> isHeldByAnother
    )
    {
        if (progress.IsReconciledTo(targetEpoch) || (progress.State == MemberState.Unrevoked && StillHas(owned, progress.Revoking)))
        {
            return progress;
        }
        PartitionSet kept = progress.Assigned.Intersect(target);
        PartitionSet unwanted = progress.Assigned.Except(target);
        if (unwanted.Count > 0 && StillHas(owned, unwanted))
        {
            return progress with { State = MemberState.Unrevoked, Assigned = kept, Revoking = unwanted };
        }
        PartitionSet wanted = target.Except(kept);
        PartitionSet free = wanted.Where(partition => !isHeldByAnother(partition));
        PartitionSet assigned = kept.Union(free);
        return new MemberProgress(
            targetEpoch,
            progress.Epoch == targetEpoch ? progress.PreviousEpoch : progress.Epoch,
            free.Count == wanted.Count ? MemberState.Stable : MemberState.Unreleased,
            assigned,
            PartitionSet.Empty
        )
        {
            AssignedAt = assigned.ToDictionary(
                partition => partition,
                partition => kept.Contains(partition) ? progress.HeldSince(partition)!.Value : targetEpoch
            ),
        };
    }

    private static bool StillHas(PartitionSet? owned, PartitionSet partitions) => owned is null || owned.Overlaps(partitions);
}

using System.Collections.Immutable;
using StreamCoord.Groups.Consumer;

namespace StreamCoord.Groups.Streams;

/// <summary>A member's current tasks, and the rule by which they approach its target. Immutable.</summary>
/// <param name="Epoch">The member epoch.</param>
/// <param name="PreviousEpoch">The previous epoch, which the member still sends if a response was lost.</param>
/// <param name="State">The reconciliation state.</param>
/// <param name="Assigned">The tasks that it may run.</param>
/// <param name="Revoking">The tasks that it must close.</param>
/// <param name="AssignedAt">The epoch in which it got each active task of these two sets.</param>
internal sealed record TaskProgress(
    GroupEpoch Epoch,
    GroupEpoch PreviousEpoch,
    MemberState State,
    ImmutableSortedSet<StreamsTask> Assigned,
    ImmutableSortedSet<StreamsTask> Revoking,
    IReadOnlyDictionary<StreamsTask, GroupEpoch> AssignedAt
)
{
    /// <summary>The state of a new member.</summary>
    public static TaskProgress New { get; } =
        new(GroupEpoch.Joining, GroupEpoch.Leaving, MemberState.Stable, [], [], ImmutableDictionary<StreamsTask, GroupEpoch>.Empty);

    /// <summary>The tasks that the member may still be running.</summary>
    public IEnumerable<StreamsTask> Held => Assigned.Concat(Revoking);

    /// <summary>Whether it is a static member that has closed its tasks for a restart.</summary>
    public bool IsAway => Epoch == GroupEpoch.LeavingForRestart;

    /// <summary>Returns the state during a restart, in which the assigned tasks stay reserved, and no earlier epoch is valid.</summary>
    public TaskProgress ToAway() => New with { Epoch = GroupEpoch.LeavingForRestart, Assigned = Assigned, AssignedAt = AssignedAt };

    public bool IsReconciledTo(GroupEpoch targetEpoch) => State == MemberState.Stable && Epoch == targetEpoch;

    /// <summary>
    /// Returns the state after a heartbeat, or this instance if nothing changes. A member closes tasks before it gets new ones, as in
    /// KIP-848.
    /// </summary>
    /// <param name="target">The member's target.</param>
    /// <param name="targetEpoch">The target's epoch.</param>
    /// <param name="owned">The tasks that it reports. If null, it still has all that it was assigned.</param>
    /// <param name="isBlocked">Tells whether another member must close a task first.</param>
    public TaskProgress Step(
        ImmutableSortedSet<StreamsTask> target,
        GroupEpoch targetEpoch,
        IReadOnlyList<StreamsTask>? owned,
        Func<StreamsTask, bool> isBlocked
    )
    {
        if (IsReconciledTo(targetEpoch) || (State == MemberState.Unrevoked && StillHas(Revoking)))
        {
            return this;
        }
        ImmutableSortedSet<StreamsTask> unwanted = [.. Assigned.Where(task => !target.Contains(task))];
        if (unwanted.Count > 0 && StillHas(unwanted))
        {
            // The tasks of an earlier revocation are now free to move, so the epoch in which the member had them must end.
            return (State == MemberState.Unrevoked ? this with { Epoch = Epoch.Next(), PreviousEpoch = Epoch } : this) with
            {
                State = MemberState.Unrevoked,
                Assigned = Assigned.Except(unwanted),
                Revoking = unwanted,
                AssignedAt = EpochsOf(Assigned),
            };
        }
        ImmutableSortedSet<StreamsTask> next = [.. target.Where(task => Assigned.Contains(task) || !isBlocked(task))];
        MemberState state = next.Count == target.Count ? MemberState.Stable : MemberState.Unreleased;
        return Epoch == targetEpoch && state == State && next.SetEquals(Assigned)
            ? this
            : new TaskProgress(targetEpoch, Epoch == targetEpoch ? PreviousEpoch : Epoch, state, next, [], EpochsOf(next));

        bool StillHas(ImmutableSortedSet<StreamsTask> tasks) => owned is null || tasks.Overlaps(owned);

        // A task that was revoked and returns counts as new: another member may have run it meanwhile.
        Dictionary<StreamsTask, GroupEpoch> EpochsOf(ImmutableSortedSet<StreamsTask> tasks) =>
            tasks
                .Where(task => !task.IsStandby)
                .ToDictionary(task => task, task => Assigned.Contains(task) ? AssignedAt[task] : targetEpoch);
    }
}

using StreamCoord.Groups.Classic;
using StreamCoord.Groups.Consumer.Assignors;

namespace StreamCoord.Groups.Consumer;

/// <summary>
/// A consumer group's members of both protocols, and the operations that their requests share. Each operation emits changes and applies
/// them immediately.
/// </summary>
/// <remarks>
/// Owned by its <see cref="ConsumerGroup"/>, which validates requests first. Not thread-safe. Invariants: no partition has two owners, and
/// member epoch &lt;= target epoch &lt;= group epoch.
/// </remarks>
internal sealed class ConsumerMembers
{
    private readonly PartitionOwners _owners = new();
    private List<ConsumerGroupChange> _changes = [];
    private TopicImage? _image;

    public ConsumerGroupState State { get; } = new();

    public SubscribedTopics Topics { get; } = new();

    public StaticMembers Statics { get; } = new();

    public MemberTimers Timers { get; } = new();

    public AssignmentReminders Reminders { get; } = new();

    public RebalanceReasons Reasons { get; } = new();

    public int Count => State.Subscriptions.Count;

    /// <summary>The number of classic-protocol members.</summary>
    public int ClassicCount { get; private set; }

    /// <summary>The number of members that have reached their target.</summary>
    public int ReconciledCount { get; private set; }

    public GroupEpoch Epoch => State.Mark.Epoch;

    public GroupEpoch TargetEpoch => State.TargetEpoch;

    /// <summary>Returns the changes since the last call, in order.</summary>
    public IReadOnlyList<ConsumerGroupChange> TakeChanges()
    {
        if (_changes.Count == 0)
        {
            return [];
        }
        List<ConsumerGroupChange> taken = _changes;
        _changes = [];
        return taken;
    }

    /// <summary>Returns a member's subscription, or null for an unknown member.</summary>
    public MemberSubscription? Find(string memberId) => State.Subscriptions.GetValueOrDefault(memberId);

    /// <summary>Updates a member's subscription. Bumps the group epoch if the subscribed topics or their metadata changed.</summary>
    public void Subscribe(string memberId, MemberSubscription wanted, TopicImage image, string? clientReason = null)
    {
        MemberSubscription? known = Find(memberId);
        if (!wanted.Equals(known))
        {
            Emit(new SubscriptionChange(memberId, wanted));
        }
        bool areOthers = known is null || !wanted.ReadsTheSameAs(known);
        if (areOthers)
        {
            AddReason(memberId, known is null ? RebalanceReasons.Joined : RebalanceReasons.Resubscribed, clientReason);
        }
        NoteTopics(areOthers, image);
    }

    public void AddReason(string memberId, string what, string? clientReason = null)
    {
        if (Find(memberId) is { } member)
        {
            Reasons.Add(memberId, member.ClientId, member.ClientHost, what, clientReason);
        }
    }

    /// <summary>Bumps the group epoch if the subscribed topics or their metadata changed.</summary>
    /// <param name="areOthers">True if a subscription changed.</param>
    /// <param name="image">The current topics.</param>
    public void NoteTopics(bool areOthers, TopicImage image)
    {
        if (!areOthers && image.IsSameAs(_image))
        {
            return;
        }
        _image = image;
        long hash = Topics.Hash(image);
        if (areOthers || hash != State.Mark.TopicsHash)
        {
            if (!areOthers)
            {
                Reasons.Add("A subscribed topic was created, deleted or given more partitions, or its ACLs changed.");
            }
            Emit(new GroupEpochChange(new GroupMark(Epoch.Next(), hash)));
        }
    }

    /// <summary>Recomputes the target assignment if it is older than the group epoch.</summary>
    public void MakeTarget(TopicImage image)
    {
        if (Epoch == TargetEpoch)
        {
            return;
        }
        IPartitionAssignor assignor = PartitionAssignors.Get(PartitionAssignors.Prefer(State.Subscriptions.Values));
        var resolved = new Dictionary<MemberSubscription, IReadOnlyList<ImageTopic>>(SameTopics.Comparer);
        AssignmentMember[] members =
        [
            .. State.Subscriptions.Select(pair => new AssignmentMember(
                pair.Key,
                pair.Value.InstanceId,
                Resolve(pair.Value),
                State.TargetOf(pair.Key)
            )),
        ];
        foreach ((string memberId, PartitionSet target) in assignor.Assign(members))
        {
            if (!target.Equals(State.TargetOf(memberId)))
            {
                Emit(new TargetChange(memberId, target));
            }
        }
        Emit(new TargetEpochChange(Epoch));

        IReadOnlyList<ImageTopic> Resolve(MemberSubscription subscription)
        {
            if (!resolved.TryGetValue(subscription, out IReadOnlyList<ImageTopic>? topics))
            {
                resolved.Add(subscription, topics = Topics.Resolve(subscription, image));
            }
            return topics;
        }
    }

    /// <summary>Runs one reconciliation step for a member.</summary>
    /// <param name="memberId">The member.</param>
    /// <param name="before">The member's current state.</param>
    /// <param name="owned">The partitions it reports as owned, or null if it reports nothing.</param>
    public MemberProgress Step(string memberId, MemberProgress before, PartitionSet? owned) =>
        Reconciliation.Step(before, State.TargetOf(memberId), TargetEpoch, owned, partition =>
            _owners.IsHeldByAnother(memberId, partition)
        );

    /// <summary>A member that is revoking gets no new target until it is done, but gives up the topics that it drops.</summary>
    public MemberProgress RevokeUnsubscribed(string memberId, MemberProgress progress, TopicImage image)
    {
        HashSet<TopicId> subscribed = [.. Topics.Resolve(State.Subscriptions[memberId], image).Select(topic => topic.TopicId)];
        PartitionSet dropped = progress.Assigned.Where(partition => !subscribed.Contains(partition.TopicId));
        return progress with { Assigned = progress.Assigned.Except(dropped), Revoking = progress.Revoking.Union(dropped) };
    }

    /// <summary>Returns true if another member still holds a partition in this member's target.</summary>
    public bool WaitsForOthers(string memberId) =>
        State.TargetOf(memberId).Except(State.ProgressOf(memberId).Assigned).Any(partition => _owners.IsHeldByAnother(memberId, partition));

    /// <summary>Transfers a static member's state to its new member id.</summary>
    public void Replace(string former, string memberId)
    {
        MemberSubscription subscription = State.Subscriptions[former];
        PartitionSet target = State.TargetOf(former);
        MemberProgress progress = State.ProgressOf(former);
        Remove(former);
        Emit(new SubscriptionChange(memberId, subscription));
        Emit(new TargetChange(memberId, target));
        Emit(new ProgressChange(memberId, progress with { Epoch = GroupEpoch.Joining, PreviousEpoch = GroupEpoch.Leaving }));
    }

    public void Remove(string memberId)
    {
        Emit(new ProgressChange(memberId, null));
        Emit(new TargetChange(memberId, null));
        Emit(new SubscriptionChange(memberId, null));
        Timers.Remove(memberId);
        Reminders.Remove(memberId);
    }

    /// <summary>Bumps the group epoch.</summary>
    public void Bump() =>
        Emit(new GroupEpochChange(new GroupMark(Epoch.Next(), _image is { } image ? Topics.Hash(image) : State.Mark.TopicsHash)));

    public void Emit(ConsumerGroupChange change)
    {
        _changes.Add(change);
        Apply(change);
    }

    /// <summary>Applies a change to the state and to the derived indexes.</summary>
    public void Apply(ConsumerGroupChange change)
    {
        switch (change)
        {
            case SubscriptionChange subscription:
                MemberSubscription? known = Find(subscription.MemberId);
                Topics.Move(known, subscription.Value);
                Statics.Move(subscription.MemberId, known?.InstanceId, subscription.Value?.InstanceId);
                ClassicCount += CountClassic(subscription.Value) - CountClassic(known);
                State.Apply(change);
                break;
            case ProgressChange progress:
                MemberProgress before = State.ProgressOf(progress.MemberId);
                _owners.Move(progress.MemberId, before, progress.Value);
                ReconciledCount += CountReconciled(progress.Value) - CountReconciled(before);
                State.Apply(change);
                break;
            case TargetEpochChange:
                State.Apply(change);
                ReconciledCount = State.Subscriptions.Keys.Count(memberId => State.ProgressOf(memberId).IsReconciledTo(TargetEpoch));
                break;
            default:
                State.Apply(change);
                break;
        }
    }

    private static int CountClassic(MemberSubscription? member) => member?.Classic is null ? 0 : 1;

    private int CountReconciled(MemberProgress? progress) => progress?.IsReconciledTo(TargetEpoch) == true ? 1 : 0;
}

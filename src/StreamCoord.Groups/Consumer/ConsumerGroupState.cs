namespace StreamCoord.Groups.Consumer;

/// <summary>A consumer group's durable state, built by applying its changes in order. Not thread-safe.</summary>
public sealed class ConsumerGroupState
{
    private readonly Dictionary<string, MemberSubscription> _subscriptions = [];
    private readonly Dictionary<string, PartitionSet> _targets = [];
    private readonly Dictionary<string, MemberProgress> _progress = [];

    /// <summary>True if the group exists as a consumer group.</summary>
    public bool Exists { get; private set; }

    /// <summary>The group epoch and the hash of its topic metadata.</summary>
    public GroupMark Mark { get; private set; }

    /// <summary>The epoch of the target assignment.</summary>
    public GroupEpoch TargetEpoch { get; private set; }

    /// <summary>The subscriptions by member id.</summary>
    public IReadOnlyDictionary<string, MemberSubscription> Subscriptions => _subscriptions;

    /// <summary>Returns a member's target assignment.</summary>
    public PartitionSet TargetOf(string memberId) => _targets.GetValueOrDefault(memberId, PartitionSet.Empty);

    /// <summary>Returns a member's current assignment.</summary>
    public MemberProgress ProgressOf(string memberId) => _progress.GetValueOrDefault(memberId, MemberProgress.New);

    /// <summary>True if no state is stored.</summary>
    public bool IsEmpty => !Exists && _subscriptions.Count + _targets.Count + _progress.Count == 0;

    /// <summary>Applies a change.</summary>
    public void Apply(ConsumerGroupChange change)
    {
        switch (change)
        {
            case GroupEpochChange epoch:
                (Exists, Mark) = (epoch.Value is not null, epoch.Value ?? default);
                break;
            case TargetEpochChange epoch:
                TargetEpoch = epoch.Value ?? GroupEpoch.Joining;
                break;
            case SubscriptionChange subscription:
                _subscriptions.SetOrRemove(subscription.MemberId, subscription.Value);
                break;
            case TargetChange target:
                _targets.SetOrRemove(target.MemberId, target.Value);
                break;
            case ProgressChange progress:
                _progress.SetOrRemove(progress.MemberId, progress.Value);
                break;
        }
    }

    /// <summary>Returns the changes that recreate this state.</summary>
    public IEnumerable<ConsumerGroupChange> ToChanges() =>
        [
            .. Exists ? [new GroupEpochChange(Mark)] : Array.Empty<ConsumerGroupChange>(),
            .. _subscriptions.Select(pair => new SubscriptionChange(pair.Key, pair.Value)),
            .. _targets.Select(pair => new TargetChange(pair.Key, pair.Value)),
            .. TargetEpoch > GroupEpoch.Joining ? [new TargetEpochChange(TargetEpoch)] : Array.Empty<ConsumerGroupChange>(),
            .. _progress.Select(pair => new ProgressChange(pair.Key, pair.Value)),
        ];

    /// <summary>Returns the tombstones that delete this state.</summary>
    public IEnumerable<ConsumerGroupChange> ToDeletions() =>
        [
            .. _progress.Keys.Select(memberId => new ProgressChange(memberId, null)),
            .. _targets.Keys.Select(memberId => new TargetChange(memberId, null)),
            new TargetEpochChange(null),
            .. _subscriptions.Keys.Select(memberId => new SubscriptionChange(memberId, null)),
            new GroupEpochChange(null),
        ];
}

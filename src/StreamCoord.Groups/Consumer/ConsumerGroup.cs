using StreamCoord.Groups.Classic;
using StreamCoord.Groups.Consumer.Assignors;
using StreamCoord.Groups.Conversion;

namespace StreamCoord.Groups.Consumer;

/// <summary>
/// The state machine of a KIP-848 group: the server assigns partitions, and each member reconciles independently. Members may use the
/// classic protocol during client upgrades. Pure: each call receives the time and the topics. Changes to persist are returned by
/// <see cref="TakeChanges"/>, which the caller drains after every call.
/// </summary>
/// <remarks>
/// Owns its state. Not thread-safe. A call changes only memory; its response must wait until its changes and all earlier ones are durable.
/// Invariants: no partition has two owners, and member epoch &lt;= target epoch &lt;= group epoch. Epochs never decrease, except for a
/// rejoining member.
/// </remarks>
public sealed class ConsumerGroup : IGroup
{
    private readonly ConsumerMembers _members = new();
    private readonly GroupOptions _options;
    private readonly ConsumerRefusals _refusals;
    private readonly ClassicGuests _guests;
    private bool _isDead;

    /// <summary>Creates an empty group. It exists only once a member joins.</summary>
    public ConsumerGroup(string groupId, GroupOptions options)
    {
        (GroupId, _options, _refusals) = (groupId, options, new ConsumerRefusals(groupId));
        _guests = new ClassicGuests(groupId, options, _members);
    }

    /// <summary>Restores a stored group and restarts its members' session and revocation timers.</summary>
    public ConsumerGroup(string groupId, GroupOptions options, ConsumerGroupState written, ConsumerGroupTimes times, long nowMs)
        : this(groupId, options)
    {
        foreach (ConsumerGroupChange change in written.ToChanges())
        {
            _members.Apply(change);
        }
        foreach ((string memberId, MemberSubscription subscription) in _members.State.Subscriptions)
        {
            _members.Timers.Renew(memberId, nowMs + (subscription.Classic?.SessionTimeoutMs ?? times.SessionTimeoutMs));
            _members.Reminders.AddLoaded(memberId);
            AwaitRevocation(memberId, subscription, nowMs);
        }
    }

    /// <inheritdoc/>
    public string GroupId { get; }

    /// <inheritdoc/>
    public GroupType Type => GroupType.Consumer;

    /// <inheritdoc/>
    public string? ProtocolType => "consumer";

    /// <inheritdoc/>
    public bool HasMembers => _members.Count > 0;

    /// <summary>Whether a member has one of these ids, so that its join adds none.</summary>
    public bool Has(string memberId, string? instanceId) =>
        _members.Find(memberId) is not null || _members.Statics.Find(instanceId) is not null;

    /// <summary>True if the group should be downgraded: all members use the classic protocol, and the migration policy allows it.</summary>
    public bool IsClassicInDisguise =>
        HasMembers
        && !_isDead
        && _members.ClassicCount == _members.Count
        && _members.Count <= _options.MembersMax
        && _options.MigrationPolicy is GroupMigrationPolicy.Downgrade or GroupMigrationPolicy.Bidirectional;

    /// <summary>The group's epoch.</summary>
    public GroupEpoch Epoch => _members.Epoch;

    /// <summary>The epoch of the target assignment.</summary>
    public GroupEpoch TargetEpoch => _members.TargetEpoch;

    /// <inheritdoc/>
    public long NextDeadlineMs => _members.Timers.NextMs;

    /// <inheritdoc/>
    public GroupState State =>
        this switch
        {
            { _isDead: true } => GroupState.Dead,
            { HasMembers: false } => GroupState.Empty,
            _ when Epoch > TargetEpoch => GroupState.Assigning,
            _ => _members.ReconciledCount == _members.Count ? GroupState.Stable : GroupState.Reconciling,
        };

    /// <summary>Returns the changes since the last call, in order. Each is one record.</summary>
    public IReadOnlyList<ConsumerGroupChange> TakeChanges() => _members.TakeChanges();

    /// <inheritdoc/>
    public IReadOnlyList<string> TakeReasons() => _members.Reasons.Take();

    /// <summary>Handles ConsumerGroupHeartbeat, which members also use to join and leave.</summary>
    /// <param name="request">The request.</param>
    /// <param name="fresh">A random number, for the id of a new member that has none.</param>
    /// <param name="image">The current topics.</param>
    /// <param name="times">The session timeout and heartbeat interval.</param>
    /// <param name="nowMs">Milliseconds since 1970.</param>
    /// <returns>The response to send once the changes are durable.</returns>
    public ConsumerHeartbeatReply Heartbeat(
        ConsumerHeartbeatRequest request,
        Guid fresh,
        TopicImage image,
        ConsumerGroupTimes times,
        long nowMs
    )
    {
        if ((HeartbeatChecks.Check(GroupId, request, image) ?? (_isDead ? _refusals.Gone : null)) is { } illegal)
        {
            return ConsumerHeartbeatReply.Refused(illegal.Error, illegal.Message!);
        }
        ConsumerHeartbeatRequest named = request.MemberId.Length > 0 ? request : request with { MemberId = fresh.ToString("n") };
        bool isLeaving = request.Epoch < GroupEpoch.Joining;
        if ((isLeaving ? CheckNames(named) : CheckMember(named) ?? CheckKeptPattern(named)) is { } refusal)
        {
            return ConsumerHeartbeatReply.Refused(refusal.Error, refusal.Message!);
        }
        return isLeaving ? Leave(named) : Beat(named, image, times, nowMs);
    }

    /// <summary>Handles a classic JoinGroup, without waiting for other members.</summary>
    /// <param name="request">The request.</param>
    /// <param name="fresh">A random number, for the id of a new member that has none.</param>
    /// <param name="image">The current topics.</param>
    /// <param name="nowMs">Milliseconds since 1970.</param>
    /// <returns>The response to send once the changes are durable.</returns>
    public JoinGroupReply Join(JoinGroupRequest request, Guid fresh, TopicImage image, long nowMs) =>
        _isDead
            ? JoinGroupReply.Refused(_refusals.Gone.Error, _refusals.Gone.Message!, request.MemberId)
            : _guests.Join(request, fresh, image, nowMs);

    /// <summary>Handles a classic SyncGroup and returns the member's assignment.</summary>
    public SyncGroupReply Sync(SyncGroupRequest request, TopicImage image, long nowMs) =>
        _isDead ? SyncGroupReply.Refused(_refusals.Gone.Error, _refusals.Gone.Message!) : _guests.Sync(request, image, nowMs);

    /// <summary>Handles a classic heartbeat. The response indicates whether the member must rejoin.</summary>
    public GroupReply Heartbeat(HeartbeatRequest request, TopicImage image, long nowMs) =>
        _isDead ? _refusals.Gone : _guests.Heartbeat(request, image, nowMs);

    /// <summary>Handles LeaveGroup, with which classic members leave, and administrators remove any member.</summary>
    public LeaveGroupReply Leave(IReadOnlyList<LeavingMember> leaving)
    {
        if (_isDead)
        {
            return new LeaveGroupReply(_refusals.Gone.Error, _refusals.Gone.Message, []);
        }
        LeftMember[] left = [.. leaving.Select(_guests.Leave)];
        if (left.Any(member => member.Error == ErrorCode.None))
        {
            BumpUnlessClassic();
        }
        return new LeaveGroupReply(ErrorCode.None, null, left);
    }

    /// <summary>Removes the members whose session or revocation timeout has expired.</summary>
    public void Advance(long nowMs)
    {
        IReadOnlyList<(string MemberId, bool IsSilent)> expired = _members.Timers.TakeExpired(nowMs);
        foreach ((string memberId, bool isSilent) in expired)
        {
            _members.AddReason(memberId, isSilent ? RebalanceReasons.Silent : RebalanceReasons.Slow);
            _members.Remove(memberId);
        }
        if (expired.Count > 0)
        {
            BumpUnlessClassic();
        }
    }

    /// <inheritdoc/>
    GroupReply IGroup.CheckCommit(CommitOffsetsRequest request, long nowMs) => CheckCommit(request, TopicImage.Empty);

    /// <summary>
    /// A member's epoch can rise while its commit is in flight, and a refused commit aborts its transaction. So an older epoch is accepted
    /// for the partitions that the member has held since then (KIP-1251).
    /// </summary>
    /// <param name="request">The request.</param>
    /// <param name="image">The current topics, for offsets without a topic id.</param>
    public GroupReply CheckCommit(CommitOffsetsRequest request, TopicImage image)
    {
        if (_isDead)
        {
            return _refusals.Gone;
        }
        if (request.GenerationId < 0 && !HasMembers)
        {
            return GroupReply.Done;
        }
        (var epoch, MemberProgress progress) = (new GroupEpoch(request.GenerationId), _members.State.ProgressOf(request.MemberId));
        return _members.Find(request.MemberId) is { Classic: null } && !request.KnowsMemberEpochs ? _refusals.OldCommit
            : epoch < progress.Epoch && request.Offsets.Count > 0 && request.Offsets.All(WasHeld) ? GroupReply.Done
            : CheckEpochOf(request.MemberId, epoch);

        bool WasHeld(OffsetToCommit offset) =>
            (offset.TopicId ?? image.Find(offset.Partition.Topic)?.TopicId) is { } topicId
            && progress.HeldSince(new(topicId, offset.Partition.Partition)) <= epoch;
    }

    /// <inheritdoc/>
    public GroupReply CheckFetch(FetchingMember? member) => member is null ? GroupReply.Done : CheckEpochOf(member.MemberId, member.Epoch);

    /// <inheritdoc/>
    public GroupReply CheckDeleteOffsets() => _isDead ? _refusals.NotFound : GroupReply.Done;

    /// <inheritdoc/>
    public bool SubscribesTo(string topic) => _members.Topics.Contains(topic);

    /// <summary>Retention starts at the commit, and applies only to topics without subscribers.</summary>
    public long? ExpiryBaseMs(string topic, long commitTimestampMs) => SubscribesTo(topic) ? null : commitTimestampMs;

    /// <inheritdoc/>
    public GroupReply TryEnd()
    {
        if (HasMembers || _isDead)
        {
            return _isDead ? _refusals.NotFound : _refusals.NotEmpty;
        }
        _isDead = true;
        return GroupReply.Done;
    }

    /// <summary>Returns the tombstones that delete the group.</summary>
    public IEnumerable<ConsumerGroupChange> ToDeletions() => _members.State.ToDeletions();

    /// <summary>Returns the metadata of the downgraded group. Requires <see cref="IsClassicInDisguise"/>.</summary>
    /// <param name="image">The current topics.</param>
    /// <param name="nowMs">Milliseconds since 1970.</param>
    public GroupMetadata ToClassic(TopicImage image, long nowMs) => GroupDowngrade.Plan(_members.State, image, nowMs);

    /// <summary>Describes the group's current state.</summary>
    /// <param name="image">The current topics.</param>
    public ConsumerGroupDescription Describe(TopicImage image)
    {
        DescribedConsumer[] members =
        [
            .. _members
                .State.Subscriptions.OrderBy(pair => pair.Key, StringComparer.Ordinal)
                .Select(pair => Describe(pair.Key, pair.Value)),
        ];
        return new ConsumerGroupDescription
        {
            GroupId = GroupId,
            State = State,
            Epoch = Epoch,
            TargetEpoch = TargetEpoch,
            Assignor = PartitionAssignors.Prefer(_members.State.Subscriptions.Values),
            Members = members,
            TopicNames = members
                .SelectMany(member => member.Assignment.Concat(member.Target))
                .Select(topic => image.Find(topic.TopicId))
                .OfType<ImageTopic>()
                .Distinct()
                .ToDictionary(topic => topic.TopicId, topic => topic.Name),
        };
    }

    private ConsumerHeartbeatReply Beat(ConsumerHeartbeatRequest request, TopicImage image, ConsumerGroupTimes times, long nowMs)
    {
        string memberId = request.MemberId;
        bool isKnown = _members.Find(memberId) is not null;
        MemberProgress before = Admit(request);
        MemberSubscription former = _members.Find(memberId) ?? new MemberSubscription();
        MemberSubscription wanted = former.With(request);
        _members.Subscribe(memberId, wanted, image);
        _members.MakeTarget(image);
        PartitionSet? owned = request.Owned is null ? null : PartitionSet.From(request.Owned);
        MemberProgress after = _members.Step(memberId, before, owned);
        if (after.State == MemberState.Unrevoked && !wanted.ReadsTheSameAs(former))
        {
            after = _members.RevokeUnsubscribed(memberId, after, image);
        }
        _members.Timers.Renew(memberId, nowMs + times.SessionTimeoutMs);
        bool isOther = after != _members.State.ProgressOf(memberId);
        if (isOther)
        {
            _members.Emit(new ProgressChange(memberId, after));
        }
        if (isOther || request.Epoch == GroupEpoch.Joining)
        {
            AwaitRevocation(memberId, _members.State.Subscriptions[memberId], nowMs);
        }
        bool isFull =
            request is { RebalanceTimeoutMs: not -1, Owned: not null } && (request.TopicNames ?? (object?)request.TopicPattern) is not null;
        bool isDue = _members.Reminders.IsDue(memberId, isKnown && !after.Assigned.Equals(before.Assigned), after.Assigned.Equals(owned));
        // Also resend the assignment after a lost response, which shows as an older epoch or a full request.
        bool tells = request.Epoch == GroupEpoch.Joining || isFull || isDue || request.Epoch != before.Epoch;
        return new ConsumerHeartbeatReply
        {
            MemberId = memberId,
            Epoch = after.Epoch,
            HeartbeatIntervalMs = times.HeartbeatIntervalMs,
            SessionTimeoutMs = times.SessionTimeoutMs,
            Assignment = tells ? after.Assigned.ToTopics() : null,
        };
    }

    /// <summary>Validates a heartbeat from an existing or joining member.</summary>
    private GroupReply? CheckMember(ConsumerHeartbeatRequest request)
    {
        if (request.Epoch != GroupEpoch.Joining)
        {
            return CheckNames(request) ?? CheckEpoch(request);
        }
        string? named = _members.Statics.Find(request.InstanceId);
        // Classic static members do not send LeaveGroup.
        if (
            named is not null
            && named != request.MemberId
            && _members.Find(named)!.Classic is null
            && _members.State.ProgressOf(named).Epoch != GroupEpoch.LeavingForRestart
        )
        {
            return _refusals.Unreleased(request.InstanceId!);
        }
        if (
            _members.State.Subscriptions.TryGetValue(request.MemberId, out MemberSubscription? known)
            && known.InstanceId != request.InstanceId
        )
        {
            return ConsumerRefusals.Illegal("A member keeps the instance id that it has joined with.");
        }
        bool isNew = named is null && known is null;
        return isNew && _members.State.Subscriptions.Count >= _options.ConsumerMembersMax
            ? _refusals.Full(_options.ConsumerMembersMax)
            : null;
    }

    // A stored pattern that this build cannot parse matches nothing. Its member must not wait for topics without an error.
    private GroupReply? CheckKeptPattern(ConsumerHeartbeatRequest request) =>
        request.TopicPattern is null
        && _members.Find(request.MemberId)?.TopicPattern is { } pattern
        && _members.Topics.FindProblem(pattern) is { } problem
            ? ConsumerRefusals.BadPattern(pattern, problem)
            : null;

    /// <summary>Checks that the member id and instance id identify the same member.</summary>
    private GroupReply? CheckNames(ConsumerHeartbeatRequest request)
    {
        if (!_members.State.Exists)
        {
            return _refusals.NotFound;
        }
        if (request.InstanceId is { } instanceId)
        {
            return _members.Statics.Find(instanceId) switch
            {
                null => _refusals.UnknownInstance(instanceId),
                string memberId when memberId != request.MemberId => _refusals.Fenced(instanceId),
                string memberId => CheckKind(memberId),
            };
        }
        return CheckKind(request.MemberId);
    }

    private GroupReply? CheckKind(string memberId) =>
        _members.Find(memberId) is { Classic: null } ? null : _refusals.UnknownMember(memberId);

    // Accept the previous epoch if the member owns only assigned partitions: it missed the last heartbeat response.
    private GroupReply? CheckEpoch(ConsumerHeartbeatRequest request)
    {
        MemberProgress progress = _members.State.ProgressOf(request.MemberId);
        bool isLost =
            request.Epoch == progress.PreviousEpoch
            && request.Epoch < progress.Epoch
            && request.Owned is { } owned
            && PartitionSet.From(owned).IsSubsetOf(progress.Assigned);
        return request.Epoch == progress.Epoch || isLost ? null : _refusals.WrongEpoch(request.Epoch, progress.Epoch);
    }

    private GroupReply CheckEpochOf(string memberId, GroupEpoch epoch)
    {
        if (_members.Find(memberId) is not { } member)
        {
            return _refusals.UnknownMember(memberId);
        }
        GroupEpoch current = _members.State.ProgressOf(memberId).Epoch;
        return current == epoch ? GroupReply.Done
            : member.Classic is null ? _refusals.StaleEpoch(epoch, current)
            : _refusals.OldGeneration(epoch, current);
    }

    /// <summary>
    /// Returns the member's state before reconciliation. A rejoining member owns nothing and receives its previous assignment.
    /// </summary>
    private MemberProgress Admit(ConsumerHeartbeatRequest request)
    {
        if (request.Epoch != GroupEpoch.Joining)
        {
            return _members.State.ProgressOf(request.MemberId);
        }
        if (_members.Statics.Find(request.InstanceId) is { } former && former != request.MemberId)
        {
            _members.Replace(former, request.MemberId);
        }
        return _members.State.ProgressOf(request.MemberId) with
        {
            Epoch = GroupEpoch.Joining,
            State = MemberState.Stable,
            Revoking = PartitionSet.Empty,
        };
    }

    private ConsumerHeartbeatReply Leave(ConsumerHeartbeatRequest request)
    {
        if (request.Epoch == GroupEpoch.LeavingForRestart)
        {
            // The session continues. If the member does not return before it expires, its partitions are reassigned.
            MemberProgress away = _members.State.ProgressOf(request.MemberId) with
            {
                Epoch = GroupEpoch.LeavingForRestart,
                Revoking = PartitionSet.Empty,
            };
            if (away != _members.State.ProgressOf(request.MemberId))
            {
                _members.Emit(new ProgressChange(request.MemberId, away));
            }
            _members.Timers.Await(request.MemberId, long.MaxValue);
        }
        else
        {
            _members.AddReason(request.MemberId, RebalanceReasons.Left);
            _members.Remove(request.MemberId);
            BumpUnlessClassic();
        }
        return new ConsumerHeartbeatReply { MemberId = request.MemberId, Epoch = request.Epoch };
    }

    // Keep the epoch before a downgrade: it becomes the generation, so members recognize it and are notified of a rebalance.
    private void BumpUnlessClassic()
    {
        if (!IsClassicInDisguise)
        {
            _members.Bump();
        }
    }

    private void AwaitRevocation(string memberId, MemberSubscription subscription, long nowMs) =>
        _members.Timers.Await(
            memberId,
            _members.State.ProgressOf(memberId).State == MemberState.Unrevoked ? nowMs + subscription.RebalanceTimeoutMs : long.MaxValue
        );

    private DescribedConsumer Describe(string memberId, MemberSubscription subscription)
    {
        MemberProgress progress = _members.State.ProgressOf(memberId);
        return new DescribedConsumer
        {
            MemberId = memberId,
            InstanceId = subscription.InstanceId,
            RackId = subscription.RackId,
            Epoch = progress.Epoch,
            ClientId = subscription.ClientId,
            ClientHost = subscription.ClientHost,
            TopicNames = subscription.TopicNames,
            TopicPattern = subscription.TopicPattern,
            Assignment = progress.Assigned.Union(progress.Revoking).ToTopics(),
            Target = _members.State.TargetOf(memberId).ToTopics(),
            IsClassic = subscription.Classic is not null,
        };
    }
}

namespace StreamCoord.Groups.Classic;

/// <summary>
/// The state machine of a classic-protocol group: its members, generation, leader and assignments. Pure: each call receives the time.
/// Deferred responses and writes are returned by <see cref="TakeOutputs"/>, which the caller drains after every call.
/// </summary>
/// <remarks>
/// Owns its members. Not thread-safe. A call changes only memory; assignments are sent after their write is reported durable. Invariants:
/// the generation never decreases, and a non-empty group's leader is one of its members. Differs from Kafka in three ways: the sync phase
/// does not wait for absent static members, a member may switch to protocols that all other members support, and the first plan after a
/// load must name the members.
/// </remarks>
public sealed class ClassicGroup : IGroup
{
    /// <summary>How long a new member may wait in its first join. Its client may have given up, and would rejoin under a new id.</summary>
    private const int NewcomerTimeoutMs = 5 * 60 * 1_000;

    private readonly GroupOptions _options;
    private readonly GroupRefusals _refusals;
    private readonly GroupMembers _members = new();
    private readonly MemberChecks _checks;
    private readonly JoinPhase _joinPhase;
    private readonly GroupAnswers _answers;
    private readonly RebalanceReasons _reasons = new();

    // Members that joined this generation but have not sent SyncGroup.
    private readonly HashSet<GroupMember> _unsynced = [];

    // Pending member ids, issued with MEMBER_ID_REQUIRED, and their deadlines.
    private readonly Dictionary<string, long> _announced = [];
    private readonly GroupWrites _writes;

    // When the members in _unsynced are removed; Never if there are none.
    private long _syncDeadlineMs = GroupMember.Never;

    // True from the load until the first plan. An earlier coordinator may have used the next generations without storing them.
    private bool _mayRepeatGenerations;

    /// <summary>Creates a new, empty group.</summary>
    public ClassicGroup(string groupId, GroupOptions options, long nowMs)
    {
        (GroupId, _options, StateTimestampMs) = (groupId, options, nowMs);
        (_refusals, _answers) = (new GroupRefusals(groupId), new GroupAnswers(_members));
        _writes = new GroupWrites(_answers);
        (_checks, _joinPhase) = (new MemberChecks(_refusals, _members, options), new JoinPhase(options.InitialRebalanceDelayMs));
    }

    /// <summary>Restores a stored group and restarts its members' sessions. Starts a rebalance if it has members but no leader.</summary>
    public ClassicGroup(string groupId, GroupOptions options, GroupMetadata metadata, long nowMs)
        : this(groupId, options, metadata.StateTimestampMs < 0 ? nowMs : metadata.StateTimestampMs)
    {
        (ProtocolType, Generation, Protocol) = (
            metadata.ProtocolType.Length == 0 ? null : metadata.ProtocolType,
            metadata.Generation,
            metadata.Protocol
        );
        foreach (MemberMetadata written in metadata.Members)
        {
            GroupMember member = GroupMember.From(written);
            _members.Add(member, written.Protocols ?? [new GroupProtocol(metadata.Protocol ?? "", written.Subscription)]);
            Renew(member, nowMs);
        }
        _members.SetLeader(metadata.Leader);
        _mayRepeatGenerations = _members.Count > 0;
        State = _members.Count == 0 ? GroupState.Empty : GroupState.Stable;
        SubscribedTopics = _members.ReadTopics(ProtocolType, Protocol);
        if (_members.Count > 0 && metadata.Leader is null)
        {
            _reasons.Add("The group returned to the classic protocol.");
            PrepareRebalance(nowMs);
        }
    }

    /// <inheritdoc/>
    public string GroupId { get; }

    /// <inheritdoc/>
    public GroupType Type => GroupType.Classic;

    /// <inheritdoc/>
    public GroupState State { get; private set; }

    /// <summary>The time of the last state change, in milliseconds since 1970.</summary>
    public long StateTimestampMs { get; private set; }

    /// <summary>The newest generation; 0 before the first.</summary>
    public int Generation { get; private set; }

    /// <inheritdoc/>
    public string? ProtocolType { get; private set; }

    /// <summary>The protocol that was chosen for the newest generation; null when there is none.</summary>
    public string? Protocol { get; private set; }

    /// <summary>The topics subscribed to in the current generation, or null if the protocol does not expose them.</summary>
    public IReadOnlySet<string>? SubscribedTopics { get; private set; }

    /// <inheritdoc/>
    public bool HasMembers => _members.Count + _announced.Count > 0;

    /// <summary>Whether a member has one of these ids, so that its join adds none.</summary>
    public bool Has(string memberId, string? instanceId) => (_members.Find(memberId) ?? _members.FindInstance(instanceId)) is not null;

    /// <inheritdoc/>
    public long NextDeadlineMs { get; private set; } = GroupMember.Never;

    /// <summary>Returns the outputs produced since the last call, in order.</summary>
    public IReadOnlyList<GroupOutput> TakeOutputs() => _answers.Take();

    /// <inheritdoc/>
    public IReadOnlyList<string> TakeReasons() => _reasons.Take();

    /// <summary>Handles JoinGroup. The response is an output of this or a later call.</summary>
    /// <param name="token">Identifies the request.</param>
    /// <param name="request">The request.</param>
    /// <param name="fresh">A random number, for the id of a new member.</param>
    /// <param name="nowMs">Milliseconds since 1970.</param>
    public void Join(RequestToken token, JoinGroupRequest request, Guid fresh, long nowMs)
    {
        GroupMember? member = _members.Find(request.MemberId);
        GroupMember? own = member ?? _members.FindInstance(request.GroupInstanceId);
        if (_checks.CheckJoin(request, own, ProtocolType, State) is { } refusal)
        {
            _answers.RefuseJoin(token, refusal, request.MemberId);
        }
        else if (!_checks.Accepts(own, State))
        {
            _answers.RefuseJoin(token, _refusals.Full(_options.MembersMax), "");
            Forget(request.MemberId, member, nowMs);
        }
        else if (request.MemberId.Length == 0)
        {
            JoinAsNewcomer(token, request, fresh, nowMs);
        }
        else if (request.GroupInstanceId is null && _announced.Remove(request.MemberId))
        {
            Add(token, request, request.MemberId, nowMs);
        }
        else if (_checks.CheckMember(request.MemberId, request.GroupInstanceId) is { } problem)
        {
            _answers.RefuseJoin(token, problem, request.MemberId);
        }
        else
        {
            JoinAgain(token, request, member!, nowMs);
        }
    }

    /// <summary>Handles SyncGroup. The response is an output of this or a later call.</summary>
    public void Sync(RequestToken token, SyncGroupRequest request, long nowMs)
    {
        // Check for a rebalance first: the protocol may have changed during one, and clients treat a protocol mismatch as fatal.
        GroupReply? rebalancing = State == GroupState.PreparingRebalance ? _refusals.Rebalancing : null;
        if (
            (
                CheckGeneration(request.MemberId, request.GroupInstanceId, request.GenerationId)
                ?? rebalancing
                ?? _checks.CheckProtocol(request, ProtocolType, Protocol)
            ) is
            { } problem
        )
        {
            _answers.RefuseSync(token, problem);
            return;
        }
        GroupMember member = _members.Find(request.MemberId)!;
        RemoveUnsynced(member);
        if (State == GroupState.Stable)
        {
            Renew(member, nowMs);
            _answers.Add(new SyncAnswered(token, Assigned(member)));
            return;
        }
        _answers.RefuseSync(member, _refusals.AskedAgain);
        (member.AwaitingSync, member.DeadlineMs) = (token, GroupMember.Never);
        if (member == _members.Leader && !_writes.HasAssignmentsOf(Generation))
        {
            AcceptPlan(request.Assignments, nowMs);
        }
    }

    /// <summary>Handles a heartbeat.</summary>
    public GroupReply Heartbeat(HeartbeatRequest request, long nowMs)
    {
        if (CheckGeneration(request.MemberId, request.GroupInstanceId, request.GenerationId) is { } problem)
        {
            return problem;
        }
        GroupMember member = _members.Find(request.MemberId)!;
        Touch(member, nowMs);
        return State == GroupState.PreparingRebalance ? _refusals.Rebalancing : GroupReply.Done;
    }

    /// <summary>Removes members; the group rebalances when one of them belonged to it.</summary>
    public LeaveGroupReply Leave(IReadOnlyList<LeavingMember> members, long nowMs)
    {
        if (State == GroupState.Dead)
        {
            return new LeaveGroupReply(_refusals.Gone.Error, _refusals.Gone.Message, []);
        }
        // All leave first, or the rebalance could complete with one of them.
        (int memberCount, int announcedCount) = (_members.Count, _announced.Count);
        LeftMember[] left = [.. members.Select(leaving => new LeftMember(leaving.MemberId, leaving.GroupInstanceId, Leave(leaving)))];
        if (_members.Count < memberCount)
        {
            RebalanceOrComplete(nowMs);
        }
        else if (_announced.Count < announcedCount)
        {
            MaybeCompleteJoin(nowMs);
        }
        return new LeaveGroupReply(ErrorCode.None, null, left);
    }

    /// <summary>Checks whether the caller may commit offsets now. A member's commit also counts as a heartbeat.</summary>
    public GroupReply CheckCommit(CommitOffsetsRequest request, long nowMs)
    {
        if (State == GroupState.Dead || (request.GenerationId < 0 && State == GroupState.Empty))
        {
            return _refusals.CheckId(mayBeEmpty: true) ?? (State == GroupState.Dead ? _refusals.Gone : GroupReply.Done);
        }
        if (request.GenerationId < 0 && request.MemberId.Length == 0 && request.GroupInstanceId is null)
        {
            return _refusals.NotAMember;
        }
        if (State == GroupState.Empty && ProtocolType is null)
        {
            return _refusals.NoGeneration(request.GenerationId);
        }
        if (CheckGeneration(request.MemberId, request.GroupInstanceId, request.GenerationId) is { } problem)
        {
            return problem;
        }
        Touch(_members.Find(request.MemberId)!, nowMs);
        return State == GroupState.CompletingRebalance ? _refusals.Rebalancing : GroupReply.Done;
    }

    /// <summary>Always allowed: the classic protocol does not restrict offset fetches.</summary>
    public GroupReply CheckFetch(FetchingMember? member) => GroupReply.Done;

    /// <inheritdoc/>
    public GroupReply CheckDeleteOffsets() =>
        State switch
        {
            GroupState.Dead => _refusals.NotFound,
            GroupState.Empty => GroupReply.Done,
            _ when ProtocolType == ConsumerProtocol.ProtocolType => GroupReply.Done,
            _ => _refusals.UnreadableProtocol(ProtocolType),
        };

    /// <summary>A member whose subscription cannot be read may subscribe to any topic.</summary>
    public bool SubscribesTo(string topic) => SubscribedTopics?.Contains(topic) ?? _members.Count > 0;

    /// <summary>
    /// Retention starts when the group becomes empty. It starts at the commit if that is later, if the group never had members, or if a
    /// stable group no longer subscribes to the topic.
    /// </summary>
    public long? ExpiryBaseMs(string topic, long commitTimestampMs) =>
        State switch
        {
            GroupState.Empty when ProtocolType is null => commitTimestampMs,
            GroupState.Empty => Math.Max(StateTimestampMs, commitTimestampMs),
            GroupState.Stable when SubscribedTopics is { } topics && !topics.Contains(topic) => commitTimestampMs,
            _ => null,
        };

    /// <inheritdoc/>
    public GroupReply TryEnd()
    {
        if (State != GroupState.Empty)
        {
            return State == GroupState.Dead ? _refusals.NotFound : _refusals.NotEmpty;
        }
        State = GroupState.Dead;
        return GroupReply.Done;
    }

    /// <summary>Returns the current members, except those that have not received their ids and will rejoin under new ones.</summary>
    public IReadOnlyList<MemberMetadata> ToMembers() => _members.ToMetadata(Protocol);

    /// <summary>
    /// Ends the group after an upgrade to a consumer group. Pending requests fail with an error that makes clients rejoin.
    /// </summary>
    public void EndForUpgrade()
    {
        _answers.RefuseAll(_refusals.Rebalancing);
        _writes.RefuseReplacements(_refusals.Rebalancing);
        State = GroupState.Dead;
    }

    /// <summary>Processes session and rebalance timeouts.</summary>
    public void Advance(long nowMs)
    {
        foreach (string id in _announced.Where(announced => announced.Value <= nowMs).Select(announced => announced.Key).ToArray())
        {
            _announced.Remove(id);
            MaybeCompleteJoin(nowMs);
        }
        foreach (GroupMember member in _members.All.Where(member => member.DeadlineMs <= nowMs).ToArray())
        {
            // Check again: an earlier removal may have started a new generation and renewed the sessions.
            if (member.DeadlineMs <= nowMs)
            {
                _reasons.Add(member, RebalanceReasons.Silent);
                RemoveAndRebalance(member, nowMs);
            }
        }
        if (_joinPhase.DeadlineMs <= nowMs)
        {
            EndJoinPhase(nowMs);
        }
        if (_syncDeadlineMs <= nowMs)
        {
            EndSyncPhase(nowMs);
        }
        NextDeadlineMs = _members
            .All.Select(member => member.DeadlineMs)
            .Concat(_announced.Values)
            .Append(Math.Min(_joinPhase.DeadlineMs, _syncDeadlineMs))
            .Min();
    }

    /// <summary>Reports the outcome of a <see cref="MetadataToWrite"/>.</summary>
    /// <param name="writeId">The write.</param>
    /// <param name="error"><see cref="ErrorCode.None"/> if the write is durable; otherwise it has failed permanently.</param>
    /// <param name="message">The error message; null on success.</param>
    /// <param name="nowMs">Milliseconds since 1970.</param>
    public void CompleteWrite(long writeId, ErrorCode error, string? message, long nowMs)
    {
        PendingWrite write = _writes.Complete(writeId, error, message);
        if (write.Assignments is null || State != GroupState.CompletingRebalance || write.Generation != Generation)
        {
            return;
        }
        if (error != ErrorCode.None)
        {
            RefuseSyncs(new GroupReply(error, message), nowMs);
            _reasons.Add("The assignment could not be stored.");
            PrepareRebalance(nowMs);
            return;
        }
        (State, StateTimestampMs) = (GroupState.Stable, nowMs);
        foreach (GroupMember member in _members.All)
        {
            member.Assignment = write.Assignments.GetValueOrDefault(member.Id);
            if (_answers.AnswerSync(member, Assigned(member)))
            {
                Renew(member, nowMs);
            }
        }
    }

    /// <summary>Describes the group's current state.</summary>
    public GroupDescription Describe()
    {
        string? protocol = State == GroupState.Stable ? Protocol : null;
        return new GroupDescription(
            ErrorCode.None,
            null,
            GroupId,
            State,
            ProtocolType ?? "",
            protocol ?? "",
            Generation,
            [.. _members.All.Select(member => member.Describe(protocol))]
        );
    }

    private void Forget(string memberId, GroupMember? member, long nowMs)
    {
        _announced.Remove(memberId);
        if (member is not null)
        {
            _reasons.Add(member, "was removed, because the group is full");
            RemoveAndRebalance(member, nowMs);
        }
    }

    private void JoinAsNewcomer(RequestToken token, JoinGroupRequest request, Guid fresh, long nowMs)
    {
        string id = $"{request.GroupInstanceId ?? request.ClientId}-{fresh:d}";
        if (request.GroupInstanceId is { } instance)
        {
            if (_members.FindInstance(instance) is { } former)
            {
                Replace(token, request, former, id, nowMs);
                return;
            }
        }
        else if (request.RequiresKnownMemberId)
        {
            _announced.Add(id, Schedule(nowMs + request.SessionTimeoutMs));
            _answers.RefuseJoin(token, _refusals.IdRequired(id), id);
            return;
        }
        Add(token, request, id, nowMs);
    }

    private void Add(RequestToken token, JoinGroupRequest request, string id, long nowMs)
    {
        var member = new GroupMember(id, request.GroupInstanceId) { IsNameless = request is { MemberId: "", GroupInstanceId: null } };
        member.Take(request);
        if (_members.Count == 0)
        {
            ProtocolType = request.ProtocolType;
        }
        _members.Add(member, request.Protocols);
        _members.BeginJoin(member, token);
        member.DeadlineMs = Schedule(nowMs + NewcomerTimeoutMs);
        _joinPhase.NoteNewcomer();
        _reasons.Add(member, RebalanceReasons.Joined, request.Reason);
        RebalanceOrComplete(nowMs);
    }

    private void JoinAgain(RequestToken token, JoinGroupRequest request, GroupMember member, long nowMs)
    {
        bool isUnchanged = member.Supports(request.Protocols);
        bool stays = State switch
        {
            GroupState.CompletingRebalance => isUnchanged,
            GroupState.Stable => isUnchanged && member != _members.Leader,
            _ => false,
        };
        if (stays)
        {
            Touch(member, nowMs);
            _answers.Add(new JoinAnswered(token, Joined(member)));
            return;
        }
        if (State != GroupState.PreparingRebalance)
        {
            _reasons.Add(
                member,
                isUnchanged ? "requested a new assignment" : "rejoined with a changed subscription or other partitions",
                request.Reason
            );
        }
        Update(token, request, member);
        RebalanceOrComplete(nowMs);
    }

    /// <summary>Replaces the static member with the same instance id, and fences its pending requests.</summary>
    private void Replace(RequestToken token, JoinGroupRequest request, GroupMember member, string id, long nowMs)
    {
        string formerLeader = _members.Leader!.Id;
        _answers.RefuseBoth(member, _refusals.Fenced(member.InstanceId!));
        _members.Rename(member, id);
        if (State != GroupState.Stable)
        {
            _reasons.Add(member, "restarted during a rebalance", request.Reason);
            Update(token, request, member);
            RebalanceOrComplete(nowMs);
            return;
        }
        HashSet<string> formerTopics = TopicsOf(member);
        member.Take(request);
        _members.SetProtocols(member, request.Protocols);
        Renew(member, nowMs);
        string? change =
            _members.SelectProtocol() != Protocol ? "another assignor"
            : !formerTopics.SetEquals(TopicsOf(member)) ? "other topics"
            : null;
        if (change is not null)
        {
            _reasons.Add(member, $"restarted with {change}", request.Reason);
            Await(token, member);
            PrepareRebalance(nowMs);
            return;
        }
        // The assignment stays valid. A leader that cannot skip assignment receives its old id as the leader id, so that it does not assign
        // again.
        JoinGroupReply reply = Joined(member);
        reply = request.SupportsSkippingAssignment
            ? reply with
            {
                SkipAssignment = member == _members.Leader,
            }
            : reply with
            {
                Leader = formerLeader,
                Members = [],
            };
        SubscribedTopics = _members.ReadTopics(ProtocolType, Protocol);
        Write(new PendingWrite(Generation, null, new JoinAnswered(token, reply)), member => member.Assignment);
    }

    // The rest of a subscription changes with every restart, and other protocol types have no topics.
    private HashSet<string> TopicsOf(GroupMember member) =>
        ProtocolType == ConsumerProtocol.ProtocolType ? [.. ConsumerProtocol.ReadSubscription(member.MetadataOf(Protocol).Span) ?? []] : [];

    private void Update(RequestToken token, JoinGroupRequest request, GroupMember member)
    {
        member.Take(request);
        _members.SetProtocols(member, request.Protocols);
        Await(token, member);
    }

    private void Await(RequestToken token, GroupMember member)
    {
        if (_members.BeginJoin(member, token) is { } before)
        {
            _answers.RefuseJoin(before, _refusals.AskedAgain, member.Id);
        }
        member.DeadlineMs = GroupMember.Never;
    }

    private ErrorCode Leave(LeavingMember leaving)
    {
        string id = leaving.MemberId;
        if (id.Length == 0)
        {
            id = _members.FindInstance(leaving.GroupInstanceId)?.Id ?? "";
        }
        if (leaving.GroupInstanceId is null && _announced.Remove(id))
        {
            return ErrorCode.None;
        }
        if (_checks.CheckMember(id, leaving.GroupInstanceId) is { } problem)
        {
            return problem.Error;
        }
        _reasons.Add(_members.Find(id)!, leaving.MemberId.Length == 0 ? RebalanceReasons.Removed : RebalanceReasons.Left, leaving.Reason);
        Remove(_members.Find(id)!);
        return ErrorCode.None;
    }

    private void RemoveAndRebalance(GroupMember member, long nowMs)
    {
        Remove(member);
        RebalanceOrComplete(nowMs);
    }

    private void Remove(GroupMember member)
    {
        _answers.RefuseBoth(member, _refusals.Removed);
        _members.Remove(member);
        RemoveUnsynced(member);
    }

    private void RemoveUnsynced(GroupMember member)
    {
        if (_unsynced.Remove(member) && _unsynced.Count == 0)
        {
            _syncDeadlineMs = GroupMember.Never;
        }
    }

    private void RebalanceOrComplete(long nowMs)
    {
        if (State == GroupState.PreparingRebalance)
        {
            MaybeCompleteJoin(nowMs);
        }
        else
        {
            PrepareRebalance(nowMs);
        }
    }

    private void PrepareRebalance(long nowMs)
    {
        RefuseSyncs(_refusals.Rebalancing, nowMs);
        _unsynced.Clear();
        _syncDeadlineMs = GroupMember.Never;
        bool isInitial = State == GroupState.Empty;
        (State, StateTimestampMs) = (GroupState.PreparingRebalance, nowMs);
        _joinPhase.Begin(isInitial, _members.RebalanceTimeoutMs, nowMs);
        Schedule(_joinPhase.DeadlineMs);
        MaybeCompleteJoin(nowMs);
    }

    private void MaybeCompleteJoin(long nowMs)
    {
        if (
            State == GroupState.PreparingRebalance
            && !_joinPhase.IsInitial
            && _members.JoiningCount == _members.Count
            && _announced.Count == 0
        )
        {
            CompleteJoin(nowMs);
        }
    }

    private void EndJoinPhase(long nowMs)
    {
        if (_joinPhase.TryProlong(nowMs))
        {
            Schedule(_joinPhase.DeadlineMs);
            return;
        }
        foreach (GroupMember member in _members.All.Where(member => member is { AwaitingJoin: null, InstanceId: null }).ToArray())
        {
            _reasons.Add(member, RebalanceReasons.Slow);
            Remove(member);
        }
        if (_members.Count > 0 && !_members.TryElectJoinedLeader())
        {
            // Only static members remain, and none has rejoined. Wait until one does or their sessions expire.
            _joinPhase.Begin(isInitial: false, Math.Max(1, _members.RebalanceTimeoutMs), nowMs);
            Schedule(_joinPhase.DeadlineMs);
            return;
        }
        CompleteJoin(nowMs);
    }

    private void CompleteJoin(long nowMs)
    {
        _joinPhase.End();
        _members.TryElectJoinedLeader();
        Generation = checked(Generation + 1);
        if (_members.Count == 0)
        {
            Protocol = null;
            SubscribedTopics = _members.ReadTopics(ProtocolType, Protocol);
            (State, StateTimestampMs) = (GroupState.Empty, nowMs);
            Write(new PendingWrite(Generation, null, null), _ => ReadOnlyMemory<byte>.Empty);
            return;
        }
        Protocol = _members.SelectProtocol();
        SubscribedTopics = _members.ReadTopics(ProtocolType, Protocol);
        (State, StateTimestampMs) = (GroupState.CompletingRebalance, nowMs);
        foreach (GroupMember member in _members.All)
        {
            if (_answers.AnswerJoin(member, Joined(member)))
            {
                Renew(member, nowMs);
                _unsynced.Add(member);
            }
        }
        _syncDeadlineMs = Schedule(nowMs + _members.RebalanceTimeoutMs);
    }

    private void EndSyncPhase(long nowMs)
    {
        foreach (GroupMember member in _unsynced.ToArray())
        {
            _reasons.Add(member, RebalanceReasons.Slow);
            Remove(member);
        }
        PrepareRebalance(nowMs);
    }

    // A late plan for an earlier coordinator's generation would leave partitions unread. A leader may omit members, so only one is refused.
    private void AcceptPlan(IReadOnlyList<MemberAssignment> given, long nowMs)
    {
        bool mayBeLate =
            _mayRepeatGenerations && !given.Select(each => each.MemberId).ToHashSet().SetEquals(_members.All.Select(member => member.Id));
        _mayRepeatGenerations = false;
        if (mayBeLate)
        {
            _reasons.Add("The first assignment after a change of coordinator was for other members.");
            PrepareRebalance(nowMs);
        }
        else
        {
            WriteAssignments(given);
        }
    }

    private void WriteAssignments(IReadOnlyList<MemberAssignment> given)
    {
        var assignments = new Dictionary<string, ReadOnlyMemory<byte>>();
        foreach (MemberAssignment assignment in given)
        {
            assignments[assignment.MemberId] = assignment.Assignment;
        }
        Write(new PendingWrite(Generation, assignments, null), member => assignments.GetValueOrDefault(member.Id));
    }

    private void Write(PendingWrite write, Func<GroupMember, ReadOnlyMemory<byte>> assignmentOf)
    {
        MemberMetadata[] members = [.. _members.All.Select(member => member.ToMetadata(Protocol, assignmentOf(member)))];
        _writes.Begin(write, new GroupMetadata(ProtocolType ?? "", Generation, Protocol, _members.Leader?.Id, StateTimestampMs, members));
    }

    private JoinGroupReply Joined(GroupMember member) => _answers.Joined(member, Generation, ProtocolType, Protocol);

    private SyncGroupReply Assigned(GroupMember member) => new(ErrorCode.None, null, ProtocolType, Protocol, member.Assignment);

    /// <summary>Returns an error unless the request comes from a member of the current generation.</summary>
    private GroupReply? CheckGeneration(string memberId, string? instanceId, int generation) =>
        State == GroupState.Dead
            ? _refusals.Gone
            : _checks.CheckMember(memberId, instanceId)
                ?? (generation == Generation ? null : _refusals.OldGeneration(generation, Generation));

    private void RefuseSyncs(GroupReply refusal, long nowMs)
    {
        foreach (GroupMember member in _members.All)
        {
            if (_answers.RefuseSync(member, refusal))
            {
                Renew(member, nowMs);
            }
        }
    }

    private void Renew(GroupMember member, long nowMs) => member.DeadlineMs = Schedule(nowMs + member.SessionTimeoutMs);

    // The session timer is suspended while a member waits for a join or sync response.
    private void Touch(GroupMember member, long nowMs)
    {
        if (member.AwaitingJoin is null && member.AwaitingSync is null)
        {
            Renew(member, nowMs);
        }
    }

    private long Schedule(long deadlineMs)
    {
        NextDeadlineMs = Math.Min(NextDeadlineMs, deadlineMs);
        return deadlineMs;
    }
}

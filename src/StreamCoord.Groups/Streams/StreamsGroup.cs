using StreamCoord.Groups.Classic;
using StreamCoord.Groups.Consumer;
using StreamCoord.Groups.Storage;

namespace StreamCoord.Groups.Streams;

/// <summary>
/// The state machine of a KIP-1071 group: the members of a Kafka Streams application send their topology, and the server assigns its tasks.
/// Pure: each call receives the time and the topics. The caller drains <see cref="TakeChanges"/> after every call.
/// </summary>
/// <remarks>
/// Owns its state. Not thread-safe. A call changes only memory; its response must wait until its changes and all earlier ones are durable.
/// A refused request changes nothing.
/// </remarks>
internal sealed class StreamsGroup(string groupId, StreamsGroupOptions options) : IGroup
{
    public const string Protocol = "streams";

    /// <summary>The heartbeat interval of a member that waits for another to close a task. The task is idle until it asks again.</summary>
    private const int WaitingIntervalMs = 1_000;

    // Members need an epoch above 0 before the first assignment.
    private static readonly GroupEpoch FirstEpoch = new(1);

    private readonly StreamsMembers _members = new();
    private readonly ConsumerRefusals _refusals = new(groupId);

    // Until then, the first members of an empty group get no tasks.
    private long _assignsAtMs = long.MinValue;

    // The member that asked all to stop. Kept only in memory, until all have stopped.
    private string? _shutdownBy;

    // Why the topics that this layout lacks could not be created.
    private (TopologyLayout Layout, string Reason)? _creationFailure;
    private bool _isDead;

    /// <summary>Restores a stored group and restarts its members' timers.</summary>
    public StreamsGroup(
        string groupId,
        StreamsGroupOptions options,
        StreamsGroupState written,
        TopicImage image,
        StreamsGroupSettings settings,
        long nowMs
    )
        : this(groupId, options)
    {
        foreach (StreamsGroupChange change in written.ToChanges())
        {
            _members.Apply(change);
        }
        _members.Observe(image);
        foreach (string memberId in Stored.Members.Keys)
        {
            _members.Timers.Renew(memberId, nowMs + settings.SessionTimeoutMs);
            _members.Reminders.AddLoaded(memberId);
            AwaitRevocation(memberId, nowMs);
        }
    }

    public string GroupId => groupId;

    public GroupType Type => GroupType.Streams;

    public string? ProtocolType => Protocol;

    public bool HasMembers => Stored.Members.Count > 0;

    /// <summary>Whether a member has one of these ids, so that its join adds none.</summary>
    public bool Has(string memberId, string? instanceId) =>
        Stored.Members.ContainsKey(memberId) || _members.Statics.Find(instanceId) is not null;

    public long NextDeadlineMs => _members.Timers.NextMs;

    public GroupState State =>
        this switch
        {
            { _isDead: true } => GroupState.Dead,
            { HasMembers: false } => GroupState.Empty,
            _ when _members.Layout.Problem is not null => GroupState.NotReady,
            _ when Stored.Mark.Epoch > Stored.TargetEpoch => GroupState.Assigning,
            _ => _members.ReconciledCount == Stored.Members.Count ? GroupState.Stable : GroupState.Reconciling,
        };

    private StreamsGroupState Stored => _members.State;

    /// <summary>Returns the changes since the last call, in order. Each is one record.</summary>
    public IReadOnlyList<StreamsGroupChange> TakeChanges() => _members.TakeChanges();

    public IReadOnlyList<string> TakeReasons() => _members.Reasons.Take();

    /// <summary>Handles StreamsGroupHeartbeat, which members also use to join and leave.</summary>
    public StreamsHeartbeatReply Heartbeat(StreamsHeartbeatRequest request, TopicImage image, StreamsGroupSettings settings, long nowMs)
    {
        if ((StreamsHeartbeatChecks.Check(groupId, request) ?? (_isDead ? _refusals.Gone : CheckMember(request))) is { } refusal)
        {
            return StreamsHeartbeatReply.Refused(refusal.Error, refusal.Message!);
        }
        if (request.RequestsShutdown && _shutdownBy is null)
        {
            _shutdownBy = request.MemberId;
            _members.Reasons.Add($"Member {request.MemberId} failed, and asked all instances to shut down.");
        }
        if (request.Epoch < GroupEpoch.Joining)
        {
            Leave(request);
            return new StreamsHeartbeatReply { Epoch = request.Epoch };
        }
        bool isKnown = Stored.Members.ContainsKey(request.MemberId);
        if (request.Epoch == GroupEpoch.Joining)
        {
            Admit(request, image, settings, nowMs);
        }
        return Beat(request, isKnown, image, settings, nowMs);
    }

    /// <summary>Removes the members whose session or revocation timeout has expired.</summary>
    public void Advance(long nowMs)
    {
        IReadOnlyList<(string MemberId, bool IsSilent)> expired = _members.Timers.TakeExpired(nowMs);
        foreach ((string memberId, bool isSilent) in expired)
        {
            _members.Remove(memberId, isSilent ? RebalanceReasons.Silent : RebalanceReasons.Slow);
        }
        if (expired.Count > 0)
        {
            AfterRemoval();
        }
    }

    /// <summary>
    /// A member's epoch can rise while its commit is in flight, and a refused commit aborts its transaction. So an older epoch is accepted
    /// for the tasks that the member has had since then.
    /// </summary>
    public GroupReply CheckCommit(CommitOffsetsRequest request, long nowMs)
    {
        if (_isDead || (request.GenerationId < 0 && !HasMembers))
        {
            return _isDead ? _refusals.Gone : GroupReply.Done;
        }
        if (!Stored.Members.ContainsKey(request.MemberId) || Stored.ProgressOf(request.MemberId).IsAway)
        {
            return _refusals.UnknownMember(request.MemberId);
        }
        (var epoch, TaskProgress progress) = (new GroupEpoch(request.GenerationId), Stored.ProgressOf(request.MemberId));
        return !request.KnowsMemberEpochs ? _refusals.OldCommit
            : epoch == progress.Epoch || (epoch < progress.Epoch && request.Offsets.All(WasOwned)) ? GroupReply.Done
            : _refusals.StaleEpoch(epoch, progress.Epoch);

        bool WasOwned(OffsetToCommit offset) =>
            _members.Layout.FindReader(offset.Partition) is { } task
            && progress.AssignedAt.TryGetValue(task, out GroupEpoch since)
            && since <= epoch;
    }

    public GroupReply CheckFetch(FetchingMember? member) =>
        member is null ? GroupReply.Done
        : !Stored.Members.ContainsKey(member.MemberId) ? _refusals.UnknownMember(member.MemberId)
        : Stored.ProgressOf(member.MemberId).Epoch is var current && current != member.Epoch ? _refusals.StaleEpoch(member.Epoch, current)
        : GroupReply.Done;

    public GroupReply CheckDeleteOffsets() => _isDead ? _refusals.NotFound : GroupReply.Done;

    public bool SubscribesTo(string topic) => HasMembers && _members.Layout.Reads(topic);

    /// <summary>Retention starts at the commit, and applies only to topics that no member reads.</summary>
    public long? ExpiryBaseMs(string topic, long commitTimestampMs) => SubscribesTo(topic) ? null : commitTimestampMs;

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
    public IReadOnlyList<StreamsGroupChange> ToDeletions() => Stored.ToDeletions();

    /// <summary>Adds a reason to the description's problem, until the topics change.</summary>
    public void NoteCreationFailure(string reason) => _creationFailure = (_members.Layout, reason);

    /// <summary>Describes the group on the current topics.</summary>
    public StreamsGroupDescription Describe(TopicImage image)
    {
        _members.Observe(image);
        TopologyLayout layout = _members.Layout;
        return new StreamsGroupDescription
        {
            State = State,
            Epoch = Stored.Mark.Epoch,
            TargetEpoch = Stored.TargetEpoch,
            Topology = layout.Topology,
            Tasks = layout.Tasks.ToDictionary(task => task, task => layout.InputsOf(task).ToArray()),
            Problem =
                layout is { MissingTopics: [_, ..], Problem: { } problem } && _creationFailure is var (failed, reason) && failed == layout
                    ? problem with
                    {
                        Detail = $"{problem.Detail} {reason}",
                    }
                    : layout.Problem,
            Members =
            [
                .. from member in Stored.Members.OrderBy(pair => pair.Key, StringComparer.Ordinal)
                let progress = Stored.ProgressOf(member.Key)
                select new DescribedStreamsMember(
                    member.Key,
                    progress.Epoch,
                    member.Value,
                    progress.Assigned.ToArray(),
                    Stored.TargetOf(member.Key).ToArray()
                ),
            ],
        };
    }

    private GroupReply? CheckMember(StreamsHeartbeatRequest request)
    {
        bool isKnown = Stored.Members.ContainsKey(request.MemberId);
        string? named = _members.Statics.Find(request.InstanceId);
        bool isTaken = named is not null && named != request.MemberId;
        if (request.Topology is { } topology)
        {
            return isTaken && !Stored.ProgressOf(named!).IsAway ? _refusals.Unreleased(request.InstanceId!)
                : !isKnown && !isTaken && Stored.Members.Count >= options.MembersMax
                    ? _refusals.Full(options.MembersMax, "StreamsGroups:MembersMax")
                : CheckTopology(topology);
        }
        if (isTaken)
        {
            return _refusals.Fenced(request.InstanceId!);
        }
        if (!isKnown || (request.InstanceId is not null && named is null))
        {
            return Stored.Exists ? _refusals.UnknownMember(request.MemberId) : _refusals.NotFound;
        }
        return request.Epoch < GroupEpoch.Joining ? null : CheckEpoch(request) ?? CheckOwned(request.Owned ?? []);
    }

    // Task ids mean something else in another topology, so all members must have the same.
    private GroupReply? CheckTopology(StreamsTopology topology) =>
        !HasMembers || topology.Epoch < Stored.Topology!.Epoch || IsStored(topology)
            ? null
            : ConsumerRefusals.Illegal(
                $"The members of group '{groupId}' run another topology. Stop them all, and wait until the group is empty. "
                    + "Then start the changed application."
            );

    private bool IsStored(StreamsTopology topology) => Stored.Topology is { } stored && TopologyRecord.AreEqual(stored, topology);

    // Accept the previous epoch if the member has only assigned tasks: it missed the last heartbeat response.
    private GroupReply? CheckEpoch(StreamsHeartbeatRequest request)
    {
        TaskProgress progress = Stored.ProgressOf(request.MemberId);
        bool isLost = request.Epoch == progress.PreviousEpoch && request.Owned is { } owned && progress.Assigned.IsSupersetOf(owned);
        return request.Epoch == progress.Epoch || isLost ? null : _refusals.WrongEpoch(request.Epoch, progress.Epoch);
    }

    private GroupReply? CheckOwned(IReadOnlyList<StreamsTask> owned) =>
        owned
            .Where(task => !_members.Layout.Knows(task))
            .Select(task => ConsumerRefusals.Illegal($"The topology of group '{groupId}' has no task {task}."))
            .FirstOrDefault();

    private void Admit(StreamsHeartbeatRequest request, TopicImage image, StreamsGroupSettings settings, long nowMs)
    {
        if (!Stored.Exists)
        {
            _members.Emit(new StreamsGroupChange.Mark(new(FirstEpoch, 0, settings.Standbys)));
            _members.Emit(new StreamsGroupChange.TargetEpoch(FirstEpoch));
        }
        if (!HasMembers)
        {
            _assignsAtMs = nowMs + settings.InitialDelayMs;
            if (!IsStored(request.Topology!))
            {
                _members.Emit(new StreamsGroupChange.Topology(request.Topology));
            }
        }
        if (_members.Statics.Find(request.InstanceId) is { } former && former != request.MemberId)
        {
            if (Stored.Members.ContainsKey(request.MemberId))
            {
                // It had joined without this instance id, and its own tasks need another owner.
                _members.Bump(Stored.Mark.Standbys);
            }
            _members.Replace(former, request.MemberId);
        }
        StreamsMember? known = Stored.Members.GetValueOrDefault(request.MemberId);
        _members.Emit(new StreamsGroupChange.Member(request.MemberId, request.Member! with { InstanceId = request.InstanceId }));
        if (known is not null)
        {
            // A member that joins again has closed all its tasks. It keeps its target.
            _members.Emit(new StreamsGroupChange.Progress(request.MemberId, null));
        }
        if (known?.ProcessId != request.Member!.ProcessId)
        {
            _members.AddReason(request.MemberId, RebalanceReasons.Joined);
            _members.Observe(image);
            _members.Bump(settings.Standbys);
        }
    }

    private StreamsHeartbeatReply Beat(
        StreamsHeartbeatRequest request,
        bool isKnown,
        TopicImage image,
        StreamsGroupSettings settings,
        long nowMs
    )
    {
        string memberId = request.MemberId;
        _members.Observe(image);
        if (FindChange(settings) is { } reason)
        {
            _members.Reasons.Add(reason);
            _members.Bump(settings.Standbys);
        }
        long delayMs = _assignsAtMs > nowMs ? _assignsAtMs - nowMs : 0;
        if (Stored.Mark.Epoch > Stored.TargetEpoch && delayMs == 0)
        {
            _members.MakeTarget();
        }
        TaskProgress before = Stored.ProgressOf(memberId);
        _members.Timers.Renew(memberId, nowMs + settings.SessionTimeoutMs);
        if (_members.Step(memberId, request.Owned))
        {
            AwaitRevocation(memberId, nowMs);
        }
        TaskProgress after = Stored.ProgressOf(memberId);
        bool isReported = request.Owned is not null && after.Assigned.SetEquals(request.Owned);
        bool isDue = _members.Reminders.IsDue(memberId, isKnown && !after.Assigned.SetEquals(before.Assigned), isReported);
        // Also send the tasks after a lost response, which shows as an older epoch or as a report of other tasks.
        bool knowsTasks =
            request.Epoch != GroupEpoch.Joining && request.Epoch == before.Epoch && !isDue && (request.Owned is null || isReported);
        EndpointMap endpoints = _members.Endpoints;
        return new StreamsHeartbeatReply
        {
            Epoch = after.Epoch,
            HeartbeatIntervalMs = ChooseIntervalMs(after, delayMs, settings),
            Statuses = [.. StatusesOf(memberId, delayMs)],
            Tasks = knowsTasks ? null : after.Assigned.ToArray(),
            EndpointEpoch = endpoints.Epoch,
            Endpoints = request.EndpointEpoch == endpoints.Epoch ? null : endpoints.Endpoints,
            MissingTopics = _members.Layout.MissingTopics,
        };
    }

    private string? FindChange(StreamsGroupSettings settings) =>
        _members.Layout.TopicsHash != Stored.Mark.TopicsHash ? "A topic of the topology was created, deleted or given more partitions."
        : settings.Standbys != Stored.Mark.Standbys ? $"{StreamsGroupConfigs.StandbyReplicas} was changed to {settings.Standbys}."
        : null;

    // A client fails if a source topic is missing for two intervals, so then the interval is never shortened.
    private int ChooseIntervalMs(TaskProgress progress, long delayMs, StreamsGroupSettings settings) =>
        _members.Layout.Problem is { Code: StreamsStatusCode.MissingSourceTopics } ? settings.HeartbeatIntervalMs
        : delayMs > 0 ? (int)Math.Min(delayMs, settings.HeartbeatIntervalMs)
        : progress.State == MemberState.Unreleased ? Math.Min(WaitingIntervalMs, settings.HeartbeatIntervalMs)
        : settings.HeartbeatIntervalMs;

    private IEnumerable<StreamsStatus> StatusesOf(string memberId, long delayMs)
    {
        (int own, int current) = (Stored.Members[memberId].TopologyEpoch, Stored.Topology!.Epoch);
        if (own < current)
        {
            yield return new(StreamsStatusCode.StaleTopology, $"The member's topology has epoch {own}, and the group's has {current}.");
        }
        if (delayMs > 0)
        {
            yield return new(StreamsStatusCode.AssignmentDelayed, $"The group waits {delayMs} ms for more members.");
        }
        if (_members.Layout.Problem is { } problem)
        {
            yield return problem;
        }
        if (_shutdownBy is not null)
        {
            yield return new(StreamsStatusCode.ShutdownApplication, $"Member {_shutdownBy} failed, and asked all instances to shut down.");
        }
    }

    private void Leave(StreamsHeartbeatRequest request)
    {
        if (request.Epoch == GroupEpoch.Leaving)
        {
            _members.Remove(request.MemberId, RebalanceReasons.Left);
            AfterRemoval();
            return;
        }
        // The session continues. If the member does not return before it expires, its tasks are reassigned.
        _members.Emit(new StreamsGroupChange.Progress(request.MemberId, Stored.ProgressOf(request.MemberId).ToAway()));
        _members.Timers.Await(request.MemberId, long.MaxValue);
        EndCompletedShutdown();
    }

    private void AfterRemoval()
    {
        _members.Bump(Stored.Mark.Standbys);
        EndCompletedShutdown();
    }

    // Static members that restart in time never leave the group empty, and would be asked to stop again and again.
    private void EndCompletedShutdown() =>
        _shutdownBy = Stored.Members.Keys.All(memberId => Stored.ProgressOf(memberId).IsAway) ? null : _shutdownBy;

    private void AwaitRevocation(string memberId, long nowMs) =>
        _members.Timers.Await(
            memberId,
            Stored.ProgressOf(memberId).State == MemberState.Unrevoked ? nowMs + Stored.Members[memberId].RebalanceTimeoutMs : long.MaxValue
        );
}

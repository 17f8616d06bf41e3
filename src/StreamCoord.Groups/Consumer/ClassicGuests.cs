using StreamCoord.Groups.Classic;

namespace StreamCoord.Groups.Consumer;

/// <summary>
/// Serves the classic-protocol members of a consumer group. The member epoch acts as the generation, and responses do not wait for other
/// members. A heartbeat error makes a member rejoin to revoke or receive partitions.
/// </summary>
/// <remarks>
/// Part of a <see cref="ConsumerGroup"/>, whose members it shares. Not thread-safe. A join lists the partitions that the member still owns:
/// none with eager rebalancing. A member that does not rejoin or sync within its rebalance timeout is removed.
/// </remarks>
internal sealed class ClassicGuests(string groupId, GroupOptions options, ConsumerMembers members)
{
    private readonly GroupRefusals _refusals = new(groupId);

    public JoinGroupReply Join(JoinGroupRequest request, Guid fresh, TopicImage image, long nowMs)
    {
        bool isNamed = request.MemberId.Length > 0;
        string memberId = isNamed ? request.MemberId : $"{request.GroupInstanceId ?? request.ClientId}-{fresh:d}";
        EmbeddedSubscription? said = null;
        if ((CheckJoin(request, memberId) ?? CheckProtocols(request, memberId, out said)) is { } refusal)
        {
            return JoinGroupReply.Refused(refusal.Error, refusal.Message!, request.MemberId);
        }
        if (!isNamed && request is { GroupInstanceId: null, RequiresKnownMemberId: true })
        {
            return JoinGroupReply.Refused(ErrorCode.MemberIdRequired, _refusals.IdRequired(memberId).Message!, memberId);
        }
        if (members.Statics.Find(request.GroupInstanceId) is { } former && former != memberId)
        {
            members.Replace(former, memberId);
        }
        MemberSubscription wanted = (members.Find(memberId) ?? new MemberSubscription()).With(request, said!);
        members.Subscribe(memberId, wanted, image, request.Reason);
        members.MakeTarget(image);
        MemberProgress before = members.State.ProgressOf(memberId);
        MemberProgress after = members.Step(
            memberId,
            before.Epoch < GroupEpoch.Joining ? before with { Epoch = GroupEpoch.Joining } : before,
            Owned(said!, image)
        );
        if (after != before)
        {
            members.Emit(new ProgressChange(memberId, after));
        }
        members.Timers.Renew(memberId, nowMs + request.SessionTimeoutMs);
        members.Timers.Await(memberId, nowMs + wanted.RebalanceTimeoutMs);
        return new JoinGroupReply
        {
            MemberId = memberId,
            GenerationId = after.Epoch.Value,
            ProtocolType = ConsumerProtocol.ProtocolType,
            ProtocolName = wanted.Classic!.Protocol,
        };
    }

    public SyncGroupReply Sync(SyncGroupRequest request, TopicImage image, long nowMs)
    {
        if (
            (
                CheckMember(request.MemberId, request.GroupInstanceId)
                ?? CheckEpoch(request.MemberId, request.GenerationId)
                ?? CheckProtocol(request)
            ) is
            { } refusal
        )
        {
            return SyncGroupReply.Refused(refusal.Error, refusal.Message!);
        }
        MemberSubscription member = members.Find(request.MemberId)!;
        // Renew the session even if the sync is rejected: the client keeps consuming while it considers itself a member.
        members.Timers.Renew(request.MemberId, nowMs + member.Classic!.SessionTimeoutMs);
        MemberProgress progress = members.State.ProgressOf(request.MemberId);
        // A member that must revoke first receives the partitions it keeps. It receives later changes when it rejoins.
        if (progress.Epoch < members.Epoch && progress.State != MemberState.Unrevoked)
        {
            members.Timers.AwaitUnlessAwaited(request.MemberId, nowMs + member.RebalanceTimeoutMs);
            return SyncGroupReply.Refused(_refusals.Rebalancing.Error, _refusals.Rebalancing.Message!);
        }
        members.Timers.Await(request.MemberId, progress.State == MemberState.Unrevoked ? nowMs + member.RebalanceTimeoutMs : long.MaxValue);
        byte[] assignment = EmbeddedAssignment.Write(image.NamesOf(progress.Assigned), member.Classic.AssignmentVersion);
        return new SyncGroupReply(
            ErrorCode.None,
            null,
            ConsumerProtocol.ProtocolType,
            request.ProtocolName ?? member.Classic.Protocol,
            assignment
        );
    }

    public GroupReply Heartbeat(HeartbeatRequest request, TopicImage image, long nowMs)
    {
        if ((CheckMember(request.MemberId, request.GroupInstanceId) ?? CheckEpoch(request.MemberId, request.GenerationId)) is { } refusal)
        {
            return refusal;
        }
        MemberSubscription member = members.Find(request.MemberId)!;
        members.Timers.Renew(request.MemberId, nowMs + member.Classic!.SessionTimeoutMs);
        members.NoteTopics(areOthers: false, image);
        MemberProgress progress = members.State.ProgressOf(request.MemberId);
        bool isUpToDate =
            progress.Epoch == members.Epoch
            && progress.State switch
            {
                MemberState.Stable => true,
                MemberState.Unreleased => members.WaitsForOthers(request.MemberId),
                _ => false,
            };
        if (isUpToDate)
        {
            return GroupReply.Done;
        }
        members.Timers.AwaitUnlessAwaited(request.MemberId, nowMs + member.RebalanceTimeoutMs);
        return _refusals.Rebalancing;
    }

    public LeftMember Leave(LeavingMember leaving)
    {
        // An administrator removes members of either protocol, and identifies a static one by instance id alone.
        string? removed = leaving.MemberId.Length == 0 ? members.Statics.Find(leaving.GroupInstanceId) : null;
        string memberId = removed ?? leaving.MemberId;
        if (removed is null && CheckNames(memberId, leaving.GroupInstanceId) is { } refusal)
        {
            return new LeftMember(leaving.MemberId, leaving.GroupInstanceId, refusal.Error);
        }
        bool hasLeft = removed is null && members.Find(memberId)!.Classic is not null;
        members.AddReason(memberId, hasLeft ? RebalanceReasons.Left : RebalanceReasons.Removed, leaving.Reason);
        members.Remove(memberId);
        return new LeftMember(leaving.MemberId, leaving.GroupInstanceId, ErrorCode.None);
    }

    private GroupReply? CheckJoin(JoinGroupRequest request, string memberId)
    {
        if (JoinChecks.Check(request, options, _refusals) is { } illegal)
        {
            return illegal;
        }
        string? named = members.Statics.Find(request.GroupInstanceId);
        if (request.MemberId.Length > 0 && request.GroupInstanceId is { } instanceId && named != memberId)
        {
            return named is null ? _refusals.UnknownMember(memberId) : _refusals.Fenced(instanceId);
        }
        bool isNew = named is null && members.Find(memberId) is null;
        return isNew && members.Count >= options.ConsumerMembersMax ? new ConsumerRefusals(groupId).Full(options.ConsumerMembersMax) : null;
    }

    /// <summary>
    /// Checks that the subscription parses and that all classic members share a protocol, so that a downgrade stays possible.
    /// </summary>
    private GroupReply? CheckProtocols(JoinGroupRequest request, string memberId, out EmbeddedSubscription? said)
    {
        said = request.Protocols.Count > 0 ? EmbeddedSubscription.TryRead(request.Protocols[0].Metadata.Span) : null;
        if (
            request.ProtocolType != ConsumerProtocol.ProtocolType
            || said is null
            || said.Topics.Any(topic => topic.Length > JoinChecks.TextMax)
        )
        {
            return _refusals.NoCommonProtocol(ConsumerProtocol.ProtocolType);
        }
        string? replaced = members.Statics.Find(request.GroupInstanceId);
        ClassicTraits[] others =
        [
            .. members
                .State.Subscriptions.Where(pair => pair.Value.Classic is not null && pair.Key != memberId && pair.Key != replaced)
                .Select(pair => pair.Value.Classic!),
        ];
        bool isCommon = request.Protocols.Any(protocol => others.All(other => other.Knows(protocol.Name)));
        return isCommon ? null : _refusals.NoCommonProtocol(ConsumerProtocol.ProtocolType);
    }

    private GroupReply? CheckMember(string memberId, string? instanceId) =>
        CheckNames(memberId, instanceId) ?? (members.Find(memberId)!.Classic is null ? _refusals.UnknownMember(memberId) : null);

    private GroupReply? CheckNames(string memberId, string? instanceId)
    {
        if (members.Statics.Find(instanceId) is { } named && named != memberId)
        {
            return _refusals.Fenced(instanceId!);
        }
        return members.Find(memberId) is { } member && (instanceId is null || member.InstanceId == instanceId)
            ? null
            : _refusals.UnknownMember(memberId);
    }

    private GroupReply? CheckEpoch(string memberId, int generation)
    {
        int current = members.State.ProgressOf(memberId).Epoch.Value;
        return generation == current ? null : _refusals.OldGeneration(generation, current);
    }

    // A member that was upgraded during a rebalance may name a protocol that the classic group has not stored. It must rejoin, but
    // clients treat a mismatch as fatal. Only an upgrade makes a member's two epochs equal.
    private GroupReply? CheckProtocol(SyncGroupRequest request)
    {
        ClassicTraits member = members.Find(request.MemberId)!.Classic!;
        bool isConsumer = request.ProtocolType is null or ConsumerProtocol.ProtocolType;
        if (isConsumer && (request.ProtocolName is null || member.Knows(request.ProtocolName)))
        {
            return null;
        }
        MemberProgress progress = members.State.ProgressOf(request.MemberId);
        bool wasRebalancing = progress.PreviousEpoch == progress.Epoch && progress.State != MemberState.Stable;
        return isConsumer && wasRebalancing
            ? _refusals.Rebalancing
            : _refusals.OtherProtocol(ConsumerProtocol.ProtocolType, member.Protocol);
    }

    private static PartitionSet Owned(EmbeddedSubscription said, TopicImage image) => image.IdsOf(said.Owned);
}

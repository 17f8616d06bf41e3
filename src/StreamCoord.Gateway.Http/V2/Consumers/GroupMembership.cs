using Microsoft.Extensions.Logging;
using StreamCoord.Groups;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>
/// Maintains a v2 consumer's group membership with the classic protocol: joins, runs the range assignor when it is the leader, sends
/// heartbeats, and rejoins after a rebalance or topic change. Runs as one loop, which leaves the group when canceled. Each assignment is
/// applied to the consumer's state before the next heartbeat.
/// </summary>
internal sealed class GroupMembership(
    SubscribedTopics topics,
    IConsumerGroupGrain group,
    ConsumerConfig config,
    ConsumerState state,
    OffsetStore offsets,
    TimeProvider time,
    ILogger logger
)
{
    /// <summary>
    /// Shorter than Kafka's default of 45 s: this consumer never pauses its heartbeats, and the group detects a silo crash sooner.
    /// </summary>
    private const int SessionTimeoutMs = 10_000;
    private const int RebalanceTimeoutMs = 60_000;

    /// <summary>The number of heartbeats between checks for topic changes: 30 s. A missing topic is checked at each.</summary>
    private const int HeartbeatsPerLook = 10;

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    // Empty until the group assigns an id. This field and the next three are used only by the loop.
    private string _memberId = "";
    private bool _isOusted;

    // The partition counts used for the last assignment. Null unless this member computed it.
    private IReadOnlyDictionary<string, int>? _partitionCounts;
    private IReadOnlyList<string> _topics = [];

    // Written by the loop, read by client requests.
    private volatile GatewayError? _problem;

    /// <summary>The current membership error, or null if the consumer is a member or is joining.</summary>
    public GatewayError? Problem => _problem;

    /// <summary>Called after every assignment.</summary>
    public required Action Changed { get; init; }

    /// <summary>Maintains the membership until canceled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            while (!_isOusted)
            {
                await TryJoinAndStayAsync(stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            await LeaveAsync();
        }
    }

    private async Task TryJoinAndStayAsync(CancellationToken stop)
    {
        try
        {
            if (await TryJoinAsync(stop))
            {
                _problem = null;
                Changed();
                await StayAsync(stop);
            }
        }
        catch (Exception exception) when (!stop.IsCancellationRequested)
        {
            GatewayError? expected = FailureTranslation.Expected(exception);
            if (expected is null)
            {
                logger.Failed(exception, config.Name, config.Group);
            }
            _problem = expected ?? GatewayErrors.Internal();
            Changed();
            logger.MembershipFailed(config.Name, config.Group, _problem.Detail);
            await Task.Delay(_problem.IsRetriable ? RetryDelay : HeartbeatInterval, time, stop);
        }
    }

    /// <summary>Makes one join attempt. Returns false if the caller should retry immediately.</summary>
    private async Task<bool> TryJoinAsync(CancellationToken stop)
    {
        state.BeginRebalance();
        _topics = await topics.FindAsync();
        JoinGroupReply joined = await group
            .Join(
                new JoinGroupRequest
                {
                    MemberId = _memberId,
                    GroupInstanceId = config.InstanceId,
                    ClientId = config.Name,
                    ClientHost = $"/{config.ClientHost}",
                    ProtocolType = ConsumerProtocol.ProtocolType,
                    Protocols = [new GroupProtocol(ConsumerProtocol.RangeAssignor, ConsumerProtocol.WriteSubscription(_topics))],
                    SessionTimeoutMs = SessionTimeoutMs,
                    RebalanceTimeoutMs = RebalanceTimeoutMs,
                    RequiresKnownMemberId = true,
                }
            )
            .WaitAsync(stop);
        switch (joined.Error)
        {
            case ErrorCode.None:
                break;
            case ErrorCode.MemberIdRequired:
                _memberId = joined.MemberId;
                return false;
            case ErrorCode.UnknownMemberId or ErrorCode.FencedInstanceId:
                Forgotten();
                return false;
            default:
                throw new RequestException(V2Errors.Of(joined.Error, joined.Message));
        }
        _memberId = joined.MemberId;
        return await TrySyncAsync(joined, stop);
    }

    private async Task<bool> TrySyncAsync(JoinGroupReply joined, CancellationToken stop)
    {
        bool isLeader = joined.Leader == _memberId && !joined.SkipAssignment;
        _partitionCounts = isLeader ? await topics.CountPartitionsAsync(RangeAssignment.TopicsOf(joined.Members)) : null;
        SyncGroupReply synced = await group
            .Sync(
                new SyncGroupRequest(
                    joined.GenerationId,
                    _memberId,
                    null,
                    ConsumerProtocol.ProtocolType,
                    ConsumerProtocol.RangeAssignor,
                    isLeader ? RangeAssignment.Assign(joined.Members, _partitionCounts!) : []
                )
            )
            .WaitAsync(stop);
        switch (synced.Error)
        {
            case ErrorCode.None:
                break;
            case ErrorCode.RebalanceInProgress or ErrorCode.IllegalGeneration:
                // Other members may have owned its partitions in that generation.
                state.Lose();
                return false;
            case ErrorCode.UnknownMemberId or ErrorCode.FencedInstanceId:
                Forgotten();
                return false;
            default:
                throw new RequestException(V2Errors.Of(synced.Error, synced.Message));
        }
        IReadOnlyList<TopicPartition> partitions = ConsumerProtocol.ReadAssignment(synced.Assignment.Span)
            ?? throw new RequestException(GatewayErrors.Of(ErrorCode.UnknownServerError, "The group leader sent a malformed assignment."));
        offsets.Member = new GroupMember(_memberId, joined.GenerationId);
        state.EndRebalance(partitions);
        logger.Joined(config.Name, config.Group, joined.GenerationId, partitions.Count);
        return true;
    }

    /// <summary>Sends heartbeats until the member must rejoin.</summary>
    private async Task StayAsync(CancellationToken stop)
    {
        for (int beat = 1; ; beat++)
        {
            await Task.Delay(HeartbeatInterval, time, stop);
            GroupReply reply = await group.Heartbeat(new HeartbeatRequest(offsets.Member.GenerationId, _memberId, null)).WaitAsync(stop);
            switch (reply.Error)
            {
                case ErrorCode.UnknownMemberId or ErrorCode.FencedInstanceId:
                    Forgotten();
                    return;
                case ErrorCode.IllegalGeneration:
                    // The group moved to a new generation without this member.
                    state.Lose();
                    return;
            }
            bool looks = beat % HeartbeatsPerLook == 0 || (_partitionCounts is { } known && !_topics.All(known.ContainsKey));
            if (reply.Error == ErrorCode.RebalanceInProgress || (looks && await HaveTopicsChangedAsync()))
            {
                await HandOverAsync();
                return;
            }
            if (reply.Error != ErrorCode.None && !reply.Error.IsRetriable())
            {
                throw new RequestException(V2Errors.Of(reply.Error, reply.Message));
            }
        }
    }

    /// <summary>Pauses delivery, then auto-commits, so that the next owner of the partitions resumes after the delivered records.</summary>
    private async Task HandOverAsync()
    {
        state.BeginRebalance();
        if (config.CommitsItself)
        {
            await offsets.TryCommitAllAsync();
        }
    }

    private async Task<bool> HaveTopicsChangedAsync()
    {
        IReadOnlyList<string> now = await topics.FindAsync();
        if (!now.SequenceEqual(_topics))
        {
            return true;
        }
        // The leader monitors the topics of all members.
        return _partitionCounts is { } known
            && await topics.CountPartitionsAsync([.. known.Keys.Union(now)]) is var counts
            && (counts.Count != known.Count || counts.Any(topic => known.GetValueOrDefault(topic.Key) != topic.Value));
    }

    private void Forgotten()
    {
        state.Lose();
        _memberId = "";
        offsets.Member = GroupMember.None;
        // If a static member joined again by itself, it would oust the consumer that has taken its name. So its client must decide.
        _isOusted = config.InstanceId is not null;
        if (_isOusted)
        {
            _problem = V2Errors.ConsumerNotFound(config.Group, config.Name);
            Changed();
        }
    }

    private async Task LeaveAsync()
    {
        await HandOverAsync();
        if (_memberId.Length == 0)
        {
            return;
        }
        try
        {
            await group.Leave([new LeavingMember(_memberId, null)]);
        }
        catch (Exception exception) when (FailureTranslation.Expected(exception) is { } problem)
        {
            // The session will expire instead.
            logger.LeavingFailed(config.Name, config.Group, problem.Detail);
        }
        offsets.Member = GroupMember.None;
    }
}

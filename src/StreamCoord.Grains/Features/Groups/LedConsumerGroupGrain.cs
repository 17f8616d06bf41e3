using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using StreamCoord.Grains.Clocks;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Partitions;
using StreamCoord.Groups;
using StreamCoord.Memory;
using StreamCoord.Shares;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Groups;

/// <summary>
/// Hosts one group on the leader of its <c>__consumer_offsets</c> partition: loads it from durable state, forwards calls and runs its
/// timer. Contains no group logic.
/// </summary>
/// <remarks>
/// Reentrant, because joins and syncs wait for those of other members. Interleaved calls share <c>_live</c> and <c>_timer</c>, which change
/// only between awaits. Orleans may create a duplicate activation on another silo. This is harmless: its term has a different epoch, and
/// the log accepts only the newest.
/// </remarks>
[Reentrant, NodePlacement, GrainType("led-consumer-group")]
internal sealed class LedConsumerGroupGrain(
    OffsetsPartitions partitions,
    GroupServices around,
    GroupOptions options,
    TimeProvider time,
    PauseWatch pauses,
    ILogger<LedConsumerGroupGrain> logger,
    ClientLimits? limits = null
) : Grain, ILedConsumerGroupGrain, IGetsForwardedCalls
{
    // The group in the current term, or null before the first call. Replaced when closed.
    private LiveGroup? _live;

    // Fires at the group's next deadline.
    private IGrainTimer? _timer;

    // The monotonic time that the timer is set for, or long.MaxValue if it is not set.
    private long _dueMs = long.MaxValue;

    // Counts the returns of offsets. A commit whose topic was not found before one of them would replace a returned offset.
    private int _returns;

    private GrainStay Stay => field ??= new(this, limits);

    private bool HoldsNothing => _live is null || (_dueMs == long.MaxValue && IsNew(_live));

    private string GroupId => NodeKey.Parse(this.GetPrimaryKeyString()).Key;

    private string IdIsTaken => $"Group '{GroupId}' is a share group. Use another id for consumers.";

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _timer = this.RegisterGrainTimer(
            _ => TickAsync(),
            new GrainTimerCreationOptions(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan) { Interleave = true }
        );
        return Task.CompletedTask;
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        _live?.Close(ErrorCode.NotCoordinator, "The silo is stopping.");
        return Task.CompletedTask;
    }

    public Task<JoinGroupReply> Join(JoinGroupRequest request) =>
        RunAsync(
            async live =>
            {
                // If this waited until the member fetches its offsets, it would have to join twice.
                await live.TryRewindAsync();
                return live.IsClosed
                    ? JoinGroupReply.Refused(
                        ErrorCode.NotCoordinator,
                        "The group was unloaded. Rediscover the coordinator.",
                        request.MemberId
                    )
                    : await Admit(live, request.MemberId == "" && !live.Has("", request.GroupInstanceId)).JoinAsync(request);
            },
            (error, message) => JoinGroupReply.Refused(error, message, request.MemberId),
            () => Task.FromResult(JoinGroupReply.Refused(ErrorCode.InconsistentGroupProtocol, IdIsTaken, request.MemberId))
        );

    public Task<SyncGroupReply> Sync(SyncGroupRequest request) => RunAsync(live => live.SyncAsync(request), SyncGroupReply.Refused);

    public Task<GroupReply> Heartbeat(HeartbeatRequest request) =>
        RunAsync(live => live.HeartbeatAsync(request), (error, message) => new GroupReply(error, message));

    public Task<LeaveGroupReply> Leave(IReadOnlyList<LeavingMember> members) =>
        RunAsync(live => live.LeaveAsync(members), (error, message) => new LeaveGroupReply(error, message, []));

    public Task<ConsumerHeartbeatReply> ConsumerHeartbeat(ConsumerHeartbeatRequest request) =>
        RunAfterAsync(
            around.Topics.Ready,
            async live =>
            {
                Admit(live, request.Epoch == GroupEpoch.Joining && !live.Has(request.MemberId, request.InstanceId));
                ConsumerHeartbeatReply reply = await live.HeartbeatAsync(request);
                return live.Handlers.Instruct(request, reply);
            },
            ConsumerHeartbeatReply.Refused
        );

    public Task<GroupReply> Skip(StuckRecord record) =>
        RunAsync(live => Task.FromResult(live.Handlers.Skip(record)), (error, message) => new GroupReply(error, message));

    public Task<GroupReply> FindHandler(string topic) =>
        RunAsync(live => Task.FromResult(live.Handlers.FindHandler(topic)), (error, message) => new GroupReply(error, message));

    // With the default configuration in place of its own, the group would revoke its standby tasks.
    public Task<StreamsHeartbeatReply> StreamsHeartbeat(StreamsHeartbeatRequest request) =>
        RunAfterAsync(
            Task.WhenAll(around.Topics.Ready, around.Configs.EnsureLoadedAsync()),
            live =>
                Admit(live, request.Epoch == GroupEpoch.Joining && !live.Has(request.MemberId, request.InstanceId)).HeartbeatAsync(request),
            StreamsHeartbeatReply.Refused
        );

    public Task<GroupReply> ReportStreamsFailure(string reason) =>
        RunAsync(
            live =>
            {
                live.Streams?.NoteCreationFailure(reason);
                return Task.FromResult(GroupReply.Done);
            },
            (error, message) => new GroupReply(error, message)
        );

    public Task<StreamsGroupDescription> DescribeStreams() =>
        RunAsync(live => Task.FromResult(live.DescribeStreams()), StreamsGroupDescription.Refused);

    public Task<ConsumerGroupDescription> DescribeConsumers() =>
        RunAsync(
            live => Task.FromResult(live.DescribeConsumers()),
            (error, message) => ConsumerGroupDescription.Refused(error, message, GroupId)
        );

    public Task<GroupReply> ForgetTopic(string topic, long committedUntilMs) =>
        RunAsync(live => live.ForgetTopicAsync(topic, committedUntilMs), (error, message) => new GroupReply(error, message));

    public Task<OffsetsReply> CommitOffsets(CommitOffsetsRequest request) =>
        CommitAsync(request, (live, topicIds) => live.CommitAsync(request, topicIds));

    public Task<OffsetsReply> ReturnOffsets(CommitOffsetsRequest request)
    {
        _returns++;
        return CommitAsync(request, (live, topicIds) => live.ReturnAsync(request, topicIds));
    }

    public Task<OffsetsReply> CommitTransactionOffsets(CommitTransactionOffsetsRequest request) =>
        CommitAsync(request.Commit, async (live, topicIds) =>
        {
            GroupReply check = live.CheckTransactionCommit(request.Commit);
            if (check.Error == ErrorCode.None)
            {
                var writer = new TransactionalWriter(request.TransactionalId, request.ProducerId, request.ProducerEpoch, request.Enters);
                TransactionReply admitted = await TransactionInquiry.AdmitAsync(
                    GrainFactory,
                    writer,
                    new(partitions.Of(GroupId).Partition, live.Transactions, live.Doubts)
                );
                // The member may have lost its partitions during that call, and their new owner may have read the offsets.
                check =
                    admitted.Error == ErrorCode.None
                        ? live.CheckTransactionCommit(request.Commit)
                        : new GroupReply(admitted.Error, admitted.Message);
            }
            return check.Error == ErrorCode.None
                ? await live.CommitAsync(request.Commit, topicIds, request.ProducerId, request.ProducerEpoch)
                : OffsetsReply.Refused(check.Error, check.Message!);
        });

    public Task<FetchOffsetsReply> FetchOffsets(
        IReadOnlyList<TopicPartition>? partitions,
        FetchingMember? member = null,
        bool isStable = false
    ) =>
        RunAsync(
            async live =>
            {
                // The offsets are hidden even if their tombstones cannot be written.
                await live.ForgetDeletedTopicsAsync(partitions);
                await live.RewindAsync(partitions);
                return live.HoldsLease
                    ? live.Fetch(partitions, member, isStable)
                    : new FetchOffsetsReply(
                        ErrorCode.CoordinatorLoadInProgress,
                        "The coordinator is waiting for its in-sync replicas. Try again.",
                        []
                    );
            },
            (error, message) => new FetchOffsetsReply(error, message, []),
            () => Task.FromResult(_live!.Fetch(partitions, null, isStable))
        );

    public Task<OffsetsReply> DeleteOffsets(IReadOnlyList<TopicPartition> partitions) =>
        RunAsync(
            live => live.Tickets.RunAsync(GroupId, () => live.DeleteOffsetsAsync(partitions), reply => reply.Error, OffsetsReply.Refused),
            OffsetsReply.Refused
        );

    public Task<GroupDescription> Describe() =>
        RunAsync(live => Task.FromResult(live.Describe()), (error, message) => GroupDescription.Refused(error, message, GroupId));

    public Task<GroupReply> Delete() =>
        RunAsync(
            live => live.Tickets.RunAsync(GroupId, live.DeleteAsync, reply => reply.Error, (error, message) => new(error, message)),
            (error, message) => new GroupReply(error, message),
            () => GrainFactory.GetGrain<IShareGroupGrain>(GroupId).Delete()
        );

    public Task<GroupReply> YieldToShares() =>
        RunAsync(
            live =>
                Task.FromResult(
                    live.TryYield()
                        ? GroupReply.Done
                        : new(ErrorCode.GroupIdNotFound, $"Group '{GroupId}' is not a share group. Use another id.")
                ),
            (error, message) => new GroupReply(error, message),
            () => Task.FromResult(GroupReply.Done)
        );

    public Task Maintain() =>
        RunAsync(
            async live =>
            {
                await live.MaintainAsync();
                await live.ForgetDeletedTopicsAsync();
                await live.TryRewindAsync();
                return true;
            },
            (_, _) => false
        );

    // The lookup comes first, so that nothing is awaited between the group's check of a commit and its append.
    private async Task<OffsetsReply> CommitAsync(
        CommitOffsetsRequest request,
        Func<LiveGroup, IReadOnlyDictionary<string, TopicId?>, Task<OffsetsReply>> commit
    )
    {
        try
        {
            int returns = _returns;
            IReadOnlyDictionary<string, TopicId?> topicIds = await around.OffsetTopics.IdentifyAsync(request);
            return await RunAsync(
                async live =>
                {
                    if (request.GenerationId >= 0)
                    {
                        await live.CheckHistoryAsync(request);
                    }
                    if (returns != _returns)
                    {
                        return await CommitAsync(request, commit);
                    }
                    if (!live.Commits.TryPass())
                    {
                        return OffsetsReply.Refused(ChangeTickets.Refusal, "Its coordinator has changed. Try again.");
                    }
                    return await (
                        request.IsReset || live.Tickets.IsCarried
                            ? live.Tickets.RunAsync(GroupId, CommitNowAsync, reply => reply.Error, OffsetsReply.Refused)
                            : CommitNowAsync()
                    );

                    Task<OffsetsReply> CommitNowAsync() => commit(Admit(live, isNewMember: false), topicIds);
                },
                OffsetsReply.Refused
            );
        }
        catch (CoordinatorUnavailableException exception)
        {
            return OffsetsReply.Refused(exception.Error, exception.Message);
        }
    }

    private LiveGroup Admit(LiveGroup live, bool isNewMember)
    {
        bool isNew = IsNew(live);
        if (limits?.TryAddToGroup(isNew, isNewMember) is { } refusal)
        {
            throw new CoordinatorUnavailableException(ErrorCode.PolicyViolation, refusal);
        }
        if (isNew || isNewMember)
        {
            live.Tickets.Revoke(GroupId);
        }
        return live;
    }

    private bool IsNew(LiveGroup live) => !live.HasMembers && partitions.Of(GroupId).Loaded?.Has(GroupId) == false;

    private async Task<T> RunAfterAsync<T>(Task loading, Func<LiveGroup, Task<T>> action, Func<ErrorCode, string, T> refuse)
    {
        try
        {
            await loading.WaitAsync(TimeSpan.FromMilliseconds(options.LoadWaitMs), time);
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            return refuse(ErrorCode.CoordinatorLoadInProgress, "The coordinator is loading topic metadata. Try again.");
        }
        return await RunAsync(action, refuse);
    }

    // Converts the expected failures of loading the group and its topics to error responses.
    private async Task<T> RunAsync<T>(
        Func<LiveGroup, Task<T>> action,
        Func<ErrorCode, string, T> refuse,
        Func<Task<T>>? ofShareGroup = null
    )
    {
        Stay.BeginCall();
        try
        {
            LiveGroup live;
            do
            {
                live = await EnsureLiveAsync();
            } while (live.IsClosed);
            bool heldLease = live.HoldsLease;
            T reply =
                !live.IsShareGroup ? await action(live)
                : ofShareGroup is null ? refuse(ErrorCode.GroupIdNotFound, IdIsTaken)
                : await ofShareGroup();
            // A successful heartbeat confirms a member's partitions. Only its response waits, or the member could expire meanwhile.
            if (!heldLease)
            {
                await live.RequireLeaseAsync();
            }
            return reply;
        }
        catch (CoordinatorUnavailableException exception)
        {
            return refuse(exception.Error, exception.Message);
        }
        catch (TimeoutException)
        {
            return refuse(ErrorCode.CoordinatorLoadInProgress, "The coordinator is loading offsets or topic metadata. Try again.");
        }
        finally
        {
            Stay.EndCall(HoldsNothing);
        }
    }

    private async ValueTask<LiveGroup> EnsureLiveAsync()
    {
        if (_live is not { IsClosed: false })
        {
            var wait = TimeSpan.FromMilliseconds(options.LoadWaitMs);
            OffsetsTerm term = await partitions.Of(GroupId).GetTermAsync().WaitAsync(wait, time);
            if (term.Find(GroupId).IsAssignedHere)
            {
                // Wait for topic metadata, even for a classic request or a session expiry. Otherwise the group would treat all its topics
                // as deleted.
                await around.Topics.Ready.WaitAsync(wait, time);
            }
            if (_live is not { IsClosed: false })
            {
                (_live, _dueMs) = (
                    new LiveGroup(GroupId, term, new LiveGroupContext(options, around, time, logger), OnChanged),
                    long.MaxValue
                );
                OnChanged();
            }
        }
        return _live;
    }

    // Keeps the grain active while the group has members, because their sessions exist only in memory.
    private void OnChanged()
    {
        if (_live is not { } live)
        {
            return;
        }
        DelayDeactivation(live.HasMembers ? Timeout.InfiniteTimeSpan : TimeSpan.Zero);
        if (live.NextDeadlineMs < _dueMs)
        {
            _dueMs = live.NextDeadlineMs;
            _timer!.Change(TimeSpan.FromMilliseconds(Math.Max(0, _dueMs - live.NowMs)), Timeout.InfiniteTimeSpan);
        }
    }

    private Task TickAsync()
    {
        if (pauses.GraceLeftMs is > 0 and var graceMs)
        {
            _timer!.Change(TimeSpan.FromMilliseconds(graceMs), Timeout.InfiniteTimeSpan);
            return Task.CompletedTask;
        }
        _dueMs = long.MaxValue;
        if (_live is { IsClosed: false } live)
        {
            live.Advance();
        }
        Stay.Report(HoldsNothing);
        return Task.CompletedTask;
    }
}

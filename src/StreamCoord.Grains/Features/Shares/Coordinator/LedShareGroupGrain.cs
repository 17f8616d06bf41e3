using Orleans.Concurrency;
using StreamCoord.Clocks;
using StreamCoord.Events;
using StreamCoord.Grains.Clocks;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Replicas;
using StreamCoord.Groups;
using StreamCoord.Groups.Consumer;
using StreamCoord.Groups.Shares;
using StreamCoord.Groups.Storage;
using StreamCoord.Memory;
using StreamCoord.Shares;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Shares;

/// <summary>
/// Hosts a share group on the leader of its <c>__consumer_offsets</c> partition. Each call changes the group within one turn, and responds
/// when that change and all earlier ones are durable. A failed write ends the term, which discards the group in memory.
/// </summary>
[Reentrant, NodePlacement, GrainType("led-share-group")]
internal sealed class LedShareGroupGrain(
    OffsetsPartitions logs,
    GroupServices around,
    ISharePartitions partitions,
    ShareRoutes routes,
    ReplicaRegistry replicas,
    GroupOptions options,
    TimeProvider time,
    PauseWatch pauses,
    Attempts attempts,
    ClientLimits? limits = null
) : Grain, ILedShareGroupGrain, IGetsForwardedCalls
{
    private static readonly GroupReply Fenced = new(ErrorCode.InvalidRecordState, "The partition was reset, or has another leader.");

    private (OffsetsTerm Term, Task<ErrorCode[]> Done)? _newestWrite;

    private GrainStay Stay => field ??= new(this, limits);

    private string GroupId => field ??= NodeKey.Parse(this.GetPrimaryKeyString()).Key;

    private TimeSpan LoadWait => TimeSpan.FromMilliseconds(options.LoadWaitMs);

    private long NowMs => pauses.RunningMs;

    public Task<ConsumerHeartbeatReply> Heartbeat(ConsumerHeartbeatRequest request) =>
        ShareMembers.Check(GroupId, request) is { } problem
            ? Task.FromResult(ConsumerHeartbeatReply.Refused(ErrorCode.InvalidRequest, problem))
            : RunAsync(
                group =>
                    request.Epoch == GroupEpoch.Joining
                    && !group.Members.Has(request.MemberId)
                    && limits?.Members.TryAdd(ClientLimits.Caller) is { } refusal
                        ? ConsumerHeartbeatReply.Refused(ErrorCode.PolicyViolation, refusal)
                        : group.Members.Heartbeat(
                            request,
                            around.Topics.Current,
                            partitions.SettingsOf(GroupId),
                            options.Shares.MembersMax,
                            NowMs
                        ),
                ConsumerHeartbeatReply.Refused,
                creates: request.Epoch == GroupEpoch.Joining
            );

    public Task<ConsumerGroupDescription> Describe() =>
        RunAsync(
            group => group.Members.Describe(around.Topics.Current, NowMs),
            (error, message) => ConsumerGroupDescription.Refused(error, message, GroupId)
        );

    public async Task<ShareProgressReply> DescribeProgress()
    {
        TopicId[] topics = [];
        string[] awaited = [];
        GroupReply found = await ChangeAsync(group =>
        {
            Follow(group);
            topics = [.. group.Topics.Union(group.Followed.Keys.Select(around.Topics.FindId).OfType<TopicId>())];
            awaited = [.. group.Followed.Keys.Where(name => around.Topics.FindId(name) is null)];
        });
        foreach (TopicId topic in topics)
        {
            // A new or unreadable topic is missing from the image too, but it has rows.
            if (around.Topics.Current.Find(topic) is null && await replicas.FindRowAsync(topic, 0) is null)
            {
                await ChangeAsync(group => group.Forget(topic));
            }
        }
        return new(found.Error, found.Message, await AskLeadersAsync(PartitionsOf(topics), reloads: false)) { AwaitedTopics = awaited };
    }

    public async Task<OffsetsReply> Reset(IReadOnlyList<OffsetToCommit> offsets)
    {
        if (await TryLearnWhetherQueueAsync() is { } failure)
        {
            return OffsetsReply.Refused(ErrorCode.CoordinatorLoadInProgress, failure);
        }
        List<PartitionOutcome> outcomes = [];
        List<(SharePartitionId Partition, long Start, int Count)> valid = [];
        foreach (OffsetToCommit offset in offsets)
        {
            SharedTopic? topic = await partitions.FindTopicAsync(offset.Partition.Topic);
            SharePartitionId? partition = topic?.Find(offset.Partition.Partition);
            ErrorCode error =
                partition is null ? ErrorCode.UnknownTopicOrPartition
                : offset.Offset < Offset.Zero ? ErrorCode.InvalidRequest
                : ErrorCode.None;
            outcomes.Add(new(offset.Partition, error));
            if (error == ErrorCode.None)
            {
                valid.Add((partition!.Value, offset.Offset.Value, topic!.PartitionCount));
            }
        }
        // An empty reset creates the group. One with only invalid partitions does not, and reports their errors.
        bool isAllInvalid = offsets.Count > 0 && valid.Count == 0;
        GroupReply reply = await AdministerAsync(
            "Reset offsets of",
            group =>
            {
                Save(group, SavedChange.Reset, valid.Select(each => (IdOf(each.Partition), each.Start)));
                valid.ForEach(each => group.Reset(IdOf(each.Partition), each.Start, each.Count));
                valid.ForEach(each => Follow(group, each.Partition.Topic, each.Partition.TopicId));
                return [.. valid.Select(each => each.Partition)];
            },
            creates: !isAllInvalid
        );
        return reply.Error == ErrorCode.None || (reply.Error == ErrorCode.GroupIdNotFound && isAllInvalid)
            ? new(ErrorCode.None, null, outcomes)
            : new(reply.Error, reply.Message, []);
    }

    public Task<GroupReply> Forget(string topic) => AdministerAsync("Deleted offsets of", group =>
        {
            if (around.Topics.FindId(topic) is not { } id || !group.Topics.Contains(id))
            {
                throw new ShareException(ErrorCode.UnknownTopicOrPartition, $"Group '{GroupId}' has not read a topic '{topic}'.");
            }
            Save(
                group,
                SavedChange.DeletedOffsets,
                group.Heads.Where(each => each.Partition.TopicId == id).Select(each => (each.Partition, -1L))
            );
            group.Unfollow(topic);
            group.Forget(id);
            return PartitionsOf([id]);
        });

    public async Task<GroupReply> Delete()
    {
        // Without it, letters that were put back or purged would be dead again.
        if (
            ShareIds.QueueOf(GroupId) is { } queue
            && partitions.SettingsOf(GroupId).DelaysRetention
            && (await GrainFactory.GetGrain<IShareGroupGrain>(queue).Describe()).Error != ErrorCode.GroupIdNotFound
        )
        {
            return new(ErrorCode.NonEmptyGroup, $"Group '{GroupId}' keeps track of the dead letters of queue '{queue}'. Delete the queue.");
        }
        if (
            ShareIds.QueueOf(GroupId) is { } consumers
            && around.Topics.FindId(LetterTopics.Dead(consumers)) is not null
            && (await GrainFactory.GetGrain<IConsumerGroupGrain>(GroupKey.Of(consumers)).DescribeConsumers()).Error
                != ErrorCode.GroupIdNotFound
        )
        {
            return new(
                ErrorCode.NonEmptyGroup,
                $"Group '{GroupId}' keeps track of the dead letters of '{consumers}'. Delete that group first."
            );
        }
        return await AdministerAsync("Deleted", group =>
        {
            SharePartitionId[] read = PartitionsOf(group.Topics);
            Save(group, SavedChange.Deleted, group.Heads.Select(each => (each.Partition, -1L)));
            group.Delete();
            return read;
        });
    }

    public async Task<GroupReply> Restore(Guid changeId)
    {
        if (await TryLearnWhetherQueueAsync() is { } failure)
        {
            return new(ErrorCode.CoordinatorLoadInProgress, failure);
        }
        if (logs.Of(GroupId).Loaded?.Saved.Read(GroupId, changeId) is not [_, ..] parts)
        {
            return new(ErrorCode.NotCoordinator, $"The change of queue '{GroupId}' has just been undone, or has moved. Try again.");
        }
        (TopicIdPartition Partition, long Start)[] starts =
        [
            .. parts
                .SelectMany(part => part.Offsets)
                .Select(each => (new TopicIdPartition(new(each.TopicId), each.Partition), each.Before)),
        ];
        return await AdministerAsync(
            "Restored the jobs of",
            group =>
            {
                Save(group, SavedChange.Reset, starts);
                group.Restore(
                    parts
                        .SelectMany(part => part.Pages)
                        .Select(page => new ShareRecord(new(new(page.TopicId), page.Partition), page.Page, page.Value))
                );
                Follow(group);
                return PartitionsOf(starts.Select(each => each.Partition.TopicId).Distinct());
            },
            creates: true
        );
    }

    public async Task<OpenedShare> Open(SharePartitionId partition, Guid writer, long? start)
    {
        if (start is not null && await TryLearnWhetherQueueAsync() is { } failure)
        {
            return new(ErrorCode.CoordinatorLoadInProgress, failure);
        }
        int count = Math.Max(partition.Partition + 1, (await partitions.FindTopicAsync(partition.Topic))?.PartitionCount ?? 0);
        ShareCompletions? completions = null;
        OpenedShare opened = await RunAsync(
            group =>
            {
                completions = group.Completions;
                bool isRecreated = group.Followed.GetValueOrDefault(partition.Topic, partition.TopicId) != partition.TopicId;
                Guid completed = ShareWriters.Complete(writer, group.WriterOf(IdOf(partition)), around.NewId());
                ShareSnapshot? state = group.Open(IdOf(partition), completed, isRecreated ? 0 : start, count);
                if (state is not null)
                {
                    Follow(group, partition.Topic, partition.TopicId);
                }
                return new OpenedShare(ErrorCode.None, null, state) { Writer = state is null ? null : completed };
            },
            (error, message) => new(error, message),
            creates: start is not null
        );
        // Only after the write are all completions of the previous leader applied.
        return opened.State is { } state
            ? opened with
            {
                State = state with { InTransactions = [.. completions!.List(IdOf(partition)).Keys] },
            }
            : opened;
    }

    public Task<GroupReply> Write(SharePartitionId partition, Guid writer, long version, ShareSnapshot changes) =>
        RunAsync(
            group => group.TryWrite(IdOf(partition), writer, version, changes) ? GroupReply.Done : Fenced,
            (error, message) => new(error, message)
        );

    public Task<GroupReply> AddCompletion(SharePartitionId partition, Guid writer, long offset, JobTransaction transaction) =>
        GuardAsync(
            async () =>
            {
                (string id, long producerId, short epoch) = transaction;
                OffsetsTerm term = await EnterAsync(creates: false);
                TransactionReply admitted = await TransactionInquiry.AdmitAsync(
                    GrainFactory,
                    new TransactionalWriter(id, producerId, epoch, Enters: true),
                    new(logs.Of(GroupId).Partition, term.Transactions, term.Doubts)
                );
                ShareException.ThrowIfFailed(admitted.Error, admitted.Message);
                if (!term.Shares.TryGetValue(GroupId, out ShareGroup? group) || !group.IsWriter(IdOf(partition), writer))
                {
                    return Fenced;
                }
                ErrorCode error = await term.AppendAsync(
                    [Encode(ShareRecords.Completion(IdOf(partition), offset))],
                    _ => group.Completions.Add(IdOf(partition), offset, producerId),
                    producerId,
                    epoch
                );
                return error == ErrorCode.None ? GroupReply.Done : new(error, $"The job could not be added to transaction '{id}'.");
            },
            (error, message) => new(error, message)
        );

    public Task<CompletionList> ListCompletions(SharePartitionId partition, Guid writer) =>
        ReadAsync(
            group =>
                group?.IsWriter(IdOf(partition), writer) == true
                    ? new CompletionList(ErrorCode.None, group.Completions.List(IdOf(partition)))
                    : new(Fenced.Error, null),
            (error, _) => new(error, null)
        );

    public Task<StartList> ListStarts() =>
        ReadAsync(
            group => new StartList(
                (group?.Heads ?? [])
                    .GroupBy(each => each.Partition.TopicId)
                    .ToDictionary(
                        topic => topic.Key,
                        topic => topic.ToDictionary(each => each.Partition.Partition, each => each.Head.Start)
                    )
            )
            {
                Followed = [.. group?.Followed.Keys ?? []],
                StoredIn = group?.Heads.ToDictionary(
                    each => (each.Partition.TopicId, each.Partition.Partition),
                    each => each.Head.StoredIn
                ),
            },
            (_, _) => new(null)
        );

    private static TopicIdPartition IdOf(SharePartitionId partition) => new(partition.TopicId, partition.Partition);

    // A queue must record a topic's name with its first progress there, so a cache that lacks a new queue cannot decide.
    private async Task<string?> TryLearnWhetherQueueAsync() =>
        !partitions.SettingsOf(GroupId).DelaysRetention
        && await attempts.TryAsync(() => around.Configs.SyncAsync(GroupId).WaitAsync(LoadWait, time)) is { } failure
            ? $"The settings of group '{GroupId}' cannot be read now: {failure} Try again."
            : null;

    // Queued before the records of the change itself. A mirror's resets only follow its source.
    private void Save(ShareGroup group, string action, IEnumerable<(TopicIdPartition Partition, long Start)> after)
    {
        Dictionary<TopicIdPartition, ShareHead> heads = group.Heads.ToDictionary();
        (TopicIdPartition Partition, long Start)[] changed =
        [
            .. after.DistinctBy(each => each.Partition).Where(each => heads.ContainsKey(each.Partition)),
        ];
        if (changed is [] || Origin.Current.Listener == "internal" || logs.Of(GroupId).Loaded is not { } term)
        {
            return;
        }
        ClockReading now = time.Read();
        CoordinatorRecord[] records = term.Saved.Add(
            new(Guid.NewGuid(), GroupId, action, now.NowMs, Origin.Current, IsQueue: true),
            from each in changed
            select new ReplacedOffset(each.Partition.TopicId.Value, each.Partition.Partition, heads[each.Partition].Start, each.Start),
            from each in changed
            from page in @group.Save(each.Partition, partitions.SettingsOf(GroupId), now)
            select new SavedPage(each.Partition.TopicId.Value, each.Partition.Partition, page.Page, page.Value!)
        );
        term.AppendAllAsync(records).Ignore();
    }

    // For a group that has become a queue since it opened its topics.
    private void Follow(ShareGroup group)
    {
        foreach (ImageTopic topic in group.Topics.Select(around.Topics.Current.Find).OfType<ImageTopic>())
        {
            Follow(group, topic.Name, topic.TopicId);
        }
    }

    private void Follow(ShareGroup group, string topic, TopicId topicId)
    {
        if (partitions.SettingsOf(GroupId).DelaysRetention)
        {
            group.Follow(topic, topicId);
        }
    }

    private SharePartitionId[] PartitionsOf(IEnumerable<TopicId> topics) =>
        [
            .. topics
                .Select(around.Topics.Current.Find)
                .OfType<ImageTopic>()
                .OrderBy(topic => topic.Name, StringComparer.Ordinal)
                .SelectMany(topic => new SharedTopic(topic.Name, topic.TopicId, topic.PartitionCount).Partitions),
        ];

    private Task<ShareProgress[]> AskLeadersAsync(SharePartitionId[] asked, bool reloads) =>
        Task.WhenAll(
            asked.Select(partition =>
                routes.ToLeaderAsync(
                    GroupId,
                    partition,
                    leader => leader.Describe(reloads),
                    (error, message) => new(partition, error) { Problem = message }
                )
            )
        );

    private Task<GroupReply> AdministerAsync(string action, Func<ShareGroup, SharePartitionId[]> change, bool creates = false)
    {
        return GuardAsync(
            async () =>
                await (await EnterAsync(creates: false)).Tickets.RunAsync(
                    GroupId,
                    () => ApplyAsync(action, change, creates),
                    reply => reply.Error,
                    Refuse
                ),
            Refuse
        );

        static GroupReply Refuse(ErrorCode error, string message) => new(error, message);
    }

    // A leader that misses the news is fenced at its next write.
    private async Task<GroupReply> ApplyAsync(string action, Func<ShareGroup, SharePartitionId[]> change, bool creates)
    {
        SharePartitionId[] changed = [];
        GroupReply reply = await ChangeAsync(
            group =>
                changed =
                    group.Members.StateAt(NowMs) == GroupState.Empty
                        ? change(group)
                        : throw new ShareException(ErrorCode.NonEmptyGroup, $"Group '{GroupId}' has members. Stop them first."),
            creates
        );
        if (reply.Error == ErrorCode.None)
        {
            around.Events?.Changed(action, SubjectKinds.Group, GroupId);
        }
        await AskLeadersAsync(changed, reloads: true);
        return reply;
    }

    private Task<GroupReply> ChangeAsync(Action<ShareGroup> change, bool creates = false) =>
        RunAsync(
            group =>
            {
                change(group);
                return GroupReply.Done;
            },
            (error, message) => new(error, message),
            creates
        );

    private Task<T> RunAsync<T>(Func<ShareGroup, T> action, Func<ErrorCode, string, T> refuse, bool creates = false) =>
        GuardAsync(
            async () =>
            {
                OffsetsTerm term = await EnterAsync(creates);
                if (creates)
                {
                    // A member joins, a partition gets its start, or the group is reset.
                    term.Tickets.Revoke(GroupId);
                }
                await term.RequireLeaseAsync();
                if (!term.Shares.TryGetValue(GroupId, out ShareGroup? group))
                {
                    return refuse(
                        creates ? ErrorCode.CoordinatorNotAvailable : ErrorCode.GroupIdNotFound,
                        $"There is no share group '{GroupId}'."
                    );
                }
                group.Create();
                T reply = action(group);
                return (await WriteAsync(term, group)).All(error => error == ErrorCode.None)
                    ? reply
                    : refuse(ErrorCode.NotCoordinator, "The outcome is not known: the group could not be written. Try again.");
            },
            refuse
        );

    // Nothing is appended, so only the lease shows that this is still the coordinator.
    private Task<T> ReadAsync<T>(Func<ShareGroup?, T> read, Func<ErrorCode, string, T> refuse) =>
        GuardAsync(
            async () =>
                await EnterAsync(creates: false) is { HoldsLease: true } term
                    ? read(term.Shares.GetValueOrDefault(GroupId))
                    : refuse(ErrorCode.NotCoordinator, "This silo may no longer coordinate the group. Try again."),
            refuse
        );

    private async Task<T> GuardAsync<T>(Func<Task<T>> call, Func<ErrorCode, string, T> refuse)
    {
        Stay.BeginCall();
        try
        {
            return await call();
        }
        catch (ShareException refusal)
        {
            return refuse(refusal.Error, refusal.Message);
        }
        catch (CoordinatorUnavailableException failure)
        {
            return refuse(failure.Error, failure.Message);
        }
        catch (TimeoutException)
        {
            return refuse(ErrorCode.CoordinatorLoadInProgress, "The coordinator is loading. Try again.");
        }
        finally
        {
            Stay.EndCall(holdsNothing: _newestWrite?.Term.Shares.ContainsKey(GroupId) != true);
        }
    }

    private async ValueTask<OffsetsTerm> EnterAsync(bool creates)
    {
        await around.Topics.Ready.WaitAsync(LoadWait, time);
        OffsetsTerm term = await logs.Of(GroupId).GetTermAsync().WaitAsync(LoadWait, time);
        if (creates && !term.Shares.ContainsKey(GroupId))
        {
            if (limits?.Groups.TryAdd(ClientLimits.Caller) is { } refusal)
            {
                throw new ShareException(ErrorCode.PolicyViolation, refusal);
            }
            GroupReply yielded = ShareIds.Check(GroupId) is { } problem
                ? new(ErrorCode.InvalidGroupId, problem)
                : await GrainFactory.GetGrain<ILedConsumerGroupGrain>(this.GetPrimaryKeyString()).YieldToShares();
            ShareException.ThrowIfFailed(yielded.Error, yielded.Message);
        }
        return term;
    }

    private CoordinatorRecord Encode(ShareRecord record) => new(ShareRecords.Key(GroupId, record), record.Value);

    private Task<ErrorCode[]> WriteAsync(OffsetsTerm term, ShareGroup group)
    {
        CoordinatorRecord[] records = [.. group.TakeRecords().Select(Encode)];
        if (records.Length > 0 || _newestWrite?.Term != term)
        {
            _newestWrite = (term, Task.WhenAll(CoordinatorLog.Split(records).Select(batch => term.AppendAsync(records[batch], _ => { }))));
        }
        if (!group.Exists)
        {
            term.Shares.TryRemove(GroupId, out _);
        }
        return term.HasEnded ? Task.FromResult<ErrorCode[]>([ErrorCode.NotCoordinator]) : _newestWrite!.Value.Done;
    }
}

using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;
using StreamCoord.Events;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Replicas;
using StreamCoord.Groups;
using StreamCoord.Groups.Classic;
using StreamCoord.Groups.Consumer;
using StreamCoord.Groups.Conversion;
using StreamCoord.Groups.Offsets;
using StreamCoord.Groups.Storage;
using StreamCoord.Groups.Streams;
using StreamCoord.Log.Producers;

namespace StreamCoord.Grains.Groups;

/// <summary>
/// One group in one coordinator term: its members, its pending requests and access to its durable state. Closes when the term ends, and
/// pending requests then fail with NOT_COORDINATOR.
/// </summary>
/// <remarks>
/// Owns the members; the term owns the stored state. Called only by the group's grain, one turn at a time, so fields need no lock. Methods
/// may interleave at awaits.
/// </remarks>
internal sealed partial class LiveGroup
{
    private const string UnknownOutcome = "The outcome is not known: the group state could not be written. Rediscover the coordinator.";

    // Pending JoinGroup and SyncGroup requests, by the token passed to the classic group.
    private readonly Dictionary<RequestToken, TaskCompletionSource<JoinGroupReply>> _joins = [];
    private readonly Dictionary<RequestToken, TaskCompletionSource<SyncGroupReply>> _syncs = [];
    private readonly StoredGroup _stored;
    private readonly StoredOffsets _offsets;
    private readonly OffsetsTerm _term;
    private readonly GroupServices _around;
    private readonly GroupOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Action _changed;
    private readonly GroupAudit? _audit;
    private readonly OffsetSaver? _saver;
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // The classic state machine. Has members only while _consumers and _streams are null.
    private ClassicGroup _classic;

    // The KIP-848 group or the streams group. At most one is set.
    private LiveConsumerGroup? _consumers;
    private LiveStreamsGroup? _streams;

    // The active state machine: that of _consumers or _streams if one is set, otherwise _classic.
    private IGroup _group;

    // Set while group deletion waits for _writesInFlight to reach zero.
    private TaskCompletionSource? _settled;

    // Appends not yet completed. An empty group stays registered with the term until this is zero.
    private int _writesInFlight;

    // The commits among those. The stored state does not show them yet, and a tombstone would be written after them.
    private readonly HashSet<KeyValuePair<TopicPartition, CommittedOffset?>[]> _committing = [];

    // The deletions of offsets among those.
    private int _deletionsInFlight;

    // Counts the calls of ReturnAsync. A topic that was found deleted before one of them may be back.
    private int _returns;

    // The last request token issued.
    private long _lastToken;

    // The monotonic time of the last commit, or of loading.
    private long _committedMs;

    /// <summary>Loads a group from its stored state.</summary>
    /// <param name="groupId">The group id.</param>
    /// <param name="term">The fully loaded term.</param>
    /// <param name="context">The shared services.</param>
    /// <param name="changed">Called when members or deadlines may have changed.</param>
    public LiveGroup(string groupId, OffsetsTerm term, LiveGroupContext context, Action changed)
    {
        (_term, _stored, _changed) = (term, term.Find(groupId), changed);
        (_options, _around, _time, _logger) = (context.Options, context.Around, context.Time, context.Logger);
        (_audit, _committedMs) = (_around.Events is { } events ? new GroupAudit(groupId, events, _around.Topics, _time) : null, NowMs);
        _saver = _audit is null ? null : new OffsetSaver(groupId, term, _around.Topics, _time);
        _offsets = new StoredOffsets(groupId, _stored, _options, _around.Histories, _around.Expiry);
        _classic = _stored.Metadata is { } metadata
            ? new ClassicGroup(groupId, _options, ToSteady(metadata), NowMs)
            : new ClassicGroup(groupId, _options, NowMs);
        lock (_stored.Gate)
        {
            _consumers = _stored.Consumers.Exists
                ? Host(new ConsumerGroup(groupId, _options, _stored.Consumers, _around.Configs.TimesOf(groupId), NowMs))
                : null;
            _streams = _stored.Streams is { } streams
                ? Host(
                    new StreamsGroup(
                        groupId,
                        _options.Streams,
                        streams,
                        _around.Topics.Current,
                        _around.Configs.StreamsSettingsOf(groupId),
                        NowMs
                    )
                )
                : null;
        }
        _group = _consumers?.Group ?? _streams?.Group ?? (IGroup)_classic;
        _ = CloseWithTermAsync();
        if (_stored.TakeOutdatedMembers() is [_, ..] outdated)
        {
            // If this is not stored, the term ends, and the next one does it again.
            _ = LeaveAsync(outdated);
        }
    }

    /// <summary>True when this instance no longer serves requests.</summary>
    public bool IsClosed => _closed.Task.IsCompleted || _term.HasEnded;

    public bool HoldsLease => !_term.HasEnded && _term.HoldsLease;

    /// <inheritdoc cref="OffsetsTerm.RequireLeaseAsync"/>
    public ValueTask RequireLeaseAsync() => _term.RequireLeaseAsync();

    /// <summary>When <see cref="Advance"/> is next due, on the <see cref="NowMs"/> clock.</summary>
    public long NextDeadlineMs => _group.NextDeadlineMs;

    /// <inheritdoc cref="OffsetsTerm.Tickets"/>
    public ChangeTickets Tickets => _term.Tickets;

    /// <inheritdoc cref="OffsetsTerm.Commits"/>
    public CommitOrder Commits => _term.Commits;

    public bool HasMembers => _group.HasMembers;

    public HandlerChannel Handlers => new(_stored, _offsets, _around, NowMs);

    /// <inheritdoc cref="ClassicGroup.Has"/>
    public bool Has(string memberId, string? instanceId) =>
        _consumers?.Group.Has(memberId, instanceId) ?? _streams?.Group.Has(memberId, instanceId) ?? _classic.Has(memberId, instanceId);

    /// <summary>Null for a group of another type.</summary>
    public StreamsGroup? Streams => _streams?.Group;

    /// <summary>The monotonic clock used for deadlines: <see cref="ClockReading.SteadyMs"/>.</summary>
    public long NowMs => Now.SteadyMs;

    private ClockReading Now => _time.Read();

    private bool Exists =>
        _group.HasMembers || _group.State is not (GroupState.Empty or GroupState.Dead) || _writesInFlight > 0 || !_stored.IsEmpty;

    private string OtherTypeMessage =>
        $"Group '{_group.GroupId}' is a {_group.Type.ToString().ToLowerInvariant()} group. To change its protocol, "
        + (_group.HasMembers ? "stop its members, and wait until their sessions have ended." : "delete it.");

    /// <summary>True if a share group has this id.</summary>
    public bool IsShareGroup => _term.Shares.ContainsKey(_group.GroupId) && !Exists;

    /// <summary>Gives the id to a new share group, unless this group uses it.</summary>
    public bool TryYield() => !Exists && _term.Shares.TryAdd(_group.GroupId, new(_group.GroupId));

    public Task<JoinGroupReply> JoinAsync(JoinGroupRequest request)
    {
        if (_streams is not null && !TryBecomeClassic())
        {
            return Task.FromResult(JoinGroupReply.Refused(ErrorCode.InconsistentGroupProtocol, OtherTypeMessage, request.MemberId));
        }
        if (_consumers is { } consumers && !TryBecomeClassic())
        {
            JoinGroupReply reply = _around.Visible.IsLoaded
                ? consumers.Group.Join(request, _around.NewId(), _around.Visible.Current, NowMs)
                : JoinGroupReply.Refused(ErrorCode.CoordinatorLoadInProgress, VisibleTopics.Loading, request.MemberId);
            return AnswerAsync(consumers, reply, (error, message) => JoinGroupReply.Refused(error, message, request.MemberId));
        }
        var token = new RequestToken(++_lastToken);
        var answer = new TaskCompletionSource<JoinGroupReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        _joins.Add(token, answer);
        _classic.Join(token, request, _around.NewId(), NowMs);
        Carry();
        return answer.Task;
    }

    public Task<SyncGroupReply> SyncAsync(SyncGroupRequest request)
    {
        if (_consumers is { } consumers)
        {
            return AnswerAsync(consumers, consumers.Group.Sync(request, _around.Topics.Current, NowMs), SyncGroupReply.Refused);
        }
        var token = new RequestToken(++_lastToken);
        var answer = new TaskCompletionSource<SyncGroupReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        _syncs.Add(token, answer);
        _classic.Sync(token, request, NowMs);
        Carry();
        return answer.Task;
    }

    public Task<GroupReply> HeartbeatAsync(HeartbeatRequest request)
    {
        if (_consumers is { } consumers)
        {
            GroupReply answer = _around.Visible.IsLoaded
                ? consumers.Group.Heartbeat(request, _around.Visible.Current, NowMs)
                : new(ErrorCode.CoordinatorLoadInProgress, VisibleTopics.Loading);
            return AnswerAsync(consumers, answer, (error, message) => new GroupReply(error, message));
        }
        GroupReply reply = _classic.Heartbeat(request, NowMs);
        Carry();
        return Task.FromResult(reply);
    }

    public Task<LeaveGroupReply> LeaveAsync(IReadOnlyList<LeavingMember> members)
    {
        if (_consumers is { } consumers)
        {
            return AnswerAsync(consumers, consumers.Group.Leave(members), (error, message) => new LeaveGroupReply(error, message, []));
        }
        LeaveGroupReply reply = _classic.Leave(members, NowMs);
        Carry();
        return Task.FromResult(reply);
    }

    public void Advance()
    {
        _group.Advance(NowMs);
        Carry();
        if (_consumers is { } consumers)
        {
            _ = CarryAsync(consumers);
        }
        if (_streams is { } streams)
        {
            _ = SettleAsync(streams.WriteChangesAsync());
        }
    }

    public GroupDescription Describe() =>
        Exists && _group == _classic
            ? _classic.Describe()
            : GroupDescription.Refused(ErrorCode.GroupIdNotFound, $"There is no classic group '{_group.GroupId}'.", _group.GroupId);

    public ConsumerGroupDescription DescribeConsumers() =>
        _consumers is { } consumers
            ? consumers.Group.Describe(_around.Topics.Current)
            : ConsumerGroupDescription.Refused(
                ErrorCode.GroupIdNotFound,
                $"There is no consumer group '{_group.GroupId}'.",
                _group.GroupId
            );

    /// <summary>Handles a KIP-848 heartbeat. The first such member upgrades a classic group.</summary>
    public Task<ConsumerHeartbeatReply> HeartbeatAsync(ConsumerHeartbeatRequest request)
    {
        if (!_around.Visible.IsLoaded)
        {
            return Task.FromResult(ConsumerHeartbeatReply.Refused(ErrorCode.CoordinatorLoadInProgress, VisibleTopics.Loading));
        }
        if (_consumers is null)
        {
            return UpgradeAsync(request);
        }
        return AnswerAsync(_consumers, Heartbeat(_consumers.Group, request), ConsumerHeartbeatReply.Refused);
    }

    public StreamsGroupDescription DescribeStreams() =>
        _streams?.Group.Describe(_around.Topics.Current)
        ?? StreamsGroupDescription.Refused(ErrorCode.GroupIdNotFound, $"There is no streams group '{_group.GroupId}'.");

    /// <summary>Handles a KIP-1071 heartbeat. The first such member replaces an empty classic group, and keeps its offsets.</summary>
    public async Task<StreamsHeartbeatReply> HeartbeatAsync(StreamsHeartbeatRequest request)
    {
        if (_streams is null && (_consumers is not null || _classic.HasMembers || _classic.State == GroupState.Dead))
        {
            return _group.State == GroupState.Dead
                ? StreamsHeartbeatReply.Refused(ErrorCode.CoordinatorNotAvailable, $"Group '{_group.GroupId}' is being deleted. Try again.")
                : StreamsHeartbeatReply.Refused(ErrorCode.GroupIdNotFound, OtherTypeMessage);
        }
        LiveStreamsGroup streams = _streams ?? Host(new StreamsGroup(_group.GroupId, _options.Streams));
        StreamsGroupSettings settings = _around.Configs.StreamsSettingsOf(_group.GroupId);
        StreamsHeartbeatReply reply = streams.Group.Heartbeat(request, _around.Topics.Current, settings, NowMs);
        bool isNew = _streams is null;
        if (isNew && reply.Error != ErrorCode.None)
        {
            return reply;
        }
        (_streams, _group, _classic) = (streams, streams.Group, isNew ? new ClassicGroup(_group.GroupId, _options, NowMs) : _classic);
        ErrorCode error = await SettleAsync(isNew ? streams.WriteCreationAsync() : streams.WriteChangesAsync());
        return error == ErrorCode.None ? reply : StreamsHeartbeatReply.Refused(error, UnknownOutcome);
    }

    /// <summary>Deletes a deleted topic's offsets. Of those without a topic id, it keeps the ones committed after the given time.</summary>
    public async Task<GroupReply> ForgetTopicAsync(string topic, long committedUntilMs) =>
        await ForgetDeletedTopicsAsync() is { Error: not ErrorCode.None } failed
            ? failed
            : await DeleteUnlessCommittingAsync(_offsets.OfTopic(topic, committedUntilMs));

    /// <summary>Hides and deletes the offsets of deleted topics. Checks the topics of the given partitions, or all.</summary>
    /// <exception cref="CoordinatorUnavailableException">It is unknown whether a topic was deleted.</exception>
    public async ValueTask<GroupReply> ForgetDeletedTopicsAsync(IReadOnlyList<TopicPartition>? partitions = null)
    {
        int returns = _returns;
        IReadOnlyList<(string, TopicId)> deleted = await _around.OffsetTopics.FindDeletedAsync(_stored.ListTopics(partitions));
        return deleted.Count == 0 ? GroupReply.Done
            : returns != _returns ? await ForgetDeletedTopicsAsync(partitions)
            : await DeleteUnlessCommittingAsync(_offsets.Hide(deleted));
    }

    /// <inheritdoc cref="ILedConsumerGroupGrain.ReturnOffsets"/>
    public async Task<OffsetsReply> ReturnAsync(CommitOffsetsRequest request, IReadOnlyDictionary<string, TopicId?> topicIds)
    {
        _returns++;
        (string Name, TopicId Id) topic = (request.Offsets[0].Partition.Topic, request.Offsets[0].TopicId!.Value);
        (PartitionOutcome[] outcomes, KeyValuePair<TopicPartition, CommittedOffset?>[] accepted) = _offsets.Accept(
            request,
            topicIds,
            Now.NowMs
        );
        if (_group.State == GroupState.Dead || _committing.Any(offsets => offsets.Any(offset => offset.Value?.TopicId == topic.Id)))
        {
            return OffsetsReply.Refused(ErrorCode.CoordinatorLoadInProgress, $"Group '{_group.GroupId}' is being changed. Try again.");
        }
        accepted = [.. accepted.Where(offset => _offsets.FindTopicId(offset.Key) != topic.Id)];
        GroupReply written = Outcome(await WriteCommitAsync(accepted, records => _term.AppendAsync(records, at =>
                {
                    _offsets.Apply(accepted, at);
                    _offsets.Show(topic);
                })));
        return new OffsetsReply(written.Error, written.Message, outcomes);
    }

    public async Task<OffsetsReply> CommitAsync(CommitOffsetsRequest request, IReadOnlyDictionary<string, TopicId?> topicIds)
    {
        GroupReply check =
            request is { KnowsMissingGroups: true, GenerationId: >= 0 } && !Exists
                ? new(ErrorCode.GroupIdNotFound, $"There is no group '{_group.GroupId}'.")
                : CheckCommit(request);
        if (check.Error != ErrorCode.None)
        {
            return OffsetsReply.Refused(check.Error, check.Message!);
        }
        if (_offsets.FindMovedLetters(request) is { } letters)
        {
            return OffsetsReply.Refused(
                ErrorCode.PolicyViolation,
                $"Topic '{letters}' holds the dead letters that were put back for group '{_group.GroupId}'. A reset would drop or repeat "
                    + "them, so leave that topic out. To pass a letter that keeps failing, run 'streamcoord groups skip'."
            );
        }
        (PartitionOutcome[] outcomes, KeyValuePair<TopicPartition, CommittedOffset?>[] accepted) = _offsets.Accept(
            request,
            topicIds,
            Now.NowMs
        );
        IReadOnlyList<OffsetToCommit>? before = request.GenerationId < 0 ? OffsetsOf([.. accepted.Select(offset => offset.Key)]) : null;
        if (before is null)
        {
            _saver?.EndRun();
        }
        else if (_audit is not null && !request.IsMirrored)
        {
            Offset[] after = Array.ConvertAll(accepted, offset => offset.Value!.Offset);
            _saver!.Save(SavedChange.Reset, before, after, mayBegin: request.IsReset || _audit.LooksLikeReset(before, after, NowMs));
        }
        GroupReply written = Outcome(
            await WriteCommitAsync(accepted, records => _term.AppendAsync(records, at => _offsets.Apply(accepted, at)))
        );
        _committedMs = NowMs;
        if (before is null)
        {
            _audit?.MemberCommitted();
        }
        else if (written.Error == ErrorCode.None)
        {
            _audit?.Committed(before, OffsetsOf([.. before.Select(offset => offset.Partition)]), request.IsReset, _committedMs);
        }
        return written.Error == ErrorCode.None
            ? new OffsetsReply(ErrorCode.None, null, outcomes)
            : OffsetsReply.Refused(written.Error, written.Message!);
    }

    /// <summary>Checks whether a member, or a producer outside the group, may commit transactional offsets now.</summary>
    public GroupReply CheckTransactionCommit(CommitOffsetsRequest request) =>
        request is { GenerationId: CommitOffsetsRequest.NoGeneration, MemberId: "", GroupInstanceId: null }
            ? GroupReply.Done
            : CheckCommit(request);

    // A classic group that never had members cannot tell whether it exists, since it does not hold the offsets.
    private GroupReply CheckCommit(CommitOffsetsRequest request) =>
        _group is { Type: GroupType.Classic, State: GroupState.Empty } && request.GenerationId >= 0 && Exists
            ? new(ErrorCode.UnknownMemberId, $"Group '{_group.GroupId}' has no member '{request.MemberId}'. Join the group first.")
            : _consumers?.Group.CheckCommit(request, _around.Topics.Current) ?? _group.CheckCommit(request, NowMs);

    /// <summary>The producers admitted to commit transactional offsets.</summary>
    public TransactionAdmission Transactions => _term.Transactions;

    /// <inheritdoc cref="OffsetsTerm.Doubts"/>
    public DoubtedTransactions Doubts => _term.Doubts;

    /// <summary>Commits offsets that take effect when the producer's transaction commits.</summary>
    public async Task<OffsetsReply> CommitAsync(
        CommitOffsetsRequest request,
        IReadOnlyDictionary<string, TopicId?> topicIds,
        long producerId,
        short producerEpoch
    )
    {
        if (IsClosed || _group.State == GroupState.Dead)
        {
            // The group was deleted during the call to the transaction coordinator. Its successor would not see this write.
            return OffsetsReply.Refused(ErrorCode.CoordinatorNotAvailable, $"Group '{_group.GroupId}' was deleted. Retry the request.");
        }
        (PartitionOutcome[] outcomes, KeyValuePair<TopicPartition, CommittedOffset?>[] accepted) = _offsets.Accept(
            request,
            topicIds,
            Now.NowMs
        );
        ErrorCode error = await WriteCommitAsync(accepted, records =>
            _term.AppendAsync(records, at => _offsets.ApplyPending(producerId, accepted, at), producerId, producerEpoch)
        );
        // Checked after the write: either a deletion finds these offsets and waits for their transaction, or this commit fails.
        outcomes = Array.ConvertAll(outcomes, each =>
            _around.OffsetTopics.IsKept(topicIds[each.Partition.Topic]) ? each with { Error = ErrorCode.UnknownTopicOrPartition } : each
        );
        _committedMs = NowMs;
        GroupReply written = error is ErrorCode.InvalidTxnState or ErrorCode.InvalidProducerEpoch or ErrorCode.TransactionCoordinatorFenced
            ? new GroupReply(error, "The transaction that the offsets belong to has ended.")
            : Outcome(error);
        return written.Error == ErrorCode.None
            ? new OffsetsReply(ErrorCode.None, null, outcomes)
            : OffsetsReply.Refused(written.Error, written.Message!);
    }

    /// <summary>
    /// Returns the committed offsets of the given partitions, or of all. With <paramref name="isStable"/>, a partition with pending
    /// transactional offsets returns a retriable error (KIP-447).
    /// </summary>
    public FetchOffsetsReply Fetch(IReadOnlyList<TopicPartition>? partitions, FetchingMember? member, bool isStable)
    {
        GroupReply check = _group.CheckFetch(member);
        if (check.Error != ErrorCode.None)
        {
            return new FetchOffsetsReply(check.Error, check.Message, []);
        }
        return _offsets.Fetch(partitions, isStable) with { SinceCommitMs = NowMs - _committedMs };
    }

    public async Task<OffsetsReply> DeleteOffsetsAsync(IReadOnlyList<TopicPartition> partitions)
    {
        GroupReply check = _group.CheckDeleteOffsets();
        if (check.Error != ErrorCode.None || !Exists)
        {
            return check.Error != ErrorCode.None
                ? OffsetsReply.Refused(check.Error, check.Message!)
                : OffsetsReply.Refused(ErrorCode.GroupIdNotFound, $"There is no group '{_group.GroupId}'.");
        }
        PartitionOutcome[] outcomes =
        [
            .. partitions.Select(partition => new PartitionOutcome(
                partition,
                _group.SubscribesTo(partition.Topic) ? ErrorCode.GroupSubscribedToTopic : ErrorCode.None
            )),
        ];
        IEnumerable<TopicPartition> allowed = outcomes
            .Where(outcome => outcome.Error == ErrorCode.None)
            .Select(outcome => outcome.Partition);
        IReadOnlyList<OffsetToCommit> before = OffsetsOf(partitions);
        IReadOnlyList<TopicPartition> committed = _offsets.FindCommitted(allowed);
        _saver?.Save(SavedChange.DeletedOffsets, OffsetsOf(committed), after: null);
        GroupReply written = await WriteDeletionsAsync(committed);
        if (written.Error == ErrorCode.None)
        {
            _audit?.Record(SavedChange.DeletedOffsets, before, OffsetsOf(partitions));
        }
        return written.Error == ErrorCode.None
            ? new OffsetsReply(ErrorCode.None, null, outcomes)
            : OffsetsReply.Refused(written.Error, written.Message!);
    }

    public async Task<GroupReply> DeleteAsync()
    {
        if (!Exists && _group.State == GroupState.Empty)
        {
            return new GroupReply(ErrorCode.GroupIdNotFound, $"There is no group '{_group.GroupId}'.");
        }
        GroupReply ended = _group.TryEnd();
        IReadOnlyList<OffsetToCommit> before = OffsetsOf(null);
        _saver?.Save(SavedChange.DeletedOffsets, ended.Error == ErrorCode.None ? before : [], after: null);
        GroupReply deleted = ended.Error == ErrorCode.None ? await ForgetAsync() : ended;
        if (deleted.Error == ErrorCode.None)
        {
            _audit?.Record(SavedChange.DeletedOffsets, before, []);
            _around.Events?.Changed("Deleted", SubjectKinds.Group, _group.GroupId);
        }
        return deleted;
    }

    /// <summary>Deletes expired offsets, and the group itself if it is then empty.</summary>
    public async Task MaintainAsync()
    {
        // An in-flight commit may renew an offset that looks expired. Check again in the next round.
        if (_writesInFlight > 0)
        {
            return;
        }
        IReadOnlyList<TopicPartition> expired = _offsets.FindExpired(_group, Now);
        await WriteDeletionsAsync(expired);
        if (expired.Count > 0)
        {
            LogExpired(_logger, expired.Count, _group.GroupId);
        }
        if (_writesInFlight == 0 && !IsClosed && _stored.HasType && _offsets.IsEmpty() && _group.TryEnd().Error == ErrorCode.None)
        {
            await ForgetAsync();
        }
    }

    /// <summary>Stops serving and fails pending requests with the given error.</summary>
    public void Close(ErrorCode error, string message)
    {
        _closed.TrySetResult();
        foreach (TaskCompletionSource<JoinGroupReply> join in _joins.Values)
        {
            join.TrySetResult(JoinGroupReply.Refused(error, message));
        }
        foreach (TaskCompletionSource<SyncGroupReply> sync in _syncs.Values)
        {
            sync.TrySetResult(SyncGroupReply.Refused(error, message));
        }
        _joins.Clear();
        _syncs.Clear();
    }

    private async Task CloseWithTermAsync()
    {
        // Waiting only for the term would keep every closed group in memory until the term ends.
        await Task.WhenAny(_term.Ended, _closed.Task);
        Close(ErrorCode.NotCoordinator, "This node no longer coordinates the group. Rediscover the coordinator.");
    }

    private void Carry()
    {
        RecordReasons();
        while (_classic.TakeOutputs() is { Count: > 0 } outputs)
        {
            foreach (GroupOutput output in outputs)
            {
                Carry(output);
            }
        }
        var listing = new GroupListing(_group.GroupId, _group.ProtocolType ?? "", _group.State, _group.Type);
        if (_stored.Listing != listing)
        {
            _stored.ListedAtMs = NowMs;
            _stored.Listing = listing;
        }
        if (_group.HasMembers)
        {
            _term.Register(_stored);
        }
        else
        {
            DropIfEmpty();
        }
        _changed();
    }

    private LiveConsumerGroup Host(ConsumerGroup group) => new(group, _stored, AppendAsync);

    private LiveStreamsGroup Host(StreamsGroup group) => new(group, _stored, AppendAsync);

    private IReadOnlyList<OffsetToCommit> OffsetsOf(IReadOnlyList<TopicPartition>? partitions) => _offsets.Save(partitions);

    private void RecordReasons()
    {
        foreach (string reason in _group.TakeReasons())
        {
            _around.Events?.Decided(SubjectKinds.Group, _group.GroupId, reason);
        }
    }

    private ConsumerHeartbeatReply Heartbeat(ConsumerGroup group, ConsumerHeartbeatRequest request) =>
        group.Heartbeat(
            request with
            {
                Subscriber = _around.Visible.Generalize(request.Subscriber),
            },
            _around.NewId(),
            _around.Visible.Current,
            _around.Configs.TimesOf(_group.GroupId),
            NowMs
        );

    private async Task<ConsumerHeartbeatReply> UpgradeAsync(ConsumerHeartbeatRequest request)
    {
        if (_streams is not null)
        {
            return ConsumerHeartbeatReply.Refused(ErrorCode.GroupIdNotFound, OtherTypeMessage);
        }
        if (request.Epoch != GroupEpoch.Joining || _classic.State == GroupState.Dead)
        {
            return ConsumerHeartbeatReply.Refused(ErrorCode.GroupIdNotFound, $"There is no consumer group '{_group.GroupId}'.");
        }
        if (GroupUpgrade.Plan(_classic, _options, _around.Topics.Current, out IReadOnlyList<ConsumerGroupChange> changes) is { } refusal)
        {
            return ConsumerHeartbeatReply.Refused(refusal.Error, refusal.Message!);
        }
        var state = new ConsumerGroupState();
        foreach (ConsumerGroupChange change in changes)
        {
            state.Apply(change);
        }
        LiveConsumerGroup consumers = Host(
            new ConsumerGroup(_group.GroupId, _options, state, _around.Configs.TimesOf(_group.GroupId), NowMs)
        );
        ConsumerHeartbeatReply reply = Heartbeat(consumers.Group, request);
        if (reply.Error != ErrorCode.None)
        {
            return reply;
        }
        _classic.EndForUpgrade();
        (_consumers, _group) = (consumers, consumers.Group);
        ErrorCode error = await SettleAsync(consumers.WriteUpgradeAsync(changes, () => _stored.Metadata = null));
        return error == ErrorCode.None ? reply : ConsumerHeartbeatReply.Refused(error, UnknownOutcome);
    }

    /// <summary>Returns a response once its changes and all earlier ones are durable.</summary>
    private async Task<T> AnswerAsync<T>(LiveConsumerGroup consumers, T reply, Func<ErrorCode, string, T> refuse)
    {
        ErrorCode error = await CarryAsync(consumers);
        return error == ErrorCode.None ? reply : refuse(error, UnknownOutcome);
    }

    /// <summary>Writes the consumer group's changes, and downgrades it if only classic members remain.</summary>
    private Task<ErrorCode> CarryAsync(LiveConsumerGroup consumers) =>
        SettleAsync(consumers.Group.IsClassicInDisguise ? DowngradeAsync(consumers) : consumers.WriteChangesAsync());

    private Task<ErrorCode> DowngradeAsync(LiveConsumerGroup consumers)
    {
        RecordReasons();
        GroupMetadata metadata = consumers.Group.ToClassic(_around.Topics.Current, Now.NowMs);
        var record = new CoordinatorRecord(GroupRecords.MetadataKey(_group.GroupId), GroupRecords.MetadataValue(metadata));
        (_classic, _consumers) = (new ClassicGroup(_group.GroupId, _options, ToSteady(metadata), NowMs), null);
        _group = _classic;
        return consumers.WriteDowngradeAsync(record, () => _stored.Metadata = metadata);
    }

    private async Task<ErrorCode> SettleAsync(Task<ErrorCode> writing)
    {
        Carry();
        ErrorCode error = await writing;
        if (error == ErrorCode.MessageTooLarge)
        {
            // Memory is ahead of the log, so close the group to force a reload.
            Close(
                ErrorCode.UnknownServerError,
                "The group could not be written: its members and subscriptions exceed the maximum batch size."
            );
            return ErrorCode.UnknownServerError;
        }
        return error;
    }

    /// <summary>Converts an empty consumer or streams group to a classic group. Returns false if it has members or is dead.</summary>
    private bool TryBecomeClassic()
    {
        if (_group.HasMembers || _group.State == GroupState.Dead)
        {
            return false;
        }
        // No need to wait: the classic group's writes are ordered after this one.
        _ = _consumers?.WriteDeletionAsync() ?? _streams!.WriteDeletionAsync();
        (_classic, _consumers, _streams) = (new ClassicGroup(_group.GroupId, _options, NowMs), null, null);
        _group = _classic;
        return true;
    }

    private void DropIfEmpty()
    {
        if (_group is { State: GroupState.Empty, HasMembers: false } && _writesInFlight == 0 && _stored.IsEmpty)
        {
            _term.Unregister(_stored);
        }
    }

    private void Carry(GroupOutput output)
    {
        switch (output)
        {
            case JoinAnswered answer when _joins.Remove(answer.Token, out TaskCompletionSource<JoinGroupReply>? join):
                join.SetResult(answer.Reply);
                break;
            case SyncAnswered answer when _syncs.Remove(answer.Token, out TaskCompletionSource<SyncGroupReply>? sync):
                sync.SetResult(answer.Reply);
                break;
            case MetadataToWrite write:
                _ = WriteMetadataAsync(write);
                break;
        }
    }

    private async Task WriteMetadataAsync(MetadataToWrite write)
    {
        GroupMetadata metadata = write.Metadata with { StateTimestampMs = Now.ToWallMs(write.Metadata.StateTimestampMs) };
        CoordinatorRecord record = new(GroupRecords.MetadataKey(_group.GroupId), GroupRecords.MetadataValue(metadata));
        ClassicGroup group = _classic;
        ErrorCode error = await AppendAsync([record], _ => _stored.Metadata = metadata);
        if (!IsClosed)
        {
            group.CompleteWrite(
                write.WriteId,
                error == ErrorCode.MessageTooLarge ? ErrorCode.UnknownServerError : error,
                error == ErrorCode.None ? null : "The group could not be written: its member metadata exceeds the maximum batch size.",
                NowMs
            );
            Carry();
        }
    }

    private async Task<ErrorCode> WriteCommitAsync(
        KeyValuePair<TopicPartition, CommittedOffset?>[] offsets,
        Func<CoordinatorRecord[], Task<ErrorCode>> append
    )
    {
        _committing.Add(offsets);
        try
        {
            return offsets.Length == 0 ? ErrorCode.None : await WriteAsync(() => append(_offsets.Records(offsets)));
        }
        finally
        {
            _committing.Remove(offsets);
        }
    }

    // A closed group writes nothing, because it does not know the commits of its successor.
    private Task<GroupReply> DeleteUnlessCommittingAsync(IReadOnlyList<TopicPartition> partitions) =>
        IsClosed || _group.State == GroupState.Dead
            ? Task.FromResult(Outcome(ErrorCode.NotCoordinator))
            : WriteDeletionsAsync([.. partitions.Except(_committing.SelectMany(offsets => offsets).Select(offset => offset.Key))]);

    private async Task<GroupReply> WriteDeletionsAsync(IReadOnlyList<TopicPartition> partitions)
    {
        KeyValuePair<TopicPartition, CommittedOffset?>[] deletions = [.. partitions.Select(Deletion)];
        _deletionsInFlight++;
        try
        {
            return await AppendTombstonesAsync(_offsets.Records(deletions), (batch, at) => _offsets.Apply(deletions[batch], at));
        }
        finally
        {
            _deletionsInFlight--;
        }
    }

    // Offsets accumulate over many commits, so their tombstones may need several batches. All are queued before any later commit.
    private async Task<GroupReply> AppendTombstonesAsync(CoordinatorRecord[] records, Action<Range, Offset> apply)
    {
        ErrorCode[] errors = await Task.WhenAll(
            CoordinatorLog.Split(records).Select(batch => AppendAsync(records[batch], at => apply(batch, at)))
        );
        return Outcome(errors.FirstOrDefault(error => error != ErrorCode.None, ErrorCode.None));
    }

    /// <summary>Writes tombstones for the dead group after all in-flight writes complete.</summary>
    private async Task<GroupReply> ForgetAsync()
    {
        if (_writesInFlight > 0)
        {
            _settled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            await _settled.Task;
        }
        CoordinatorRecord[] records =
        [
            .. _offsets.Records([.. _offsets.ListPartitions().Select(Deletion)]),
            new(GroupRecords.MetadataKey(_group.GroupId), null),
            .. LiveConsumerGroup.Records(_group.GroupId, _consumers?.Group.ToDeletions() ?? []),
            .. LiveStreamsGroup.Records(_group.GroupId, _stored.ToStreamsDeletions()),
        ];
        GroupReply written = await AppendTombstonesAsync(records, (batch, _) =>
        {
            if (batch.End.Value == records.Length)
            {
                _term.Unregister(_stored);
            }
        });
        Close(ErrorCode.CoordinatorNotAvailable, $"Group '{_group.GroupId}' was deleted.");
        return written;
    }

    private Task<ErrorCode> AppendAsync(IReadOnlyList<CoordinatorRecord> records, Action<Offset> apply) =>
        WriteAsync(() => _term.AppendAsync(records, apply));

    private async Task<ErrorCode> WriteAsync(Func<Task<ErrorCode>> write)
    {
        _writesInFlight++;
        _term.Register(_stored);
        try
        {
            return await write();
        }
        finally
        {
            if (--_writesInFlight == 0)
            {
                _settled?.TrySetResult();
                DropIfEmpty();
            }
        }
    }

    // Records use wall-clock time; a live group uses the monotonic clock.
    private GroupMetadata ToSteady(GroupMetadata written) =>
        written.StateTimestampMs < 0 ? written : written with { StateTimestampMs = Now.ToSteadyMs(written.StateTimestampMs) };

    private static GroupReply Outcome(ErrorCode error) =>
        error switch
        {
            ErrorCode.None => GroupReply.Done,
            ErrorCode.MessageTooLarge => new GroupReply(
                ErrorCode.InvalidCommitOffsetSize,
                "The offsets of one request do not fit into one batch. Send fewer at a time."
            ),
            _ => new GroupReply(
                ErrorCode.NotCoordinator,
                "The outcome is not known: the write to __consumer_offsets failed. "
                    + "Rediscover the coordinator and check the offsets before retrying."
            ),
        };

    private static KeyValuePair<TopicPartition, CommittedOffset?> Deletion(TopicPartition partition) =>
        KeyValuePair.Create(partition, (CommittedOffset?)null);

    [LoggerMessage(2603, LogLevel.Information, "{Count} committed offsets of group {GroupId} have expired.")]
    private static partial void LogExpired(ILogger logger, int count, string groupId);
}

/// <summary>The shared services that a live group uses.</summary>
internal sealed record LiveGroupContext(GroupOptions Options, GroupServices Around, TimeProvider Time, ILogger Logger);

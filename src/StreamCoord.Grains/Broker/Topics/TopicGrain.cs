using System.Data.Common;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Storage;
using StreamCoord.Memory;
using StreamCoord.Replication;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Topics;

/// <summary>
/// Owns a topic's leadership rows and znodes; users can also write its config znode. Reentrant, so that <see cref="Describe"/> always
/// responds immediately from memory. Changes run one at a time.
/// </summary>
/// <remarks>
/// No transaction spans the tree and the table, so each change is ordered to be resumable after a crash.
/// <para>Creation writes the znodes atomically, then the rows. The topic exists once the znodes do, and activation creates any missing
/// rows.</para>
/// <para>Deletion writes a request znode, keeps or purges the partitions, then atomically removes the znodes and the request. While the
/// request exists, the next change, a timer in the next activation or the controller resumes the deletion.</para>
/// <para>Silos list topics from memory, so a creation, a growth or a deletion is answered after they have read it.</para>
/// <para>A failed write deactivates the grain, because its state may then differ from the tree.</para>
/// </remarks>
[Reentrant, ReadyPlacement, GrainType("topic")]
internal sealed partial class TopicGrain(
    TopicStore store,
    TopicPlaces places,
    ReplicaMoves moves,
    PinnedPartitions pins,
    TopicRemoval removal,
    TopicReturn returns,
    BrokerSettingsInForce settings,
    InternalTopicConfigs internalTopics,
    ReplicaConfigs thisNode,
    RemoteReplicaConfigs otherNodes,
    NodeTopicImages images,
    IEnumerable<ITopicRule> rules,
    MetadataStart start,
    IdSource newId,
    ILogger<TopicGrain> logger,
    IEventLog? events = null,
    ClientLimits? limits = null,
    TopicImages? listed = null
) : Grain, ITopicGrain, ITopicKeeperGrain, IMirroredTopicGrain
{
    private const int ConfigureAttemptsMax = 10;

    private static readonly TimeSpan DeletionRetry = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan SettleRetry = TimeSpan.FromSeconds(1);

    /// <summary>The topic as stored in the tree, or null.</summary>
    private StoredTopic? _stored;

    /// <summary>The topic, or null when there is none or its creation or deletion is not finished.</summary>
    private TopicDescription? _topic;

    /// <summary>The zxid of the last config change sent to the partitions. They also read the config on activation.</summary>
    private Zxid _toldConfig;

    /// <summary>The zxid of the last invalid configuration that was logged.</summary>
    private Zxid _reportedConfig;

    /// <summary>Completes when all changes queued so far have finished.</summary>
    private Task _newestChange = Task.CompletedTask;

    /// <summary>True after a change has failed; the grain is then deactivating.</summary>
    private bool _hasFailed;

    /// <summary>The retry timer; set while the topic's leadership rows cannot be read or created.</summary>
    private IGrainTimer? _settling;

    /// <summary>The leadership change count that <see cref="_topic"/> reflects.</summary>
    private long _seenChanges;

    private string Name => this.GetPrimaryKeyString();

    private bool IsBeingDeleted => _stored is { IsBeingDeleted: true };

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        if (TopicName.IsInternal(Name))
        {
            _topic = internalTopics.Topics.Describe(Name);
            return;
        }
        if (TopicName.Check(Name) is not null)
        {
            return;
        }
        try
        {
            await start.Done;
        }
        catch (WrongVersionException refusal)
        {
            // This silo is about to stop, and the caller's retry reaches another.
            throw new SiloUnavailableException(refusal.Message);
        }
        if (places.LiveNodes.Count > 1)
        {
            // The activation before this one may have written through another silo.
            await store.SyncAsync();
        }
        _stored = await store.ReadAsync(Name);
        if (IsBeingDeleted)
        {
            this.RegisterGrainTimer(RetryDeletionAsync, new GrainTimerCreationOptions(TimeSpan.Zero, DeletionRetry) { Interleave = true });
        }
        else if (_stored is not null)
        {
            await AdoptConfigAsync();
            await TrySettleAsync();
        }
    }

    public Task<TopicReply> Describe()
    {
        if (_topic is not null)
        {
            // A second activation, as after a silo was wrongly declared dead, may have deleted the topic. Only a new one would notice.
            if (_stored is { } stored && _newestChange.IsCompleted && places.IsDeleted(stored, Name, hadRows: _seenChanges > 0))
            {
                DeactivateOnIdle();
            }
            return Task.FromResult(WithDefaults(TopicReply.Done(Refresh(_topic))));
        }
        // The write of an earlier activation, whose outcome was unknown, may have created the topic after this one read the tree.
        if (_stored is null && _newestChange.IsCompleted && listed?.FindId(Name) is not null)
        {
            DeactivateOnIdle();
        }
        // Otherwise an activation for an unknown topic is left to idle collection. Deactivating would forward in-flight requests from
        // one activation to the next, and a deleted and recreated topic would reject them.
        return Task.FromResult(
            TopicName.Check(Name) is { } problem ? TopicReply.Refused(ErrorCode.InvalidTopicException, problem) : Unknown()
        );
    }

    public Task<TopicReply> DescribeOrCreate()
    {
        if (_topic is not null || !settings.AutoCreate)
        {
            return Describe();
        }
        var defaults = new CreateTopicRequest(null, null, new Dictionary<string, string>(), ValidateOnly: false);
        return ChangeAsync(async () =>
        {
            TopicReply reply = _topic is null ? await CreateAsync(defaults) : TopicReply.Done(_topic);
            // Another activation was first. Its topic is what the caller wants.
            return WithDefaults(
                reply.Error != ErrorCode.TopicAlreadyExists ? reply
                : _topic is not null ? TopicReply.Done(_topic)
                : TopicReply.Refused(ErrorCode.LeaderNotAvailable, $"Topic '{Name}' is being created. Try again.")
            );
        });
    }

    public Task<TopicReply> Create(CreateTopicRequest request)
    {
        return ChangeAsync(async () =>
            _topic is null ? await CreateAsync(request)
            : await WasDeletedElsewhereAsync() ? GiveWay()
            : TopicReply.Refused(ErrorCode.TopicAlreadyExists, $"Topic '{Name}' exists already.")
        );
    }

    public Task<TopicReply> SetPartitionCount(
        int partitionCount,
        bool validateOnly,
        IReadOnlyList<IReadOnlyList<NodeId>>? assignments = null
    ) => ChangeMeantAsync(topic => GrowAsync(topic, partitionCount, validateOnly, assignments, isByMirror: false));

    public Task<TopicReply> MoveReplicas(int partition, IReadOnlyList<NodeId>? target, bool keepsFactor) =>
        MoveAsync(target is null ? "Cancelled a reassignment of" : "Reassigned a partition of", partition, async topic =>
        {
            TopicReply? refusal = await moves.MoveAsync(topic, partition, target, keepsFactor);
            await (refusal is null && target is not null ? pins.PinAsync(topic, partition, 1) : Task.CompletedTask);
            return refusal;
        });

    public Task<TopicReply> ElectPreferredLeader(int partition) =>
        MoveAsync("Elected a preferred leader of", partition, topic => moves.ElectPreferredAsync(topic, partition));

    public Task<TopicReply> AlterConfigs(IReadOnlyList<ConfigChange> changes, bool validateOnly)
    {
        return TopicName.IsInternal(Name)
            ? AlterInternalAsync(changes, validateOnly)
            : ChangeMeantAsync(topic => ConfigureAsync(topic, changes, validateOnly, isByMirror: false));
    }

    public Task<TopicReply> Ensure(int partitionCount, IReadOnlyList<ConfigChange> changes) =>
        ChangeAsync(async () =>
        {
            if (!TopicHandle.IsMeant(_topic?.TopicId ?? default))
            {
                return _topic is null ? Unknown() : Collides(Name);
            }
            if (_topic is null)
            {
                return TopicRules.TryChange(new Dictionary<string, string>(), changes, out Dictionary<string, string> configs)
                    ?? (
                        configs.GetValueOrDefault(TopicConfigs.Mirror) is null or ""
                            ? Unknown()
                            : await CreateAsync(new(partitionCount, null, configs, ValidateOnly: false), isByMirror: true)
                    );
            }
            TopicReply reply =
                changes.Count == 0 ? TopicReply.Done(_topic) : await ConfigureAsync(_topic, changes, validateOnly: false, isByMirror: true);
            return reply.Topic?.Partitions.Count < partitionCount
                ? await GrowAsync(reply.Topic, partitionCount, validateOnly: false, assignments: null, isByMirror: true)
                : reply;
        });

    public Task<TopicReply> Delete() =>
        ChangeMeantAsync(async topic =>
            _stored is null || TopicHandle.IsMeant(_stored.Czxid)
                ? await CheckRulesAsync(new TopicChange.Delete(topic)) ?? await DeleteAsync(topic)
                : Unknown()
        );

    public Task<TopicReply> FollowConfig(Zxid written)
    {
        return ChangeAsync(async () =>
        {
            await DiscoverAsync();
            if (_topic is not null && written > _toldConfig && await RereadAsync())
            {
                await NotifyPartitionsAsync();
            }
            return TopicReply.Done(_topic);
        });
    }

    public Task<TopicReply> FinishDeletion()
    {
        return ChangeAsync(async () =>
        {
            // The controller has seen the request, but this silo's tree may be behind.
            await thisNode.SyncAsync();
            _stored = await store.ReadAsync(Name);
            if (_stored is null)
            {
                _topic = null;
                await store.DropRequestAsync(Name);
            }
            else if (
                !IsBeingDeleted
                && await CheckRulesAsync(
                    new TopicChange.Delete(
                        Imagine(_stored.TopicId, [.. _stored.Assignments.Select(each => each.Replicas)], _stored.Configs)
                    )
                )
                    is { } refusal
            )
            {
                LogRefusedDeletion(logger, TopicPaths.Deletion(Name), refusal.Message!);
                await store.DropRequestAsync(Name);
            }
            return IsBeingDeleted ? await DeleteAsync(null) : TopicReply.Done(_topic);
        });
    }

    public Task<TopicReply> Undelete(string id, Dictionary<string, string> overrides) =>
        ChangeAsync(async () =>
        {
            if (await returns.TryAsync(id, Name, overrides) is { } refusal)
            {
                return refusal;
            }
            await DiscoverAsync();
            if (_topic is { } topic)
            {
                events?.TopicChanged("Undid the deletion of", null, topic);
                await Task.WhenAll(NotifyPartitionsAsync(), images.RefreshAsync(Name));
            }
            return TopicReply.Done(_topic);
        });

    /// <inheritdoc/>
    public Task<TopicReply> Publish(ControllerTerm term, int partition)
    {
        return ChangeExistingAsync(async topic =>
        {
            IReadOnlyList<LeadershipRow> rows = await places.ReadAsync(topic.TopicId);
            await new Publication(store).WriteAsync(Name, rows, term, partition);
            await ShowMovesAsync([.. rows.Select(row => row.Assignment)]);
            return TopicReply.Done(topic);
        });
    }

    private async Task<TopicReply> GrowAsync(
        TopicDescription topic,
        int partitionCount,
        bool validateOnly,
        IReadOnlyList<IReadOnlyList<NodeId>>? assignments,
        bool isByMirror
    )
    {
        if (
            (
                TopicRules.CheckAtRest(Refresh(topic))
                ?? TopicRules.CheckGrowth(topic.Partitions.Count, partitionCount)
                ?? CheckPlaces(topic, partitionCount, assignments)
                ?? await CheckRulesAsync(new TopicChange.Grow(topic, isByMirror))
            ) is
            { } refusal
        )
        {
            return refusal;
        }
        IReadOnlyList<Assignment> all = Extend(topic, partitionCount, assignments);
        if (validateOnly)
        {
            return TopicReply.Done(Imagine(topic.TopicId, [.. all.Select(assignment => assignment.Replicas)], topic.Configs));
        }
        if (CheckRoom(all.Skip(topic.Partitions.Count).Sum(each => each.Replicas.Count)) is { } full)
        {
            return full;
        }
        ZNodeReply grown = await store.GrowAsync(Name, _stored!, all);
        if (!grown.IsOk)
        {
            return TopicRules.TooLarge(Name, partitionCount);
        }
        if (assignments is not null)
        {
            await pins.PinAsync(topic.TopicId, topic.Partitions.Count, assignments.Count);
        }
        _stored = _stored! with { Assignments = all, Version = grown.Stat!.Value.Version };
        _topic = await SettleAsync();
        events?.TopicChanged("Added partitions to", topic, _topic);
        await images.RefreshAsync(Name);
        return TopicReply.Done(_topic);
    }

    // Replicas are spread evenly, so this silo stands for all.
    private TopicReply? CheckRoom(int replicaCount) =>
        limits?.Partitions.TryAdd(ClientLimits.Caller, Math.Max(1, replicaCount / Math.Max(1, places.RegisteredNodes.Count))) is { } refusal
            ? TopicReply.Refused(ErrorCode.PolicyViolation, refusal)
            : null;

    private async Task<TopicReply> ConfigureAsync(
        TopicDescription topic,
        IReadOnlyList<ConfigChange> changes,
        bool validateOnly,
        bool isByMirror
    )
    {
        for (int attempt = 1; ; attempt++)
        {
            // Another activation may have replaced the topic.
            if (_stored!.TopicId != topic.TopicId)
            {
                return Unknown();
            }
            if (TopicRules.TryChange(_stored.Configs, changes, out Dictionary<string, string> configs) is { } refusal)
            {
                return refusal;
            }
            if (ConfigVersion.Meant is { } meant && meant != _stored.Written.Zxid && !ConfigVersion.AreSame(_stored.Configs, configs))
            {
                return TopicReply.Refused(ErrorCode.InvalidUpdateVersion, $"The configuration of topic '{Name}' has changed. Try again.");
            }
            configs = Protection.Pin(configs, settings.Current.Complete(configs));
            TopicDescription present = Refresh(topic) with { Configs = _stored.Configs };
            if (
                await CheckRulesAsync(new TopicChange.Configure(present, configs, settings.Current.Complete(configs), isByMirror)) is
                { } refused
            )
            {
                return refused;
            }
            if (validateOnly)
            {
                return TopicReply.Done(topic with { Configs = configs }) with { ConfigZxid = _stored.Written.Zxid };
            }
            ZNodeReply written = await store.ConfigureAsync(Name, _stored, configs);
            if (written.IsOk)
            {
                var config = new WrittenConfig(configs, null, written.Results![0].Stat!.Value.Version, written.Zxid);
                _stored = _stored with { Configs = configs, Written = config };
                events?.TopicChanged("Configured", topic, topic with { Configs = configs });
                await NotifyPartitionsAsync();
                return TopicReply.Done(_topic);
            }
            // The znode was changed concurrently, so apply the changes to its new contents.
            if (attempt == ConfigureAttemptsMax || !await RereadAsync())
            {
                return TopicReply.Refused(
                    ErrorCode.RequestTimedOut,
                    $"The configuration of topic '{Name}' is being changed concurrently. Try again."
                );
            }
        }
    }

    // Tools read replica assignments from the topic znode. If this write conflicts with another, the next row change corrects the znode.
    private async Task ShowMovesAsync(IReadOnlyList<Assignment> assignments)
    {
        if (
            _stored is { } stored
            && assignments.Count == stored.PartitionCount
            && !assignments.Zip(stored.Assignments).All(pair => pair.First.IsSameAs(pair.Second))
        )
        {
            ZNodeReply shown = await store.AssignAsync(Name, stored, assignments);
            _stored = shown.IsOk ? stored with { Assignments = assignments, Version = shown.Stat!.Value.Version } : stored;
        }
    }

    private async Task<TopicReply> AlterInternalAsync(IReadOnlyList<ConfigChange> changes, bool validateOnly)
    {
        TopicDescription? before = internalTopics.Topics.Describe(Name);
        TopicReply reply = await internalTopics.AlterAsync(Name, changes, validateOnly);
        if (reply.Error == ErrorCode.None && !validateOnly)
        {
            events?.TopicChanged("Configured", before, reply.Topic);
        }
        return reply;
    }

    private async Task<TopicReply> MoveAsync(string action, int partition, Func<TopicId, Task<TopicReply?>> move)
    {
        if (_topic is not { } topic || !TopicHandle.IsMeant(topic.TopicId) || partition < 0 || partition >= topic.Partitions.Count)
        {
            return Unknown();
        }
        try
        {
            topic = Refresh(topic);
            if (await move(topic.TopicId) is { } refusal)
            {
                return refusal;
            }
            // A move does not wait for other changes, so the topic may have been deleted meanwhile.
            if (_topic?.TopicId != topic.TopicId)
            {
                return Unknown();
            }
            TopicDescription moved = Refresh(_topic);
            events?.PartitionChanged(action, partition, topic, moved);
            return TopicReply.Done(moved);
        }
        catch (DbException failure)
        {
            return TopicReply.Refused(ErrorCode.KafkaStorageError, $"The leadership table could not be read or written: {failure.Message}");
        }
        catch (Exception failure) when (failure is TreeRefusedException or CoordinationUnavailableException)
        {
            return TopicReply.Refused(
                ErrorCode.KafkaStorageError,
                $"The reassignment has started, but balancing may later change it: {failure.Message} Repeat the request."
            );
        }
    }

    private Task<TopicReply> ChangeExistingAsync(Func<TopicDescription, Task<TopicReply>> change) =>
        ChangeAsync(async () => _topic is null ? Unknown() : await change(_topic));

    private Task<TopicReply> ChangeMeantAsync(Func<TopicDescription, Task<TopicReply>> change) =>
        ChangeExistingAsync(async topic => TopicHandle.IsMeant(topic.TopicId) ? await change(topic) : Unknown());

    /// <summary>Runs a change after all earlier ones, first completing any unfinished deletion.</summary>
    private async Task<TopicReply> ChangeAsync(Func<Task<TopicReply>> change)
    {
        if (TopicRules.CheckName(Name) is { } refusal)
        {
            DeactivateOnIdle();
            return refusal;
        }
        Task before = _newestChange;
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _newestChange = done.Task;
        await before;
        try
        {
            if (_hasFailed)
            {
                // The in-memory state may be stale. Also, grains notified of the change would call back into this deactivating grain, which
                // accepts no calls while one of its changes is running.
                return TopicReply.Refused(ErrorCode.KafkaStorageError, $"The previous change to topic '{Name}' failed. Try again.");
            }
            await FinishDeletionAsync();
            return await change();
        }
        catch (Exception failure)
        {
            _hasFailed = true;
            DeactivateOnIdle();
            // A silo that stops cancels the waits for its tree. The caller learns of an outage, and is often the controller, which retries.
            if (failure.IsUnavailable() || failure is IOException or OperationCanceledException or ObjectDisposedException)
            {
                LogInterrupted(logger, Name, failure.Message);
                return TopicReply.Refused(
                    ErrorCode.KafkaStorageError,
                    $"The znode tree or the leadership table failed while changing topic '{Name}': "
                        + $"{failure.Message} Check the disk and the quorum or database, and retry."
                );
            }
            LogFailedChange(logger, failure, Name);
            return TopicReply.Refused(
                ErrorCode.UnknownServerError,
                $"A change to topic '{Name}' failed and may be partly applied. Check the silo log and retry."
            );
        }
        finally
        {
            done.SetResult();
        }
    }

    private async Task<TopicReply> CreateAsync(CreateTopicRequest request, bool isByMirror = false)
    {
        int partitionCount = request.Assignments?.Count ?? request.PartitionCount ?? settings.Partitions;
        short replicationFactor = request.ReplicationFactor ?? settings.ReplicationFactorAmong(places.RegisteredNodes.Count);
        if (
            (
                request.Assignments is { } byHand
                    ? TopicRules.CheckAssigned(byHand, places.LiveNodes, byHand is [var first, ..] ? first.Count : 0, request.Configs)
                    : TopicRules.CheckNew(partitionCount, replicationFactor, places.RegisteredNodes.Count, request.Configs)
            ) is
            { } refusal
        )
        {
            return refusal;
        }
        Dictionary<string, string> configs = TopicConfigs.Clean(request.Configs);
        configs = Protection.Pin(configs, settings.Current.Complete(configs));
        if (
            await CheckRulesAsync(new TopicChange.Configure(Topic: null, configs, settings.Current.Complete(configs), isByMirror)) is
            { } refused
        )
        {
            return refused;
        }
        var topicId = new TopicId(newId());
        IReadOnlyList<IReadOnlyList<NodeId>> assignment = request.Assignments
            ?? places.Assign(topicId, 0, partitionCount, replicationFactor);
        if (request.ValidateOnly)
        {
            return await store.FindNameAsync(Name) is { } taken
                ? Collides(taken)
                : TopicReply.Done(Imagine(new TopicId(Guid.Empty), assignment, configs));
        }
        // During a database outage, the znodes would be committed without the leadership rows that they need.
        if (await places.FindOutageAsync() is { } outage)
        {
            return TopicReply.Refused(
                ErrorCode.RequestTimedOut,
                $"Topic '{Name}' was not created, because the quorum or database is unavailable: {outage} Retry when it is available."
            );
        }
        if (CheckRoom(assignment.Sum(replicas => replicas.Count)) is { } full)
        {
            return full;
        }
        bool isChosen = request.ReplicationFactor is not null || request.Assignments is not null;
        ZNodeReply created = await store.CreateAsync(Name, topicId, assignment, configs, FactorOrigins.Record(topicId, isChosen));
        if (created.Error == ZNodeError.NodeExists)
        {
            await DiscoverAsync();
            return Collides(await store.FindNameAsync(Name) ?? Name);
        }
        if (!created.IsOk)
        {
            return TopicRules.TooLarge(Name, partitionCount);
        }
        if (request.Assignments is not null)
        {
            await pins.PinAsync(topicId, 0, partitionCount);
        }
        _stored = await store.ReadAsync(Name);
        _toldConfig = created.Zxid;
        events?.TopicChanged("Created", null, Imagine(topicId, assignment, configs));
        _topic = await SettleAsync();
        await images.RefreshAsync(Name);
        return TopicReply.Done(_topic);
    }

    // A second activation may have deleted the topic. That deletion is answered only after this silo's list has lost the topic.
    private async Task<bool> WasDeletedElsewhereAsync()
    {
        if (_stored is not { } stored || listed is null || listed.FindId(Name) == stored.TopicId)
        {
            return false;
        }
        await store.SyncAsync();
        return (await store.ReadAsync(Name))?.TopicId != stored.TopicId;
    }

    private TopicReply GiveWay()
    {
        _hasFailed = true;
        DeactivateOnIdle();
        return TopicReply.Refused(ErrorCode.KafkaStorageError, $"Topic '{Name}' has just been deleted on another node. Try again.");
    }

    // An earlier activation's creation can commit after this one has found no topic.
    private async Task DiscoverAsync()
    {
        if (_stored is null && _topic is null && TopicName.Check(Name) is null && await RereadAsync())
        {
            await TrySettleAsync();
        }
    }

    private async Task<TopicReply?> CheckRulesAsync(TopicChange change)
    {
        foreach (ITopicRule rule in rules)
        {
            if (await rule.CheckAsync(change) is { } refusal)
            {
                return refusal;
            }
        }
        return null;
    }

    private TopicReply Collides(string taken)
    {
        return taken == Name
            ? TopicReply.Refused(ErrorCode.TopicAlreadyExists, $"Topic '{Name}' exists already.")
            : TopicReply.Refused(
                ErrorCode.InvalidTopicException,
                $"'{Name}' collides with the topic '{taken}': '.' and '_' are equivalent in metric names. Choose another name."
            );
    }

    /// <summary>Creates the topic's missing leadership rows and returns its description.</summary>
    private async Task<TopicDescription> SettleAsync()
    {
        await places.SettleAsync(_stored!);
        return Show(_stored!);
    }

    // Describe the topic even if its rows cannot be created, so that clients can still use other topics.
    private async Task TrySettleAsync()
    {
        try
        {
            _topic = await SettleAsync();
        }
        catch (Exception failure) when (failure.IsUnavailable() || failure is DatabaseException)
        {
            LogUnsettled(logger, Name, failure.Message);
            _topic = Show(_stored!);
            _settling ??= this.RegisterGrainTimer(
                SettleLaterAsync,
                new GrainTimerCreationOptions(SettleRetry, SettleRetry) { Interleave = true }
            );
        }
    }

    private async Task SettleLaterAsync()
    {
        if (_stored is null || IsBeingDeleted || await places.FindOutageAsync() is null)
        {
            _settling?.Dispose();
            _settling = null;
            await ChangeExistingAsync(async _ => TopicReply.Done(_topic = await SettleAsync()));
        }
    }

    // Internal topics, which are not stored in the tree, do not inherit broker defaults.
    private TopicReply WithDefaults(TopicReply reply) =>
        reply.Topic is { } topic
            ? reply with
            {
                EffectiveConfigs = _stored is null ? topic.Configs : settings.Current.Complete(topic.Configs),
                CreatedZxid = _stored?.Czxid ?? Zxid.Zero,
            }
            : reply;

    private TopicDescription Refresh(TopicDescription topic)
    {
        if (
            places.ChangesOf(topic.TopicId) == _seenChanges
            && (_stored is not null || topic.Configs == internalTopics.Topics.Find(topic.TopicId)!.Configs)
        )
        {
            return topic;
        }
        _seenChanges = places.ChangesOf(topic.TopicId);
        return _topic = _stored is { } stored ? Show(stored) : internalTopics.Topics.Describe(Name)!;
    }

    private TopicDescription Show(StoredTopic stored)
    {
        _seenChanges = places.ChangesOf(stored.TopicId);
        return new TopicDescription(Name, stored.TopicId, places.Describe(stored), stored.ReplicationFactor, stored.Configs);
    }

    private TopicReply? CheckPlaces(TopicDescription topic, int partitionCount, IReadOnlyList<IReadOnlyList<NodeId>>? assignments)
    {
        int added = partitionCount - topic.Partitions.Count;
        return assignments is null ? TopicRules.CheckNodes(topic.ReplicationFactor, places.RegisteredNodes.Count)
            : assignments.Count != added
                ? TopicReply.Refused(
                    ErrorCode.InvalidReplicaAssignment,
                    $"The request adds {added} partitions but assigns replicas for {assignments.Count}."
                )
            : TopicRules.CheckAssignments(assignments, places.LiveNodes, topic.ReplicationFactor);
    }

    private IReadOnlyList<Assignment> Extend(TopicDescription topic, int partitionCount, IReadOnlyList<IReadOnlyList<NodeId>>? assignments)
    {
        int added = partitionCount - topic.Partitions.Count;
        return
        [
            .. _stored!.Assignments,
            .. (assignments ?? places.Assign(topic.TopicId, topic.Partitions.Count, added, topic.ReplicationFactor)).Select(Assignment.Of),
        ];
    }

    /// <summary>Builds the description for a validate-only request.</summary>
    private TopicDescription Imagine(
        TopicId topicId,
        IReadOnlyList<IReadOnlyList<NodeId>> assignment,
        IReadOnlyDictionary<string, string> configs
    )
    {
        PartitionAssignment[] assignments =
        [
            .. assignment.Select((assigned, i) => new PartitionAssignment(i, assigned[0], assigned, assigned)),
        ];
        return new TopicDescription(Name, topicId, assignments, (short)assignment[0].Count, configs);
    }

    /// <summary>
    /// Reloads the topic's znodes and applies their configuration. Returns false if the topic is deleted or being deleted.
    /// </summary>
    private async Task<bool> RereadAsync()
    {
        await thisNode.SyncAsync();
        StoredTopic? stored = await store.ReadAsync(Name);
        if (stored is null or { IsBeingDeleted: true })
        {
            return false;
        }
        _stored = stored;
        await AdoptConfigAsync();
        return true;
    }

    /// <summary>Applies the contents of the config znode. An invalid configuration is ignored entirely.</summary>
    private async Task AdoptConfigAsync()
    {
        WrittenConfig written = _stored!.Written;
        if (written.Configs is not { } configs)
        {
            if (written.Zxid > _reportedConfig || written.Zxid == Zxid.Zero)
            {
                _reportedConfig = written.Zxid;
                LogIllegalConfig(logger, TopicPaths.Config(Name), Name, written.Problem!);
            }
        }
        else if (!AreSame(configs, _stored.Configs) && (await store.AdoptAsync(Name, _stored)).IsOk)
        {
            // If the znode has changed again, the watch reports it.
            _stored = _stored with { Configs = configs };
        }
    }

    private static bool AreSame(IReadOnlyDictionary<string, string> left, IReadOnlyDictionary<string, string> right) =>
        left.Count == right.Count && left.All(pair => right.GetValueOrDefault(pair.Key) == pair.Value);

    private async Task NotifyPartitionsAsync()
    {
        StoredTopic stored = _stored!;
        TopicDescription topic = _topic! with { Configs = stored.Configs };
        _topic = topic;
        _toldConfig = stored.Written.Zxid;
        try
        {
            // These partition grains are on this silo, whichever silo leads. They open its unused replicas, so that jobs see the change.
            await Task.WhenAll(
                thisNode.RefreshAsync(Name),
                GrainFactory.ForEachPartitionAsync(Name, topic.Partitions.Count, partition => partition.Reconfigure()),
                otherNodes.RefreshAsync(Name)
            );
        }
        catch (Exception failure)
        {
            // The configuration is durable; a silo that missed it learns of it from the tree.
            LogFailedReconfiguration(logger, failure, Name);
        }
    }

    private async Task<TopicReply> DeleteAsync(TopicDescription? audited)
    {
        await store.BeginDeletionAsync(Name, _stored!);
        if (audited is not null)
        {
            events?.TopicChanged("Deleted", audited, null);
        }
        _stored = _stored! with { IsBeingDeleted = true };
        _topic = null;
        await FinishDeletionAsync(audited is null ? null : Origin.Current);
        return TopicReply.Done(null);
    }

    private async Task FinishDeletionAsync(Origin? by = null)
    {
        if (IsBeingDeleted)
        {
            await removal.FinishAsync(Name, _stored!, by);
            (_stored, _topic) = (null, null);
            await images.RefreshAsync(Name);
        }
    }

    private async Task RetryDeletionAsync()
    {
        await ChangeAsync(() => Task.FromResult(TopicReply.Done(null)));
        if (_stored is null)
        {
            DeactivateOnIdle();
        }
    }

    private TopicReply Unknown() => TopicReply.Refused(ErrorCode.UnknownTopicOrPartition, $"There is no topic '{Name}'.");

    [LoggerMessage(2201, LogLevel.Error, "A change to topic {Topic} failed and may be partly applied.")]
    private static partial void LogFailedChange(ILogger logger, Exception failure, string topic);

    [LoggerMessage(2206, LogLevel.Information, "A request for topic {Topic} was interrupted, and its caller can retry it: {Reason}")]
    private static partial void LogInterrupted(ILogger logger, string topic, string reason);

    [LoggerMessage(2204, LogLevel.Warning, "The leadership rows of topic {Topic} could not be checked; retrying: {Reason}")]
    private static partial void LogUnsettled(ILogger logger, string topic, string reason);

    [LoggerMessage(2205, LogLevel.Warning, "Rejected the request in the znode {Path}: {Problem}")]
    private static partial void LogRefusedDeletion(ILogger logger, string path, string problem);

    [LoggerMessage(2202, LogLevel.Warning, "Not every partition of topic {Topic} has applied the new configuration.")]
    private static partial void LogFailedReconfiguration(ILogger logger, Exception failure, string topic);

    [LoggerMessage(
        2203,
        LogLevel.Warning,
        "The configuration in the znode {Path} is ignored, and topic {Topic} keeps its current configuration: {Problem}"
    )]
    private static partial void LogIllegalConfig(ILogger logger, string path, string topic, string problem);
}

using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>
/// Owns a topic's leadership rows and znodes; users can also write its config znode. Reentrant, so that <see cref="Describe"/> always
/// responds immediately from memory. Each kind of change has its own part, which also validates it.
/// </summary>
/// <remarks>
/// <see cref="ChangeAsync"/> runs changes one at a time. Reassignments, elections and the configuration of an internal topic bypass it, so
/// they may run during another change.
/// <para>A mirror creates, configures and grows its topic through the same parts, so a new check applies to mirrors too. Checks of the
/// request alone are in <see cref="TopicRules"/>. A feature adds its own as an <see cref="ITopicRule"/>.</para>
/// <para>No transaction spans the tree and the table, so each change is ordered to be resumable after a crash.</para>
/// <para>Silos list topics from memory, so a creation, a growth or a deletion is answered after they have read it.</para>
/// <para>An exception in <see cref="ChangeAsync"/> deactivates the grain, because its state may then differ from the tree.</para>
/// </remarks>
[Reentrant, ReadyPlacement, GrainType("topic")]
internal sealed partial class TopicGrain(
    TopicViews views,
    TopicLoader loader,
    TopicCreation creation,
    TopicGrowth growth,
    TopicConfiguration configuration,
    TopicReassignment reassignment,
    TopicDeletion deletion,
    TopicUndeletion undeletion,
    ILogger<TopicGrain> logger
) : Grain, ITopicGrain, ITopicKeeperGrain, IMirroredTopicGrain
{
    private static readonly TimeSpan DeletionRetry = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan SettleRetry = TimeSpan.FromSeconds(1);

    /// <summary>Completes when all changes queued so far have finished.</summary>
    private Task _newestChange = Task.CompletedTask;

    /// <summary>True after a change has failed; the grain is then deactivating.</summary>
    private bool _hasFailed;

    /// <summary>The retry timer; set while the topic's leadership rows cannot be read or created.</summary>
    private IGrainTimer? _settling;

    private OwnedTopic Own => field ??= new OwnedTopic(this.GetPrimaryKeyString(), StartSettling);

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        if (TopicName.IsInternal(Own.Name))
        {
            Own.Topic = views.DescribeInternal(Own.Name);
            return;
        }
        if (TopicName.Check(Own.Name) is not null)
        {
            return;
        }
        await loader.ReadAsync(Own);
        if (Own.IsBeingDeleted)
        {
            this.RegisterGrainTimer(RetryDeletionAsync, new GrainTimerCreationOptions(TimeSpan.Zero, DeletionRetry) { Interleave = true });
        }
        else if (Own.Stored is not null)
        {
            await loader.AdoptConfigAsync(Own);
            await loader.TrySettleAsync(Own);
        }
    }

    public Task<TopicReply> Describe()
    {
        if (Own.Topic is not null)
        {
            // Only a new activation would notice the deletion.
            if (_newestChange.IsCompleted && views.SeemsDeleted(Own))
            {
                DeactivateOnIdle();
            }
            return Task.FromResult(views.WithDefaults(Own, TopicReply.Done(views.Refresh(Own, Own.Topic))));
        }
        if (_newestChange.IsCompleted && views.SeemsCreated(Own))
        {
            DeactivateOnIdle();
        }
        // Otherwise an activation for an unknown topic is left to idle collection. Deactivating would forward in-flight requests from
        // one activation to the next, and a deleted and recreated topic would reject them.
        return Task.FromResult(
            TopicName.Check(Own.Name) is { } problem ? TopicReply.Refused(ErrorCode.InvalidTopicException, problem) : Own.Unknown()
        );
    }

    public Task<TopicReply> DescribeOrCreate()
    {
        if (Own.Topic is not null || !creation.IsAutomatic)
        {
            return Describe();
        }
        var defaults = new CreateTopicRequest(null, null, new Dictionary<string, string>(), ValidateOnly: false);
        return ChangeAsync(async () =>
        {
            TopicReply reply = Own.Topic is null ? await creation.CreateAsync(Own, defaults) : TopicReply.Done(Own.Topic);
            // Another activation was first. Its topic is what the caller wants.
            return views.WithDefaults(
                Own,
                reply.Error != ErrorCode.TopicAlreadyExists ? reply
                    : Own.Topic is not null ? TopicReply.Done(Own.Topic)
                    : TopicReply.Refused(ErrorCode.LeaderNotAvailable, $"Topic '{Own.Name}' is being created. Try again.")
            );
        });
    }

    public Task<TopicReply> Create(CreateTopicRequest request)
    {
        return ChangeAsync(async () =>
            Own.Topic is null ? await creation.CreateAsync(Own, request)
            : await loader.WasDeletedElsewhereAsync(Own) ? GiveWay()
            : TopicReply.Refused(ErrorCode.TopicAlreadyExists, $"Topic '{Own.Name}' exists already.")
        );
    }

    public Task<TopicReply> SetPartitionCount(
        int partitionCount,
        bool validateOnly,
        IReadOnlyList<IReadOnlyList<NodeId>>? assignments = null
    ) => ChangeMeantAsync(topic => growth.GrowAsync(Own, topic, partitionCount, validateOnly, assignments, isByMirror: false));

    public Task<TopicReply> MoveReplicas(int partition, IReadOnlyList<NodeId>? target, bool keepsFactor) =>
        reassignment.MoveReplicasAsync(Own, partition, target, keepsFactor);

    public Task<TopicReply> ElectPreferredLeader(int partition) => reassignment.ElectPreferredLeaderAsync(Own, partition);

    public Task<TopicReply> AlterConfigs(IReadOnlyList<ConfigChange> changes, bool validateOnly)
    {
        return TopicName.IsInternal(Own.Name)
            ? configuration.AlterInternalAsync(Own, changes, validateOnly)
            : ChangeMeantAsync(topic => configuration.ConfigureAsync(Own, topic, changes, validateOnly, isByMirror: false));
    }

    public Task<TopicReply> Ensure(int partitionCount, IReadOnlyList<ConfigChange> changes) =>
        ChangeAsync(async () =>
        {
            if (!TopicHandle.IsMeant(Own.Topic?.TopicId ?? default))
            {
                return Own.Topic is null ? Own.Unknown() : Own.Collides(Own.Name);
            }
            if (Own.Topic is null)
            {
                return TopicRules.TryChange(new Dictionary<string, string>(), changes, out Dictionary<string, string> configs)
                    ?? (
                        configs.GetValueOrDefault(TopicConfigs.Mirror) is null or ""
                            ? Own.Unknown()
                            : await creation.CreateAsync(Own, new(partitionCount, null, configs, ValidateOnly: false), isByMirror: true)
                    );
            }
            TopicReply reply =
                changes.Count == 0
                    ? TopicReply.Done(Own.Topic)
                    : await configuration.ConfigureAsync(Own, Own.Topic, changes, validateOnly: false, isByMirror: true);
            return reply.Topic?.Partitions.Count < partitionCount
                ? await growth.GrowAsync(Own, reply.Topic, partitionCount, validateOnly: false, assignments: null, isByMirror: true)
                : reply;
        });

    public Task<TopicReply> FollowConfig(Zxid written) => ChangeAsync(() => configuration.FollowAsync(Own, written));

    public Task<TopicReply> Delete() => ChangeMeantAsync(topic => deletion.DeleteIfAllowedAsync(Own, topic));

    public Task<TopicReply> FinishDeletion() => ChangeAsync(() => deletion.FollowRequestAsync(Own));

    public Task<TopicReply> Undelete(string id, Dictionary<string, string> overrides) =>
        ChangeAsync(() => undeletion.UndeleteAsync(Own, id, overrides));

    public Task<TopicReply> Publish(ControllerTerm term, int partition) =>
        ChangeExistingAsync(topic => reassignment.PublishAsync(Own, topic, term, partition));

    private Task<TopicReply> ChangeExistingAsync(Func<TopicDescription, Task<TopicReply>> change) =>
        ChangeAsync(async () => Own.Topic is null ? Own.Unknown() : await change(Own.Topic));

    // The topic may have been deleted and created again since the caller learned its id. The change must not reach the new topic.
    private Task<TopicReply> ChangeMeantAsync(Func<TopicDescription, Task<TopicReply>> change) =>
        ChangeExistingAsync(async topic => TopicHandle.IsMeant(topic.TopicId) ? await change(topic) : Own.Unknown());

    /// <summary>Runs a change after all earlier ones, first completing any unfinished deletion.</summary>
    private async Task<TopicReply> ChangeAsync(Func<Task<TopicReply>> change)
    {
        if (TopicRules.CheckName(Own.Name) is { } refusal)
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
                return TopicReply.Refused(ErrorCode.KafkaStorageError, $"The previous change to topic '{Own.Name}' failed. Try again.");
            }
            await deletion.FinishDeletionAsync(Own);
            return await change();
        }
        catch (Exception failure)
        {
            _hasFailed = true;
            DeactivateOnIdle();
            // A silo that stops cancels the waits for its tree. The caller learns of an outage, and is often the controller, which retries.
            if (failure.IsUnavailable() || failure is IOException or OperationCanceledException or ObjectDisposedException)
            {
                LogInterrupted(logger, Own.Name, failure.Brief());
                return TopicReply.Refused(
                    ErrorCode.KafkaStorageError,
                    $"The znode tree or the leadership table failed while changing topic '{Own.Name}': "
                        + $"{failure.Brief()} Check the disk and the quorum or database, and retry."
                );
            }
            LogFailedChange(logger, failure, Own.Name);
            return TopicReply.Refused(
                ErrorCode.UnknownServerError,
                $"A change to topic '{Own.Name}' failed and may be partly applied. Check the silo log and retry."
            );
        }
        finally
        {
            done.SetResult();
        }
    }

    // Another activation has deleted the topic, so this one's state is stale. The caller's retry reaches a new activation.
    private TopicReply GiveWay()
    {
        _hasFailed = true;
        DeactivateOnIdle();
        return TopicReply.Refused(ErrorCode.KafkaStorageError, $"Topic '{Own.Name}' has just been deleted on another node. Try again.");
    }

    private void StartSettling() =>
        _settling ??= this.RegisterGrainTimer(
            SettleLaterAsync,
            new GrainTimerCreationOptions(SettleRetry, SettleRetry) { Interleave = true }
        );

    private async Task SettleLaterAsync()
    {
        if (Own.Stored is null || Own.IsBeingDeleted || await loader.FindOutageAsync() is null)
        {
            _settling?.Dispose();
            _settling = null;
            await ChangeExistingAsync(async _ => TopicReply.Done(Own.Topic = await loader.SettleAsync(Own)));
        }
    }

    private async Task RetryDeletionAsync()
    {
        await ChangeAsync(() => Task.FromResult(TopicReply.Done(null)));
        if (Own.Stored is null)
        {
            DeactivateOnIdle();
        }
    }

    [LoggerMessage(2201, LogLevel.Error, "A change to topic {Topic} failed and may be partly applied.")]
    private static partial void LogFailedChange(ILogger logger, Exception failure, string topic);

    [LoggerMessage(2206, LogLevel.Information, "A request for topic {Topic} was interrupted, and its caller can retry it: {Reason}")]
    private static partial void LogInterrupted(ILogger logger, string topic, string reason);
}

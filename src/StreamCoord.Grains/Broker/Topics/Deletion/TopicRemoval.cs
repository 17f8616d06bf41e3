using StreamCoord.Clocks;
using StreamCoord.Events;
using StreamCoord.Topics;
using StreamCoord.Undo;

namespace StreamCoord.Grains.Topics;

/// <summary>Carries out deletions. Every step can be repeated, also by two silos at once. Thread-safe.</summary>
/// <remarks>
/// Whether a topic is kept is decided once, and recorded before anything is removed. Otherwise an attempt after a crash could keep a topic
/// that has lost some of its logs.
/// </remarks>
internal sealed class TopicRemoval(
    TopicStore store,
    DeletedTopicStore deleted,
    DeletionSteps steps,
    TopicPlaces places,
    PinnedPartitions pins,
    FactorOrigins factors,
    IEnumerable<ITopicRule> rules,
    IGrainFactory grains,
    TimeProvider time,
    IUndoPeriod? period = null,
    PermanentDeletions? permanent = null,
    IEventLog? events = null
)
{
    /// <summary>Keeps or purges a topic whose deletion is requested, and frees its name. For the topic's grain.</summary>
    public async Task FinishAsync(string name, StoredTopic stored, Origin? by)
    {
        DeletedTopic decided = await DecideAsync(name, stored, by);
        string? obstacle = period is null || decided.KeepMs > 0 ? null : await period.FindObstacleAsync(stored.TopicId, stored.Configs);
        DeletedTopic topic = await deleted.EnsureAsync(decided, TopicStore.StillExists(name, stored));
        if (obstacle is not null && topic.KeepMs == 0)
        {
            permanent?.Add(name, obstacle);
            events?.Decided(SubjectKinds.Topic, name, $"The deleted topic was not kept, because {obstacle}.");
        }
        await (topic.State == DeletionState.Purging ? RemoveDataAsync(topic) : steps.HideAsync(topic));
        await store.DeleteAsync(name, stored);
        await (topic.State == DeletionState.Purging ? deleted.RemoveAsync(topic) : Task.CompletedTask);
    }

    /// <summary>Deletes a kept topic permanently. Returns false if its record has changed, as by an undo.</summary>
    public async Task<bool> TryPurgeAsync(DeletedTopic topic)
    {
        if (
            (topic.IsKept ? await deleted.TryReplaceAsync(topic with { State = DeletionState.Purging }) : topic)
            is not { State: DeletionState.Purging } purging
        )
        {
            return false;
        }
        // The record must outlast the topic's znodes, or the deletion would be decided again.
        await EnsureNameFreedAsync(purging);
        await RemoveDataAsync(purging);
        await deleted.RemoveAsync(purging);
        return true;
    }

    /// <summary>Lets the topic's grain finish an interrupted deletion.</summary>
    public async Task EnsureNameFreedAsync(DeletedTopic topic)
    {
        if (await store.ReadAsync(topic.Name) is { } stored && DeletedTopic.IdOf(stored.Czxid) == topic.Id)
        {
            TopicReply reply = await grains.GetGrain<ITopicKeeperGrain>(topic.Name).FinishDeletion();
            OperationRefusedException.ThrowIfFailed(reply.Error, reply.Message);
        }
    }

    private async Task<DeletedTopic> DecideAsync(string name, StoredTopic stored, Origin? by)
    {
        long keepMs = period is null ? 0 : await period.FindMsAsync(stored.TopicId, stored.Configs);
        return new DeletedTopic
        {
            Id = DeletedTopic.IdOf(stored.Czxid),
            Name = name,
            Uuid = stored.TopicId.Value,
            PartitionCount = stored.PartitionCount,
            Configs = new(stored.Configs),
            State = keepMs > 0 ? DeletionState.Kept : DeletionState.Purging,
            DeletedMs = time.Read().NowMs,
            KeepMs = keepMs,
            By = by,
            RequestZxid = (await store.FindRequestAsync(name)).Value,
        };
    }

    private async Task RemoveDataAsync(DeletedTopic topic)
    {
        await grains.ForEachPartitionAsync(topic.Name, topic.PartitionCount, partition => partition.Remove(topic.TopicId));
        foreach (ITopicRule rule in rules)
        {
            await rule.DeleteAsync(topic.TopicId);
        }
        await places.DeleteAsync(topic.TopicId);
        await pins.ReleaseAsync(topic.TopicId);
        await factors.ForgetAsync(topic.TopicId);
    }
}

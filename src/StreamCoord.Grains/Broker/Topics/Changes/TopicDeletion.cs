using Microsoft.Extensions.Logging;
using StreamCoord.Events;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>
/// Deletes a topic. It writes a request znode, keeps or purges the partitions, then atomically removes the znodes and the request. While
/// the request exists, the next change, a timer in the next activation or the controller resumes the deletion.
/// </summary>
internal sealed partial class TopicDeletion(
    TopicStore store,
    TopicRemoval removal,
    TopicChecks checks,
    ReplicaConfigs thisNode,
    NodeTopicImages images,
    ILogger<TopicGrain> logger,
    IEventLog? events = null
)
{
    /// <summary>Deletes the topic for a client, unless a rule refuses that.</summary>
    public async Task<TopicReply> DeleteIfAllowedAsync(OwnedTopic own, TopicDescription topic) =>
        own.Stored is null || TopicHandle.IsMeant(own.Stored.Czxid)
            ? await checks.CheckRulesAsync(new TopicChange.Delete(topic)) ?? await DeleteAsync(own, topic)
            : own.Unknown();

    /// <summary>Carries out or refuses a request znode that the controller has seen.</summary>
    public async Task<TopicReply> FollowRequestAsync(OwnedTopic own)
    {
        // The controller has seen the request, but this silo's tree may be behind.
        await thisNode.SyncAsync();
        own.Stored = await store.ReadAsync(own.Name);
        if (own.Stored is null)
        {
            own.Topic = null;
            await store.DropRequestAsync(own.Name);
        }
        else if (
            !own.IsBeingDeleted
            && await checks.CheckRulesAsync(
                new TopicChange.Delete(
                    own.Imagine(own.Stored.TopicId, [.. own.Stored.Assignments.Select(each => each.Replicas)], own.Stored.Configs)
                )
            )
                is { } refusal
        )
        {
            LogRefusedDeletion(logger, TopicPaths.Deletion(own.Name), refusal.Message!);
            await store.DropRequestAsync(own.Name);
        }
        return own.IsBeingDeleted ? await DeleteAsync(own, null) : TopicReply.Done(own.Topic);
    }

    public async Task FinishDeletionAsync(OwnedTopic own, Origin? by = null)
    {
        if (own.IsBeingDeleted)
        {
            await removal.FinishAsync(own.Name, own.Stored!, by);
            (own.Stored, own.Topic) = (null, null);
            await images.RefreshAsync(own.Name);
        }
    }

    private async Task<TopicReply> DeleteAsync(OwnedTopic own, TopicDescription? audited)
    {
        await store.BeginDeletionAsync(own.Name, own.Stored!);
        if (audited is not null)
        {
            events?.TopicChanged("Deleted", audited, null);
        }
        own.Stored = own.Stored! with { IsBeingDeleted = true };
        own.Topic = null;
        await FinishDeletionAsync(own, audited is null ? null : Origin.Current);
        return TopicReply.Done(null);
    }

    [LoggerMessage(2205, LogLevel.Warning, "Rejected the request in the znode {Path}: {Problem}")]
    private static partial void LogRefusedDeletion(ILogger logger, string path, string problem);
}

using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Topics;
using StreamCoord.Groups;
using StreamCoord.Groups.Offsets;

namespace StreamCoord.Grains.Groups;

/// <summary>
/// Decides which topic an offset belongs to, although a name can be deleted and used again (ADR 0052). One per silo; thread-safe.
/// </summary>
/// <remarks>
/// This silo's image of the topics can lag. But a deletion hides the topic, or removes its rows, on every running silo before it frees the
/// name, so a visible id that still has a row is current. Every other case is read from the tree after a sync, and throws
/// <see cref="CoordinatorUnavailableException"/> if that fails.
/// </remarks>
internal sealed class OffsetTopics(
    TopicImages images,
    TopicStore store,
    DeletedTopicCache deletions,
    LeadershipCache rows,
    TimeProvider time
)
{
    private static readonly TimeSpan SyncLimit = TimeSpan.FromSeconds(5);

    /// <summary>True if the topic is known to exist. Reads only memory.</summary>
    public bool IsCurrent((string Name, TopicId Id) topic) =>
        rows.FindNamed(topic.Id, new(topic.Name, 0)) is not null && (images.FindId(topic.Name) == topic.Id || !images.Ready.IsCompleted);

    /// <summary>True if the topic is deleted and can return, so that its offsets may be saved already. Reads only memory.</summary>
    public bool IsKept(TopicId? topicId) => topicId is { } id && rows.Bindings.IsHidden(id);

    /// <summary>Returns the <see cref="CommittedOffset.TopicId"/> for each name in a commit.</summary>
    public async ValueTask<IReadOnlyDictionary<string, TopicId?>> IdentifyAsync(CommitOffsetsRequest request)
    {
        Dictionary<string, TopicId?> found = [];
        Task? syncing = null;
        foreach (OffsetToCommit offset in request.Offsets)
        {
            string name = offset.Partition.Topic;
            if (found.TryGetValue(name, out TopicId? known) && known == (offset.TopicId ?? known))
            {
                continue;
            }
            TopicId? topicId =
                images.FindId(name) is { } cached && cached == (offset.TopicId ?? cached) && IsCurrent((name, cached))
                    ? cached
                    : await ReadAsync(name, syncing ??= store.SyncAsync());
            // An operator may prepare the offsets of a topic that is yet to be created. A consumer's are from one that was deleted.
            found[name] = request.IsReset && topicId == CommittedOffset.NoTopic ? null : topicId;
        }
        return found;
    }

    /// <summary>Selects the topics that were deleted, whether or not another one has their name.</summary>
    public async ValueTask<IReadOnlyList<(string Name, TopicId Id)>> FindDeletedAsync(IEnumerable<(string Name, TopicId Id)> topics)
    {
        List<(string, TopicId)> deleted = [];
        Task? syncing = null;
        foreach ((string name, TopicId topicId) in topics.Where(topic => !IsCurrent(topic)))
        {
            if (await ReadAsync(name, syncing ??= store.SyncAsync()) is { } current && current != topicId)
            {
                deleted.Add((name, topicId));
            }
        }
        return deleted;
    }

    // Returns null if the tree does not tell. A topic with a corrupt znode must keep its offsets.
    private async Task<TopicId?> ReadAsync(string name, Task syncing)
    {
        try
        {
            await Task.WhenAll(syncing, deletions.Loaded).WaitAsync(SyncLimit, time);
            // A topic has its offsets until they are saved and its name is free, and gets them back just before it returns.
            return TopicRules.CheckName(name) is not null ? null
                : await store.ReadAsync(name) is { } topic ? topic.TopicId
                : deletions.FindReturning(name) ?? CommittedOffset.NoTopic;
        }
        catch (TopicZNodeException)
        {
            return null;
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            throw new CoordinatorUnavailableException(
                ErrorCode.CoordinatorLoadInProgress,
                $"The coordinator cannot look up topic '{name}': {failure.Brief()} Try again."
            );
        }
    }
}

using StreamCoord.Clocks;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Topics;
using StreamCoord.Log.Tiering;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tiering;

/// <summary>Turns the deletion of a topic into deletions of its objects. Its mere absence deletes nothing. Thread-safe.</summary>
internal sealed class DeletedTopics(TierTree tree, ServiceTree topicTree, DeletedTopicStore kept, TierServices services)
{
    /// <summary>Records the decision. It does not need the tier, so a topic can be deleted while that is down.</summary>
    public Task RecordAsync(TopicId topicId) =>
        tree.WriteBelowAsync(
            TierTree.DeletedTopics,
            [new CreateOperation($"{TierTree.DeletedTopics}/{topicId}", null, AclEntry.ReadOnly, MayExist: true)],
            // No silo has used the tier yet.
            ZNodeError.NoNode
        );

    /// <summary>Replaces the manifests of the deleted topics with decisions about their folders.</summary>
    public async Task ApplyAsync()
    {
        foreach (string name in await tree.ListAsync(TierTree.DeletedTopics))
        {
            string path = $"{TierTree.DeletedTopics}/{name}";
            // A leader that has not heard of the deletion may still write a manifest, so the decision stays for one more round.
            bool isLast =
                await tree.FindAsync(path) is { Stat: { } stat }
                && services.Time.Read().AgeMs(stat.CtimeMs) >= services.Tier.Options.DeleteDelayMs;
            await DeleteAsync((await services.Catalog.ListAsync()).Where(each => $"{each.TopicId}" == name), isByCommand: false);
            await (isLast ? tree.RequestAsync(new DeleteOperation(path), ZNodeError.NoNode) : Task.CompletedTask);
        }
    }

    public async Task DeleteAsync(IEnumerable<TierPartition> partitions, bool isByCommand)
    {
        foreach (TierPartition partition in partitions)
        {
            string folder = partition.FolderIn(await services.Catalog.FindOwnerAsync());
            await services.Catalog.DeleteAsync(
                partition,
                new()
                {
                    SinceMs = services.Time.Read().NowMs,
                    Folder = folder,
                    IsByCommand = isByCommand,
                }
            );
        }
    }

    /// <summary>Returns the partitions that have a manifest, but whose topic an older silo deleted without a record.</summary>
    public async Task<List<TierPartition>> ListOwnerlessAsync()
    {
        await tree.SyncAsync();
        // The cache of names may lag, so it only says when to read the topics themselves.
        List<TierPartition> unknown =
        [
            .. (await services.Catalog.ListAsync()).Where(each => services.Names.FindName(each.TopicId) is null),
        ];
        foreach (string name in unknown.Count == 0 ? [] : await topicTree.ListAsync(TopicPaths.Topics))
        {
            TopicId? present = (await services.Topics.ReadAsync(name))?.TopicId;
            unknown.RemoveAll(each => each.TopicId == present);
        }
        // After the topics: one that is deleted or returns meanwhile has a record here.
        foreach (string id in unknown.Count == 0 ? [] : await kept.ListAsync())
        {
            TopicId? recorded = (await kept.FindAsync(id))?.TopicId;
            unknown.RemoveAll(each => each.TopicId == recorded);
        }
        IReadOnlyList<string> deleted = await tree.ListAsync(TierTree.DeletedTopics);
        return [.. unknown.Where(each => !deleted.Contains($"{each.TopicId}")).Intersect(await services.Catalog.ListAsync())];
    }
}

using System.Text.Json;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;
using StreamCoord.Groups;
using StreamCoord.Transactions;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Groups;

/// <summary>Saves the groups' offsets in a deleted topic, and restores them when it returns. Thread-safe.</summary>
internal sealed class KeptOffsets(
    DeletedTopicStore store,
    DeletedTopicCache cache,
    CoordinatorCoverage coverage,
    CoordinatorLocator coordinators,
    IClusterNodes nodes,
    IGrainFactory grains,
    ZNodeOptions options
) : INamedTopicState
{
    private const string Kind = "offsets";
    private const string UnstableKind = "unstable";

    /// <summary>That many offsets fit into a batch, even with the longest metadata.</summary>
    private const int CommitOffsetsMax = 200;

    /// <summary>A transaction usually ends at once, but that of a crashed producer must not hold the name. It is then aborted.</summary>
    private static readonly TimeSpan TransactionPatience = TimeSpan.FromSeconds(5);

    public async Task SaveAsync(DeletedTopic topic)
    {
        NodeOffsets[] replies = await ListAsync(topic);
        if (FindUnstable(replies) is { } group)
        {
            if (cache.AgeOf(topic) < TransactionPatience || await AbortAsync([.. replies.SelectMany(reply => reply.Producers ?? [])]))
            {
                throw new IOException($"Group '{group}' has offsets in an open transaction.");
            }
            // It has just ended, or it stays open because it could not be aborted.
            replies = await ListAsync(topic);
            await (FindUnstable(replies) is null ? Task.CompletedTask : store.AttachAsync(topic, UnstableKind, []));
        }
        await AttachAsync(topic, [.. replies.SelectMany(reply => reply.Offsets)]);
    }

    public async Task RestoreAsync(DeletedTopic topic)
    {
        foreach (IGrouping<string, SavedOffset> group in await ReadAsync(topic))
        {
            IEnumerable<OffsetToCommit> all = group.Select(saved => new OffsetToCommit(
                new(topic.NewName!, saved.Partition),
                new(saved.Offset),
                new(saved.LeaderEpoch),
                saved.Metadata
            )
            {
                TopicId = topic.TopicId,
                StoredIn = saved.StoredIn is { } epoch ? new LeaderEpoch(epoch) : null,
                Reading = saved.Reading?.ToReading(),
            });
            foreach (OffsetToCommit[] offsets in all.Chunk(CommitOffsetsMax))
            {
                await RestoreAsync(group.Key, offsets);
            }
        }
    }

    /// <summary>Returns the saved offsets by group. If a repeated deletion has saved one twice, the later counts.</summary>
    public async Task<ILookup<string, SavedOffset>> ReadAsync(DeletedTopic topic)
    {
        Dictionary<(string, int), SavedOffset> latest = [];
        await foreach (ReadOnlyMemory<byte> json in store.ReadAttachedAsync(topic, Kind))
        {
            foreach (SavedOffset saved in JsonSerializer.Deserialize(json.Span, SavedOffsetJson.Default.SavedOffsetArray)!)
            {
                latest[(saved.Group, saved.Partition)] = saved;
            }
        }
        return latest.Values.ToLookup(saved => saved.Group);
    }

    /// <summary>True if a transaction with later offsets was still open when the offsets were saved.</summary>
    public ValueTask<bool> MayBeBehindAsync(DeletedTopic topic) => store.ReadAttachedAsync(topic, UnstableKind).AnyAsync();

    private static string? FindUnstable(NodeOffsets[] replies) => replies.SelectMany(reply => reply.Unstable ?? []).FirstOrDefault();

    private async Task<NodeOffsets[]> ListAsync(DeletedTopic topic)
    {
        NodeId[] asked = [.. nodes.Alive.Select(replica => replica.Node).Append(nodes.Self).Distinct()];
        NodeOffsets[] replies = await Task.WhenAll(
            asked.Select(node => grains.GetGrain<ILedGroupCatalogueGrain>(NodeKey.Of(node, "")).ListOffsets(topic.Name, topic.TopicId))
        );
        return coverage.FindGap(CoordinatorTopics.ConsumerOffsets, replies.SelectMany(reply => reply.Searched)) is { } gap
            ? throw new IOException(gap)
            : replies;
    }

    // A later commit would publish the transaction's output without its offsets. Returns true while one of them has not ended.
    private async Task<bool> AbortAsync(HashSet<long> producers)
    {
        if (producers.Count == 0)
        {
            return false;
        }
        ListTransactionsReply listed = await grains.GetGrain<ITransactionCatalogueGrain>(0).List();
        OperationRefusedException.ThrowIfFailed(listed.Error, listed.Message);
        TransactionDescription[] found = [.. listed.Transactions.Where(each => producers.Contains(each.ProducerId))];
        // After a refusal, the next attempt sees what has become of the transaction.
        await Task.WhenAll(
            from open in found
            where open.State == TransactionState.Ongoing
            select grains
                .GetGrain<ITransactionGrain>(open.TransactionalId)
                .End(new(open.ProducerId, open.ProducerEpoch, IsCommit: false, RaisesEpoch: true))
        );
        return found.Any(each => each.State is TransactionState.Ongoing or TransactionState.PrepareCommit or TransactionState.PrepareAbort);
    }

    private async Task AttachAsync(DeletedTopic topic, SavedOffset[] offsets)
    {
        byte[] json = JsonSerializer.SerializeToUtf8Bytes(offsets, SavedOffsetJson.Default.SavedOffsetArray);
        if (json.Length > options.DataBytesMax / 2 && offsets.Length > 1)
        {
            await AttachAsync(topic, offsets[..(offsets.Length / 2)]);
            await AttachAsync(topic, offsets[(offsets.Length / 2)..]);
        }
        else if (offsets.Length > 0)
        {
            await store.AttachAsync(topic, Kind, json);
        }
    }

    private async Task RestoreAsync(string groupId, OffsetToCommit[] offsets)
    {
        OffsetsReply reply = await coordinators
            .FindLed(grains, groupId)
            .ReturnOffsets(new(CommitOffsetsRequest.NoGeneration, "", null, -1, offsets));
        // A share group has taken the id, so there is no group to return them to.
        if (reply.Error != ErrorCode.GroupIdNotFound)
        {
            OperationRefusedException.ThrowIfFailed(reply.Error, reply.Message);
            OperationRefusedException.ThrowIfFailed(
                reply.Partitions.Select(each => each.Error).FirstOrDefault(error => error != ErrorCode.None),
                null
            );
        }
    }
}

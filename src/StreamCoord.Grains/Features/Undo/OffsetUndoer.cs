using StreamCoord.Events;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Topics;
using StreamCoord.Groups;
using StreamCoord.Topics;
using StreamCoord.Undo;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Undo;

/// <summary>Puts back the offsets of a group, or the jobs of a queue, that a reset or a deletion has replaced.</summary>
internal sealed class OffsetUndoer(
    GroupHistory history,
    QueueReturn queues,
    IEventLog events,
    ITopicNames topics,
    DeletedTopicCache deleted,
    IGrainFactory grains
) : IUndoer
{
    private const int DescribedMax = 20;

    /// <summary>That many offsets fit into a batch, even with the longest metadata.</summary>
    private const int CommitOffsetsMax = 200;

    public string Kind => SubjectKinds.Group;

    public async Task<IReadOnlyList<Mistake>> ListAsync(ZNodeCaller caller, CancellationToken stop) =>
        [
            .. (await history.ListAsync().WaitAsync(stop))
                .Select(Describe)
                .Where(mistake => mistake.Topics.Count > 0)
                .GroupBy(mistake => mistake.Name)
                .SelectMany(all => all.OrderByDescending(mistake => mistake.AtMs).Take(SavedChanges.PerGroupMax)),
        ];

    public async Task<PreparedUndo> PrepareAsync(Mistake mistake, string? newName, ZNodeCaller caller, CancellationToken stop)
    {
        ListedChange? listed = (await history.ListAsync().WaitAsync(stop)).FirstOrDefault(each => each.Id == mistake.Id);
        (TopicPartition Partition, ReplacedOffset Offset)[] replaced =
        [
            .. from offset in listed is null ? [] : await history.ReadAsync(listed)
            let topic = FindName(offset.TopicId)
            where topic is not null
            select (new TopicPartition(topic, offset.Partition), offset),
        ];
        replaced = [.. replaced.OrderBy(each => each.Partition.Topic, StringComparer.Ordinal).ThenBy(each => each.Partition.Partition)];
        // The caller's permissions were checked for the topics that were listed.
        if (listed is null || replaced.Length == 0 || replaced.Any(each => !mistake.Topics.Contains(each.Partition.Topic)))
        {
            throw new OperationRefusedException(
                ErrorCode.InvalidRequest,
                $"The change {mistake.Id} has just expired, grown or been undone. List the changes again."
            );
        }
        if (Array.Find(replaced, each => topics.FindName(new(each.Offset.TopicId)) is null) is ({ Topic: var missing }, not null))
        {
            throw new OperationRefusedException(
                ErrorCode.InvalidRequest,
                $"Some of these offsets belong to the deleted topic '{missing}'. Undo its deletion first, or purge it."
            );
        }
        return await (listed.Change.IsQueue ? queues.PrepareAsync(listed, replaced) : PrepareOffsetsAsync(listed, replaced));
    }

    private static string Show(long offset) => offset < 0 ? "no offset" : $"{offset}";

    // The epochs show if the partition has given up that offset since.
    private static OffsetToCommit ToCommit(TopicPartition partition, ReplacedOffset offset) =>
        new(partition, new(offset.Before), new(offset.LeaderEpoch), offset.Metadata)
        {
            TopicId = new(offset.TopicId),
            StoredIn = offset.StoredIn is { } epoch ? new LeaderEpoch(epoch) : null,
            Reading = offset.Reading?.ToReading(),
        };

    private static void Require(OffsetsReply reply, string groupId)
    {
        if (reply.Error == ErrorCode.UnknownMemberId)
        {
            throw new OperationRefusedException(
                ErrorCode.NonEmptyGroup,
                $"Group '{groupId}' has members. Stop its consumers, and try again."
            );
        }
        OperationRefusedException.ThrowIfFailed(reply.Error, reply.Message);
        OperationRefusedException.ThrowIfFailed(
            reply.Partitions.Select(each => each.Error).FirstOrDefault(error => error != ErrorCode.None),
            null
        );
    }

    private Mistake Describe(ListedChange listed)
    {
        (_, string name, string action, long atMs, Origin? by, bool isQueue) = listed.Change;
        return new(listed.Id, name, $"{action} {(isQueue ? "queue" : "group")} {name}", atMs, atMs + SavedChanges.KeptMs, by)
        {
            Topics = [.. listed.Change.Topics!.Select(FindName).OfType<string>().Distinct()],
        };
    }

    private async Task<PreparedUndo> PrepareOffsetsAsync(ListedChange listed, (TopicPartition Partition, ReplacedOffset Offset)[] replaced)
    {
        string groupId = listed.Change.GroupId;
        IConsumerGroupGrain group = grains.GetGrain<IConsumerGroupGrain>(GroupKey.Of(groupId));
        FetchOffsetsReply fetched = await group.FetchOffsets([.. replaced.Select(each => each.Partition)]);
        OperationRefusedException.ThrowIfFailed(fetched.Error, fetched.Message);
        (TopicPartition Partition, ReplacedOffset Offset, long Now)[] all =
        [
            .. replaced.Zip(fetched.Offsets, (each, now) => (each.Partition, each.Offset, now.Offset.Value)),
        ];
        int newer = all.Count(each => each.Now != each.Offset.After && each.Now != each.Offset.Before);
        string[] effects =
        [
            $"Group {groupId} gets back its offsets in {all.Length} partition(s). Its consumers must be stopped.",
            .. all.Take(DescribedMax).Select(each => $"{each.Partition}: from {Show(each.Now)} to {Show(each.Offset.Before)}"),
        ];
        return new(groupId, effects, () => RunAsync(listed, group, [.. replaced.Select(each => ToCommit(each.Partition, each.Offset))]))
        {
            Overwrites = newer == 0 ? null : $"This replaces the newer offsets that the group has in {newer} partition(s).",
        };
    }

    private async Task RunAsync(ListedChange listed, IConsumerGroupGrain group, OffsetToCommit[] former)
    {
        string groupId = listed.Change.GroupId;
        ILookup<bool, OffsetToCommit> hadOffset = former.ToLookup(each => each.Offset != Offset.None);
        foreach (OffsetToCommit[] offsets in hadOffset[true].Chunk(CommitOffsetsMax))
        {
            Require(await group.CommitOffsets(new(CommitOffsetsRequest.NoGeneration, "", null, -1, offsets) { IsReset = true }), groupId);
        }
        if (hadOffset.Contains(false))
        {
            Require(await group.DeleteOffsets([.. hadOffset[false].Select(each => each.Partition)]), groupId);
        }
        events.Changed("Undid a change of", Kind, groupId, after: listed.Id);
        await history.RemoveAsync(listed);
    }

    // A topic may have returned under another name, or may still return.
    private string? FindName(Guid topicId) =>
        topics.FindName(new(topicId)) ?? deleted.Kept.FirstOrDefault(topic => topic.Uuid == topicId)?.Name;
}

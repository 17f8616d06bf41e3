using StreamCoord.Grains.Jobs;
using StreamCoord.Groups;
using StreamCoord.Mirrors;
using StreamCoord.Protocol.Kafka.Client;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Mirrors;

/// <summary>
/// Copies the offsets of the source's groups, but never beyond the copied records, where a consumer would reset its position. A group has
/// moved once it has had members or commits here. It is then left alone until it is deleted here. Requires the mirror's turn.
/// </summary>
internal sealed class GroupSync(MirrorStore store, MirrorTasks tasks, MirrorServices services)
{
    // The offsets that this activation has written or found equal. Any other value here is a consumer's.
    private readonly Dictionary<string, Dictionary<TopicPartition, Offset>> _copied = [];

    /// <summary>The source's groups that read mirrored topics, as last seen.</summary>
    public IReadOnlyList<RemoteGroup> Known { get; private set; } = [];

    /// <summary>Returns the problems.</summary>
    public async Task<List<string>> CopyAsync(IEnumerable<RemoteGroup> groups)
    {
        Known =
        [
            .. groups
                .Where(group => group.Offsets.Any(offset => store.Topics.ContainsKey(offset.Partition.Topic)))
                .DistinctBy(group => group.Id),
        ];
        if (Known.Count == 0)
        {
            return [];
        }
        ListGroupsReply listed = await services.Grains.GetGrain<IGroupCatalogueGrain>(0).List();
        MirrorException.ThrowIfFailed(listed.Error, listed.Message);
        ILookup<string, GroupState> local = listed.Groups.ToLookup(group => group.GroupId, group => group.State);
        _copied.Keys.Where(id => !local.Contains(id)).ToList().ForEach(id => _copied.Remove(id));
        HashSet<string> moved = [.. store.Mirror.MovedGroups.Where(local.Contains)];
        List<string> problems = await Attempts.TryEachAsync(
            Known.Where(group => !moved.Contains(group.Id)),
            group => $"Group '{group.Id}'",
            async group =>
            {
                if (local[group.Id].Any(state => state is not (GroupState.Empty or GroupState.Dead)) || !await TryCopyAsync(group))
                {
                    moved.Add(group.Id);
                }
            }
        );
        if (!moved.SetEquals(store.Mirror.MovedGroups))
        {
            await store.SaveAsync(store.Mirror with { MovedGroups = [.. moved] });
        }
        IEnumerable<MirroredTopic> begun = store.Topics.Values.Where(topic =>
            !topic.HasOffsets && topic.ListPartitions().All(each => FindEnd(each) is not null)
        );
        return problems.Count > 0
            ? problems
            : await Attempts.TryEachAsync(
                begun,
                topic => $"Topic '{topic.Name}'",
                topic => store.SaveAsync(topic with { HasOffsets = true })
            );
    }

    private Offset? FindEnd(TopicPartition partition) =>
        tasks.Find(partition) is { Step: MirrorStep.Copying, HasDiverged: false } report ? report.End : null;

    // Returns false if a consumer has committed here.
    private async Task<bool> TryCopyAsync(RemoteGroup group)
    {
        Dictionary<TopicPartition, Offset> copied = _copied.GetValueOrDefault(group.Id) ?? [];
        List<OffsetToCommit> changes =
        [
            .. from offset in @group.Offsets
            let end = FindEnd(offset.Partition)
            where end is not null
            let wanted = Offset.Min(offset.Offset, end.Value)
            where wanted != copied.GetValueOrDefault(offset.Partition, Offset.None) || !store.Topics[offset.Partition.Topic].HasOffsets
            select offset with
            {
                Offset = wanted,
            },
        ];
        if (changes.Count == 0)
        {
            return true;
        }
        Dictionary<TopicPartition, Offset> present = await ReadAsync(group);
        if (copied.Any(each => present.GetValueOrDefault(each.Key, each.Value) != each.Value))
        {
            return false;
        }
        // After a restart, it is unknown who wrote a higher offset, so that stays.
        changes.RemoveAll(each =>
            !copied.ContainsKey(each.Partition)
            && store.Topics[each.Partition.Topic].HasOffsets
            && present.GetValueOrDefault(each.Partition) > each.Offset
        );
        // Likewise after a write with an unknown outcome.
        _copied.Remove(group.Id);
        List<OffsetToCommit> writes = changes.FindAll(each => present.GetValueOrDefault(each.Partition, Offset.None) != each.Offset);
        await (writes.Count > 0 ? WriteAsync(group, writes) : Task.CompletedTask);
        // A share group's start also rises with the log's, so it does not show that workers were here. It only moves forward.
        changes.ForEach(each => copied[each.Partition] = each.Offset);
        _copied[group.Id] = group.IsShare ? [] : copied;
        return true;
    }

    private async Task<Dictionary<TopicPartition, Offset>> ReadAsync(RemoteGroup group)
    {
        if (group.IsShare)
        {
            ShareProgressReply progress = await services.Grains.GetGrain<IShareGroupGrain>(group.Id).DescribeProgress();
            MirrorException.ThrowIfFailed(progress.Error == ErrorCode.GroupIdNotFound ? ErrorCode.None : progress.Error, progress.Message);
            progress.Partitions.ToList().ForEach(each => MirrorException.ThrowIfFailed(each.Error, each.Problem));
            return progress
                .Partitions.Where(each => each.Start >= 0)
                .ToDictionary(each => each.Partition.Named, each => new Offset(each.Start));
        }
        FetchOffsetsReply reply = await services.Grains.GetGrain<IConsumerGroupGrain>(group.Id).FetchOffsets(null);
        MirrorException.ThrowIfFailed(reply.Error, reply.Message);
        return reply.Offsets.ToDictionary(each => each.Partition, each => each.Offset);
    }

    // The coordinator refuses this if a member has joined meanwhile.
    private async Task WriteAsync(RemoteGroup group, List<OffsetToCommit> offsets)
    {
        OffsetsReply reply = group.IsShare
            ? await services.Grains.GetGrain<IShareGroupGrain>(group.Id).Reset(offsets)
            : await services
                .Grains.GetGrain<IConsumerGroupGrain>(group.Id)
                .CommitOffsets(new(CommitOffsetsRequest.NoGeneration, "", null, -1, offsets));
        MirrorException.ThrowIfFailed(
            reply.Partitions.Select(each => each.Error).FirstOrDefault(error => error != ErrorCode.None, reply.Error),
            reply.Message
        );
    }
}

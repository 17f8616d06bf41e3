using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Shares;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Shares;
using StreamCoord.Undo;

namespace StreamCoord.Grains.Undo;

/// <summary>Lets a queue get back the state of its jobs. Its settings outlast a deletion by themselves. Thread-safe.</summary>
internal sealed class QueueReturn(GroupHistory history, IGrainFactory grains)
{
    public async Task<PreparedUndo> PrepareAsync(ListedChange listed, (TopicPartition Partition, ReplacedOffset Offset)[] replaced)
    {
        string queue = listed.Change.GroupId;
        ShareProgressReply present = await grains.GetGrain<IShareGroupGrain>(queue).DescribeProgress();
        OperationRefusedException.ThrowIfFailed(
            present.Error == ErrorCode.GroupIdNotFound ? ErrorCode.None : present.Error,
            present.Message
        );
        ILookup<TopicPartition, ShareProgress> progress = present.Partitions.ToLookup(each => each.Partition.Named);
        int newer = replaced.Count(each =>
            progress[each.Partition]
                .Any(now => now.Error != ErrorCode.None || (now.Start >= 0 && (now.Start != each.Offset.After || now.Completed > 0)))
        );
        List<string> effects =
        [
            $"Queue {queue} gets back the state of its jobs in {replaced.Length} partition(s), with their delays and delivery counts"
                + $"{(listed.Letters is null ? "" : ", and its dead letters")}. Its workers must be stopped.",
        ];
        long deleted = (await Task.WhenAll(replaced.Select(each => CountDeletedAsync(each.Partition, each.Offset)))).Sum();
        if (deleted > 0)
        {
            effects.Add($"Up to {deleted} of its unfinished jobs do not return, because their records have been deleted since.");
        }
        return new(queue, effects, () => RunAsync(listed))
        {
            Overwrites = newer == 0 ? null : $"This replaces the newer progress that the queue has in {newer} partition(s).",
        };
    }

    private async Task<long> CountDeletedAsync(TopicPartition partition, ReplacedOffset offset) =>
        await grains.GetGrain<IPartitionGrain>(partition.ToString()).Describe() is { Error: ErrorCode.None } log
            ? Math.Max(0, log.LogStartOffset.Value - offset.Before)
            : 0;

    // If the letters fail, their change is listed by itself.
    private async Task RunAsync(ListedChange listed)
    {
        GroupReply reply = await grains
            .GetGrain<ILedShareGroupGrain>(NodeKey.Of(listed.Node, listed.Change.GroupId))
            .Restore(listed.Change.Id);
        OperationRefusedException.ThrowIfFailed(reply.Error, reply.Message);
        await history.RemoveAsync(listed);
        await (listed.Letters is { } letters ? RunAsync(letters) : Task.CompletedTask);
    }
}

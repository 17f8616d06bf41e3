using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Groups;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>Serves the workers that have no share session: those of the C# client and of HTTP.</summary>
[Reentrant, SiloLocalPlacement, GrainType("queue")]
internal sealed class QueueGrain(ISharePartitions partitions) : Grain, IQueueGrain, IForwardsCalls
{
    // The latest take of each member, while it runs.
    private readonly Dictionary<string, (CancellationTokenSource Stop, Task Done)> _takes = [];

    private string GroupId => this.GetPrimaryKeyString();

    public async Task<TakeReply> Take(string topic, TakeRequest request)
    {
        if (ShareIds.Check(GroupId, request.MemberId) is { } problem)
        {
            return TakeReply.Refused(ErrorCode.InvalidRequest, problem);
        }
        using var stop = new CancellationTokenSource();
        Task<TakeReply> take = TakeAsync(topic, request, stop.Token);
        _takes.GetValueOrDefault(request.MemberId).Stop?.CancelAsync().Ignore();
        _takes[request.MemberId] = (stop, take);
        try
        {
            return await take;
        }
        finally
        {
            if (_takes.GetValueOrDefault(request.MemberId).Stop == stop)
            {
                _takes.Remove(request.MemberId);
            }
        }
    }

    public async Task<GroupReply> Acknowledge(TopicPartition partition, string memberId, IReadOnlyList<Acknowledgement> acknowledgements) =>
        ShareIds.Check(GroupId, memberId) is { } problem ? new(ErrorCode.InvalidRequest, problem)
        : (await partitions.FindTopicAsync(partition.Topic))?.Find(partition.Partition) is not { } found
            ? new(ErrorCode.UnknownTopicOrPartition, $"There is no partition {partition}.")
        : acknowledgements.Any(answer => answer.TopicId is { } taken && taken != found.TopicId)
            ? new(ErrorCode.InvalidRecordState, $"Topic '{partition.Topic}' was deleted and created again after the job was taken.")
        : await partitions.AcknowledgeAsync(GroupId, found, memberId, acknowledgements);

    public async Task<GroupReply> Release(string topic, string memberId)
    {
        if (_takes.TryGetValue(memberId, out var take))
        {
            await Task.WhenAll(take.Stop.CancelAsync(), Task.WhenAny(take.Done));
        }
        await partitions.ReleaseAsync(GroupId, (await partitions.FindTopicAsync(topic))?.Partitions ?? [], memberId);
        return GroupReply.Done;
    }

    private async Task<TakeReply> TakeAsync(string name, TakeRequest request, CancellationToken stop)
    {
        if (await partitions.FindTopicAsync(name) is not { } topic)
        {
            return TakeReply.Refused(ErrorCode.UnknownTopicOrPartition, $"There is no topic '{name}'. Create it first.");
        }
        IReadOnlyList<TakenRecords> replies = await partitions.TakeAsync(GroupId, [.. topic.Partitions], request, stop);
        TakenRecords[] taken = [.. replies.Where(reply => reply.Error == ErrorCode.None)];
        return taken is [] && replies is [var failed, ..]
            ? TakeReply.Refused(failed.Error, failed.Message!)
            : new(ErrorCode.None, null, taken, partitions.SettingsOf(GroupId).LockDurationMs);
    }
}

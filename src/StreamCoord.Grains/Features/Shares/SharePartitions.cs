using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Topics;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Shares;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Shares;

/// <summary>
/// Takes records from several partitions. It waits on all of them without locking anything, and then takes from one after the other, so
/// that a member never gets more than it asked for. Thread-safe.
/// </summary>
internal sealed class SharePartitions(
    ShareRoutes routes,
    TopicImages topics,
    GroupConfigStore configs,
    IGrainFactory grains,
    TimeProvider time
) : ISharePartitions, IShareJobs
{
    private const int BytesMax = 4 * 1024 * 1024;
    private const int WaitAfterErrorMs = 250;

    private int _turn;

    public async ValueTask<SharedTopic?> FindTopicAsync(string name)
    {
        if (topics.Current.Find(name) is { } known)
        {
            return new(name, known.TopicId, known.PartitionCount);
        }
        // It may have just been created.
        return
            TopicName.Check(name) is null
            && !TopicName.IsInternal(name)
            && (await grains.GetGrain<ITopicGrain>(name).Describe()).Topic is { } topic
            ? new(name, topic.TopicId, topic.Partitions.Count)
            : null;
    }

    public ShareSettings SettingsOf(string groupId) => configs.SettingsOf(groupId);

    public async Task<IReadOnlyList<TakenRecords>> TakeAsync(
        string groupId,
        IReadOnlyList<SharePartitionId> partitions,
        TakeRequest request,
        CancellationToken cancellationToken
    )
    {
        long begun = time.GetTimestamp();
        while (!cancellationToken.IsCancellationRequested)
        {
            List<TakenRecords> replies = await TakeOnceAsync(
                groupId,
                partitions,
                request with
                {
                    BytesMax = Math.Min(request.BytesMax, BytesMax),
                }
            );
            int waitMs =
                Math.Clamp(request.WaitMs, 0, replies.Count > 0 ? WaitAfterErrorMs : FetchRequest.MaxWaitMsLimit)
                - (int)time.GetElapsedTime(begun).TotalMilliseconds;
            if (
                waitMs <= 0
                || request.RecordsMax <= 0
                || replies.Count == partitions.Count
                || replies.Exists(reply => reply.Error == ErrorCode.None)
            )
            {
                return replies;
            }
            Task any = Task.WhenAny(
                partitions
                    .Except(replies.Select(reply => reply.Partition))
                    .Select(partition => CallAsync(groupId, partition, leader => leader.Wait(request.MemberId, waitMs)))
            );
            await any.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        return [];
    }

    public Task<GroupReply> AcknowledgeAsync(
        string groupId,
        SharePartitionId partition,
        string memberId,
        IReadOnlyList<Acknowledgement> acknowledgements
    ) => CallAsync(groupId, partition, leader => leader.Acknowledge(memberId, acknowledgements));

    public Task ReleaseAsync(string groupId, IEnumerable<SharePartitionId> partitions, string memberId) =>
        Task.WhenAll(partitions.Select(partition => CallAsync(groupId, partition, leader => leader.Release(memberId))));

    public Task<JobList> ListAsync(string groupId, SharePartitionId partition, JobQuery query) =>
        routes.ToLeaderAsync(groupId, partition, leader => leader.List(query), JobList.Refused);

    public Task<JobChangeReply> ChangeAsync(string groupId, SharePartitionId partition, JobChange change) =>
        routes.ToLeaderAsync(groupId, partition, leader => leader.Change(change), JobChangeReply.Refused);

    private Task<TakenRecords> TakeFromAsync(string groupId, SharePartitionId partition, TakeRequest request) =>
        routes.ToLeaderAsync(
            groupId,
            partition,
            leader => leader.Take(request),
            (error, message) => TakenRecords.Refused(partition, error, message)
        );

    private async Task<List<TakenRecords>> TakeOnceAsync(string groupId, IReadOnlyList<SharePartitionId> partitions, TakeRequest left)
    {
        List<TakenRecords> replies = [];
        bool hasOpened = false;
        // Each request has another order, so that no partition starves. A simulation can repeat it, unlike a shuffle.
        int turn = Interlocked.Increment(ref _turn);
        foreach (SharePartitionId partition in partitions.OrderBy(each => HashCode.Combine(turn, each.Partition, each.TopicId)))
        {
            TakenRecords taken = await TakeFromAsync(groupId, partition, left);
            int count = taken.Count;
            if (count > 0 || taken.Error != ErrorCode.None)
            {
                replies.Add(taken);
            }
            left = left with
            {
                RecordsMax = taken.IsAlone ? 0 : left.RecordsMax - count,
                BytesMax = left.BytesMax - taken.Data.Bytes.Length,
                HasRecords = left.HasRecords || count > 0,
            };
            // A group's first request fixes its start in all partitions. Loading takes a write, so the others load together.
            if ((taken.IsFirst || taken.HasLoaded) && !hasOpened)
            {
                hasOpened = true;
                await Task.WhenAll(
                    partitions.Except([partition]).Select(other => TakeFromAsync(groupId, other, left with { RecordsMax = 0 }))
                );
            }
            if (left.RecordsMax <= 0)
            {
                break;
            }
        }
        return replies;
    }

    private Task<GroupReply> CallAsync(string groupId, SharePartitionId partition, Func<ISharePartitionGrain, Task<GroupReply>> call) =>
        routes.ToLeaderAsync(groupId, partition, call, (error, message) => new GroupReply(error, message));
}

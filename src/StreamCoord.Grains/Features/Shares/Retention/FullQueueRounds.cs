using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;

namespace StreamCoord.Grains.Shares;

/// <summary>
/// Only retention finds out whether a queue is full, and its rounds are minutes apart. This runs it sooner for a queue's partition that has
/// a new leader, as after a restart, and for as long as the partition refuses producers.
/// </summary>
internal sealed class FullQueueRounds(
    QueueHolds holds,
    GroupConfigStore groups,
    ReplicaRegistry replicas,
    ReplicaConfigs configs,
    Attempts attempts,
    TimeProvider time,
    ILogger<FullQueueRounds> logger
) : BackgroundJob(new JobSchedule(IntervalMs: 5_000) { RunsAtStartup = false }, time, logger)
{
    // The leader epoch in which each replica was last checked. Only the rounds use it.
    private readonly Dictionary<PartitionReplica, LeaderEpoch> _checked = [];

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        foreach (PartitionReplica replica in _checked.Keys.Where(replica => !replica.IsLeading).ToArray())
        {
            _checked.Remove(replica);
        }
        // The next round tries again.
        await attempts.TryAsync(() => CheckAsync(stopping));
    }

    private async Task CheckAsync(CancellationToken stopping)
    {
        await groups.EnsureLoadedAsync();
        bool hasQueue = holds.HasRefusingQueue;
        List<(PartitionReplica Replica, LeaderEpoch Epoch)> due = [];
        foreach (PartitionReplica replica in replicas.All.Where(each => each is { IsConfigured: true, IsInternal: false }))
        {
            (LeaderEpoch epoch, bool isFull) = (replica.Log.Epoch, replica.Log.Maintenance.Refusal is not null);
            // A full follower is checked too, or it would refuse producers without a reason when it becomes the leader.
            if (!isFull && (!hasQueue || !replica.IsLeading || (_checked.TryGetValue(replica, out LeaderEpoch last) && last == epoch)))
            {
                continue;
            }
            bool? isDue = isFull ? true : await holds.MayRefuseAsync(replica.TopicId, replica.Partition);
            if (isDue == true)
            {
                due.Add((replica, epoch));
            }
            else if (isDue == false)
            {
                _checked[replica] = epoch;
            }
        }
        // A silo that is cut off from the tree must not delete by a retention that has been raised since.
        await (due is [] ? Task.CompletedTask : configs.SyncAsync());
        foreach ((PartitionReplica replica, LeaderEpoch epoch) in due)
        {
            stopping.ThrowIfCancellationRequested();
            await configs.TryReadAsync(replica.TopicId);
            if (replica.IsConfigured)
            {
                await replica.Log.Maintenance.RetainAsync();
                _checked[replica] = epoch;
            }
        }
    }
}

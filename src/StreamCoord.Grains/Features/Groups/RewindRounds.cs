using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Groups;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Groups;

/// <summary>
/// Moves groups back soon after a loss of history, also if they send no commit. Their requests are checked anyway, but an idle member
/// would wait at a lost offset. One per silo.
/// </summary>
internal sealed class RewindRounds(
    OffsetsPartitions partitions,
    OffsetHistories histories,
    LeadershipCache rows,
    IGrainFactory grains,
    TimeProvider time,
    ILogger<RewindRounds> logger
) : BackgroundJob(new JobSchedule(IntervalMs), time, logger)
{
    private const int IntervalMs = 1_000;

    // Set for good by the first row that has given up history. Most clusters have none, and never search their groups.
    private volatile bool _hasLosses;

    // Only the rounds use it.
    private bool _hasFound;

    protected override bool IsIdle => !_hasFound;

    protected override Task StartAsync()
    {
        rows.Changed += See;
        foreach (LeadershipRow row in rows.All)
        {
            See(row);
        }
        return base.StartAsync();
    }

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        if (!_hasLosses)
        {
            return;
        }
        StoredGroup[] due = [.. partitions.Loaded.SelectMany(term => term.Groups).Where(group => histories.FindOutdated(group).Count > 0)];
        _hasFound = due.Length > 0;
        foreach (StoredGroup group in due)
        {
            stopping.ThrowIfCancellationRequested();
            await grains.GetGrain<IConsumerGroupGrain>(GroupKey.Of(group.GroupId)).Maintain();
        }
    }

    private void See(LeadershipRow row)
    {
        if (UncleanEpochs.FollowsLoss(row.LeaderEpoch))
        {
            _hasLosses = true;
            Wake();
        }
    }
}

using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;
using StreamCoord.Log;
using StreamCoord.Log.Space;

namespace StreamCoord.Grains.Partitions;

/// <summary>
/// Periodically runs retention on each local replica in turn, with its topic's current configuration. Never touches
/// uncommitted records. While the disk is full, the rounds are more frequent, so that producers can soon write again.
/// </summary>
internal sealed class PartitionMaintenance(
    ReplicaRegistry replicas,
    LeadershipCache rows,
    LogManager logs,
    ReplicaConfigs configs,
    IOptions<LogOptions> options,
    TimeProvider time,
    Attempts attempts,
    ILogger<PartitionMaintenance> logger
) : BackgroundJob(new JobSchedule(options.Value.MaintenanceIntervalMs) { RunsAtStartup = false }, time, logger)
{
    private const int FullDiskIntervalMs = 3_000;

    protected override async Task StartAsync()
    {
        await base.StartAsync();
        logs.Space.Changed += Pace;
        Pace();
    }

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        // A silo that is cut off from the tree must not delete by a retention that has been raised since.
        await configs.SyncAsync();
        foreach (TopicId topicId in rows.Topics)
        {
            await configs.TryReadAsync(topicId);
            foreach (LeadershipRow row in rows.RowsOf(topicId))
            {
                stopping.ThrowIfCancellationRequested();
                if (await replicas.FindAsync(topicId, row.Partition) is { } replica && (replica.IsConfigured || replica.IsInternal))
                {
                    await replica.Log.Maintenance.RetainAsync();
                    if (replica.HasLostEnd)
                    {
                        // A new epoch reports the loss. By the partition's next use, no backup may have the records any more.
                        await attempts.TryAsync(replica.EnsureTermAsync);
                    }
                }
            }
        }
        Pace();
    }

    private void Pace()
    {
        int intervalMsMax = logs.Space.Level >= DiskLevel.Full ? FullDiskIntervalMs : int.MaxValue;
        SetInterval(Math.Min(options.Value.MaintenanceIntervalMs, intervalMsMax));
    }
}

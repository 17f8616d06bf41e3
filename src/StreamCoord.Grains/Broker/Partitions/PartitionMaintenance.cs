using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;
using StreamCoord.Log;
using StreamCoord.Log.Space;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Partitions;

/// <summary>
/// Periodically runs retention and compaction on each local replica in turn, with its topic's current configuration. Never touches
/// uncommitted records. While the disk is full, the rounds are more frequent, so that a lower retention frees space at once.
/// </summary>
internal sealed class PartitionMaintenance(
    IGrainFactory grains,
    ReplicaRegistry replicas,
    LeadershipCache rows,
    LogManager logs,
    InternalTopics internalTopics,
    BrokerSettingsInForce settings,
    IOptions<LogOptions> options,
    TimeProvider time,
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
        await OpenReplicasAsync(stopping);
        var readAt = ConfigStamp.Next();
        foreach (TopicDescription topic in internalTopics.All.Concat(await TopicCatalogue.ListAsync(grains)))
        {
            foreach (PartitionAssignment partition in topic.Partitions)
            {
                stopping.ThrowIfCancellationRequested();
                if (await replicas.FindAsync(topic.TopicId, partition.Partition) is { } replica)
                {
                    replica.Configure(
                        LogConfig.From(replica.IsInternal ? topic.Configs : settings.Current.Complete(topic.Configs)),
                        readAt
                    );
                    await replica.Log.MaintainAsync();
                }
            }
        }
    }

    // A change of configuration reaches only open replicas. One that a long round opened late would delete by an outdated retention.
    private async Task OpenReplicasAsync(CancellationToken stopping)
    {
        foreach (LeadershipRow row in rows.All)
        {
            stopping.ThrowIfCancellationRequested();
            await replicas.FindAsync(row.TopicId, row.Partition);
        }
    }

    private void Pace() =>
        SetInterval(Math.Min(options.Value.MaintenanceIntervalMs, logs.Space.Level >= DiskLevel.Full ? FullDiskIntervalMs : int.MaxValue));
}

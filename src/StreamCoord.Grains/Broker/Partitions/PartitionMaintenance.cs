using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Log;
using StreamCoord.Log.Space;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Partitions;

/// <summary>
/// Periodically runs retention and compaction on each local replica in turn, with its topic's current configuration. Never touches
/// uncommitted records. While the disk is full, the rounds are more frequent, so that a lower retention frees space at once.
/// </summary>
internal sealed partial class PartitionMaintenance(
    IGrainFactory grains,
    ReplicaRegistry replicas,
    LogManager logs,
    InternalTopics internalTopics,
    BrokerSettingsInForce settings,
    IOptions<LogOptions> options,
    TimeProvider time,
    ILogger<PartitionMaintenance> logger
) : BackgroundService
{
    private static readonly TimeSpan FullDiskInterval = TimeSpan.FromSeconds(3);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var interval = TimeSpan.FromMilliseconds(options.Value.MaintenanceIntervalMs);
        using var timer = new PeriodicTimer(interval, time);
        logs.Space.Changed += Pace;
        Pace();
        try
        {
            while (await timer.WaitForNextTickAsync(stoppingToken))
            {
                await RunRoundAsync(stoppingToken);
            }
        }
        catch (OperationCanceledException)
        {
            // The silo is shutting down.
        }
        finally
        {
            logs.Space.Changed -= Pace;
        }

        void Pace()
        {
            TimeSpan period = logs.Space.Level >= DiskLevel.Full && FullDiskInterval < interval ? FullDiskInterval : interval;
            try
            {
                // Setting it restarts the timer.
                if (timer.Period != period)
                {
                    timer.Period = period;
                }
            }
            catch (ObjectDisposedException)
            {
                // The level changed during shutdown.
            }
        }
    }

    private async Task RunRoundAsync(CancellationToken stoppingToken)
    {
        try
        {
            foreach (TopicDescription topic in internalTopics.All.Concat(await TopicCatalogue.ListAsync(grains)))
            {
                foreach (PartitionAssignment partition in topic.Partitions)
                {
                    stoppingToken.ThrowIfCancellationRequested();
                    if (await replicas.FindAsync(topic.TopicId, partition.Partition) is { } replica)
                    {
                        replica.Configure(LogConfig.From(replica.IsInternal ? topic.Configs : settings.Current.Complete(topic.Configs)));
                        await replica.Log.MaintainAsync();
                    }
                }
            }
        }
#pragma warning disable CA1031 // No failure, including a cancelled call, may stop later rounds.
        catch (Exception exception) when (exception is not OperationCanceledException || !stoppingToken.IsCancellationRequested)
#pragma warning restore CA1031
        {
            LogRoundFailed(logger, exception);
        }
    }

    [LoggerMessage(2101, LogLevel.Warning, "A round of log maintenance failed; the next one tries again.")]
    private static partial void LogRoundFailed(ILogger logger, Exception exception);
}

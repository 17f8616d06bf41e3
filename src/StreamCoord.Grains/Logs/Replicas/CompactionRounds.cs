using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using StreamCoord.Grains.Jobs;
using StreamCoord.Log;

namespace StreamCoord.Grains.Replicas;

/// <summary>Periodically compacts the local replicas that are due. Unchanged logs are not opened.</summary>
internal sealed class CompactionRounds(
    ReplicaRegistry replicas,
    IOptions<LogOptions> options,
    TimeProvider time,
    ILogger<CompactionRounds> logger
) : BackgroundJob(new JobSchedule(options.Value.CompactionIntervalMs), time, logger)
{
    /// <inheritdoc/>
    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        foreach (
            PartitionReplica replica in replicas
                .All.Where(replica => !replica.IsRemoved && (replica.IsConfigured || replica.IsInternal) && replica.Log.MayNeedCompaction)
                .ToArray()
        )
        {
            stopping.ThrowIfCancellationRequested();
            await replica.Log.CompactAsync();
        }
    }
}

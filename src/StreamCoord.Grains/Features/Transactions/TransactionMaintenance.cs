using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Jobs;
using StreamCoord.Groups.Transactions;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Transactions;

/// <summary>
/// Runs maintenance on transactional ids that have expired, whose transaction has timed out, or whose prepared transaction a previous
/// process did not complete.
/// </summary>
internal sealed class TransactionMaintenance(
    TransactionPartitions partitions,
    IGrainFactory grains,
    TransactionOptions options,
    TimeProvider time,
    ILogger<TransactionMaintenance> logger
) : BackgroundJob(new JobSchedule(options.CheckIntervalMs), time, logger)
{
    /// <inheritdoc/>
    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        foreach (CoordinatorPartition<TransactionsTerm> partition in await partitions.FindUsedAsync())
        {
            TransactionsTerm term = await partition.GetTermAsync();
            ClockReading now = Time.Read();
            foreach ((string transactionalId, TransactionImage image) in term.All)
            {
                if (
                    image.IsDecided
                    || TransactionRules.Expire(image, now) is not null
                    || TransactionRules.IsForgotten(image, options.IdExpirationMs, now)
                )
                {
                    stopping.ThrowIfCancellationRequested();
                    await grains.GetGrain<ITransactionGrain>(transactionalId).Maintain();
                }
            }
        }
    }
}

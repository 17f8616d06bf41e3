using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Topics;
using StreamCoord.Groups.Shares;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>
/// Asks for the progress of the share groups that this silo coordinates, even if they have no workers. That feeds the metrics, lets a new
/// leader finish dead letters, and drops the state of deleted topics. A group that needs none of these is left alone.
/// </summary>
internal sealed partial class ShareSurvey(
    OffsetsPartitions logs,
    TopicImages topics,
    ShareMetrics metrics,
    IGrainFactory grains,
    TimeProvider time,
    ILogger<ShareSurvey> logger
) : BackgroundJob(new JobSchedule(10_000) { RunsAtStartup = false }, time, logger)
{
    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        Dictionary<string, IReadOnlyList<ShareProgress>> surveyed = [];
        try
        {
            foreach (CoordinatorPartition<OffsetsTerm> log in await logs.FindUsedAsync())
            {
                foreach ((string id, ShareGroup group) in (await log.GetTermAsync()).Shares)
                {
                    stopping.ThrowIfCancellationRequested();
                    if (metrics.AreRead || group.IsArchiving || group.Topics.Any(topic => topics.Current.Find(topic) is null))
                    {
                        surveyed[id] = (await grains.GetGrain<IShareGroupGrain>(id).DescribeProgress()).Partitions;
                    }
                }
            }
        }
        finally
        {
            metrics.Publish(surveyed);
        }
    }

    // Coordinators report their own outages.
    protected override void LogFailure(Exception failure, TimeSpan retryDelay) => LogIncomplete(logger, failure);

    [LoggerMessage(2650, LogLevel.Debug, "Not all share groups could be surveyed.")]
    private static partial void LogIncomplete(ILogger logger, Exception failure);
}

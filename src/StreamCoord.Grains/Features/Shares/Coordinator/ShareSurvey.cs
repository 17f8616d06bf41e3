using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Topics;
using StreamCoord.Groups.Shares;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>
/// Asks for the progress of the share groups that this silo coordinates, even if they have no workers. That feeds the metrics, lets a new
/// leader finish dead letters and transactions, and drops the state of deleted topics. A group that needs none of these is asked only now
/// and then, so that its leaders notice what retention has deleted.
/// </summary>
internal sealed partial class ShareSurvey(
    OffsetsPartitions logs,
    TopicImages topics,
    GroupConfigStore configs,
    ShareMetrics metrics,
    IGrainFactory grains,
    TimeProvider time,
    ILogger<ShareSurvey> logger
) : BackgroundJob(new JobSchedule(10_000) { RunsAtStartup = false }, time, logger), IProblemSource
{
    private const int RoundsBetweenAll = 3;

    private volatile List<string> _problems = [];
    private int _round;

    public IEnumerable<string> Problems => _problems;

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        Dictionary<string, IReadOnlyList<ShareProgress>> surveyed = [];
        List<string> problems = [];
        bool asksAll = ++_round % RoundsBetweenAll == 0 || metrics.AreRead;
        try
        {
            foreach (CoordinatorPartition<OffsetsTerm> log in await logs.FindUsedAsync())
            {
                foreach ((string id, ShareGroup group) in (await log.GetTermAsync()).Shares)
                {
                    stopping.ThrowIfCancellationRequested();
                    if (
                        asksAll
                        || group.IsArchiving
                        || !group.Completions.IsEmpty
                        || group.Topics.Any(topic => topics.Current.Find(topic) is null)
                    )
                    {
                        surveyed[id] = (await grains.GetGrain<IShareGroupGrain>(id).DescribeProgress()).Partitions;
                        problems.AddRange(QueueProblems.Of(id, surveyed[id]));
                    }
                    problems.AddRange(FindProblems(id, group));
                }
            }
        }
        finally
        {
            metrics.Publish(surveyed);
            _problems = problems;
        }
    }

    // Coordinators report their own outages.
    protected override void LogFailure(Exception failure, TimeSpan retryDelay) => LogIncomplete(logger, failure);

    private IEnumerable<string> FindProblems(string id, ShareGroup queue) =>
        from heads in queue.Heads.GroupBy(each => each.Partition.TopicId, each => each.Head)
        let topic = topics.FindName(heads.Key)
        where topic is not null
        from problem in QueueProblems.Of(id, topic, [.. heads], configs.SettingsOf(id), Time.Read())
        select problem;

    [LoggerMessage(2650, LogLevel.Debug, "Not all share groups could be surveyed.")]
    private static partial void LogIncomplete(ILogger logger, Exception failure);
}

using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;
using StreamCoord.Log;
using StreamCoord.Replication;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>
/// Reports the records of topics that were created in a part of the tree's history that was given up. No client can reach them, and no
/// decision covers their deletion, so they stay on the disk. One per silo.
/// </summary>
internal sealed partial class UnnamedTopics(
    ReplicaRegistry replicas,
    LeadershipCache rows,
    DeletedTopicCache deleted,
    Lazy<ITopicNames?> names,
    TopicLabels labels,
    IOptions<LogOptions> options,
    TimeProvider time,
    ILogger<UnnamedTopics> logger
) : BackgroundJob(new JobSchedule(Math.Min(IntervalMsMax, options.Value.MaintenanceIntervalMs)), time, logger)
{
    private const int IntervalMsMax = 30_000;

    private readonly HashSet<TopicId> _reported = [];

    // Those of the last round. A new topic has no name for a moment too.
    private HashSet<TopicId> _unnamed = [];

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        if (
            !deleted.Loaded.IsCompleted
            || rows.Find(TreePartition.TopicId, 0) is not { } tree
            || !UncleanEpochs.FollowsLoss(tree.LeaderEpoch)
        )
        {
            return;
        }
        HashSet<TopicId> before = _unnamed;
        _unnamed =
        [
            .. rows.Topics.Where(topicId => names.Value is { } known && known.FindName(topicId) is null && deleted.Find(topicId) is null),
        ];
        foreach (LeadershipRow row in _unnamed.Intersect(before).SelectMany(rows.RowsOf))
        {
            stopping.ThrowIfCancellationRequested();
            if (
                !_reported.Contains(row.TopicId)
                && await replicas.FindAsync(row.TopicId, row.Partition) is { IsInternal: false } replica
                && await replica.HasRecordsAsync()
            )
            {
                _reported.Add(row.TopicId);
                LogUnnamed(logger, labels.Of(row.TopicId), row.TopicId);
            }
        }
    }

    [LoggerMessage(
        2842,
        LogLevel.Error,
        "Topic {Topic} was created in a part of the znodes' history that was given up, so no client can reach its records. They are in the "
            + "folder logs/{TopicId} of this silo's data directory. Read its .log files with 'streamcoord storage print FILE'."
    )]
    private static partial void LogUnnamed(ILogger logger, string topic, TopicId topicId);
}

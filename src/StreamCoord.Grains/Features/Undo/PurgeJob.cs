using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;
using StreamCoord.Log;
using StreamCoord.Log.Space;
using StreamCoord.Memory;
using StreamCoord.Problems;
using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Undo;

/// <summary>
/// Every silo purges kept topics for the sake of its own disk and limits. The controller also purges the expired ones, and finishes
/// interrupted purges and returns.
/// </summary>
internal sealed partial class PurgeJob(
    DeletedTopicCache cache,
    DeletedTopicStore store,
    TopicRemoval removal,
    PermanentDeletions permanent,
    Controller controller,
    ReplicaRegistry replicas,
    LeadershipCache rows,
    LogManager logs,
    ClientLimits limits,
    ISecurityStore security,
    IEventLog events,
    IGrainFactory grains,
    TimeProvider time,
    Attempts attempts,
    ILogger<PurgeJob> logger
) : BackgroundJob(new JobSchedule(IntervalMs: 1_000), time, logger), IProblemSource
{
    /// <summary>Until then, the call that began a purge or a return is probably still at work.</summary>
    private static readonly TimeSpan InterruptedAfter = TimeSpan.FromSeconds(10);

    // The failures of the last round. Replaced whole.
    private volatile List<string> _failures = [];
    private Meter? _meter;
    private Counter<long>? _purgedEarly;

    public IEnumerable<ClusterProblem> Problems =>
        new ProblemKind("undo-failing", SubjectKinds.Broker, "A deleted topic may stay on the disks, or may not return.")
        {
            HasNames = true,
        }.OfEach($"{replicas.Self}", _failures.Take(1), "undo");

    protected override bool IsIdle => cache.All.All(topic => topic.State == DeletionState.Returned);

    /// <summary>Whether this silo would purge a topic at once for the sake of its disk, if the topic were deleted now.</summary>
    public async Task<bool> WouldPurgeAsync(TopicId topicId)
    {
        if (logs.Space.Level == DiskLevel.Normal)
        {
            return false;
        }
        List<long> keptBytes = [];
        foreach (DeletedTopic other in cache.Kept.Where(topic => topic.State == DeletionState.Kept && topic.TopicId != topicId))
        {
            keptBytes.Add(await MeasureAsync(other.TopicId));
        }
        return PurgeRules.WouldChoose(logs.Space.Usage, await MeasureAsync(topicId), keptBytes);
    }

    protected override Task StartAsync()
    {
        cache.Changed += _ => Wake();
        _meter = new Meter("StreamCoord.Undo");
        _meter.CreateObservableGauge("streamcoord.undo.topics", () => cache.Kept.Count(), "{topic}", "The deleted topics that can return.");
        _purgedEarly = _meter.CreateCounter<long>(
            "streamcoord.undo.purged_early",
            "{topic}",
            "Deleted topics that gave way before they expired."
        );
        return base.StartAsync();
    }

    protected override Task StopAsync(CancellationToken limit)
    {
        _meter?.Dispose();
        return base.StopAsync(limit);
    }

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        List<string> failures = [];
        await TryAsync("Deleted topics could not make room", GiveWayAsync);
        foreach (DeletedTopic topic in controller.Term is null ? [] : cache.All)
        {
            stopping.ThrowIfCancellationRequested();
            await TryAsync($"The purge or return of the deleted topic '{topic.Name}' is retried", () => AdvanceAsync(topic));
        }
        _failures = failures;

        async Task TryAsync(string what, Func<Task> step)
        {
            if (await attempts.TryAsync(step) is { } reason)
            {
                failures.Add($"{what}: {reason}");
            }
        }
    }

    private Task AdvanceAsync(DeletedTopic topic)
    {
        bool hasExpired = Time.Read().AgeMs(topic.DeletedMs) >= topic.KeepMs;
        bool isInterrupted = cache.AgeOf(topic) >= InterruptedAfter;
        return topic.State switch
        {
            DeletionState.Kept when hasExpired => PurgeAsync(topic, "its time for an undo is over"),
            DeletionState.Returned when hasExpired => store.RemoveAsync(topic),
            DeletionState.Purging when isInterrupted => removal.TryPurgeAsync(topic),
            DeletionState.Returning when isInterrupted => ResumeReturnAsync(topic),
            _ => Task.CompletedTask,
        };
    }

    private async Task ResumeReturnAsync(DeletedTopic topic)
    {
        TopicReply reply = await grains.GetGrain<ITopicKeeperGrain>(topic.NewName!).Undelete(topic.Id, topic.Overrides ?? []);
        if (reply.Error is ErrorCode.TopicAlreadyExists or ErrorCode.UnknownTopicOrPartition)
        {
            // It cannot succeed, so the topic is kept as before.
            await store.TryReplaceAsync(topic with { State = DeletionState.Kept, NewName = null });
            return;
        }
        OperationRefusedException.ThrowIfFailed(reply.Error, reply.Message);
    }

    private async Task GiveWayAsync()
    {
        DeletedTopic[] kept = [.. cache.Kept.Where(topic => topic.State == DeletionState.Kept)];
        foreach (
            DeletedTopic topic in PurgeRules.ForLimits(
                kept.Select(each => (each, LocalRowsOf(each.TopicId).Count())),
                limits.Partitions.Max,
                name => security.Current.Acls.Teams.OfTopic(name)?.Name
            )
        )
        {
            await PurgeEarlyAsync(topic, $"node {replicas.Self} keeps too many deleted topics or partitions");
        }
        if (kept.Length == 0 || logs.Space.Level == DiskLevel.Normal)
        {
            return;
        }
        List<(DeletedTopic, long)> sizes = [];
        foreach (DeletedTopic topic in kept)
        {
            sizes.Add((topic, await MeasureAsync(topic.TopicId)));
        }
        // The last purge may have been enough.
        await logs.CheckSpaceAsync();
        if (PurgeRules.ForDisk(logs.Space.Usage, sizes) is { } largest)
        {
            await PurgeEarlyAsync(largest, $"the disk of node {replicas.Self} is short of space");
        }
    }

    private IEnumerable<LeadershipRow> LocalRowsOf(TopicId topicId) =>
        rows.RowsOf(topicId).Where(row => row.Replicas.Contains(replicas.Self));

    private async Task<long> MeasureAsync(TopicId topicId)
    {
        INodeDeletionsGrain node = grains.GetGrain<INodeDeletionsGrain>(NodeKey.Of(replicas.Self, ""));
        long sizeBytes = 0;
        foreach (LeadershipRow row in LocalRowsOf(topicId))
        {
            sizeBytes += (await node.Measure(row.TopicId, row.Partition))?.SizeBytes ?? 0;
        }
        return sizeBytes;
    }

    private async Task PurgeEarlyAsync(DeletedTopic topic, string reason)
    {
        if (await PurgeAsync(topic, reason))
        {
            _purgedEarly?.Add(1);
            permanent.Add(topic.Name, reason);
        }
    }

    private async Task<bool> PurgeAsync(DeletedTopic topic, string reason)
    {
        bool isPurged = await removal.TryPurgeAsync(topic);
        if (isPurged)
        {
            LogPurged(logger, topic.Name, reason);
            events.Decided(SubjectKinds.Topic, topic.Name, $"The deleted topic was purged, because {reason}.");
        }
        return isPurged;
    }

    [LoggerMessage(3501, LogLevel.Information, "The deleted topic {Topic} was purged, because {Reason}.")]
    private static partial void LogPurged(ILogger logger, string topic, string reason);
}

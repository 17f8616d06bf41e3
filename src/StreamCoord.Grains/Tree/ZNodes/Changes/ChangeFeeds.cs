using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Problems;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes.Changes;

/// <summary>
/// Runs a change feed for each topic that sets <see cref="StreamCoord.Topics.TopicConfigs.ZNodesPath"/> and is led by this silo. One per
/// silo.
/// </summary>
internal sealed partial class ChangeFeeds(
    ReplicaRegistry replicas,
    ICoordination tree,
    ChangeReaders readers,
    TimeProvider time,
    ILogger<ChangeFeeds> logger
) : BackgroundJob(new JobSchedule(IntervalMs), time, logger), IProblemSource
{
    private const int IntervalMs = 1_000;

    // The feeds by topic. Accessed only by the rounds.
    private readonly Dictionary<TopicId, Feed> _feeds = [];

    // The last error logged for each path, to suppress repeats.
    private readonly ConcurrentDictionary<string, string> _problems = new();

    // The topics that wait for a grant. Each round replaces it.
    private volatile ClusterProblem[] _waiting = [];

    public IEnumerable<ClusterProblem> Problems => _waiting;

    // A follower counts too, because it can become the leader at any time.
    protected override bool IsIdle => _feeds.Count == 0 && replicas.FirstPartitions.All(replica => replica.Settings.ZNodesPath is null);

    /// <summary>Restarts feeds that have ended, and stops those whose path has changed or whose term has ended.</summary>
    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        (PartitionReplica Replica, string Path, ZNodeCaller? Reader, ClusterProblem? Problem)[] led =
        [
            .. from replica in replicas.FirstPartitions
            where replica is { IsInternal: false, MayLead: true }
            let path = replica.Settings.ZNodesPath
            where path is not null
            let access = readers.Find(replica.TopicId, path, isRunning: _feeds.ContainsKey(replica.TopicId))
            select (replica, path, access.Reader, access.Problem),
        ];
        _waiting = [.. led.Select(each => each.Problem).OfType<ClusterProblem>()];
        foreach ((TopicId topicId, Feed feed) in _feeds.ToArray())
        {
            if (
                feed.Running.IsCompleted
                || feed.Term.HasEnded
                || !led.Any(each => each.Replica.TopicId == topicId && each.Path == feed.Path && each.Reader is not null)
            )
            {
                _feeds.Remove(topicId);
                await feed.StopAsync();
            }
        }
        foreach ((PartitionReplica replica, string path, ZNodeCaller? reader, _) in led)
        {
            if (reader is not null && !_feeds.ContainsKey(replica.TopicId) && await TryLeadAsync(replica, path) is { } term)
            {
                var stop = CancellationTokenSource.CreateLinkedTokenSource(stopping, term.Ended);
                _feeds[replica.TopicId] = new Feed(
                    path,
                    term,
                    RunFeedAsync(new ChangeFeed(term.Log, term.Epoch, path, reader, tree, Time), path, stop.Token),
                    stop
                );
            }
        }
    }

    private async Task<LeaderTerm?> TryLeadAsync(PartitionReplica replica, string path)
    {
        try
        {
            return await replica.EnsureTermAsync();
        }
#pragma warning disable CA1031 // The next round retries after any failure.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            LogProblem(path, failure.Message);
            return null;
        }
    }

    private async Task RunFeedAsync(ChangeFeed feed, string path, CancellationToken stop)
    {
        using ChangeFeed run = feed;
        try
        {
            await run.RunAsync(stop);
        }
#pragma warning disable CA1031 // After any failure, a new feed resumes from the log. Failures while stopping are not logged.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            if (!stop.IsCancellationRequested)
            {
                LogProblem(path, failure.Message);
            }
        }
    }

    private void LogProblem(string path, string reason)
    {
        if (!_problems.TryGetValue(path, out string? logged) || logged != reason)
        {
            _problems[path] = reason;
            LogFailed(logger, path, reason);
        }
    }

    [LoggerMessage(2871, LogLevel.Warning, "Failed to write changes under {Path} to their topic; retrying: {Reason}")]
    private static partial void LogFailed(ILogger logger, string path, string reason);

    private sealed record Feed(string Path, LeaderTerm Term, Task Running, CancellationTokenSource Stop)
    {
        public async Task StopAsync()
        {
            await Stop.CancelAsync();
            await Running;
            Stop.Dispose();
        }
    }
}

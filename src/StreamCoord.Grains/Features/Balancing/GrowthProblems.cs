using Microsoft.Extensions.Logging;
using StreamCoord.Brokers;
using StreamCoord.Events;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Topics;
using StreamCoord.Problems;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Balancing;

/// <summary>Reports a cluster of three or more silos that still has the defaults of a standalone one. One per silo; thread-safe.</summary>
internal sealed partial class GrowthProblems(
    IClusterStore store,
    BalancePolicyStore policies,
    IBrokerSettings settings,
    TopicPlaces places,
    TopicImages topics,
    TimeProvider time,
    ILogger<GrowthProblems> logger
) : BackgroundJob(new JobSchedule(store.IsShared ? IntervalMs : 0) { RunsAtStartup = false }, time, logger), IProblemSource
{
    private const int IntervalMs = 5_000;
    private const int NodesMin = 3;

    private static readonly ProblemKind Unfinished = new(
        "growth-unfinished",
        SubjectKinds.Cluster,
        "The loss of one silo does more harm than in a new cluster."
    );

    // Replaced by the rounds.
    private volatile string? _message;

    public IEnumerable<ClusterProblem> Problems => Unfinished.OfEach("", [_message], "cluster grow");

    /// <summary>Returns null once an operator has chosen both settings. A topic may then have one replica on purpose. Pure.</summary>
    public static string? Describe(bool lacksMode, bool lacksCommitRule, Func<int> countUnreplicated)
    {
        if (!lacksMode && !lacksCommitRule)
        {
            return null;
        }
        string?[] gaps =
        [
            countUnreplicated() switch
            {
                0 => null,
                1 => "1 topic has a single replica",
                var count => $"{count} topics have a single replica",
            },
            lacksMode ? "healing and balancing are off" : null,
            lacksCommitRule ? "writes wait for the slowest replica instead of a majority" : null,
        ];
        return $"The cluster does not use all its silos yet: {string.Join("; ", gaps.OfType<string>())}.";
    }

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        await topics.Ready.WaitAsync(stopping);
        _message =
            places.RegisteredNodes.Take(NodesMin).Count() < NodesMin
                ? null
                : Describe(await policies.IsOffByDefaultAsync(), !settings.Current.Find(TopicConfigs.CommitRule).Any(), CountUnreplicated);
    }

    // The tree reports its own outages.
    protected override void LogFailure(Exception failure, TimeSpan retryDelay) => LogUnchecked(logger, failure);

    private int CountUnreplicated() => topics.List().Count(name => topics.Describe(name)?.ReplicationFactor == 1);

    [LoggerMessage(7211, LogLevel.Debug, "The balancing mode could not be read.")]
    private static partial void LogUnchecked(ILogger logger, Exception failure);
}

using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Jobs;

namespace StreamCoord.Grains.Replicas;

/// <summary>Reports the local replicas that need an operator, with one line for each cause. One per silo; thread-safe.</summary>
internal sealed partial class ReplicaProblems(
    ReplicaRegistry replicas,
    TopicLabels topics,
    TimeProvider time,
    ILogger<ReplicaProblems> logger
) : BackgroundJob(new JobSchedule(IntervalMs), time, logger)
{
    private const int IntervalMs = 10_000;
    private const int NamesMax = 5;

    // The lines that were logged and still apply, and whether the last round found any. Only the rounds use them.
    private IReadOnlyList<string> _logged = [];
    private bool _hadProblems;

    /// <summary>Returns a sentence for each cause. It names no user's topic, because its readers may not be allowed to see them.</summary>
    public IReadOnlyList<string> Describe() => Describe(Count);

    /// <inheritdoc/>
    protected override Task RunRoundAsync(CancellationToken stopping)
    {
        // Silos that start together wait for each other for a moment, which needs no operator.
        IReadOnlyList<string> found = Describe(Name);
        IReadOnlyList<string> problems = _hadProblems ? found : [];
        _hadProblems = found.Count > 0;
        foreach (string problem in problems.Except(_logged))
        {
            LogProblem(logger, problem);
        }
        _logged = problems;
        return Task.CompletedTask;
    }

    private IReadOnlyList<string> Describe(Func<IEnumerable<PartitionReplica>, string> name)
    {
        PartitionReplica[] active = [.. replicas.All.Where(replica => !replica.IsIdle && !replica.Row.HasOneCopy)];
        IEnumerable<string> waiting = active
            .GroupBy(replica => string.Join(" or ", replica.Leadership.FindAwaited().Select(node => node.Value).Order()))
            .Where(group => group.Key.Length > 0)
            .Select(group =>
                $"Node {replicas.Self} {(group.All(replica => replica.IsVerified) ? "" : "has restarted, and ")}"
                + $"waits for node {group.Key} to compare logs before it leads {name(group)}. "
                + "Start that node, with an empty data directory if its disk is lost. If it cannot return, or this message stays, "
                + "run 'streamcoord cluster elect-unclean --all'."
            );
        IEnumerable<string> contesting = active
            .Where(replica => replica.Leadership.IsContesting)
            .GroupBy(replica => replica.Row.LeaderNode)
            .Select(group =>
                $"Node {replicas.Self} does not follow node {group.Key} in {name(group)}, because that leader lacks committed records "
                + "that this node has. Run 'streamcoord cluster elect-unclean' to discard them. To keep them, stop the leader first."
            );
        return [.. waiting, .. contesting];
    }

    private static string Count(IEnumerable<PartitionReplica> partitions) =>
        partitions.Count() is var count and > 1 ? $"{count} partitions (see its log)" : "1 partition (see its log)";

    private string Name(IEnumerable<PartitionReplica> partitions)
    {
        string[] names = [.. partitions.Select(each => $"{topics.Of(each.TopicId)}-{each.Partition}").Order(StringComparer.Ordinal)];
        return string.Join(", ", names.Take(NamesMax)) + (names.Length > NamesMax ? $" and {names.Length - NamesMax} more partitions" : "");
    }

    [LoggerMessage(2882, LogLevel.Warning, "{Problem}")]
    private static partial void LogProblem(ILogger logger, string problem);
}

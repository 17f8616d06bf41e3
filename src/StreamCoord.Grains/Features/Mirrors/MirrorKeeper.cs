using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Jobs;
using StreamCoord.Mirrors;
using StreamCoord.Problems;

namespace StreamCoord.Grains.Mirrors;

/// <summary>
/// On the controller, asks every mirror for its state. That restarts a mirror whose silo was lost, and feeds the metrics, the log and
/// the list of problems.
/// </summary>
internal sealed partial class MirrorKeeper(
    Controller controller,
    ServiceTree tree,
    MirrorAdministration mirrors,
    MirrorMetrics metrics,
    TimeProvider time,
    Attempts attempts,
    ILogger<MirrorKeeper> logger
) : BackgroundJob(new JobSchedule(2_000) { RunsAtStartup = false }, time, logger), IProblemSource
{
    // Most problems end within a few rounds, such as those of a change of leader.
    private const int RoundsBeforeLogging = 5;

    private static readonly ProblemKind Blocked = new(
        "mirror-blocked",
        SubjectKinds.Mirror,
        "The copy falls behind, or cannot be promoted."
    );

    // For how many rounds each problem has lasted, and each mirror has had any. Replaced by the rounds.
    private volatile Dictionary<(string Mirror, string Problem), int> _problems = [];
    private volatile Dictionary<string, int> _troubled = [];

    // Only the rounds use it. Null unless this silo is the controller.
    private MirrorLosses? _losses;
    private volatile ClusterProblem[] _lost = [];

    // Only the rounds use it. Every silo keeps it, because any can become the controller.
    private bool _hasMirrors = true;

    public IEnumerable<ClusterProblem> Problems => Blockages.Concat(_lost);

    protected override bool IsIdle => !_hasMirrors;

    // By mirror, because the text of a failure can change with every attempt.
    private IEnumerable<ClusterProblem> Blockages =>
        from problems in _problems.Keys.GroupBy(each => each.Mirror, each => each.Problem)
        where _troubled.GetValueOrDefault(problems.Key) >= RoundsBeforeLogging
        let others = problems.Count() - 1
        let message = $"Mirror '{problems.Key}': {problems.First()}" + (others > 0 ? $" It has {others} more." : "")
        select Blocked.Of(problems.Key, message, $"mirror status {problems.Key}");

    protected override Task StartAsync()
    {
        mirrors.Commanded += Wake;
        return base.StartAsync();
    }

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        IReadOnlyList<MirrorStatus> all = [];
        _losses = controller.Term is null ? null : _losses ?? new();
        try
        {
            all = _losses is null ? [] : await mirrors.DescribeAsync(await tree.ListAsync(MirrorStore.Root));
        }
        finally
        {
            metrics.Publish(all);
        }
        _lost = _losses?.Find(all, Time.Read().SteadyMs) ?? [];
        _problems = all.SelectMany(mirror => mirror.Problems.Distinct().Select(problem => (mirror.Name, problem)))
            .ToDictionary(key => key, key => _problems.GetValueOrDefault(key) + 1);
        _troubled = all.Where(mirror => mirror.Problems.Length > 0)
            .ToDictionary(mirror => mirror.Name, mirror => _troubled.GetValueOrDefault(mirror.Name) + 1);
        foreach (((string mirror, string problem), _) in _problems.Where(each => each.Value == RoundsBeforeLogging))
        {
            LogProblem(logger, mirror, problem);
        }
        // The tree reports its own outages.
        _ = await attempts.TryAsync(async () => _hasMirrors = all.Count > 0 || await tree.ListAsync(MirrorStore.Root) is not []);
    }

    [LoggerMessage(3102, LogLevel.Warning, "Mirror '{Mirror}': {Problem}")]
    private static partial void LogProblem(ILogger logger, string mirror, string problem);
}

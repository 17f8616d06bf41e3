using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Jobs;
using StreamCoord.Mirrors;

namespace StreamCoord.Grains.Mirrors;

/// <summary>
/// On the controller, asks every mirror for its state. That restarts a mirror whose silo was lost, and feeds the metrics and the log.
/// </summary>
internal sealed partial class MirrorKeeper(
    Controller controller,
    ServiceTree tree,
    MirrorAdministration mirrors,
    MirrorMetrics metrics,
    TimeProvider time,
    ILogger<MirrorKeeper> logger
) : BackgroundJob(new JobSchedule(2_000) { RunsAtStartup = false }, time, logger)
{
    // Most problems end within a few rounds, such as those of a change of leader.
    private const int RoundsBeforeLogging = 5;

    // For how many rounds each problem has lasted.
    private Dictionary<(string Mirror, string Problem), int> _problems = [];

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        IReadOnlyList<MirrorStatus> all = [];
        try
        {
            all = controller.Term is null ? [] : await mirrors.DescribeAsync(await tree.ListAsync(MirrorStore.Root));
        }
        finally
        {
            metrics.Publish(all);
        }
        _problems = all.SelectMany(mirror => mirror.Problems.Distinct().Select(problem => (mirror.Name, problem)))
            .ToDictionary(key => key, key => _problems.GetValueOrDefault(key) + 1);
        foreach (((string mirror, string problem), _) in _problems.Where(each => each.Value == RoundsBeforeLogging))
        {
            LogProblem(logger, mirror, problem);
        }
    }

    [LoggerMessage(3102, LogLevel.Warning, "Mirror '{Mirror}': {Problem}")]
    private static partial void LogProblem(ILogger logger, string mirror, string problem);
}

using Microsoft.Extensions.Logging;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Jobs;
using StreamCoord.Problems;
using StreamCoord.Tables.Maintenance;

namespace StreamCoord.Grains.Tables;

/// <summary>On the controller, runs the <see cref="TableSweep"/>. Thread-safe.</summary>
internal sealed class TableSweepJob(Controller controller, TableServices services, ILogger<TableSweepJob> logger)
    : BackgroundJob(
        new JobSchedule(Math.Min(services.Options.DeleteDelayMs, IntervalMsMax)) { RunsAtStartup = false },
        services.Time,
        logger
    ),
        IProblemSource
{
    private const int IntervalMsMax = 60_000;

    private static readonly ProblemKind Failing = new("table-files-kept", SubjectKinds.Cluster, "They keep using space.")
    {
        HasNames = true,
    };

    private volatile string? _failure;

    public IEnumerable<ClusterProblem> Problems =>
        _failure is { } failure ? [Failing.Of("", $"The unused files of tables cannot be deleted: {failure}")] : [];

    protected override async Task RunRoundAsync(CancellationToken stopping) =>
        _failure = controller.Term is null
            ? null
            : await Attempts.TryAsync(() => new TableSweep(services.Nodes, services.Stores, services.Options, Time).RunAsync(stopping));
}

using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Jobs;
using StreamCoord.Problems;
using StreamCoord.Tables;
using StreamCoord.Tables.Maintenance;

namespace StreamCoord.Grains.Tables;

/// <summary>Runs the <see cref="TableSweep"/>: the controller for the tier, and each silo for its data directory. Thread-safe.</summary>
internal sealed class TableSweepJob(Controller controller, TableServices services, ILogger<TableSweepJob> logger)
    : BackgroundJob(
        new JobSchedule(Math.Min(services.Options.DeleteDelayMs, IntervalMsMax)) { RunsAtStartup = false },
        services.Time,
        logger
    ),
        IProblemSource
{
    private const int IntervalMsMax = 60_000;

    /// <summary>How long a deletion waits for the silo that has its files. After that, the data directory counts as gone.</summary>
    private const long AbandonedMs = 7 * 24 * 3_600_000;

    private static readonly ProblemKind Failing = new("table-files-kept", SubjectKinds.Cluster, "They keep using space.")
    {
        HasNames = true,
    };

    private volatile string? _failure;

    public IEnumerable<ClusterProblem> Problems =>
        _failure is { } failure ? [Failing.Of("", $"The unused files of tables cannot be deleted: {failure}")] : [];

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        var sweep = new TableSweep(services.Nodes, services.Stores, services.Options, Time) { IsResponsibleFor = IsResponsibleFor };
        bool hasWork = controller.Term is not null || services.Stores.MayHaveLocalFiles;
        _failure = hasWork ? await services.Attempts.TryAsync(() => sweep.RunAsync(stopping)) : null;
    }

    private bool IsResponsibleFor(TableDeletion deletion) =>
        services.Stores.IsOnThisSilo(deletion.Owner) || (controller.Term is not null && !WaitsForItsSilo(deletion));

    private bool WaitsForItsSilo(TableDeletion deletion) =>
        services.Stores.IsOnOtherSilo(deletion.Owner) && Time.Read().AgeMs(deletion.SinceMs) - services.Options.DeleteDelayMs < AbandonedMs;
}

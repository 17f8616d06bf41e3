using System.Diagnostics.Metrics;
using StreamCoord.Backups;
using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Jobs;
using StreamCoord.Silo.Hosting;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Backups;

/// <summary>Reports the state of the scheduled backups on every silo, and takes them on the controller.</summary>
internal sealed partial class ScheduledBackups(
    BackupSettings settings,
    IBackups backups,
    Controller controller,
    ServiceTree tree,
    ClusterIdentity identity,
    Readiness readiness,
    TimeProvider time,
    ILogger<ScheduledBackups> logger,
    TierBackups? tiered = null
) : ControllerJob<BackupProgress>(Schedule, controller, new(tree, BackupProgress.Path, identity.ClusterId), time, logger)
{
    // Shutdown waits, so that an interrupted upload is aborted.
    private static readonly JobSchedule Schedule = new(IntervalMs: 1_000) { BackoffMsMax = 600_000, DelaysShutdown = true };

    private Meter? _meter;

    /// <summary>Describes the failure of the last attempt; null if it succeeded.</summary>
    public string? Problem => Progress?.Error is { } error ? $"The scheduled backup failed and will be retried: {error}" : null;

    protected override Task StartAsync()
    {
        _meter = CreateMeter();
        return base.StartAsync();
    }

    protected override Task StopAsync(CancellationToken limit)
    {
        _meter?.Dispose();
        return base.StopAsync(limit);
    }

    protected override Task RunRoundAsync(CancellationToken stopping) =>
        readiness.IsReady ? base.RunRoundAsync(stopping) : Task.CompletedTask;

    protected override async Task RunAsControllerAsync(Func<BackupProgress, Task> save, CancellationToken stopping)
    {
        BackupProgress progress = Progress ?? new BackupProgress();
        bool isDue = progress is not { Pending: null, Error: null } || FindOverdue() is not null;
        if (
            isDue && await new BackupRun(settings, backups, identity.ClusterId, progress, save, Time, tiered).RunAsync(stopping) is { } name
        )
        {
            LogStored(logger, name);
        }
    }

    protected override void LogFailure(Exception failure, TimeSpan retryDelay) =>
        LogFailed(logger, (int)retryDelay.TotalSeconds, failure.Message);

    private TimeSpan? FindOverdue() => settings.Schedule.FindOverdue(Progress?.LastSuccess, Time.GetUtcNow());

    private Meter CreateMeter()
    {
        var meter = new Meter("StreamCoord.Backups");
        meter.CreateObservableGauge(
            "streamcoord.backup.last_success",
            () => Progress?.LastSuccess?.ToUnixTimeSeconds() ?? 0,
            "s",
            "Unix time of the last scheduled backup, or 0."
        );
        meter.CreateObservableGauge(
            "streamcoord.backup.overdue",
            () => FindOverdue()?.TotalSeconds ?? 0,
            "s",
            "How long the next backup has been due."
        );
        meter.CreateObservableGauge(
            "streamcoord.backup.failing",
            () => Progress?.Error is null ? 0 : 1,
            description: "1 if the last attempt failed."
        );
        return meter;
    }

    [LoggerMessage(7400, LogLevel.Information, "Stored and verified the scheduled backup {Name}.")]
    private static partial void LogStored(ILogger logger, string name);

    [LoggerMessage(7401, LogLevel.Warning, "The scheduled backup failed; retrying in {DelaySeconds} s: {Reason}")]
    private static partial void LogFailed(ILogger logger, int delaySeconds, string reason);
}

using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Encryption;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Tiering;
using StreamCoord.Log.Tiering;
using StreamCoord.Problems;

namespace StreamCoord.Grains.Backups;

/// <summary>Reports the state of the scheduled backups on every silo, and takes them on the controller.</summary>
internal sealed partial class ScheduledBackups(
    BackupTarget target,
    ClaimLedger ledger,
    SiloDirectories directories,
    Backups backups,
    IncrementalBackups incremental,
    Controller controller,
    Readiness readiness,
    TimeProvider time,
    ILogger<ScheduledBackups> logger,
    TierBackups? tiered = null,
    IKeySource? keys = null
) : ControllerJob<BackupProgress>(Schedule, controller, target.OpenProgress(), time, logger), IProblemSource
{
    // Shutdown waits, so that an interrupted upload is aborted.
    private static readonly JobSchedule Schedule = new(IntervalMs: 1_000) { BackoffMsMax = 600_000, DelaysShutdown = true };

    // An operator's command ends a conflict, and should not have to wait for the backoff of failures.
    private static readonly TimeSpan ConflictPause = TimeSpan.FromSeconds(5);

    // A refused deletion is also repeated with each backup.
    private static readonly TimeSpan DeletionPause = TimeSpan.FromHours(1);

    private static readonly ProblemKind Kept = new("backup-not-deleted", SubjectKinds.Cluster, "Old backups fill the target.")
    {
        HasNames = true,
    };

    private static readonly ProblemKind Failing = new("backup-failing", SubjectKinds.Cluster, "A restore may lack recent data.")
    {
        HasNames = true,
    };

    private static readonly ProblemKind Damaged = new("backup-damaged", SubjectKinds.Cluster, "Some older backups lack records.")
    {
        HasNames = true,
    };

    private readonly ObjectHolds _holds = new(target.Settings.Target, time);
    private Meter? _meter;

    // Whether this process has renewed the claim. From then on, an earlier copy of the cluster knows that it is one.
    private bool _hasClaimed;
    private bool _hasShared;
    private long? _conflictAt;
    private long _ranAt;

    public IEnumerable<ClusterProblem> Problems =>
        Failing
            .OfEach("", Faults, ListCommand)
            .Concat(Kept.OfEach("", [Undeleted], ListCommand))
            .Concat(Damaged.OfEach("", [Lost], $"backups verify {target.Settings.Location} --all"))
            .Concat(OldFolders.Needed.OfEach("backups", [Borrowed], "tier status"));

    private string? Borrowed =>
        Progress?.NeedsOldFolder == true
            ? "The newest backup refers to the tier's folder of the cluster that this one was restored or branched off from. "
                + "Keep that folder. Another backup is taken as soon as its objects are copied."
            : null;

    private string ListCommand => $"backups list {target.Settings.Location}";

    private string? Lost =>
        Progress?.Incremental?.Lost is { } lost
            ? $"{lost.Message} Later backups do not. Check the target and its lifecycle rules. This problem ends when those backups expire."
            : null;

    private string? Undeleted =>
        Progress?.Undeleted is { } reason
            ? $"{reason} Backups continue. If the target keeps them for a time, raise Backup:Keep to cover it, or set it to 0."
            : null;

    /// <summary>Lists every reason why a restore may lack data, so that one does not hide another.</summary>
    private IEnumerable<string> Faults
    {
        get
        {
            BackupProgress progress = Progress ?? new();
            if (progress.Error is { } error)
            {
                yield return $"The scheduled backup failed and will be retried: {error}";
            }
            foreach (string gap in new[] { progress.Gap, progress.ArchiveGap }.OfType<string>())
            {
                yield return $"The last scheduled backup is stored, but has a gap. {gap}";
            }
            if (progress.Vanished is { } vanished)
            {
                yield return $"The backup target '{target.Settings.Location}' no longer has the earlier backups, such as {vanished.Name}. "
                    + "Check its mount. If it is a new target, this problem ends with the first backup after a day.";
            }
            if (progress.LockFailure is { } unlocked)
            {
                yield return $"The objects of a backup may be locked for a shorter time than its manifest. {unlocked} "
                    + "Allow s3:GetObjectRetention and s3:PutObjectRetention, or in Azure to set immutability policies. "
                    + "A tier must be in a bucket with Object Lock too.";
            }
        }
    }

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

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        if (readiness.IsReady)
        {
            // Another silo may be the controller.
            await (_hasShared ? Task.CompletedTask : ledger.ShareAsync());
            _hasShared = true;
            await directories.RefreshAsync();
            await base.RunRoundAsync(stopping);
        }
    }

    protected override async Task RunAsControllerAsync(Func<BackupProgress, Task> save, CancellationToken stopping)
    {
        BackupProgress progress = Progress ?? new BackupProgress();
        bool isDue =
            !_hasClaimed
            || progress is not { Pending: null, Deleting: null, Error: null }
            || FindOverdue() is not null
            || (progress.NeedsOldFolder && (tiered is null || !await tiered.IsCopyingAsync()))
            || (progress.Undeleted is not null && Time.GetElapsedTime(_ranAt) >= DeletionPause);
        if (!isDue || (_conflictAt is { } at && Time.GetElapsedTime(at) < ConflictPause))
        {
            return;
        }
        try
        {
            var run = new BackupRun(target.Settings, backups, target.ClusterId, progress, save, Time, target.Claim, tiered, keys)
            {
                IsRestored = target.IsRestored,
                Incremental = incremental,
                Holds = _holds,
            };
            if (await run.RunAsync(stopping) is { } name)
            {
                LogStored(logger, name);
            }
            (_hasClaimed, _conflictAt, _ranAt) = (true, null, Time.GetTimestamp());
        }
        catch (StoreOwnedException conflict)
        {
            if (_conflictAt is null)
            {
                LogFailure(conflict, ConflictPause);
            }
            _conflictAt = Time.GetTimestamp();
        }
    }

    protected override void LogFailure(Exception failure, TimeSpan retryDelay) =>
        LogFailed(logger, (int)retryDelay.TotalSeconds, failure.Message);

    private TimeSpan? FindOverdue() => target.Settings.Schedule.FindOverdue(Progress?.LastSuccess, Time.GetUtcNow());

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
            () => Faults.Any() ? 1 : 0,
            description: "1 if the last attempt failed, its archive has a gap, or the target has lost the earlier ones."
        );
        return meter;
    }

    [LoggerMessage(7400, LogLevel.Information, "Stored and verified the scheduled backup {Name}.")]
    private static partial void LogStored(ILogger logger, string name);

    [LoggerMessage(7401, LogLevel.Warning, "The scheduled backup failed; retrying in {DelaySeconds} s: {Reason}")]
    private static partial void LogFailed(ILogger logger, int delaySeconds, string reason);
}

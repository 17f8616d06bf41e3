using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Startup;
using StreamCoord.Log;
using StreamCoord.Log.Space;
using StreamCoord.Log.Storage;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Checks this silo's disk every second, from before the first write on. While it is full, tells the other silos, so that they can name it
/// and do not pass leadership to this one. A file system other than the physical one is not watched. One per silo.
/// </summary>
internal sealed class DiskWatch(LogManager logs, ILogDisk disk, ReplicaContext context, ILogger<DiskWatch> logger)
    : BackgroundJob(disk is PhysicalDisk ? Schedule : new JobSchedule(IntervalMs: 0), context.Clock.Time, logger),
        IReadinessCheck
{
    private static readonly JobSchedule Schedule = new(IntervalMs: 1_000)
    {
        Stage = StartupStage.Disk,
        RunsAtStartup = false,
        DelaysShutdown = true,
    };

    // When the next report is due while the disk is full. Only the rounds use it.
    private long _reportDueMs;

    /// <summary>A silo with a full disk is ready for as long as its reserve lasts: clients need it to read, and to free space.</summary>
    public string? Problem => logs.Space.Level == DiskLevel.Exhausted ? Describe() : null;

    /// <summary>Describes this silo's disk if it is too full for the records of clients; otherwise null.</summary>
    public string? Refusal => logs.Space.Level >= DiskLevel.Full ? Describe() : null;

    /// <summary>
    /// Describes this silo's disk if it is short of space but has no <see cref="Problem"/>, and the full disks of the others.
    /// </summary>
    public IEnumerable<string> Warnings =>
        logs.Space.Level is DiskLevel.Normal or DiskLevel.Exhausted
            ? context.FullDisks.Problems
            : context.FullDisks.Problems.Prepend(Describe());

    protected override async Task StartAsync()
    {
        logs.Space.Changed += OnChanged;
        await CheckAsync();
        await base.StartAsync();
    }

    protected override Task StopAsync(CancellationToken limit)
    {
        logs.Space.Changed -= OnChanged;
        return base.StopAsync(limit);
    }

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        await CheckAsync();
        if (logs.Space.Level >= DiskLevel.Full && context.Clock.NowMs >= _reportDueMs)
        {
            _reportDueMs = context.Clock.NowMs + FullDisks.ReportIntervalMs;
            Report();
        }
    }

    private string Describe() => $"Node {context.Self}: {logs.Space.Describe()}";

    private async Task CheckAsync()
    {
        try
        {
            await logs.CheckSpaceAsync();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The logs report a failing disk when they write to it.
        }
    }

    private void OnChanged()
    {
        context.Ticks.WakeAll();
        context.Callbacks.Queue(static self => self.Report(), this);
    }

    private void Report() => _ = context.Peers.ReportDiskAsync(logs.Space.Level >= DiskLevel.Full ? Describe() : null);
}

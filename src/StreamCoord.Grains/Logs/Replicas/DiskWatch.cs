using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Startup;
using StreamCoord.Log;
using StreamCoord.Log.Space;
using StreamCoord.Log.Storage;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Checks this silo's disk every second, from before the first write on. While it is full or has stalled, tells the other silos, so that
/// they can name it and lead in this one's place. One per silo.
/// </summary>
internal sealed class DiskWatch(LogManager logs, ILogDisk disk, ReplicaContext context, ILogger<DiskWatch> logger)
    : BackgroundJob(disk.IsWatched ? Schedule : new JobSchedule(IntervalMs: 0), context.Clock.Time, logger),
        IReadinessCheck
{
    private static readonly JobSchedule Schedule = new(DiskStalls.CheckIntervalMs)
    {
        Stage = StartupStage.Disk,
        RunsAtStartup = false,
        DelaysShutdown = true,
    };

    // When the next report is due; null while the disk accepts records. Only the rounds use it.
    private long? _reportDueMs;

    // The latest measurement of the free space. The rounds do not wait for it, because it hangs with the disk.
    private Task _measuring = Task.CompletedTask;

    /// <summary>A silo with a full disk is ready for as long as its reserve lasts: clients need it to read, and to free space.</summary>
    public string? Problem => Stall ?? (logs.Space.Level == DiskLevel.Exhausted ? Describe() : null);

    /// <summary>Describes this silo's disk if it is too full for the records of clients; otherwise null.</summary>
    public string? Refusal => logs.Space.Level >= DiskLevel.Full ? Describe() : null;

    /// <summary>
    /// Describes this silo's disk if it fails writes, or is short of space but has no <see cref="Problem"/>. Also describes the others'
    /// full or stalled disks, and discarded records.
    /// </summary>
    public IEnumerable<string> Warnings =>
        context
            .Nodes.Problems.Concat(
                logs.Space.Level is DiskLevel.Normal or DiskLevel.Exhausted
                    ? context.FullDisks.Problems
                    : context.FullDisks.Problems.Prepend(Describe())
            )
            .Concat(Failure is { } failure ? [failure] : [])
            .Concat(logs.Discarded.FileCount == 0 ? [] : [DescribeDiscarded()]);

    /// <summary>Describes this silo's disk if a write does not return; otherwise null.</summary>
    public string? Stall => logs.Stalls.IsStalled ? $"Node {context.Self}: {logs.Stalls.Describe()}" : null;

    /// <summary>Describes this silo's disk if its writes fail; otherwise null.</summary>
    public string? Failure => logs.Failures.Problem is { } problem ? $"Node {context.Self}: {problem}" : null;

    /// <summary>Describes this silo's disk if it has long been at its limit; otherwise null.</summary>
    public string? Saturation => logs.Scheduler.Problem is { } problem && Stall is null ? $"Node {context.Self}: {problem}" : null;

    private string? Obstacle => Refusal ?? Failure;

    /// <summary>True if a node's disk is full or fails writes, as far as this silo knows.</summary>
    public bool IsRefusing(NodeId node) => node == context.Self.Node ? Obstacle is not null : context.FullDisks.Contains(node);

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

    protected override Task RunRoundAsync(CancellationToken stopping)
    {
        CheckForStall();
        context.Nodes.Expire();
        _measuring = _measuring.IsCompleted ? CheckAsync() : _measuring;
        bool isRefusing = Obstacle is not null;
        if (isRefusing ? _reportDueMs is not { } dueMs || context.Clock.NowMs >= dueMs : _reportDueMs is not null)
        {
            _reportDueMs = isRefusing ? context.Clock.NowMs + FullDisks.ReportIntervalMs : null;
            Report();
        }
        return Task.CompletedTask;
    }

    private void CheckForStall()
    {
        bool wasStalled = logs.Stalls.IsStalled;
        logs.Stalls.Check();
        if (wasStalled || logs.Stalls.IsStalled)
        {
            context.Ticks.WakeAll();
            _ = context.Peers.ReportStallAsync(Stall);
        }
        if (!wasStalled && logs.Stalls.IsStalled && !context.Nodes.IsAlone)
        {
            logs.Stalls.AbandonWaits();
            context.Nodes.RaiseStalled(context.Nodes.Self);
        }
    }

    private string DescribeDiscarded() =>
        $"Node {context.Self} has saved records that a recovery or an unclean election gave up, in {logs.Discarded.Directory}. "
        + "Read them with 'streamcoord storage print FILE', and then move or delete the files.";

    private string Describe() => $"Node {context.Self}: {logs.Space.Describe()}";

    private async Task CheckAsync()
    {
        try
        {
            await logs.CheckSpaceAsync();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ObjectDisposedException)
        {
            // The logs report a failing disk when they write to it.
        }
    }

    private void OnChanged()
    {
        context.Ticks.WakeAll();
        context.Callbacks.Queue(static self => self.Report(), this);
    }

    private void Report() => _ = context.Peers.ReportDiskAsync(Obstacle);
}

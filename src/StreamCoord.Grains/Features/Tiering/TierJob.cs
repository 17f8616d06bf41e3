using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using StreamCoord.Events;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;
using StreamCoord.Problems;

namespace StreamCoord.Grains.Tiering;

/// <summary>Ticks this silo's replicas that have or had records in the tier, and reports on them. Thread-safe.</summary>
internal sealed partial class TierJob(
    ReplicaRegistry replicas,
    TierServices services,
    TierLimits limits,
    TierSweepJob sweep,
    TierPins pins,
    OldFolders oldFolders,
    SiloDirectories directories,
    ILogger<TierJob> logger
) : BackgroundJob(new JobSchedule(1_000), services.Time, logger), IProblemSource
{
    private const int RoundsPerListing = 60;
    private const int RoundsPerPinCheck = 5;

    // Most problems end within a few rounds, such as those of a change of leader.
    private const int RoundsBeforeLogging = 5;

    private readonly ConcurrentDictionary<PartitionReplica, TieredReplica> _tiered = new();
    private readonly TierStep _listing = new(services.Time, services.Attempts);
    private readonly TierStep _claiming = new(services.Time, services.Attempts);
    private readonly TierStep _pinCheck = new(services.Time, services.Attempts);
    private readonly TierStep _copyCheck = new(services.Time, services.Attempts);
    private readonly TierStep _directoryCheck = new(services.Time, services.Attempts);

    // The folder in which this process has renewed the claim. From then on, an earlier copy of the cluster knows that it is one.
    private volatile string? _claimed;

    // The partitions with a manifest. They include those whose tiering was turned off while they had no leader.
    private volatile HashSet<TierPartition> _listed = [];
    private volatile IReadOnlyList<string> _missingBackups = [];
    private long _rounds;
    private long _troubledRounds;
    private Meter? _meter;

    public IEnumerable<TieredPartition> Partitions => _tiered.Values.Select(each => each.Describe()).OfType<TieredPartition>();

    /// <summary>The cluster's partitions that had objects at the last listing, and still exist.</summary>
    public IEnumerable<TopicPartition> Uploaded =>
        from partition in _listed
        let topic = services.Names.FindName(partition.TopicId)
        where topic is not null
        select new TopicPartition(topic, partition.Partition);

    IEnumerable<ClusterProblem> IProblemSource.Problems =>
        new ProblemKind("tier-failing", SubjectKinds.Tier, "Records may stay on the disks, or be unreadable in the tier.")
        {
            HasNames = true,
        }
            .OfEach("", Problems, "tier status")
            .Concat(oldFolders.Problems);

    public IEnumerable<string> Problems
    {
        get
        {
            // A conflict is reported once, and only while it lasts.
            string[] failing =
            [
                .. _tiered.Values.Select(each => each.Problem).OfType<string>().Where(each => !StoreClaim.IsConflict(each)),
            ];
            string? claiming = IsClaimDue && _claiming.Problem is { } problem && !StoreClaim.IsConflict(problem) ? problem : null;
            string?[] all =
            [
                services.Folder.Conflict
                    ?? _listing.Problem
                    ?? (claiming is null ? null : $"Could not renew the claim on the tier: {claiming}"),
                failing is [var first, ..] ? $"The tier's work on {failing.Length} partition(s) is failing, and is retried: {first}" : null,
                services.Tier.ReadProblem,
                _missingBackups is [var example, ..] gone
                    ? $"Objects are kept for {gone.Count} backup(s) that the target no longer lists, such as {example}. Check its mount. "
                        + "If they are gone for good, run 'streamcoord tier release-backups --missing'."
                    : null,
                .. sweep.Problems,
            ];
            return all.OfType<string>();
        }
    }

    private bool IsClaimDue => _claimed is null || _claimed != services.Folder.Known || services.Folder.Conflict is not null;

    /// <summary>Returns the tier's work for a replica, or null if there is none.</summary>
    public TieredReplica? Find(PartitionReplica replica) => _tiered.GetValueOrDefault(replica);

    protected override Task StartAsync()
    {
        _meter = new Meter("StreamCoord.Tier");
        _meter.CreateObservableGauge(
            "streamcoord.tier.remote",
            () => Sum(writer => writer.Manifest.SizeBytes),
            "By",
            "What the led partitions have in the tier."
        );
        _meter.CreateObservableGauge(
            "streamcoord.tier.pending",
            () => Sum(writer => writer.PendingBytes),
            "By",
            "What they have not uploaded."
        );
        _meter.CreateObservableGauge("streamcoord.tier.problems", () => Problems.Count(), "{problem}", "The tier's problems on this silo.");
        return base.StartAsync();
    }

    protected override Task StopAsync(CancellationToken limit)
    {
        _meter?.Dispose();
        return base.StopAsync(limit);
    }

    protected override Task RunRoundAsync(CancellationToken stopping)
    {
        if (_rounds++ % RoundsPerListing == 0 || _listing.Problem is not null)
        {
            _listing.Start(ListAsync);
        }
        if (_rounds % RoundsPerPinCheck == 0 || _missingBackups.Count > 0)
        {
            _pinCheck.Start(async () => _missingBackups = await pins.ListMissingAsync());
        }
        if (_rounds % RoundsPerPinCheck == 1)
        {
            _copyCheck.Start(() => oldFolders.RunRoundAsync(stopping));
            _directoryCheck.Start(directories.RefreshAsync);
        }
        if (IsClaimDue)
        {
            _claiming.Start(ClaimAsync);
        }
        foreach (PartitionReplica replica in replicas.All.Where(IsConcerned))
        {
            _tiered.GetOrAdd(replica, each => new TieredReplica(each, services, limits, services.Time, services.Attempts));
        }
        foreach ((PartitionReplica replica, TieredReplica tiered) in _tiered)
        {
            if (replica.IsRemoved)
            {
                _tiered.TryRemove(replica, out _);
            }
            else if (replica.IsConfigured)
            {
                tiered.Tick(stopping);
            }
        }
        services.Tier.EvictUnused();
        string? problem = Problems.FirstOrDefault();
        if ((_troubledRounds = problem is null ? 0 : _troubledRounds + 1) % (5 * RoundsPerListing) == RoundsBeforeLogging)
        {
            LogProblem(logger, problem!);
        }
        return Task.CompletedTask;
    }

    private bool IsConcerned(PartitionReplica replica) =>
        !replica.IsInternal
        && (
            replica.Log.Config.IsTiered
            || replica.Log.StartOffset < replica.Log.LocalStartOffset
            || _listed.Contains(new(replica.TopicId, replica.Partition))
        );

    private long Sum(Func<TierWriter, long> figure) => _tiered.Values.Select(each => each.Writer).OfType<TierWriter>().Sum(figure);

    private async Task ClaimAsync()
    {
        string folder = await services.Folder.FindAsync();
        await services.Folder.Claim.RequireAsync(Tier.ClaimsOf(folder));
        _claimed = folder;
    }

    private async Task ListAsync()
    {
        await services.Catalog.FindOwnerAsync();
        _listed = [.. await services.Catalog.ListAsync()];
        // A replica that no client has used since the startup does not exist yet.
        foreach (TierPartition partition in _listed.Where(each => services.Names.FindName(each.TopicId) is not null))
        {
            await replicas.FindAsync(partition.TopicId, partition.Partition);
        }
        await services.Folder.ProbeAsync();
    }

    [LoggerMessage(3201, LogLevel.Warning, "Tiered storage: {Problem}")]
    private static partial void LogProblem(ILogger logger, string problem);
}

using System.Collections.Concurrent;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Log;
using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Tiering;

/// <summary>
/// Runs the tier's work for one local replica. Every replica drops uploaded segments; the leader does the rest. The steps are independent,
/// so that retention continues while an upload hangs. Ticked by one caller; read from any thread.
/// </summary>
internal sealed class TieredReplica(PartitionReplica replica, ITierCluster cluster, TierLimits limits, TimeProvider time, Attempts attempts)
{
    // After an upload, a short local retention is applied this often for a while, instead of at the next round of maintenance.
    private const int TrimTicks = 10;
    private const int TrimsAfterUpload = 6;

    // An operator may put a damaged object back.
    private static readonly TimeSpan RecheckInterval = TimeSpan.FromMinutes(1);

    private readonly TierStep _upkeep = new(time, attempts);
    private readonly TierStep _upload = new(time, attempts);
    private readonly TierStep _rewrite = new(time, attempts);
    private readonly TierStep _check = new(time, attempts);
    private readonly TierStep _trim = new(time, attempts);
    private readonly TierStep _recheck = new(time, attempts);
    private volatile TierWriter? _writer;

    // The offsets that a check could not repair, with the time of the last attempt.
    private readonly ConcurrentDictionary<long, long> _damaged = new();

    // What the last trim knew, and the ticks since that changed.
    private (Offset TieredEnd, Offset LocalStart, long Ms, long Bytes) _trimmed;
    private int _ticks;

    // The term in which a topic without tiering was found to have nothing in the tier.
    private LeaderTerm? _clearedIn;

    public string? Problem =>
        replica.IsLeading
            ? _upkeep.Problem ?? (Writer is null ? null : _upload.Problem ?? _check.Problem ?? _rewrite.Problem ?? Damage)
            : null;

    // A cluster that has branched off needs writers for its new folder.
    public TierWriter? Writer => _writer is { HasEnded: false } writer && writer.Owner == cluster.KnownFolder ? writer : null;

    private PartitionLog Log => replica.Log;

    private string? Damage =>
        _damaged.IsEmpty ? null : "An object is damaged, and no disk has its records. 'streamcoord tier verify' names it.";

    public void Tick(CancellationToken stop)
    {
        if (replica.MayLead && (Log.Config.IsTiered || _clearedIn is not { HasEnded: false }))
        {
            _upkeep.Start(() => KeepAsync(stop));
        }
        if (!_damaged.IsEmpty)
        {
            _recheck.Start(() => RecheckAsync(stop));
        }
        Trim();
    }

    /// <summary>See <see cref="TierWriter.RepairAsync"/>. Returns null unless this replica leads a tiered topic.</summary>
    public async Task<RepairOutcome?> RepairAsync(long offset, bool acceptsLoss, CancellationToken stop)
    {
        RepairOutcome? outcome = Writer is { } writer ? await writer.RepairAsync(offset, acceptsLoss, stop) : null;
        if (outcome == RepairOutcome.Damaged)
        {
            _damaged[offset] = time.GetTimestamp();
        }
        else
        {
            _damaged.TryRemove(offset, out _);
        }
        return outcome;
    }

    /// <summary>Returns null unless this replica leads a tiered topic.</summary>
    public TieredPartition? Describe()
    {
        if (!replica.IsLeading || !Log.Config.IsTiered || cluster.FindName(replica.TopicId) is not { } topic)
        {
            return null;
        }
        (TierWriter? writer, long localBytes) = (_writer, Log.Files.KnownSizeBytes ?? 0);
        return new TieredPartition(
            new(topic, replica.Partition),
            Log.StartOffset,
            Log.LocalStartOffset,
            Log.Tier.TieredEnd,
            localBytes,
            writer?.Manifest.SizeBytes ?? 0,
            writer?.PendingBytes ?? localBytes,
            Problem ?? writer?.Reason ?? "The leader is starting."
        );
    }

    private async Task RecheckAsync(CancellationToken stop)
    {
        foreach ((long offset, _) in _damaged.Where(each => time.GetElapsedTime(each.Value) >= RecheckInterval))
        {
            await RepairAsync(offset, acceptsLoss: false, stop);
        }
    }

    private void Trim()
    {
        LogConfig config = Log.Config;
        (Offset, Offset, long, long) now = (Log.Tier.TieredEnd, Log.LocalStartOffset, config.LocalRetentionMs, config.LocalRetentionBytes);
        (_ticks, _trimmed) = (now == _trimmed ? _ticks + 1 : 0, now);
        bool mayDrop =
            Log.LocalStartOffset < Log.Tier.TieredEnd
            && (_ticks < 3 || (_ticks % TrimTicks == 0 && _ticks <= TrimTicks * TrimsAfterUpload));
        // The files of dropped segments stay for file.delete.delay.ms. A tick is a second.
        bool mayDelete = Log.StartOffset < Log.LocalStartOffset && _ticks == (config.FileDeleteDelayMs / 1_000) + 2;
        if (mayDrop || mayDelete)
        {
            _trim.Start(Log.Maintenance.MaintainAsync);
        }
    }

    private async Task KeepAsync(CancellationToken stop)
    {
        if (Writer is null || !Log.Config.IsTiered)
        {
            await limits.Openings.RunAsync(() => OpenAsync(stop), stop);
        }
        if (Writer is not { } writer)
        {
            return;
        }
        try
        {
            await writer.RetainAsync(stop);
        }
        finally
        {
            _upload.Start(() => UploadAsync(writer, stop));
            _check.Start(() => writer.IsCheckDue ? limits.Checks.RunAsync(() => writer.CheckAsync(stop), stop) : Task.CompletedTask);
            _rewrite.Start(async () =>
                await (
                    await writer.IsRewriteDueAsync() ? limits.Rewrites.RunAsync(() => writer.RewriteAsync(stop), stop) : Task.CompletedTask
                )
            );
        }
    }

    private async Task OpenAsync(CancellationToken stop)
    {
        LeaderTerm term = await replica.EnsureTermAsync();
        if (Log.Config.IsTiered)
        {
            TierWriter writer = await TierWriter.OpenAsync(Log, term.Epoch, stop);
            writer.ListFollowers = () => cluster.ListFollowersAsync(new(replica.TopicId, replica.Partition));
            (_clearedIn, _writer) = (null, writer);
            return;
        }
        // This deletes records, so it does not rely on the replica's copy of the configuration.
        if (await cluster.IsTieringOffAsync(replica.TopicId))
        {
            if (
                _writer is not null
                || Log.StartOffset < Log.LocalStartOffset
                || await cluster.Catalog.ReadAsync(new(replica.TopicId, replica.Partition)) is { End: > 0 }
            )
            {
                await (await TierWriter.OpenAsync(Log, term.Epoch, stop)).ClearAsync(stop);
            }
            (_clearedIn, _writer) = (term, null);
        }
    }

    private async Task UploadAsync(TierWriter writer, CancellationToken stop)
    {
        for (int sizeBytes = 1; sizeBytes > 0 && writer.IsUploadDue; )
        {
            await limits.Uploads.RunAsync(
                async () =>
                {
                    sizeBytes = await writer.UploadAsync(stop);
                    await limits.Pace.PayAsync(sizeBytes, () =>
                        cluster.Tier.Options.UploadBytesPerSecond is > 0 and var rate && !stop.IsCancellationRequested ? rate : null
                    );
                },
                stop
            );
        }
    }
}

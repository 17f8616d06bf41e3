using StreamCoord.Log.Epochs;

namespace StreamCoord.Log.Tiering;

/// <summary>
/// A leader's work on the tier for one partition and epoch. <see cref="RetainAsync"/>, <see cref="UploadAsync"/>, <see cref="CheckAsync"/>
/// and <see cref="RewriteAsync"/> may run concurrently, but each only once at a time. They throw <see cref="IOException"/> and can be
/// repeated.
/// </summary>
public sealed class TierWriter
{
    private readonly PartitionLog _log;
    private readonly LeaderEpoch _epoch;
    private readonly ManifestWriter _manifest;
    private readonly TierUploader _uploader;
    private readonly TierRetention _retention;
    private readonly TierRewriter _rewriter;
    private readonly ReadBack _readBack;

    // The last compaction or repair. They take turns, because a repair brings back values that a compaction would count as removed.
    private Task _replacing = Task.CompletedTask;

    private TierWriter(PartitionLog log, LeaderEpoch epoch, ManifestWriter manifest)
    {
        (_log, _epoch, _manifest) = (log, epoch, manifest);
        (_uploader, _retention, _rewriter) = (new(log, epoch, manifest), new(log, manifest), new(log, manifest));
        _readBack = new(log, epoch, manifest);
    }

    /// <summary>The cluster's folder, in which it writes.</summary>
    public string Owner => _manifest.Owner;

    /// <summary>Finds the other replicas, for a repair.</summary>
    public Func<Task<IReadOnlyList<ReplicaRecords>>> ListFollowers { get; set; } = () => Task.FromResult<IReadOnlyList<ReplicaRecords>>([]);

    /// <summary>Whether <see cref="CheckAsync"/> has work.</summary>
    public bool IsCheckDue => !HasEnded && (_readBack.IsDue || _log.Tier.Remote.Suspect is not null);

    /// <summary>Whether another writer must be opened.</summary>
    public bool HasEnded => _manifest.IsBroken || _log.Epoch != _epoch;

    /// <summary>What the tier has.</summary>
    public TierManifest Manifest => _manifest.Current;

    /// <summary>The size of the records that are not uploaded.</summary>
    public long PendingBytes => _uploader.PendingBytes;

    /// <summary>Whether <see cref="UploadAsync"/> has work.</summary>
    public bool IsUploadDue => !HasEnded && _uploader.IsDue;

    /// <summary>Says why records are still on the disk.</summary>
    public string Reason =>
        !_log.Config.Uploads ? "Uploads are off, because remote.log.copy.disable is true."
        : _readBack.IsDue ? "Uploaded records are read back before they leave the disk."
        : _uploader.From >= _log.EndOffset
            ? (
                _log.LocalStartOffset >= _log.EndOffset ? "Nothing is on the disk."
                : _log.Config is { LocalRetentionMs: < 0, LocalRetentionBytes: < 0 }
                    ? "All is uploaded. It also stays on the disk until you set local.retention.ms or local.retention.bytes."
                : "All is uploaded. A segment leaves the disk once all of it is past the local retention."
            )
        : _uploader.From >= _log.LastStableOffset && _log.LastStableOffset < _log.HighWatermark
            ? $"Uploads wait for the transaction that is open from offset {_log.LastStableOffset}."
        : _uploader.From >= Offset.Min(_log.HighWatermark, _log.FlushedOffset)
            ? "Uploads wait until the records are replicated and flushed."
        : IsUploadDue ? "Uploading."
        : $"The newest records will be uploaded within {Math.Max(1, _uploader.DueInMs / 1_000)} s, or when they fill an object.";

    /// <summary>Fences earlier writers. If the tier has records that the log has since replaced, it drops them.</summary>
    public static async Task<TierWriter> OpenAsync(PartitionLog log, LeaderEpoch epoch, CancellationToken stop)
    {
        var writer = new TierWriter(log, epoch, await ManifestWriter.OpenAsync(log.Tier.Remote, epoch));
        // A complete backup was restored. The original cluster's objects are not needed, and may be gone.
        long end =
            writer.Manifest.BytesOutside(writer._manifest.Owner) > 0 && !log.Tier.IsRemote(log.StartOffset)
                ? 0
                : FindCommonEnd(log, writer.Manifest);
        await (end < writer.Manifest.End ? writer.CutAsync(end, stop) : Task.CompletedTask);
        // Recovery cannot tell whether the first segments were uploaded or lost.
        Offset local = log.LocalStartOffset;
        var missing = new Offset(Math.Max(log.StartOffset.Value, Math.Max(writer.Manifest.Start, writer.Manifest.End)));
        if (missing < local)
        {
            log.Health.ReportLost(missing, local);
            log.Health.NoteLost();
        }
        if (log.StartOffset.Value < writer.Manifest.Start || writer.Manifest.Entries.Count == 0)
        {
            await log.Maintenance.RaiseStartOffsetAsync(
                writer.Manifest.Entries.Count == 0 ? log.LocalStartOffset : new(writer.Manifest.Start)
            );
        }
        log.Tier.ReadBack = log.Tier.Remote.Tier.Options.ReadBack ? writer._readBack : null;
        writer.Publish();
        return writer;
    }

    /// <summary>
    /// For a replica that is about to lead, but may lack committed records. If the tier has more, the log continues at the tier's end.
    /// </summary>
    public static async Task CatchUpAsync(PartitionLog log, LeaderEpoch epoch)
    {
        if (!log.Tier.Exists || (await log.Tier.Remote.LoadAsync(syncs: true)).Version == 0)
        {
            return;
        }
        TierManifest manifest = (await ManifestWriter.OpenAsync(log.Tier.Remote, epoch)).Current;
        if (FindCommonEnd(log, manifest) < manifest.End && log.EpochBefore(log.EndOffset) <= manifest.EpochOf(manifest.End - 1))
        {
            byte[]? producers = await log.Tier.Remote.Tier.FindProducersAsync(manifest, CancellationToken.None);
            await log.Follower.FollowAsync(
                new()
                {
                    BeginAt = new(manifest.End),
                    CutTo = new(manifest.End),
                    ReadableFrom = new(manifest.Start),
                    Producers = producers,
                    MustFlush = true,
                }
            );
        }
    }

    /// <summary>Measures what is not uploaded, and applies the total retention.</summary>
    public async Task RetainAsync(CancellationToken stop)
    {
        TierManifest manifest = Manifest;
        long pendingBytes = await _uploader.MeasureAsync();
        await (_log.Maintenance.BackupNeedsFrom is not null ? Task.CompletedTask : _retention.ApplyAsync(manifest, pendingBytes, stop));
    }

    /// <summary>Uploads one object if that is due. Returns its size, or 0.</summary>
    public async Task<int> UploadAsync(CancellationToken stop)
    {
        await _uploader.MeasureAsync();
        Offset from = _uploader.From;
        int sizeBytes = IsUploadDue ? await _uploader.UploadAsync(stop) : 0;
        if (sizeBytes > 0)
        {
            _readBack.NoteUpload(from.Value, Manifest.End);
        }
        Publish();
        await _uploader.MeasureAsync();
        return sizeBytes;
    }

    /// <summary>Whether <see cref="RewriteAsync"/> has work.</summary>
    public Task<bool> IsRewriteDueAsync() => _rewriter.IsDueAsync();

    /// <summary>Copies the objects of the cluster that this one was restored from, and compacts.</summary>
    public Task RewriteAsync(CancellationToken stop) =>
        InTurnAsync(async () =>
        {
            await _rewriter.RunAsync(stop);
            return true;
        });

    /// <summary>Checks and repairs the objects whose records are due to leave the disk, and one that a read found damaged.</summary>
    public async Task CheckAsync(CancellationToken stop)
    {
        if (_log.Tier.Remote.Suspect is { } suspect)
        {
            await RepairAsync(suspect.Value, acceptsLoss: false, stop);
            _log.Tier.Remote.NoteChecked();
        }
        for (long? repaired = null; _readBack.IsDue && await _readBack.FindDamageAsync(stop) is { } damaged; repaired = damaged)
        {
            _ =
                damaged == repaired
                    ? throw new TierException($"The object with offset {damaged} is damaged again after its repair. Check the store.")
                    : await RepairAsync(damaged, acceptsLoss: false, stop);
        }
        await _log.Maintenance.MaintainAsync();
    }

    /// <summary>Checks the object with an offset. If it is damaged, uploads it again from a replica's disk.</summary>
    /// <param name="offset">An offset in the object.</param>
    /// <param name="acceptsLoss">Whether to give up the damaged records that no disk has.</param>
    /// <param name="stop">Cancels it.</param>
    public Task<RepairOutcome> RepairAsync(long offset, bool acceptsLoss, CancellationToken stop) =>
        InTurnAsync(() => new TierRepair(_log, _manifest).RunAsync(offset, ListFollowers, acceptsLoss, stop));

    /// <summary>Gives up all objects, because tiering was turned off. The log then starts with its local records.</summary>
    public async Task ClearAsync(CancellationToken stop)
    {
        (_log.Tier.TieredEnd, _log.Tier.ReadBack) = (Offset.Zero, null);
        await _log.Maintenance.RaiseStartOffsetAsync(_log.LocalStartOffset);
        await CutAsync(0, stop);
    }

    // Two logs that have the same epoch at an offset are the same up to there.
    private static long FindCommonEnd(PartitionLog log, TierManifest manifest)
    {
        EpochRanges local = log.Positions.Epochs;
        long end = Math.Min(manifest.End, local.End.Value);
        while (end > local.Start.Value && local.Before(new(end)) != manifest.EpochOf(end - 1))
        {
            end = manifest
                .Epochs.Select(each => each.From)
                .Concat(local.Entries.Select(each => each.StartOffset.Value))
                .Where(from => from < end)
                .Append(local.Start.Value)
                .Max();
        }
        return end;
    }

    private async Task<T> InTurnAsync<T>(Func<Task<T>> work)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref _replacing, done.Task);
        try
        {
            return await work();
        }
        finally
        {
            done.SetResult();
        }
    }

    private Task CutAsync(long end, CancellationToken stop) =>
        _manifest.ChangeAsync(
            async (manifest, entries) =>
            {
                // A replica that no longer leads may have been truncated before the comparison.
                _log.Tier.TieredEnd = HasEnded ? throw new TierException("This replica no longer leads the partition.") : Offset.Zero;
                TierEntry? split = await _manifest
                    .Tier.ListAsync(manifest.Entries, entry => entry.From < end && end < entry.Next)
                    .FirstOrDefaultAsync(stop);
                manifest = manifest with
                {
                    Start = _log.StartOffset.Value,
                    End = end,
                    Cuts = manifest.Cuts + 1,
                    CleanedTo = Math.Min(manifest.CleanedTo, end),
                    Epochs = [.. manifest.Epochs.Where(each => each.From < end)],
                };
                return await entries.ReplaceAsync(manifest, (end, long.MaxValue), split is null ? [] : [split with { Next = end }], stop);
            }
        );

    private void Publish() => _log.Tier.TieredEnd = HasEnded ? _log.Tier.TieredEnd : new(Manifest.End);
}

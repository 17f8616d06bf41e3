using System.Formats.Tar;
using StreamCoord.Backups;
using StreamCoord.Grains.Encryption;
using StreamCoord.Grains.Tiering;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>
/// One attempt to store the backup that is due, read it back, and only then delete the old ones. It can be interrupted anywhere, and the
/// next attempt continues. Saving the progress must fail once another silo is the controller.
/// </summary>
/// <remarks>
/// <see cref="RunAsync"/> lists the five steps. They follow it in that order, each with the methods that it calls. Used once, by one
/// caller: <see cref="ScheduledBackups"/> creates a run for each attempt, and logs its outcome. Later attempts and other silos know only
/// what was saved in the <see cref="BackupProgress"/>.
/// </remarks>
internal sealed class BackupRun(
    BackupSettings settings,
    IBackups backups,
    string clusterId,
    BackupProgress progress,
    Func<BackupProgress, Task> save,
    TimeProvider time,
    StoreClaim claim,
    TierBackups? tiered = null,
    IKeySource? keys = null
)
{
    // A target that keeps archives for a time refuses all the newer ones too.
    private const int RefusalsMax = 10;

    // The operator may have chosen a new target, so the report of a vanished one ends by itself.
    private static readonly TimeSpan VanishedReportTime = TimeSpan.FromDays(1);

    private readonly IBackupStore _store = keys is null ? settings.Target : new EncryptedStore(settings.Target, keys);

    // Assigning this saves nothing. A change survives a crash only after the next SaveAsync.
    private BackupProgress _progress = progress;

    // Set in step 1 if backups are incremental, or earlier ones were. Its progress is added to each save.
    private IncrementalRun? _incremental;

    /// <summary>Whether the cluster was restored from a backup.</summary>
    public bool IsRestored { get; init; }

    /// <summary>Null in a host that writes only archives.</summary>
    public IncrementalBackups? Incremental { get; init; }

    /// <summary>Finds the archives that are being restored. A hold can end only if the runs share this.</summary>
    public ObjectHolds Holds { get; init; } = new(settings.Target, time);

    private string Series => _progress.Series ?? clusterId;

    private ArchiveUpload Upload => new(_store, () => SaveAsync(_progress), time);

    /// <summary>Returns the name of the new archive, or null if only an earlier attempt had to be finished.</summary>
    public async Task<string?> RunAsync(CancellationToken stop)
    {
        // A former controller fails here, before it can abort its successor's upload.
        await SaveAsync(_progress);
        _progress = _progress with { Undeleted = null };
        try
        {
            bool isTargetKnown = await ClaimTargetAsync(stop);
            await FinishEarlierAttemptAsync(isTargetKnown, stop);
            string? taken = await TakeIfDueAsync(stop);
            List<StoredBackup> stored = await ListOwnAsync(stop);
            await VerifyNewestAsync(taken, stored, stop);
            await ApplyRetentionAsync(stored, hasNewBackup: taken is not null, stop);
            await SaveAsync(_progress with { Error = null });
            return taken;
        }
        catch (Exception failure) when (!stop.IsCancellationRequested)
        {
            await SaveAsync(_progress with { Error = failure.Message.ReplaceLineEndings(" ") })
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    // Step 1. Returns whether the target already had this cluster's claim.
    private async Task<bool> ClaimTargetAsync(CancellationToken stop)
    {
        await ChooseSeriesAsync(stop);
        if (Incremental is not null && (settings.IsIncremental || _progress.Incremental is not null))
        {
            _incremental = new(Incremental, _store, Series, () => SaveAsync(_progress)) { Progress = _progress.Incremental ?? new() };
        }
        bool isTargetKnown = await ClaimAsync(stop);
        await NoteVanishedAsync(isTargetKnown, stop);
        return isTargetKnown;
    }

    // A restored cluster may be given the original's id, and the archives of an older version have no claim that protects them.
    private async Task ChooseSeriesAsync(CancellationToken stop)
    {
        if (
            _progress is { LastSuccess: null, Pending: null, Series: null }
            && await ListOwnAsync(stop) is [_, ..]
            && (IsRestored || !await claim.IsForeignAsync(BackupProgress.ClaimsOf(Series)))
        )
        {
            await SaveAsync(_progress = BackupProgress.NewSeries(clusterId));
        }
    }

    private async Task NoteVanishedAsync(bool isTargetKnown, CancellationToken stop)
    {
        DateTimeOffset now = time.GetUtcNow();
        if ((isTargetKnown || _progress.Verified is not { } newest ? _progress.Vanished : new(newest, now)) is { } suspect)
        {
            bool isOver = now - suspect.Since > VanishedReportTime || (await ListOwnAsync(stop)).Exists(each => each.Name == suspect.Name);
            _progress = _progress with { Vanished = isOver ? null : suspect };
        }
    }

    // Step 2. An earlier attempt may have left an upload, a deletion or a full target.
    private async Task FinishEarlierAttemptAsync(bool isTargetKnown, CancellationToken stop)
    {
        await SettlePendingAsync(isTargetKnown, stop);
        if (_progress.Deleting is { } decided)
        {
            await TryDeleteAsync(decided, stop);
        }
        await MakeRoomAsync(stop);
    }

    private async Task SettlePendingAsync(bool isTargetKnown, CancellationToken stop)
    {
        if (_progress.Pending is { } pending && StoredBackup.TryParse(pending, 0) is not null)
        {
            // Abort first, so that the archive cannot appear after the listing.
            await _store.AbortAsync(pending, stop);
            StoredBackup? completed = (await ListOwnAsync(stop)).Find(backup => backup.Name == pending);
            _progress = completed is null ? _progress with { Pending = null } : _progress.WithCompleted(completed.TakenAt);
            if (completed is not null)
            {
                _incremental?.NoteCompleted(completed);
            }
            // A target without this cluster's claim may be the directory beneath a missing mount.
            if (completed is null && isTargetKnown)
            {
                await TryDeleteAsync(pending, stop);
            }
        }
    }

    // A full target refuses every backup, and the operator cannot tell which objects to delete. A failure here must not stop the backup.
    private async Task MakeRoomAsync(CancellationToken stop)
    {
        if (
            _incremental is not null
            && _progress.Error is not null
            && await ListOwnAsync(stop) is [var newest, ..] stored
            && newest.Name == _progress.Verified
        )
        {
            await ExpireAsync(stored, hasNewBackup: false, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Step 3. Returns the name of the new archive, or null.
    private async Task<string?> TakeIfDueAsync(CancellationToken stop)
    {
        if (!await IsDueAsync())
        {
            return null;
        }
        string name = await TakeAsync(stop);
        // From now on, a data directory that does not know the new archive notices that.
        await ClaimAsync(stop);
        return name;
    }

    private async Task<bool> IsDueAsync() =>
        settings.Schedule.FindOverdue(_progress.LastSuccess, time.GetUtcNow()) is not null
        || (_progress.NeedsOldFolder && !await IsCopyingAsync());

    private async Task<bool> IsCopyingAsync() => tiered is not null && await tiered.IsCopyingAsync();

    private async Task<string> TakeAsync(CancellationToken stop)
    {
        List<StoredBackup> listed = await ListOwnAsync(stop);
        long number = _incremental?.NumberAfter(listed) ?? (listed.FirstOrDefault()?.Number ?? 0) + 1;
        IncrementalUpload? upload = _incremental is { IsOn: true } ? await _incremental.BeginAsync(listed, stop) : null;
        while (true)
        {
            // Each instant gets a new name, because a restore selects by the time in it.
            var taken = new StoredBackup(Series, number, time.GetUtcNow());
            bool isCopying = await IsCopyingAsync();
            await SaveAsync(_progress = _progress with { Pending = taken.Name, NeedsOldFolder = _progress.NeedsOldFolder || isCopying });
            BackupReply reply = await (tiered?.BeginAsync(taken.Name) ?? backups.BeginAsync());
            IBackup backup = reply.Backup ?? throw new BackupFailedException(reply.Message!);
            if (upload is null)
            {
                long expectedBytes = Math.Max(backup.ExpectedBytes, listed.FirstOrDefault()?.SizeBytes ?? 0);
                await Upload.StoreAsync(taken.Name, (output, ended) => WriteAsync(backup, output, ended), expectedBytes, stop);
            }
            else if (!await TryStoreManifestAsync(taken.Name, upload, (Backup)backup, stop))
            {
                await (tiered?.Pins.ReleaseAsync([taken.Name]) ?? Task.CompletedTask);
                continue;
            }
            _incremental?.NoteCompleted(taken);
            _progress = _progress.WithCompleted(time.GetUtcNow()) with { NeedsOldFolder = isCopying };
            return taken.Name;
        }

        async Task WriteAsync(IBackup backup, Stream output, CancellationToken ended)
        {
            await using (backup)
            {
                await backup.WriteAsync(output, ended);
                _progress = _progress with { PendingGap = backup.Gap };
            }
        }
    }

    private async Task<bool> TryStoreManifestAsync(string name, IncrementalUpload upload, Backup instant, CancellationToken stop)
    {
        BackupManifest? manifest;
        await using (instant)
        {
            manifest = await upload.TryTakeAsync(instant, stop);
        }
        if (manifest?.ToBytes() is not { } json)
        {
            return false;
        }
        _progress = _progress with { PendingGap = upload.Gap };
        await Upload.StoreAsync(name, WriteAsync, json.Length, stop);
        upload.Complete();
        return true;

        async Task WriteAsync(Stream output, CancellationToken ended)
        {
            await using var archive = new TarWriter(output, TarEntryFormat.Pax, leaveOpen: true);
            await new BackupFiles(archive, manifest.TakenAt).WriteAsync(BackupManifest.FileName, json, ended);
        }
    }

    // Step 4. The newest archive may also be that of an attempt which ended before this step. If it is already verified, nothing is read.
    private async Task VerifyNewestAsync(string? taken, List<StoredBackup> stored, CancellationToken stop)
    {
        if ((taken ?? stored.FirstOrDefault()?.Name) is { } newest && newest != _progress.Verified)
        {
            await VerifyAsync(newest, stored.Find(backup => backup.Name != newest), stop);
            await NoteKeysAsync(newest, stored, stop);
        }
    }

    // An archive that cannot be read may be intact. It stays, and the schedule continues, but nothing is deleted.
    private async Task VerifyAsync(string name, StoredBackup? previous, CancellationToken stop)
    {
        string? problem;
        try
        {
            // The leaders read each object of an incremental backup back when they upload it, so only its manifest is read here.
            problem = await new BackupReader(_store, name) { WantsTopic = _ => false }.FindProblemAsync(stop);
        }
        catch (IOException failure)
        {
            throw new BackupFailedException($"{name} could not be read back, so no older backup was deleted. {failure.Message}");
        }
        if (problem is not null)
        {
            _progress = _progress with { LastSuccess = previous?.TakenAt, Pending = name, PendingGap = _progress.ArchiveGap };
            _incremental?.NoteDamaged(_progress.Verified);
            string outcome = await TryDeleteAsync(name, stop) ? "has been deleted" : "could not be deleted";
            throw new BackupFailedException($"{name} was damaged when it was read back, and {outcome}. Check the target. {problem}");
        }
        _progress = _progress with { Verified = name };
    }

    // An archive's header cannot be read once it has moved to an archive class. The first round also notes the archives from before.
    private async Task NoteKeysAsync(string newest, List<StoredBackup> stored, CancellationToken stop)
    {
        if (_store is not EncryptedStore encrypted)
        {
            return;
        }
        IEnumerable<string> earlier = _progress.KeyUses is null ? stored.Select(backup => backup.Name).Reverse() : [];
        BackupProgress noted = _progress with { KeyUses = _progress.KeyUses ?? new Dictionary<string, long>() };
        foreach (string name in earlier.Union([newest]))
        {
            try
            {
                if (await encrypted.FindKeyIdAsync(name, stop) is { } id)
                {
                    noted = noted.WithKeyUse(id, StoredBackup.TryParse(name, 0)!.Number, oldest: stored.LastOrDefault()?.Number ?? 0);
                }
            }
            catch (IOException) when (name != newest)
            {
                // The key of a later archive stands for this one's.
            }
        }
        _progress = noted;
    }

    // Step 5.
    private async Task ApplyRetentionAsync(List<StoredBackup> stored, bool hasNewBackup, CancellationToken stop)
    {
        // Before the expiry, which only hides a locked backup.
        await LockAsync(stored, stop);
        await ExpireAsync(stored, hasNewBackup, stop);
        if (tiered is not null)
        {
            await tiered.Pins.MarkMissingAsync(stored.Select(backup => backup.Name).ToHashSet());
        }
    }

    // A failure must not stop the backups. The next run continues.
    private async Task LockAsync(List<StoredBackup> stored, CancellationToken stop)
    {
        try
        {
            await (_incremental?.LockAsync(stored, stop) ?? Task.CompletedTask);
            if (tiered is not null && stored is [var newest, ..])
            {
                await tiered.Locks.ExtendAsync(settings.Target, newest, stop);
            }
            _progress = _progress with { LockFailure = null };
        }
        catch (IOException failure)
        {
            _progress = _progress with { LockFailure = failure.Message.ReplaceLineEndings(" ") };
        }
    }

    private async Task ExpireAsync(List<StoredBackup> stored, bool hasNewBackup, CancellationToken stop)
    {
        StoredBackup[] old =
            _incremental is not null ? await _incremental.ExpireAsync(stored, stop)
            : settings.Keep == 0 ? []
            : [.. stored.Skip(settings.Keep)];
        if (old.Length > 0)
        {
            await RequireKeysAsync([stored[0], .. old], stop);
        }
        if (hasNewBackup || old.Length > 0)
        {
            await DeleteOldAsync(old, stop);
        }
        string? unswept = _incremental is null ? null : await _incremental.SweepAsync(() => ListOwnAsync(stop), stop);
        _progress = _progress with { Undeleted = _progress.Undeleted ?? unswept };
    }

    // With a wrong key file, the old archives may be the only ones that the right file opens.
    private async Task RequireKeysAsync(StoredBackup[] archives, CancellationToken stop)
    {
        if (_store is EncryptedStore encrypted && await encrypted.FindMissingKeyAsync(archives, _progress.KeyUses, stop) is { } missing)
        {
            throw new BackupFailedException($"No older backup was deleted, because {missing}");
        }
    }

    private async Task DeleteOldAsync(StoredBackup[] old, CancellationToken stop)
    {
        (string? gap, bool isLoss) = tiered is null ? (null, false) : await tiered.CheckAsync(stop);
        // An older archive may be the last copy of what the tier has lost.
        _progress = _progress with { Gap = isLoss ? $"{gap} No older backup was deleted." : gap };
        // Listed last, because the check of the tier takes a while.
        HashSet<long> held = isLoss || old is [] ? [] : await Holds.ListAsync(RestoreHolds.OfArchives(Series), stop);
        old = Array.FindAll(old, backup => !held.Contains(backup.Number));
        int refusals = 0;
        foreach (StoredBackup backup in isLoss ? [] : Enumerable.Reverse(old).TakeWhile(_ => refusals < RefusalsMax))
        {
            refusals += await TryDeleteAsync(backup.Name, stop) ? 0 : 1;
        }
    }

    // Only this releases an archive's objects. The decision is saved first, so that the next attempt can finish it. Returns false if the
    // archive is still there. That must not stop later backups, because an immutable target refuses every deletion.
    private async Task<bool> TryDeleteAsync(string name, CancellationToken stop)
    {
        await SaveAsync(_progress = _progress with { Deleting = name });
        try
        {
            await _store.DeleteAsync(name, stop);
        }
        catch (IOException refusal)
        {
            if ((await ListOwnAsync(stop)).Exists(backup => backup.Name == name))
            {
                string reason = $"{name} could not be deleted. {refusal.Message.ReplaceLineEndings(" ")}";
                _progress = _progress with { Deleting = null, Undeleted = _progress.Undeleted ?? reason };
                return false;
            }
        }
        await (tiered?.Pins.ReleaseAsync([name]) ?? Task.CompletedTask);
        _incremental?.NoteDeleted(name);
        _progress = _progress with { Deleting = null };
        return true;
    }

    private Task SaveAsync(BackupProgress next) => save(_incremental is null ? next : next with { Incremental = _incremental.Progress });

    private Task<bool> ClaimAsync(CancellationToken stop) => claim.ConfirmAsync(BackupProgress.ClaimsOf(Series)).WaitAsync(stop);

    private async Task<List<StoredBackup>> ListOwnAsync(CancellationToken stop) =>
        [.. (await _store.ListAsync(stop)).Where(backup => backup.ClusterId == Series).OrderByDescending(backup => backup.Number)];
}

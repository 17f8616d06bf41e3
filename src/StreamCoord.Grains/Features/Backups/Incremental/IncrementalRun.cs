using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>
/// The part of a <see cref="BackupRun"/> that accounts for objects: which backups keep them, and which expire. It also runs after the
/// schedule has returned to archives. Used by one caller.
/// </summary>
internal sealed class IncrementalRun(IncrementalBackups shared, IBackupStore store, string series, Func<Task> save)
{
    private readonly BackupSettings _settings = shared.Settings;

    /// <summary>Saved with the run's own progress.</summary>
    public required IncrementalProgress Progress { get; set; }

    /// <summary>False while the schedule writes archives.</summary>
    public bool IsOn => _settings.IsIncremental;

    public Task SaveAsync() => save();

    /// <summary>A missing backup keeps its number, because its objects have it in their keys.</summary>
    public long NumberAfter(IReadOnlyList<StoredBackup> listed) => (Progress.With(listed).Kept is [.., var last] ? last.Number : 0) + 1;

    public async Task<IncrementalUpload> BeginAsync(IReadOnlyList<StoredBackup> listed, CancellationToken stop)
    {
        var upload = new IncrementalUpload(shared, this, store, new BackupKeys(BackupCopies.FolderOf(series), NumberAfter(listed)));
        await upload.PrepareAsync(listed, stop);
        return upload;
    }

    public void NoteCompleted(StoredBackup backup) => Progress = Progress.With([backup]) with { Base = backup.Name, Draft = null };

    /// <summary>The name may be that of an attempt which stored nothing.</summary>
    public void NoteDeleted(string name)
    {
        if (
            StoredBackup.TryParse(name, 0) is { } backup
            && !Progress.Kept.Any(each => each.Number == backup.Number && each != KeptBackup.Of(backup))
        )
        {
            Progress = Progress.Without(backup.Number);
        }
    }

    /// <summary>The backup that a damaged one extended becomes the base again, if that was this cluster's.</summary>
    public void NoteDamaged(string? verified) => Progress = Progress with { Base = verified };

    /// <summary>Locks the objects of the verified backups that are new. After a failure, the next run continues.</summary>
    public async Task LockAsync(IReadOnlyList<StoredBackup> listed, CancellationToken stop)
    {
        if (_settings.Target is not IObjectLocks locks)
        {
            return;
        }
        var extension = new LockExtension(store, locks, shared.Target.Objects, shared.Time);
        foreach (StoredBackup backup in listed.Where(each => each.Number > (Progress.Locked?.Number ?? 0)).OrderBy(each => each.Number))
        {
            Progress = Progress with { Locked = await extension.RunAsync(backup, Progress.Locked, stop) };
        }
    }

    /// <summary>Returns the listed backups that have expired and are not being restored, newest first.</summary>
    public async Task<StoredBackup[]> ExpireAsync(IReadOnlyList<StoredBackup> listed, CancellationToken stop)
    {
        Progress = Progress.With(listed);
        if (_settings.Keep == 0)
        {
            return [];
        }
        StoredBackup[] known = [.. listed.UnionBy(Progress.Kept.Select(each => each.In(series)), each => each.Number)];
        foreach (StoredBackup missing in FindExpired([.. known.OrderByDescending(each => each.Number)]).Except(listed))
        {
            Progress = Progress.Without(missing.Number);
        }
        // Missing backups do not count as kept ones here.
        StoredBackup[] expired = FindExpired(listed);
        HashSet<long> held = expired is [] ? [] : await shared.Holds.ListAsync(RestoreHolds.OfIncremental(series), stop);
        return [.. expired.Where(each => !held.Contains(each.Number))];
    }

    /// <summary>Deletes the objects that only deleted backups needed. Returns why some stay, or null.</summary>
    public async Task<string?> SweepAsync(Func<Task<List<StoredBackup>>> list, CancellationToken stop)
    {
        if (Progress.Released is not { } released || !(shared.HasListed || !IsOn))
        {
            return null;
        }
        await save();
        try
        {
            // After the deletions. A restore writes its hold before it reads its backup, so one of the two sees the other.
            HashSet<long> held = await shared.Holds.ListAsync(RestoreHolds.OfIncremental(series), stop);
            List<StoredBackup> listed = await list();
            HashSet<long> kept = [.. Progress.Kept.Select(each => each.Number), .. listed.Select(each => each.Number)];
            await new ObjectSweep(store, shared.Target.Objects, series).RunAsync(released, [.. kept, .. held], listed, stop);
            Progress = held.IsSubsetOf(kept) ? Progress with { Released = null } : Progress;
            return null;
        }
        catch (IOException failure)
        {
            return $"The objects of deleted backups could not be deleted. {failure.Message.ReplaceLineEndings(" ")}";
        }
    }

    private StoredBackup[] FindExpired(IReadOnlyList<StoredBackup> newestFirst)
    {
        HashSet<StoredBackup> thinned = [.. Thinning.FindExpired(newestFirst, _settings.Keep, _settings.KeepDays)];
        return [.. newestFirst.Skip(_settings.Keep).Where(each => thinned.Contains(each) || (!IsOn && each.Number > Progress.LastNumber))];
    }
}

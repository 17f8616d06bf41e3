using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>
/// Locks the objects of incremental backups for as long as the target has locked their manifests. A target locks an object for a fixed time
/// from its upload, but later backups need it too (ADR 0070). Used by one caller. Calls throw <see cref="IOException"/>.
/// </summary>
internal sealed class LockExtension(IBackupStore store, IObjectLocks locks, BackupObjects objects, TimeProvider time)
{
    /// <summary>Locks the objects of a backup that follows those that are done, and returns what is done then.</summary>
    public async Task<LockedBackups> RunAsync(StoredBackup backup, LockedBackups? done, CancellationToken stop)
    {
        if (
            await locks.FindLockAsync(backup.Name, stop) is not { } needed
            || needed.Until <= time.GetUtcNow()
            || await FindCopiesAsync(backup, stop) is not { } copies
        )
        {
            return new(backup.Number, Lock: null);
        }
        // If this backup needs an older object, so did the last one that is done (ADR 0070).
        (ObjectLock wanted, long lockedTo) =
            done?.Lock?.Covers(needed) == true ? (done.Lock, done.Number) : (needed.WithMargin(backup.TakenAt), 0);
        bool isWhole = true;
        await Parallel.ForEachAsync(
            ListedObject
                .ListAsync(objects, copies, (_, entry) => entry is null || IsNew(entry.Key), lost: (_, _) => isWhole = false)
                .Select(listed => listed.Key)
                .Where(IsNew),
            new ParallelOptions { MaxDegreeOfParallelism = IObjectLocks.RequestsMax, CancellationToken = stop },
            async (key, ended) => await locks.ExtendAsync(key, wanted, wanted, ended)
        );
        // What an unreadable page leads to is not locked, so the next backup must go through everything again.
        return new(backup.Number, isWhole ? wanted : null);

        bool IsNew(string key) => BackupKeys.NumberOf(key) > lockedTo;
    }

    private async Task<BackupCopies?> FindCopiesAsync(StoredBackup backup, CancellationToken stop)
    {
        try
        {
            return (await new BackupReader(store, backup.Name).FindIncrementalAsync(stop))?.Objects;
        }
        catch (Exception failure) when (failure is InvalidDataException or MissingKeyException or ColdObjectException)
        {
            // An older backup that stays unreadable must not keep the newer ones unlocked.
            return null;
        }
    }
}

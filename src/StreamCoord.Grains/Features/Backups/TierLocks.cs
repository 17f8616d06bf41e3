using System.Collections.Concurrent;
using StreamCoord.Grains.Tiering;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>
/// Locks the tier's objects for as long as the target has locked the newest backup. A bucket locks an object for a fixed time from its
/// upload, so the oldest records would otherwise be unprotected in every backup that refers to them. Used by one caller at a time.
/// </summary>
/// <remarks>
/// It locks the whole folder, which has what the kept backups need, and little else. Keys do not show an object's age, so it remembers the
/// locks that it has seen. A new controller reads them all again.
/// </remarks>
internal sealed class TierLocks(TierSetup setup, TierFolder folder, TimeProvider time)
{
    // About 25 MB. Each further object costs a request for each backup.
    private const int RememberedMax = 100_000;

    private ConcurrentDictionary<string, ObjectLock> _seen = [];

    /// <exception cref="IOException">A lock could not be read or extended, or the tier has records but cannot lock them.</exception>
    public async Task ExtendAsync(IBackupStore target, StoredBackup newest, CancellationToken stop)
    {
        if (
            target is not IObjectLocks targetLocks
            || await targetLocks.FindLockAsync(newest.Name, stop) is not { } needed
            || needed.Until <= time.GetUtcNow()
        )
        {
            return;
        }
        string owner = await folder.FindAsync();
        (string claims, string marker) = (Tier.ClaimsOf(owner), TierSetup.MarkerOf(owner));
        ObjectLock wanted = needed.WithMargin(newest.TakenAt);
        ConcurrentDictionary<string, ObjectLock> seen = [];
        int count = 0;
        await Parallel.ForEachAsync(
            setup.Store.ListFolderAsync($"{owner}/", stop).Select(listed => listed.Key).Where(HasRecords),
            new ParallelOptions { MaxDegreeOfParallelism = IObjectLocks.RequestsMax, CancellationToken = stop },
            LockAsync
        );
        // A restored silo does not start without the marker. A tier that has nothing else need not have locks.
        await (count > 0 ? LockAsync(marker, stop) : default);
        _seen = seen;

        bool HasRecords(string key) => key != marker && !key.StartsWith(claims, StringComparison.Ordinal);

        async ValueTask LockAsync(string key, CancellationToken ended)
        {
            IObjectLocks locks =
                setup.Store as IObjectLocks
                ?? throw new IOException($"The backup is locked, but the tier '{setup.Location}' is a directory, which has no locks.");
            ObjectLock? present =
                _seen.GetValueOrDefault(key) is { } known && known.Covers(needed)
                    ? known
                    : await locks.ExtendAsync(key, needed, wanted, ended);
            if (present is not null && Interlocked.Increment(ref count) <= RememberedMax)
            {
                seen[key] = present;
            }
        }
    }
}

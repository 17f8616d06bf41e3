using StreamCoord.Grains.Tiering;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>
/// Where a restore holds its backup, by the backup's number (see <see cref="ObjectHolds"/>). Only the controller creates these folders,
/// because a restore may run as root, and would create a closed directory. Stateless.
/// </summary>
internal static class RestoreHolds
{
    /// <summary>The object that creates the folder of <see cref="OfIncremental"/>.</summary>
    public static string MarkerIn(string folder) => $"{folder}/holds/cluster";

    /// <summary>The prefix of the holds in a series that has had incremental backups.</summary>
    public static string OfIncremental(string series) => $"{BackupCopies.FolderOf(series)}/holds/";

    /// <summary>The prefix of the holds in a series of only archives.</summary>
    public static string OfArchives(string series) => ObjectHolds.Among(BackupProgress.ClaimsOf(series));

    /// <summary>Returns the prefix at which a backup's schedule looks for holds. Null if no schedule has written to this store.</summary>
    public static async Task<string?> FindPrefixAsync(IObjectStore store, StoredBackup backup, CancellationToken stop)
    {
        string series = backup.ClusterId;
        return await store.ListFolderAsync(OfIncremental(series), stop).AnyAsync(stop) ? OfIncremental(series)
            : await store.ListFolderAsync(BackupProgress.ClaimsOf(series), stop).AnyAsync(stop) ? OfArchives(series)
            : null;
    }
}

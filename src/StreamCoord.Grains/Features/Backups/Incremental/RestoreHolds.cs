using System.Globalization;
using System.Security.Cryptography;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>
/// Finds the backups that are being restored. A restore holds one with an object that it replaces every minute. A hold ends when it has
/// not been replaced for a while, so no two clocks are compared. One caller at a time.
/// </summary>
internal sealed class RestoreHolds(IObjectStore target, TimeProvider time)
{
    public static readonly TimeSpan RenewalInterval = TimeSpan.FromMinutes(1);
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(15);

    // When this silo first listed each hold.
    private Dictionary<string, long> _seenAt = [];

    /// <summary>The controller writes this object, because a restore may run as root, and would create a closed directory.</summary>
    public static string MarkerIn(string folder) => $"{folder}/holds/cluster";

    /// <summary>Whether a backup's series has had incremental backups. A schedule of only archives looks for no holds.</summary>
    public static async Task<bool> AreHeededAsync(IObjectStore store, StoredBackup backup, CancellationToken stop)
    {
        try
        {
            await store.GetAsync(MarkerIn(BackupCopies.FolderOf(backup.ClusterId)), 0, new byte[1], stop);
            return true;
        }
        catch (IOException)
        {
            // If the store has failed, the restore reports that.
            return false;
        }
    }

    /// <summary>Returns the key of a new hold.</summary>
    public static string NewKey(StoredBackup backup) =>
        $"{FolderOf(backup.ClusterId)}{backup.Number}-{RandomNumberGenerator.GetHexString(16, lowercase: true)}";

    /// <summary>Returns the numbers of the held backups, and removes the holds that have ended.</summary>
    public async Task<HashSet<long>> ListAsync(string series, CancellationToken stop)
    {
        string folder = FolderOf(series);
        _seenAt = await target
            .ListFolderAsync(folder, stop)
            .ToDictionaryAsync(each => each.Key, each => _seenAt.GetValueOrDefault(each.Key, time.GetTimestamp()), null, stop);
        HashSet<long> held = [];
        foreach ((string key, long seenAt) in _seenAt)
        {
            if (!long.TryParse(key[folder.Length..].Split('-')[0], NumberStyles.None, CultureInfo.InvariantCulture, out long number))
            {
                continue;
            }
            if (time.GetElapsedTime(seenAt) < Lifetime)
            {
                held.Add(number);
            }
            else
            {
                await target.DeleteAsync(key, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        return held;
    }

    private static string FolderOf(string series) => $"{BackupCopies.FolderOf(series)}/holds/";
}

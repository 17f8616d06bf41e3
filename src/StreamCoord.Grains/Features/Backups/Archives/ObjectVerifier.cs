using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>Checks the objects of incremental backups. It reads each once, although many backups share it. Not thread-safe.</summary>
internal sealed class ObjectVerifier(IBackupStore store, bool isQuick)
{
    private const int DownloadsMax = 8;

    // By key: why the object is lost, or null if it is intact.
    private readonly Dictionary<string, string?> _checked = [];

    /// <summary>Describes a backup's first lost object, and all backups that need it. Returns null if there is none.</summary>
    /// <exception cref="IOException">The store failed.</exception>
    public async Task<string?> FindProblemAsync(string name, BackupManifest backup, Action<long, long> progress, CancellationToken stop)
    {
        using var objects = new BackupObjects(store, BackupObjects.DefaultOptions, TimeProvider.System);
        (long readBytes, long sizeBytes) = (0, backup.Objects!.SizeBytes);
        List<ListedObject> lost = [];
        await foreach (ListedObject[] some in ListedObject.ListAsync(objects, backup.Objects, (_, _) => true).Chunk(DownloadsMax))
        {
            ListedObject[] unknown = [.. some.Where(each => !_checked.ContainsKey(each.Key))];
            string?[] found = await Task.WhenAll(unknown.Select(each => each.FindDamageAsync(objects, isQuick, stop)));
            foreach ((ListedObject listed, string? damage) in unknown.Zip(found))
            {
                _checked[listed.Key] = damage;
            }
            lost.AddRange(some.Where(each => _checked[each.Key] is not null));
            progress(readBytes += some.Sum(each => each.SizeBytes), sizeBytes);
        }
        if (lost is not [var first, ..])
        {
            return null;
        }
        string folder = $"{first.Key.Split('/')[0]}/";
        return !await store.ListFolderAsync(folder, stop).AnyAsync(stop)
            ? $"It is only a manifest, and the folder '{folder}' with its records is not beside it. Copy that folder too."
            : $"It needs {lost.Count} object(s) that the target cannot deliver. {first.Describe(backup)}: {_checked[first.Key]} "
                + $"{ListedObject.DescribeNeed(await ListNeedingAsync(objects, name, first, stop))} Put an intact version back. Otherwise "
                + "the next scheduled backup uploads the records again, once the object is gone from the target.";
    }

    // An object is needed from the backup that uploaded it, up to the last that leads to it.
    private async Task<List<string>> ListNeedingAsync(BackupObjects objects, string name, ListedObject lost, CancellationToken stop)
    {
        if (StoredBackup.TryParse(name, 0) is not { } known)
        {
            return [name];
        }
        List<string> needing = [];
        foreach (
            StoredBackup other in (await store.ListAsync(stop))
                .Where(each => each.ClusterId == known.ClusterId && each.Number >= BackupKeys.NumberOf(lost.Key))
                .OrderBy(each => each.Number)
        )
        {
            if (other.Number > known.Number && !await NeedsAsync(other))
            {
                break;
            }
            needing.Add(other.Name);
        }
        return needing is [] ? [name] : needing;

        async Task<bool> NeedsAsync(StoredBackup other)
        {
            try
            {
                return (await new BackupReader(store, other.Name).FindIncrementalAsync(stop))?.Objects is { } copies
                    && await ListedObject
                        .ListAsync(objects, copies, (owner, _) => owner == lost.Owner)
                        .AnyAsync(each => each.Key == lost.Key, stop);
            }
            catch (InvalidDataException)
            {
                return false;
            }
        }
    }
}

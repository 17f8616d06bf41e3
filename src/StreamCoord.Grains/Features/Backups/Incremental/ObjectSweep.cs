using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>
/// Carries out the decision to delete the objects of deleted backups. Each backup extends the one before it. So if the first kept backup
/// at or after an object's number does not need the object, none ever will (ADR 0070). Used once, by one caller.
/// </summary>
internal sealed class ObjectSweep(IBackupStore store, BackupObjects objects, string series)
{
    private const int DeletionsMax = 16;

    /// <param name="released">The recorded decision.</param>
    /// <param name="kept">The numbers of all backups that must stay whole, also of those that the target does not list now.</param>
    /// <param name="listed">The backups that it lists.</param>
    /// <param name="stop">Cancels the sweep.</param>
    /// <exception cref="IOException">An object stays. The sweep can be repeated.</exception>
    public async Task RunAsync(BackupRange released, IEnumerable<long> kept, IReadOnlyList<StoredBackup> listed, CancellationToken stop)
    {
        long[] numbers = [.. kept.Distinct().Order()];
        List<(string Key, long Number)> stored = await store
            .ListFolderAsync($"{BackupCopies.FolderOf(series)}/", stop)
            .Select(each => (each.Key, Number: BackupKeys.NumberOf(each.Key) ?? 0))
            .ToListAsync(stop);
        IOException? cold = null;
        foreach ((long previous, long number) in numbers.Prepend(0).Zip(numbers))
        {
            // What a missing backup needs is unknown. Its objects go when it expires.
            if (previous < released.Last && number >= released.First && listed.FirstOrDefault(each => each.Number == number) is { } next)
            {
                HashSet<string> unused =
                [
                    .. stored.Where(each => previous < each.Number && each.Number <= number).Select(each => each.Key),
                ];
                try
                {
                    await (unused.Count == 0 ? Task.CompletedTask : RemoveNeededAsync(unused, next, previous, stop));
                }
                catch (ColdObjectException failure)
                {
                    // What it needs is unknown, but the later backups may be readable.
                    cold ??= new IOException($"{next.Name} cannot be read. {failure.Message}");
                    continue;
                }
                foreach (string[] some in unused.Order(StringComparer.Ordinal).Chunk(DeletionsMax))
                {
                    await Task.WhenAll(some.Select(key => objects.DeleteAsync(key, stop)));
                }
            }
        }
        if (cold is not null)
        {
            throw cold;
        }
    }

    private async Task RemoveNeededAsync(HashSet<string> keys, StoredBackup backup, long previous, CancellationToken stop)
    {
        BackupCopies? copies;
        try
        {
            copies = (await new BackupReader(store, backup.Name).FindIncrementalAsync(stop))?.Objects;
        }
        catch (InvalidDataException)
        {
            // Later backups may need what it did.
            keys.Clear();
            return;
        }
        // A page leads to no object that is newer than itself.
        await foreach (
            ListedObject needed in ListedObject.ListAsync(
                objects,
                copies ?? BackupCopies.None(null),
                (_, entry) => entry is null || BackupKeys.NumberOf(entry.Key) > previous,
                (page, _) => keys.RemoveWhere(key => BackupKeys.PartitionOf(key)?.ToString() == page.Owner)
            )
        )
        {
            keys.Remove(needed.Key);
        }
    }
}

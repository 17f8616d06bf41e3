using StreamCoord.Grains.Tables;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>Uploads the files of the tables in a standalone silo's data directory. They never change, so each is uploaded once.</summary>
internal sealed class TableFileUpload(TargetObjects target, BackupSettings settings, LocalTables? local = null)
{
    /// <summary>Returns the parts of all files, and whether one was deleted before its upload. Call it right after the instant.</summary>
    public async Task<(IReadOnlyDictionary<string, StoredBytes[]> Files, bool HasMissed)> RunAsync(
        DraftCopies draft,
        BackupKeys keys,
        CancellationToken stop
    )
    {
        Dictionary<string, StoredBytes[]> files = [];
        bool hasMissed = false;
        List<(string Key, long SizeBytes)> listed = local is { IsStandalone: true }
            ? await local.Store.ListFolderAsync("", stop).ToListAsync(stop)
            : [];
        foreach ((string path, long sizeBytes) in listed.Where(file => IsWhole(file.Key) && BackupCopies.IsPath(file.Key)))
        {
            if (draft.Files.GetValueOrDefault(path) is { } known && known.Sum(part => (long)part.SizeBytes) == sizeBytes)
            {
                files[path] = known;
            }
            else if (await TryUploadAsync(path, sizeBytes, keys, stop) is { } parts)
            {
                files[path] = draft.Files[path] = parts;
                draft.NoteChange();
            }
            else
            {
                hasMissed = true;
            }
        }
        return (BackupCopies.Sorted(files), hasMissed);
    }

    private static bool IsWhole(string path) => !path.EndsWith(".partial", StringComparison.Ordinal);

    // Returns null if the file was deleted meanwhile.
    private async Task<StoredBytes[]?> TryUploadAsync(string path, long sizeBytes, BackupKeys keys, CancellationToken stop)
    {
        List<StoredBytes> parts = [];
        for (long position = 0; position < sizeBytes; position += parts[^1].SizeBytes)
        {
            byte[] content = new byte[Math.Min(settings.ObjectOptions.ObjectBytes, sizeBytes - position)];
            try
            {
                await local!.Store.GetAsync(path, position, content, stop);
            }
            catch (FileNotFoundException)
            {
                return null;
            }
            parts.Add(await target.Objects.PutAsync(keys, "part", content, stop));
        }
        return [.. parts];
    }
}

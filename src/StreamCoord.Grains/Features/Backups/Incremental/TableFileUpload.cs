using StreamCoord.Grains.Tables;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>Uploads the files of the tables in a standalone silo's data directory. They never change, so each is uploaded once.</summary>
internal sealed class TableFileUpload(TargetObjects target, BackupSettings settings, LocalTables? local = null)
{
    /// <summary>Returns the parts of all files. Call it after the instant, whose backup holds them.</summary>
    public async Task<IReadOnlyDictionary<string, StoredBytes[]>> RunAsync(DraftCopies draft, BackupKeys keys, CancellationToken stop)
    {
        Dictionary<string, StoredBytes[]> files = [];
        List<(string Path, long SizeBytes)> listed = local is null ? [] : await local.ListAsync(stop);
        foreach ((string path, long sizeBytes) in listed.Where(file => BackupCopies.IsPath(file.Path)))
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
        }
        return BackupCopies.Sorted(files);
    }

    // Returns null if the file was deleted meanwhile.
    private async Task<StoredBytes[]?> TryUploadAsync(string path, long sizeBytes, BackupKeys keys, CancellationToken stop)
    {
        List<StoredBytes> parts = [];
        for (long position = 0; position < sizeBytes; position += parts[^1].SizeBytes)
        {
            long partBytes = Math.Min(settings.ObjectOptions.ObjectBytes, sizeBytes - position);
            if (await local!.TryReadAsync(path, position, partBytes, stop) is not { } content)
            {
                return null;
            }
            parts.Add(await target.Objects.PutAsync(keys, "part", content, stop));
        }
        return [.. parts];
    }
}

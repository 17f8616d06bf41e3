using System.Formats.Tar;
using StreamCoord.Grains.Backups;

namespace StreamCoord.Cli.Backups;

/// <summary>Writes a stored backup as a plain archive. That of an incremental backup gets the records of its objects. Stateless.</summary>
internal sealed class PlainArchive(Invocation call, IBackupStore store, string name)
{
    /// <exception cref="InvalidDataException">The backup is damaged.</exception>
    public async Task WriteAsync(Stream output, Action<long, long> progress)
    {
        if (await FindIncrementalAsync() is not { } backup)
        {
            await store.ReadAsync(name, output, progress, call.Stop);
            return;
        }
        await using var archive = new TarWriter(output, TarEntryFormat.Pax, leaveOpen: true);
        var files = new BackupFiles(archive, backup.TakenAt);
        var reader = new BackupReader(store, name)
        {
            Progress = progress,
            ExtractAsync = AddAsync,
            ExtractTableFileAsync = AddAsync,
        };
        BackupContents contents = await reader.ReadAsync(call.Stop);
        await files.WriteAsync(
            BackupManifest.FileName,
            contents.Damage is { } damage ? throw new InvalidDataException(damage) : contents.Manifest.ToArray(),
            call.Stop
        );

        Task AddAsync(string file, ReadOnlyMemory<byte> content) => files.WriteAsync(file, content.ToArray(), call.Stop);
    }

    // Whatever else was encrypted is decrypted as it is. A pipe can be read only once, and has no scheduled backup's name.
    private async Task<BackupManifest?> FindIncrementalAsync()
    {
        try
        {
            return StoredBackup.TryParse(name, 0) is null ? null : await new BackupReader(store, name).FindIncrementalAsync(call.Stop);
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }
}

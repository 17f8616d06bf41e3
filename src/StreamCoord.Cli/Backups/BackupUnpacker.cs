using StreamCoord.Grains.Backups;
using StreamCoord.Log;
using StreamCoord.Log.Storage;
using StreamCoord.Silo.Backups;

namespace StreamCoord.Cli.Backups;

/// <summary>Unpacks an archive into an empty data directory.</summary>
/// <param name="directory">The data directory.</param>
/// <param name="acceptsDamage">Whether a complete archive is restored although some of its records are damaged.</param>
internal sealed class BackupUnpacker(string directory, bool acceptsDamage)
{
    private readonly PhysicalDisk _disk = new();

    /// <summary>The tables of the archive that was unpacked.</summary>
    public ArchivedTables Tables { get; } = new();

    /// <summary>Durable on completion. A failure leaves the directory empty.</summary>
    public async Task<BackupContents> UnpackAsync(IBackupStore store, string name, Action<long, long> progress, CancellationToken stop)
    {
        _disk.CreateRoot(directory);
        if (DiskPaths.List(directory).Any(entry => !SystemFiles.Contains(entry.Name)))
        {
            throw new CliException(ExitCodes.Refused, $"'{directory}' is not empty. Restore into a new or empty directory.");
        }
        var logs = new DirectoryInfo(Path.Combine(directory, LogLayout.Root));
        PrivateFile.CreateDataDirectory(logs.FullName);
        var tables = new DirectoryInfo(Path.Combine(directory, BackupCopies.FilesRoot));
        try
        {
            BackupContents contents = await new BackupReader(store, name)
            {
                Progress = progress,
                Extract = (file, content) =>
                {
                    Write(file, content);
                    Tables.Take(file, content);
                },
                ExtractTableFileAsync = (file, content) =>
                {
                    Write(file, content);
                    return Tables.TakeFileAsync(file, content);
                },
            }.ReadAsync(stop);
            if (contents.Damage is { } damage && !acceptsDamage)
            {
                throw new CliException(
                    ExitCodes.Refused,
                    $"{name} is damaged. {damage} Nothing was restored. "
                        + "Name another archive, or add --accept-damage to restore what is intact."
                );
            }
            FlushDirectories(directory);
            // A silo starts on the directory once it has the manifest.
            Write(RestoredBackup.FileName, contents.Manifest);
            _disk.FlushDirectory(directory);
            return contents;
        }
        catch (Exception failure)
        {
            _disk.Delete(Path.Combine(directory, RestoredBackup.FileName));
            _disk.DeleteDirectory(logs.FullName);
            _disk.DeleteDirectory(tables.FullName);
            if (failure is InvalidDataException)
            {
                throw new CliException(
                    ExitCodes.Refused,
                    $"The archive is not a complete, usable backup: {failure.Message} Nothing was restored."
                );
            }
            throw;
        }
    }

    private void FlushDirectories(string path)
    {
        foreach (DirectoryInfo below in DiskPaths.List(path).OfType<DirectoryInfo>().Where(each => !SystemFiles.Contains(each.Name)))
        {
            FlushDirectories(below.FullName);
        }
        _disk.FlushDirectory(path);
    }

    private void Write(string name, ReadOnlyMemory<byte> content)
    {
        string path = Path.Combine(directory, name);
        PrivateFile.CreateDataDirectory(Path.GetDirectoryName(path)!);
        using FileStream file = PrivateFile.CreateData(path);
        file.Write(content.Span);
        PrivateFile.Flush(file);
    }
}

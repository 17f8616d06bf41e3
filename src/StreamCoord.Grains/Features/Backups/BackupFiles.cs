using System.Formats.Tar;

namespace StreamCoord.Grains.Backups;

/// <summary>Writes the files of a backup to its archive, one at a time. Not thread-safe.</summary>
internal sealed class BackupFiles(TarWriter archive, DateTimeOffset takenAt)
{
    private const UnixFileMode Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private BackupChecksum _checksum;

    /// <summary>The total size of the files written so far.</summary>
    public long WrittenBytes { get; private set; }

    /// <summary>Adds a file. The manifest must be last, and carries the checksum of all.</summary>
    public Task WriteAsync(string name, ArraySegment<byte> content, CancellationToken cancellationToken)
    {
        WrittenBytes += content.Count;
        _checksum = _checksum.Add(name, content);
        KeyValuePair<string, string>[] attributes =
            name == BackupManifest.FileName ? [new(BackupChecksum.Attribute, _checksum.ToString())] : [];
        return archive.WriteEntryAsync(
            new PaxTarEntry(TarEntryType.RegularFile, name, attributes)
            {
                DataStream = new MemoryStream(content.Array!, content.Offset, content.Count, writable: false),
                Mode = Mode,
                ModificationTime = takenAt,
            },
            cancellationToken
        );
    }
}

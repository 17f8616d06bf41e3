using System.Globalization;
using System.Text;
using System.Text.Json;
using StreamCoord.Log.Storage;
using StreamCoord.Quorum.Raft;
using StreamCoord.Records;

namespace StreamCoord.Quorum.Storage;

/// <summary>A member's durable state, in the format of docs/internals/quorum.md. Calls block; not thread-safe.</summary>
internal sealed class QuorumFile(ILogDisk disk, string directory, QuorumFile.Header header)
{
    public const string Name = "quorum.log";

    private const int NewestVersion = 1;
    private const int ChecksumBytes = 9;

    private readonly string _path = Path.Combine(directory, Name);

    public StoreIdentity Store => header.Store;

    public Guid MemberId => header.MemberId;

    /// <summary>Creates or replaces the file atomically.</summary>
    public static QuorumFile Create(ILogDisk disk, string directory, StoreIdentity store, Guid memberId, Save content)
    {
        var file = new QuorumFile(disk, directory, new Header(NewestVersion, store, memberId));
        file.Write(content);
        return file;
    }

    /// <summary>Reads the file, ignoring an incomplete last write. Returns null if it does not exist.</summary>
    /// <exception cref="InvalidDataException">The file is corrupt or has a newer format.</exception>
    public static (QuorumFile File, Save Content)? Open(ILogDisk disk, string directory)
    {
        string path = Path.Combine(directory, Name);
        if (!disk.Exists(path))
        {
            return null;
        }
        List<byte[]?> lines = ReadLines(disk, path);
        int valid = lines.TakeWhile(line => line is not null).Count();
        if (valid < 2 || lines.Skip(valid).Any(line => line is not null))
        {
            throw new InvalidDataException(
                $"'{path}' is corrupt at record {valid + 1}. Move it out of the directory; the silo then copies it from the other voters."
            );
        }
        Header header = JsonSerializer.Deserialize(lines[0], QuorumJson.Default.Header)!;
        if (header.Version > NewestVersion)
        {
            throw new InvalidDataException(
                $"'{path}' has version {header.Version}, but this build supports versions up to {NewestVersion}. "
                    + "Run the newer build that wrote it."
            );
        }
        IEnumerable<Save> saves = lines[1..valid].Select(line => JsonSerializer.Deserialize(line, QuorumJson.Default.Save)!);
        return (new QuorumFile(disk, directory, header), Save.Combine(saves));
    }

    /// <summary>Writes and flushes. The first save after <see cref="Open"/> or a failure must have a snapshot.</summary>
    public void Write(Save save)
    {
        byte[] line = Line(JsonSerializer.SerializeToUtf8Bytes(save, QuorumJson.Default.Save));
        if (save.Snapshot is null)
        {
            using ILogFile log = disk.Exists(_path) ? disk.Open(_path) : throw new FileNotFoundException($"'{_path}' was deleted.");
            log.Write(line, log.LengthBytes);
            log.Flush();
            return;
        }
        string temporary = _path + ".tmp";
        using (ILogFile next = disk.Open(temporary))
        {
            next.SetLength(0);
            next.Write([Line(JsonSerializer.SerializeToUtf8Bytes(header, QuorumJson.Default.Header)), line], 0);
            next.Flush();
        }
        disk.Rename(temporary, _path);
        disk.FlushDirectory(directory);
    }

    // With two line breaks between records, one corrupt byte cannot make two records look like an incomplete last one.
    private static byte[] Line(byte[] json) => [.. Checksum(json), .. json, .. "\n\n"u8];

    private static byte[] Checksum(ReadOnlySpan<byte> json) =>
        Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{Crc32C.Compute(json):x8} "));

    // Returns each line's JSON, or null if its checksum is wrong.
    private static List<byte[]?> ReadLines(ILogDisk disk, string path)
    {
        using ILogFile file = disk.OpenRead(path);
        Span<byte> buffer = new byte[file.LengthBytes];
        ReadOnlySpan<byte> content = buffer[..file.Read(buffer, 0)];
        List<byte[]?> lines = [];
        foreach (Range range in content.Split((byte)'\n'))
        {
            if (content[range] is { IsEmpty: false } line)
            {
                lines.Add(
                    line.Length > ChecksumBytes && line.StartsWith(Checksum(line[ChecksumBytes..])) ? line[ChecksumBytes..].ToArray() : null
                );
            }
        }
        return lines;
    }

    internal sealed record Header(int Version, StoreIdentity Store, Guid MemberId);
}

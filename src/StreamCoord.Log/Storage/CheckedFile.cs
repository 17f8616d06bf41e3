using System.Buffers.Binary;
using StreamCoord.Records;

namespace StreamCoord.Log.Storage;

/// <summary>
/// Small checksummed files: a 4-byte kind, a 2-byte version, 2 zero bytes, the content's 4-byte CRC-32C, then the content. Files are
/// replaced atomically.
/// </summary>
internal static class CheckedFile
{
    private const int HeaderSizeBytes = 12;
    private const int SizeBytesMax = 64 * 1024 * 1024;
    private const string TemporarySuffix = ".tmp";

    /// <summary>True for the name of a file that a crash left half written.</summary>
    public static bool IsTemporary(string name) => name.EndsWith(TemporarySuffix, StringComparison.Ordinal);

    /// <summary>Writes the file; it is durable when this returns.</summary>
    public static void Write(ILogDisk disk, string path, uint kind, ushort version, ReadOnlySpan<byte> content) =>
        Write(disk, path, ToBytes(kind, version, content));

    /// <summary>Writes the bytes as they are, such as the output of <see cref="ToBytes"/>; durable on return.</summary>
    public static void Write(ILogDisk disk, string path, ReadOnlySpan<byte> bytes)
    {
        string temporary = path + TemporarySuffix;
        try
        {
            using (ILogFile file = disk.Open(temporary))
            {
                file.SetLength(0);
                file.Write(bytes, 0);
                file.Flush();
            }
            disk.Rename(temporary, path);
        }
        catch (IOException)
        {
            disk.Delete(temporary);
            throw;
        }
        disk.FlushDirectory(Path.GetDirectoryName(path)!);
    }

    /// <summary>Serializes the header and content.</summary>
    public static byte[] ToBytes(uint kind, ushort version, ReadOnlySpan<byte> content)
    {
        byte[] bytes = new byte[HeaderSizeBytes + content.Length];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, kind);
        BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(4), version);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(8), Crc32C.Compute(content));
        content.CopyTo(bytes.AsSpan(HeaderSizeBytes));
        return bytes;
    }

    /// <summary>Returns the checksum that such a file has in its header.</summary>
    public static uint CrcOf(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadUInt32BigEndian(bytes[8..]);

    /// <summary>
    /// Returns the content, or null if the file is missing or corrupt and must be rebuilt. Throws <see cref="NewerFormatException"/> for a
    /// version above <paramref name="versionMax"/>.
    /// </summary>
    public static byte[]? TryRead(ILogDisk disk, string path, uint kind, ushort versionMax) => TryRead(disk, path, kind, versionMax, out _);

    /// <summary>Reads the content and also returns the file's format version.</summary>
    public static byte[]? TryRead(ILogDisk disk, string path, uint kind, ushort versionMax, out ushort version) =>
        TryParse(ReadAll(disk, path), path, kind, versionMax, out version);

    /// <summary>Checks the bytes of such a file, and returns their content or null. The path is for messages.</summary>
    public static byte[]? TryParse(byte[]? bytes, string path, uint kind, ushort versionMax, out ushort version)
    {
        version = 0;
        if (bytes is null || bytes.Length < HeaderSizeBytes || BinaryPrimitives.ReadUInt32BigEndian(bytes) != kind)
        {
            return null;
        }
        ReadOnlySpan<byte> content = bytes.AsSpan(HeaderSizeBytes);
        if (BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(8)) != Crc32C.Compute(content))
        {
            return null;
        }
        version = BinaryPrimitives.ReadUInt16BigEndian(bytes.AsSpan(4));
        // The CRC does not cover the version, which starts at 1.
        return version == 0 ? null
            : version <= versionMax ? content.ToArray()
            : throw new NewerFormatException(path, version, versionMax);
    }

    /// <summary>Returns the bytes of a small file without checking them, or null if it is missing or too large.</summary>
    public static byte[]? ReadAll(ILogDisk disk, string path)
    {
        if (!disk.Exists(path))
        {
            return null;
        }
        using ILogFile file = disk.OpenRead(path);
        long lengthBytes = file.LengthBytes;
        if (lengthBytes > SizeBytesMax)
        {
            return null;
        }
        byte[] bytes = new byte[lengthBytes];
        return file.Read(bytes, 0) == bytes.Length ? bytes : null;
    }
}

using System.Buffers.Binary;
using System.Text;
using StreamCoord.Log.Storage;
using StreamCoord.Records;

namespace StreamCoord.Log.WriteAhead;

/// <summary>Locates a copy of bytes that were appended to a segment.</summary>
/// <param name="Position">Where the bytes belong in the segment.</param>
/// <param name="WalPosition">Where the copy is in the write-ahead log.</param>
/// <param name="SizeBytes">Its size.</param>
internal readonly record struct WalEntry(long Position, long WalPosition, int SizeBytes);

/// <summary>
/// The entries that one flush of the write-ahead log makes durable. Not thread-safe. Layout: docs/internals/log-files.md.
/// </summary>
/// <param name="buffer">Holds the block while it is built, and limits its size. Has a whole number of pages.</param>
internal sealed class WalBlock(Memory<byte> buffer)
{
    public const int HeaderSizeBytes = 24;
    public const int SizeBytesMax = 1024 * 1024;

    private const uint Kind = 0x5343_574C; // "SCWL"
    private const int Version = 1;
    private const int VersionAt = 4;
    private const int CrcAt = 8;
    private const int SizeAt = 12;
    private const int GenerationAt = 16;

    // The lengths of the name (2) and the bytes (4), and the position (8).
    private const int EntryHeaderSizeBytes = 14;

    public int SizeBytes { get; private set; } = HeaderSizeBytes;

    public bool IsEmpty => SizeBytes == HeaderSizeBytes;

    /// <summary>Whether the block reached the disk; null until that is known.</summary>
    public bool? IsDurable { get; set; }

    /// <summary>Returns the size and generation that a header declares, or null if it is not a valid header.</summary>
    public static (int SizeBytes, long Generation)? ReadHeader(ReadOnlySpan<byte> header)
    {
        int sizeBytes = BinaryPrimitives.ReadInt32BigEndian(header[SizeAt..]);
        return BinaryPrimitives.ReadUInt32BigEndian(header) == Kind && sizeBytes is >= HeaderSizeBytes and <= SizeBytesMax
            ? (sizeBytes, BinaryPrimitives.ReadInt64BigEndian(header[GenerationAt..]))
            : null;
    }

    /// <summary>Returns the entries of the block at a position, with their segments' names, or null if it is torn or corrupt.</summary>
    /// <exception cref="NewerFormatException">A newer release wrote the file at <paramref name="path"/>.</exception>
    public static List<(string Name, WalEntry Entry)>? ReadEntries(ReadOnlySpan<byte> block, long position, string path)
    {
        if (BinaryPrimitives.ReadUInt32BigEndian(block[CrcAt..]) != Crc32C.Compute(block[SizeAt..]))
        {
            return null;
        }
        if (BinaryPrimitives.ReadInt32BigEndian(block[VersionAt..]) is > Version and var version)
        {
            throw new NewerFormatException(path, version, Version);
        }
        List<(string, WalEntry)> entries = [];
        for (int at = HeaderSizeBytes; at < block.Length; )
        {
            ReadOnlySpan<byte> rest = block[at..];
            int bytesAt = EntryHeaderSizeBytes + BinaryPrimitives.ReadUInt16BigEndian(rest);
            int sizeBytes = BinaryPrimitives.ReadInt32BigEndian(rest[2..]);
            string name = Encoding.UTF8.GetString(rest[EntryHeaderSizeBytes..bytesAt]);
            entries.Add((name, new WalEntry(BinaryPrimitives.ReadInt64BigEndian(rest[6..]), position + at + bytesAt, sizeBytes)));
            at += bytesAt + sizeBytes;
        }
        return entries;
    }

    /// <summary>The space that an entry takes.</summary>
    public static int SizeOf(string name, int sizeBytes) => EntryHeaderSizeBytes + Encoding.UTF8.GetByteCount(name) + sizeBytes;

    /// <summary>Copies a range of a file. Returns false if it does not fit, or is not cached and the read must not block.</summary>
    public bool TryAdd(string name, ILogFile file, long position, int sizeBytes, bool mayBlock = false)
    {
        int entryBytes = SizeOf(name, sizeBytes);
        if (entryBytes > buffer.Length - SizeBytes)
        {
            return false;
        }
        Span<byte> entry = buffer.Span.Slice(SizeBytes, entryBytes);
        if (!(mayBlock ? TryRead(file, entry[^sizeBytes..], position) : file.TryReadCached(entry[^sizeBytes..], position)))
        {
            return false;
        }
        BinaryPrimitives.WriteUInt16BigEndian(entry, (ushort)Encoding.UTF8.GetBytes(name, entry[EntryHeaderSizeBytes..]));
        BinaryPrimitives.WriteInt32BigEndian(entry[2..], sizeBytes);
        BinaryPrimitives.WriteInt64BigEndian(entry[6..], position);
        SizeBytes += entryBytes;
        return true;
    }

    /// <summary>Completes the header and returns the block's bytes, with zeros up to the end of its last page.</summary>
    public ReadOnlySpan<byte> Seal(long generation)
    {
        Span<byte> block = buffer.Span[..SizeBytes];
        BinaryPrimitives.WriteUInt32BigEndian(block, Kind);
        BinaryPrimitives.WriteInt32BigEndian(block[VersionAt..], Version);
        BinaryPrimitives.WriteInt32BigEndian(block[SizeAt..], SizeBytes);
        BinaryPrimitives.WriteInt64BigEndian(block[GenerationAt..], generation);
        BinaryPrimitives.WriteUInt32BigEndian(block[CrcAt..], Crc32C.Compute(block[SizeAt..]));
        // To write a part of a page that is no longer cached, the kernel would first read it from the disk.
        Span<byte> pages = buffer.Span[..WalFile.Pad(SizeBytes)];
        pages[SizeBytes..].Clear();
        return pages;
    }

    private static bool TryRead(ILogFile file, Span<byte> bytes, long position)
    {
        try
        {
            return file.Read(bytes, position) == bytes.Length;
        }
        catch (IOException)
        {
            // The segment's own flush decides whether the bytes are lost.
            return false;
        }
    }
}

using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using StreamCoord.Log.Storage;

namespace StreamCoord.Log.Segments;

/// <summary>
/// A segment's sparse offset and time index. It is not held in memory: a search makes about ten small reads of the page cache.
/// </summary>
/// <remarks>
/// Owns its file. Supports one writer and concurrent searches. A single entry is only a hint: it can be rebuilt from the segment, and
/// callers must validate the batch it points to. Offsets, positions and timestamps never decrease. A sealed segment's index is complete
/// only if it ends with a seal, an entry whose position is the segment size. Layout: docs/internals/log-files.md.
/// </remarks>
internal sealed class SegmentIndex : IDisposable
{
    /// <summary>The size of an entry.</summary>
    public const int EntrySizeBytes = 16;

    private const int HeaderSizeBytes = 8;
    private const uint Kind = 0x5343_4958; // "SCIX"
    private const uint Version = 1;

    // A search reads this many remaining entries at once: one page costs little more than one entry.
    private const int BlockEntries = 256;

    // FindAround remembers one in this many entries.
    private const int FenceEntries = 32;

    private readonly ILogDisk _disk;
    private readonly string _path;
    private readonly Offset _segmentBase;

    // The entries added but not yet written. Writer only.
    private readonly List<IndexEntry> _unwritten = [];

    // The number of entries in the file. The writer raises it after writing them; searches use volatile reads.
    private int _count;

    // Null until the first entry is written, so a small segment needs no index file. Set by the writer before it raises _count.
    private ILogFile? _file;

    // The relative offsets of every FenceEntries-th entry that FindAround has read, otherwise 0. Any thread fills or replaces it.
    private volatile uint[] _fences = [];

    private SegmentIndex(ILogDisk disk, string path, Offset segmentBase) => (_disk, _path, _segmentBase) = (disk, path, segmentBase);

    /// <summary>The size on disk, including entries not yet written.</summary>
    public int SizeBytes => HeaderSizeBytes + (_count + _unwritten.Count) * EntrySizeBytes;

    /// <summary>The number of entries in the file.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>Opens an index, or creates an empty one if the file is missing or has an invalid header.</summary>
    public static SegmentIndex Open(ILogDisk disk, string path, Offset segmentBase)
    {
        var index = new SegmentIndex(disk, path, segmentBase);
        if (!disk.Exists(path))
        {
            return index;
        }
        ILogFile file = index._file = disk.Open(path);
        try
        {
            Span<byte> header = stackalloc byte[HeaderSizeBytes];
            if (file.Read(header, 0) == HeaderSizeBytes && BinaryPrimitives.ReadUInt32BigEndian(header) == Kind)
            {
                uint version = BinaryPrimitives.ReadUInt32BigEndian(header[4..]);
                index._count =
                    version <= Version
                        ? (int)((file.LengthBytes - HeaderSizeBytes) / EntrySizeBytes)
                        : throw new NewerFormatException(path, (int)version, (int)Version);
            }
            else
            {
                index.Clear();
            }
            return index;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Removes all entries. Needs no disk space, because an empty index is an empty file.</summary>
    public void Clear()
    {
        _unwritten.Clear();
        (_count, _fences) = (0, []);
        _file?.SetLength(0);
    }

    /// <summary>Adds an entry, which searches find after <see cref="WriteAdded"/>.</summary>
    public void Add(IndexEntry entry) => _unwritten.Add(entry);

    /// <summary>Writes the pending entries.</summary>
    public void WriteAdded()
    {
        if (_unwritten.Count == 0)
        {
            return;
        }
        _file ??= _disk.Open(_path);
        if (_count == 0)
        {
            WriteHeader(_file);
        }
        Span<byte> bytes =
            _unwritten.Count <= 16 ? stackalloc byte[_unwritten.Count * EntrySizeBytes] : new byte[_unwritten.Count * EntrySizeBytes];
        for (int i = 0; i < _unwritten.Count; i++)
        {
            Span<byte> entry = bytes[(i * EntrySizeBytes)..];
            BinaryPrimitives.WriteUInt32BigEndian(entry, (uint)(_unwritten[i].BaseOffset - _segmentBase));
            BinaryPrimitives.WriteInt32BigEndian(entry[4..], _unwritten[i].Position);
            BinaryPrimitives.WriteInt64BigEndian(entry[8..], _unwritten[i].MaxTimestampBeforeMs);
        }
        _file.Write(bytes, PositionOf(_count));
        Volatile.Write(ref _count, _count + _unwritten.Count);
        _unwritten.Clear();
    }

    /// <summary>Discards the pending entries.</summary>
    public void ForgetAdded() => _unwritten.Clear();

    /// <summary>Makes the index durable.</summary>
    public void Flush() => _file?.Flush();

    /// <summary>Removes the entries at or after a segment position, including the seal.</summary>
    public void TruncateTo(int position)
    {
        _unwritten.Clear();
        int keep = CountWhere(entry => entry.Position < position);
        if (keep == Volatile.Read(ref _count))
        {
            return;
        }
        _file?.SetLength(PositionOf(keep));
        Volatile.Write(ref _count, keep);
        _fences = [];
    }

    /// <summary>The seal, when the index ends with one for a segment of this size.</summary>
    public IndexEntry? FindSeal(long segmentSizeBytes)
    {
        (IndexEntry? before, IndexEntry? last) = ReadLastTwo();
        // Retention deletes by this timestamp. The entry before it never has a larger one, unless one of them is corrupt.
        return last is { } entry && entry.Position == segmentSizeBytes
            ? entry with
            {
                MaxTimestampBeforeMs = Math.Max(entry.MaxTimestampBeforeMs, before?.MaxTimestampBeforeMs ?? -1),
            }
            : null;
    }

    /// <summary>The anchor with which the index ends, or null.</summary>
    public IndexEntry? FindLastAnchor()
    {
        Span<byte> entries = stackalloc byte[2 * EntrySizeBytes];
        return Count - 2 is >= 0 and var first && TryFill(entries, first, mayBlock: true) && IsAnchor(entries) ? Parse(entries) : null;
    }

    /// <summary>True if the first two entries are the same. The zeros that a power failure can leave do not count.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool IsAnchor(ReadOnlySpan<byte> entries) =>
        Vector128.Create(entries) is var first && first == Vector128.Create(entries[EntrySizeBytes..]) && first != Vector128<byte>.Zero;

    public static int ParsePosition(ReadOnlySpan<byte> entry) => BinaryPrimitives.ReadInt32BigEndian(entry[4..]);

    public Offset ParseOffset(ReadOnlySpan<byte> entry) => _segmentBase + BinaryPrimitives.ReadUInt32BigEndian(entry);

    /// <summary>The position of the last entry, or -1.</summary>
    public int ReadLastPosition() => ReadLastTwo().Last?.Position ?? -1;

    /// <summary>Counts the entries before a position. Returns -1 if it would have to wait for the disk, and must not.</summary>
    public int CountBefore(long position, bool mayBlock) => Search(entry => entry.Position < position, mayBlock, out _);

    /// <summary>Reads consecutive entries. Returns false if it would have to wait for the disk, and must not.</summary>
    public bool TryFill(Span<byte> bytes, int firstEntry, bool mayBlock)
    {
        if (mayBlock)
        {
            Fill(bytes, firstEntry);
        }
        return mayBlock || _file!.TryReadCached(bytes, PositionOf(firstEntry));
    }

    /// <summary>The last entry whose batch begins at or before an offset, or null.</summary>
    public IndexEntry? FloorOffset(Offset offset) => LastWhere(entry => entry.BaseOffset <= offset);

    /// <summary>
    /// Returns the entries before and after the batch that contains an offset, where there are any. For frequent random reads: it keeps
    /// one byte for every eight entries in memory, and then needs one small read.
    /// </summary>
    public (IndexEntry? Floor, IndexEntry? Next) FindAround(Offset offset)
    {
        int count = Volatile.Read(ref _count);
        uint[] fences = _fences.Length > count / FenceEntries ? _fences : _fences = new uint[2 * (count / FenceEntries + 1)];
        int low = 0;
        for (int high = (count - 1) / FenceEntries; low < high; )
        {
            int middle = (low + high + 1) / 2;
            ref uint fence = ref fences[middle];
            fence = fence > 0 ? fence : (uint)(Read(middle * FenceEntries).BaseOffset - _segmentBase);
            (low, high) = _segmentBase + fence <= offset ? (middle, high) : (low, middle - 1);
        }
        Span<byte> block = stackalloc byte[Math.Min(FenceEntries + 1, count - low * FenceEntries) * EntrySizeBytes];
        IndexEntry? floor = null;
        if (!block.IsEmpty)
        {
            Fill(block, low * FenceEntries);
        }
        for (; !block.IsEmpty; block = block[EntrySizeBytes..])
        {
            IndexEntry entry = Parse(block);
            if (entry.BaseOffset > offset)
            {
                return (floor, entry);
            }
            floor = entry;
        }
        return (floor, null);
    }

    /// <summary>Finds the last entry that meets a condition, if any, without blocking. Returns false if the index is not cached.</summary>
    public bool TryFloorCached(Func<IndexEntry, bool> condition, out IndexEntry? last) => Search(condition, mayBlock: false, out last) >= 0;

    /// <summary>The last entry before which every timestamp is smaller than <paramref name="timestampMs"/>, or null.</summary>
    public IndexEntry? FloorTimestamp(long timestampMs) => LastWhere(entry => entry.MaxTimestampBeforeMs < timestampMs);

    /// <summary>The first entry after a position, or null.</summary>
    public IndexEntry? AfterPosition(long position)
    {
        int before = CountWhere(entry => entry.Position <= position);
        return before < Volatile.Read(ref _count) ? Read(before) : null;
    }

    public void Dispose() => _file?.Dispose();

    private static void WriteHeader(ILogFile file)
    {
        Span<byte> header = stackalloc byte[HeaderSizeBytes];
        BinaryPrimitives.WriteUInt32BigEndian(header, Kind);
        BinaryPrimitives.WriteUInt32BigEndian(header[4..], Version);
        file.Write(header, 0);
    }

    private static long PositionOf(int entry) => HeaderSizeBytes + (long)entry * EntrySizeBytes;

    private (IndexEntry? Before, IndexEntry? Last) ReadLastTwo()
    {
        int count = Count;
        return (count < 2 ? null : Read(count - 2), count < 1 ? null : Read(count - 1));
    }

    private IndexEntry? LastWhere(Func<IndexEntry, bool> condition) =>
        Search(condition, mayBlock: true, out IndexEntry? last) > 0 ? last : null;

    private int CountWhere(Func<IndexEntry, bool> condition) => Search(condition, mayBlock: true, out _);

    // Binary search: entry values never decrease, so the condition holds for a prefix. Returns its length, or -1 instead of blocking.
    private int Search(Func<IndexEntry, bool> condition, bool mayBlock, out IndexEntry? last)
    {
        Span<byte> block = stackalloc byte[BlockEntries * EntrySizeBytes];
        (int low, int high, int blockFrom, int blockTo) = (0, Volatile.Read(ref _count), 0, 0);
        last = null;
        while (low < high)
        {
            int middle = (low + high) / 2;
            if (middle < blockFrom || middle >= blockTo)
            {
                (blockFrom, blockTo) = high - low <= BlockEntries ? (low, high) : (middle, middle + 1);
                Span<byte> bytes = block[..((blockTo - blockFrom) * EntrySizeBytes)];
                if (!TryFill(bytes, blockFrom, mayBlock))
                {
                    return -1;
                }
            }
            IndexEntry entry = Parse(block[((middle - blockFrom) * EntrySizeBytes)..]);
            if (condition(entry))
            {
                (low, last) = (middle + 1, entry);
            }
            else
            {
                high = middle;
            }
        }
        return low;
    }

    private IndexEntry Read(int entry)
    {
        Span<byte> bytes = stackalloc byte[EntrySizeBytes];
        Fill(bytes, entry);
        return Parse(bytes);
    }

    private void Fill(Span<byte> bytes, int firstEntry) => bytes[_file!.Read(bytes, PositionOf(firstEntry))..].Clear();

    private IndexEntry Parse(ReadOnlySpan<byte> bytes) =>
        new(ParseOffset(bytes), ParsePosition(bytes), BinaryPrimitives.ReadInt64BigEndian(bytes[8..]));
}

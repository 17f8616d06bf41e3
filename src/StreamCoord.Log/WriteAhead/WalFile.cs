using System.Runtime.InteropServices;
using System.Security.Cryptography;
using StreamCoord.Log.Storage;

namespace StreamCoord.Log.WriteAhead;

/// <summary>
/// A file of the write-ahead log: blocks that start on page boundaries. The first two are empty and name the generation; blocks of
/// other generations are obsolete. Owns its handle. Not thread-safe.
/// </summary>
internal sealed class WalFile : IDisposable
{
    // Each block starts a new page, so a torn write cannot damage an earlier block.
    private const int PageBytes = 4096;

    private readonly ILogFile _file;
    private readonly string _path;

    // Random, so that a client cannot plant a valid block in a record.
    private long _generation;

    // Where the next block goes.
    private long _position;

    public WalFile(ILogFile file, string path, long lengthBytes) => (_file, _path, LengthBytes) = (file, path, lengthBytes);

    public long LengthBytes { get; private set; }

    /// <summary>The space for further blocks. Each takes its size, rounded up by <see cref="Pad"/>.</summary>
    public long FreeBytes => LengthBytes - _position;

    /// <summary>True if <see cref="Read"/> met corruption, as opposed to a torn last block.</summary>
    public bool IsDamaged { get; private set; }

    /// <summary>Returns memory that starts at a page, as a write that bypasses the page cache needs it.</summary>
    public static Memory<byte> AllocatePages(int sizeBytes)
    {
        byte[] bytes = GC.AllocateUninitializedArray<byte>(sizeBytes + PageBytes, pinned: true);
        return bytes.AsMemory((int)(-Marshal.UnsafeAddrOfPinnedArrayElement(bytes, 0) & (PageBytes - 1)), sizeBytes);
    }

    public static int Pad(int sizeBytes) => (sizeBytes + PageBytes - 1) / PageBytes * PageBytes;

    /// <summary>Adds space at the end; durable on return. After a failure, the next call must be <see cref="Reset"/>.</summary>
    public void GrowTo(long lengthBytes, Func<bool>? isInterrupted = null)
    {
        // Real zeros, not reserved space: overwriting them changes no metadata, which is what makes the flush fast.
        byte[] zeros = new byte[16 * PageBytes];
        while (LengthBytes + PageBytes <= lengthBytes && isInterrupted?.Invoke() != true)
        {
            long end = Math.Min(LengthBytes + LargeFiles.StepBytes, lengthBytes / PageBytes * PageBytes);
            for (long at = LengthBytes; at < end; at += zeros.Length)
            {
                _file.Write(zeros.AsSpan(0, (int)Math.Min(zeros.Length, end - at)), at);
            }
            _file.Flush();
            LengthBytes = end;
        }
    }

    /// <summary>Makes all blocks obsolete; durable on return.</summary>
    public void Reset()
    {
        _generation = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));
        // The second copy stands in if the first is torn or corrupt. If it is still the old one, so are the entries, which is harmless.
        _file.Write(new WalBlock(new byte[PageBytes]).Seal(_generation), position: 0);
        _position = PageBytes;
        Append(new WalBlock(AllocatePages(PageBytes)));
    }

    /// <summary>Writes a block; durable on return. After a failure, the next call must be <see cref="Reset"/>.</summary>
    public void Append(WalBlock block)
    {
        Invariant.Holds(Pad(block.SizeBytes) <= FreeBytes);
        _file.WriteUncached(block.Seal(_generation), _position);
        _file.Flush();
        _position += Pad(block.SizeBytes);
    }

    /// <summary>Copies the bytes of an entry to the start of a buffer. Several threads may call it at once.</summary>
    public void Copy(WalEntry entry, Span<byte> buffer)
    {
        if (_file.Read(buffer[..entry.SizeBytes], entry.WalPosition) < entry.SizeBytes)
        {
            throw new IOException($"{_path} was truncated while it was read.");
        }
    }

    public void Dispose() => _file.Dispose();

    /// <summary>Returns the valid entries, oldest first, with the segment's path relative to the data directory.</summary>
    public IEnumerable<(string Name, WalEntry Entry)> Read()
    {
        byte[] buffer = new byte[WalBlock.SizeBytesMax];
        if ((TryReadBlock(buffer, 0, generation: null) ?? TryReadBlock(buffer, PageBytes, generation: null)) is not { } first)
        {
            IsDamaged = true;
            yield break;
        }
        bool isAfterInvalid = false;
        for (long at = 2 * PageBytes; at < LengthBytes; )
        {
            Block? block = TryReadBlock(buffer, at, first.Generation);
            // Each block was flushed before the next was written, so only the last can be torn.
            IsDamaged |= isAfterInvalid && block is not null;
            isAfterInvalid |= block is null;
            at += Pad(block?.SizeBytes ?? 1);
            foreach ((string, WalEntry) entry in block?.Entries ?? [])
            {
                yield return entry;
            }
        }
    }

    private Block? TryReadBlock(byte[] buffer, long position, long? generation) =>
        _file.Read(buffer.AsSpan(0, WalBlock.HeaderSizeBytes), position) == WalBlock.HeaderSizeBytes
        && WalBlock.ReadHeader(buffer) is var (sizeBytes, found)
        && found == (generation ?? found)
        && _file.Read(buffer.AsSpan(0, sizeBytes), position) == sizeBytes
        && WalBlock.ReadEntries(buffer.AsSpan(0, sizeBytes), position, _path) is { } entries
            ? new Block(sizeBytes, found, entries)
            : null;

    private sealed record Block(int SizeBytes, long Generation, List<(string Name, WalEntry Entry)> Entries);
}

using StreamCoord.Log.Storage;

namespace StreamCoord.Log.Keys;

/// <summary>A run's file is damaged or cannot be read. The index must be rebuilt from that run on.</summary>
internal sealed class DamagedRunException(string path, Exception? cause = null)
    : IOException($"The key index file {path} is damaged, and is being rebuilt. Retry.", cause)
{
    public string Path => path;
}

/// <summary>An immutable file with the sorted index entries of a range of committed offsets. Memory holds 4 bytes for each block.</summary>
/// <remarks>Owns its file, which closes with the last <see cref="Release"/>. Thread-safe; reads block.</remarks>
internal sealed class KeyRun
{
    private readonly ILogFile _file;

    // For each block, the highest bits of its first hash.
    private readonly uint[] _fences;

    // One for the index, and one for each reader. Updated atomically.
    private int _users = 1;

    private KeyRun(ILogFile file, string path, KeyRunScope scope, long count, uint[] fences) =>
        (_file, Path, Scope, Count, _fences, SizeBytes) = (file, path, scope, count, fences, file.LengthBytes);

    public string Path { get; }

    public KeyRunScope Scope { get; }

    public long Count { get; }

    public long SizeBytes { get; }

    /// <summary>Opens a file. Returns null if its footer is damaged.</summary>
    public static KeyRun? TryOpen(ILogDisk disk, string path)
    {
        ILogFile? file = disk.OpenRead(path);
        try
        {
            if (ReadFooter(file) is not { } footer || KeyRunLayout.TryReadFooter(footer) is not var (scope, count, fences))
            {
                return null;
            }
            var run = new KeyRun(file, path, scope, count, fences);
            file = null;
            return run;
        }
        finally
        {
            file?.Dispose();
        }
    }

    /// <summary>Adds a reader. The caller must know that the index still has the run.</summary>
    public void Acquire() => Interlocked.Increment(ref _users);

    public void Release()
    {
        if (Interlocked.Decrement(ref _users) == 0)
        {
            _file.Dispose();
        }
    }

    /// <inheritdoc cref="KeyTable.Find"/>
    public bool Find(ulong hash, OffsetSpan span, int wanted, List<long> found)
    {
        var entries = new Entries(this, stackalloc byte[KeyRunLayout.BlockBytes]);
        uint fence = KeyRunLayout.FenceOf(hash);
        long first = Math.Max(CountFencesBelow(fence) - 1, 0) * KeyRunLayout.BlockEntries;
        long end = Math.Min(CountFencesBelow(fence + 1L) * KeyRunLayout.BlockEntries, Count);
        var bound = new KeyEntry(hash, span.IsNewestFirst ? span.To : span.From);
        long low = first;
        for (long high = end; low < high; )
        {
            long middle = (low + high) / 2;
            (low, high) = entries.Read(middle).CompareTo(bound) < 0 ? (middle + 1, high) : (low, middle);
        }
        int step = span.IsNewestFirst ? -1 : 1;
        for (long at = span.IsNewestFirst ? low - 1 : low; at >= first && at < end; at += step)
        {
            KeyEntry entry = entries.Read(at);
            if (entry.Hash != hash || !span.Contains(entry.Offset))
            {
                break;
            }
            found.Add(entry.Offset);
            if (found.Count == wanted)
            {
                return false;
            }
        }
        return true;
    }

    /// <summary>Fills a buffer with whole blocks, and checks them.</summary>
    /// <exception cref="DamagedRunException">They cannot be used.</exception>
    public void ReadBlocks(long number, Span<byte> blocks)
    {
        bool isIntact;
        try
        {
            isIntact = _file.Read(blocks, number * KeyRunLayout.BlockBytes) == blocks.Length;
        }
        catch (IOException failure)
        {
            throw new DamagedRunException(Path, failure);
        }
        for (; isIntact && !blocks.IsEmpty; blocks = blocks[KeyRunLayout.BlockBytes..])
        {
            isIntact = KeyRunLayout.IsIntact(blocks[..KeyRunLayout.BlockBytes], number++);
        }
        if (!isIntact)
        {
            throw new DamagedRunException(Path);
        }
    }

    private static byte[]? ReadFooter(ILogFile file)
    {
        long end = file.LengthBytes - sizeof(int);
        Span<byte> size = stackalloc byte[sizeof(int)];
        int sizeBytes = end > 0 && file.Read(size, end) == size.Length ? BitConverter.ToInt32(size) : 0;
        // A footer has 4 bytes for each block, and a few more.
        if (sizeBytes <= 0 || sizeBytes > Math.Min(end, end / 128 + KeyRunLayout.BlockBytes))
        {
            return null;
        }
        byte[] footer = new byte[sizeBytes];
        return file.Read(footer, end - sizeBytes) == sizeBytes ? footer : null;
    }

    private long CountFencesBelow(long fence)
    {
        int low = 0;
        for (int high = _fences.Length; low < high; )
        {
            int middle = low + (high - low) / 2;
            (low, high) = _fences[middle] < fence ? (middle + 1, high) : (low, middle);
        }
        return low;
    }

    /// <summary>Reads entries by position, and keeps the last block.</summary>
    private ref struct Entries(KeyRun run, Span<byte> block)
    {
        private readonly Span<byte> _block = block;
        private long _loaded = -1;

        public KeyEntry Read(long position)
        {
            (long number, long within) = Math.DivRem(position, KeyRunLayout.BlockEntries);
            if (number != _loaded)
            {
                run.ReadBlocks(number, _block);
                _loaded = number;
            }
            return KeyRunLayout.EntriesOf(_block)[(int)within];
        }
    }
}

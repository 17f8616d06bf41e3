using System.Buffers;
using System.Collections.Concurrent;
using StreamCoord.Log.Scheduling;
using StreamCoord.Log.Storage;
using StreamCoord.Memory;

namespace StreamCoord.Log.WriteAhead;

/// <summary>
/// The segments that may have entries in the write-ahead log, and their flushes. After a failed flush, the kernel treats the unwritten
/// pages as clean, so the entries must be written to the segment again. Thread-safe. Names are relative to the data directory.
/// </summary>
internal sealed class CoveredSegments(ILogDisk disk, string directory, IoThreads threads)
{
    /// <summary>Bounds the flushes of a checkpoint, and of a replay, for which all partitions wait.</summary>
    public const int CountMax = 8_192;

    /// <summary>
    /// Beyond this count, only busy segments are covered. Others would save few flushes, and only move them all to the same moment.
    /// </summary>
    public const int QuietCountMax = 512;

    private const int BothHalves = 0b11;

    private readonly ConcurrentDictionary<string, Covered> _covered = new();

    // The segments whose flush failed without their writers, which must learn of it because it also lost bytes that have no entry.
    private readonly ConcurrentDictionary<string, IOException> _unreported = new();

    /// <summary>The number of covered segments. Changed only by <see cref="TryAdd"/> and <see cref="Clear"/>, one at a time.</summary>
    public int Count { get; private set; }

    /// <summary>
    /// Writes a log's entries to their segments and flushes those. Skips entries whose segment is missing or too short, which only external
    /// changes or a damaged log can cause. Fails if a segment cannot be seen. Returns the number of entries applied and skipped.
    /// </summary>
    public (int Applied, int Skipped) Replay(IReadOnlyList<WalFile> files)
    {
        ILookup<string, (WalFile, WalEntry)> entries = ReadEntries(files);
        int applied = 0;
        ForEachExisting(entries.Select(group => group.Key), name =>
        {
            using ILogFile segment = disk.Open(PathOf(name));
            Interlocked.Add(ref applied, Rewrite(segment, entries[name]));
            RecoveryFlush.Run(segment, segment.Flush);
        });
        return (applied, entries.Sum(group => group.Count()) - applied);
    }

    /// <summary>Registers a segment before its entry can reach the disk, unless there are too many. One caller at a time.</summary>
    public bool TryAdd(string name, bool isBusy, int half)
    {
        if (_covered.TryGetValue(name, out Covered? covered))
        {
            covered.Halves |= 1 << half;
            return true;
        }
        if (Count >= (isBusy ? CountMax : QuietCountMax))
        {
            return false;
        }
        _covered[name] = new Covered { Halves = 1 << half, IsControl = DiskWork.Current == DiskClass.Control };
        Count++;
        return true;
    }

    /// <summary>Whether a segment, or any segment in a directory, is covered.</summary>
    public bool Contains(string name, bool isDirectory)
    {
        string prefix = name + '/';
        return isDirectory ? _covered.Any(pair => pair.Key.StartsWith(prefix, StringComparison.Ordinal)) : _covered.ContainsKey(name);
    }

    /// <summary>Flushes a segment for its writer.</summary>
    public void Flush(string name, ILogFile segment)
    {
        if (_covered.TryGetValue(name, out Covered? covered))
        {
            lock (covered.Flushing)
            {
                (int needsRewrite, covered.NeedsRewrite) = (covered.NeedsRewrite, BothHalves);
                segment.Flush();
                covered.NeedsRewrite = needsRewrite;
            }
        }
        else
        {
            segment.Flush();
        }
    }

    /// <summary>Reports, once, that a checkpoint or background flush failed for a segment.</summary>
    public void ThrowIfFailed(string name)
    {
        if (_unreported.TryRemove(name, out IOException? failure))
        {
            throw failure;
        }
    }

    /// <summary>
    /// Makes every entry of a retired half durable in its segment. One segment at a time leaves the disk to the appends, so several are
    /// flushed at once only when <paramref name="findHaste"/> returns the class in which to do that.
    /// </summary>
    public void FlushAll(WalHalf half, Func<DiskClass?> findHaste)
    {
        int bit = 1 << half.Index;
        Lazy<ILookup<string, (WalFile, WalEntry)>> entries = new(() => ReadEntries([half.File]));
        Queue<string> left = new(_covered.Where(pair => (pair.Value.Halves & bit) != 0).Select(pair => pair.Key));
        while (findHaste() is null && left.TryDequeue(out string? name))
        {
            ForEachExisting([name], Flush);
        }
        ForEachExisting(left, Flush, isBulk: findHaste() == DiskClass.Bulk);

        void Flush(string name)
        {
            using DiskWork.Scope scope = DiskWork.As(findHaste() ?? DiskClass.Bulk);
            FlushWithoutWriter(name, bit, segment => Rewrite(segment, entries.Value[name]));
        }
    }

    /// <summary>Flushes a segment while entries are added. Must not run during a checkpoint, after which the file may be gone.</summary>
    public void FlushIfCovered(string name)
    {
        if (_covered.ContainsKey(name) && disk.Exists(PathOf(name)))
        {
            FlushWithoutWriter(name, halves: 0, rewrite: null);
        }
    }

    /// <summary>Forgets the entries of a half, once it is durably empty.</summary>
    public void Clear(int half)
    {
        foreach ((string name, Covered covered) in _covered)
        {
            covered.Halves &= ~(1 << half);
            Count -= covered.Halves == 0 && _covered.TryRemove(name, out _) ? 1 : 0;
        }
    }

    // A covered segment only grows, so the positions order its entries, whichever file is the older.
    private static ILookup<string, (WalFile, WalEntry)> ReadEntries(IEnumerable<WalFile> files) =>
        files
            .SelectMany(file => file.Read(), (file, found) => (File: file, found.Name, found.Entry))
            .OrderBy(each => each.Entry.Position)
            .ToLookup(each => each.Name, each => (each.File, each.Entry));

    // Returns the number of entries written. Adjacent ones are written together.
    private static int Rewrite(ILogFile segment, IEnumerable<(WalFile File, WalEntry Entry)> entries)
    {
        using IMemoryOwner<byte> memory = ByteArrays.RentOwned(WalBlock.SizeBytesMax);
        Span<byte> buffer = memory.Memory.Span;
        (long lengthBytes, long start, int filled, int count) = (segment.LengthBytes, 0, 0, 0);
        foreach ((WalFile log, WalEntry entry) in entries.Where(each => each.Entry.Position <= lengthBytes))
        {
            if (entry.Position != start + filled || entry.SizeBytes > buffer.Length - filled)
            {
                segment.Write(buffer[..filled], start);
                (start, filled) = (entry.Position, 0);
            }
            log.Copy(entry, buffer[filled..]);
            (filled, count) = (filled + entry.SizeBytes, count + 1);
            lengthBytes = Math.Max(lengthBytes, start + filled);
        }
        segment.Write(buffer[..filled], start);
        return count;
    }

    private void FlushWithoutWriter(string name, int halves, Action<ILogFile>? rewrite)
    {
        Covered covered = _covered[name];
        // The writer may need the lock, and control work must not wait for steps.
        using DiskWork.Scope scope = DiskWork.As(covered.IsControl ? DiskClass.Control : DiskWork.Current);
        lock (covered.Flushing)
        {
            using ILogFile segment = disk.Open(PathOf(name));
            try
            {
                if ((covered.NeedsRewrite & halves) != 0)
                {
                    rewrite?.Invoke(segment);
                }
                segment.Flush();
                covered.NeedsRewrite &= ~halves;
            }
            catch (IOException failure)
            {
                (covered.NeedsRewrite, _unreported[name]) = (BothHalves, failure);
                throw;
            }
        }
    }

    private void ForEachExisting(IEnumerable<string> names, Action<string> action, bool isBulk = false) =>
        new ParallelWork<string>(threads, names.Where(name => disk.Exists(PathOf(name))), action)
        {
            Claim = isBulk ? DiskClaim.Bulk : DiskClaim.Live,
        }.Complete();

    private string PathOf(string name) => LogLayout.PathOf(directory, name);

    private sealed class Covered
    {
        /// <summary>Guards <see cref="NeedsRewrite"/>. Held during a flush, so that a checkpoint cannot miss another's failure.</summary>
        public Lock Flushing { get; } = new();

        /// <summary>A bit for each half of the log whose entries a failed flush may have lost.</summary>
        public int NeedsRewrite { get; set; }

        /// <summary>A bit for each half that may have entries. Changed like <see cref="Count"/>.</summary>
        public int Halves { get; set; }

        public bool IsControl { get; init; }
    }
}

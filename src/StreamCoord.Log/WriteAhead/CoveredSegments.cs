using System.Collections.Concurrent;
using StreamCoord.Log.Storage;

namespace StreamCoord.Log.WriteAhead;

/// <summary>
/// The segments that may have entries in the write-ahead log, and their flushes. After a failed flush, the kernel treats the unwritten
/// pages as clean, so the entries must be written to the segment again. Thread-safe. Names are relative to the data directory.
/// </summary>
internal sealed class CoveredSegments(ILogDisk disk, string directory)
{
    /// <summary>Bounds the flushes of a checkpoint, and of a replay, for which all partitions wait.</summary>
    public const int CountMax = 512;

    private readonly ConcurrentDictionary<string, Covered> _covered = new();

    // The segments whose flush failed in a checkpoint. Their writers must learn of it, because it also lost bytes that have no entry.
    private readonly ConcurrentDictionary<string, IOException> _unreported = new();

    /// <summary>
    /// Writes entries to their segments and flushes those. Skips entries whose segment is missing or too short, which only external
    /// changes or a damaged log can cause. Returns the number of entries applied and skipped.
    /// </summary>
    public (int Applied, int Skipped) Replay(IEnumerable<WalEntry> entries)
    {
        // Bounded by the size of the log. Grouped, so that only one segment is open at a time.
        ILookup<string, WalEntry> bySegment = entries.ToLookup(entry => entry.Name, entry => entry with { Bytes = entry.Bytes.ToArray() });
        int applied = 0;
        foreach (IGrouping<string, WalEntry> group in bySegment.Where(group => disk.Exists(PathOf(group.Key))))
        {
            using ILogFile segment = disk.Open(PathOf(group.Key));
            applied += Rewrite(segment, group);
            segment.Flush();
        }
        return (applied, bySegment.Sum(group => group.Count()) - applied);
    }

    /// <summary>Registers a segment before its entry can reach the disk, unless there are too many. One caller at a time.</summary>
    public bool TryAdd(string name) => _covered.ContainsKey(name) || (_covered.Count < CountMax && _covered.TryAdd(name, new Covered()));

    /// <summary>Whether a segment, or any segment in a directory, is covered.</summary>
    public bool Contains(string name, bool isDirectory) =>
        isDirectory
            ? _covered.Any(pair => pair.Key.StartsWith(name + Path.DirectorySeparatorChar, StringComparison.Ordinal))
            : _covered.ContainsKey(name);

    /// <summary>Flushes a segment for its writer.</summary>
    public void Flush(string name, ILogFile segment)
    {
        if (_covered.TryGetValue(name, out Covered? covered))
        {
            lock (covered.Flushing)
            {
                (bool needsRewrite, covered.NeedsRewrite) = (covered.NeedsRewrite, true);
                segment.Flush();
                covered.NeedsRewrite = needsRewrite;
            }
        }
        else
        {
            segment.Flush();
        }
    }

    /// <summary>Reports, once, that a checkpoint failed to flush a segment.</summary>
    public void ThrowIfFailed(string name)
    {
        if (_unreported.TryRemove(name, out IOException? failure))
        {
            throw failure;
        }
    }

    /// <summary>Makes every entry of the log durable in its segment. Nothing may be added meanwhile.</summary>
    public void FlushAll(WalFile log)
    {
        foreach ((string name, Covered covered) in _covered.Where(pair => disk.Exists(PathOf(pair.Key))))
        {
            lock (covered.Flushing)
            {
                using ILogFile segment = disk.Open(PathOf(name));
                try
                {
                    if (covered.NeedsRewrite)
                    {
                        Rewrite(segment, log.Read().Where(entry => entry.Name == name));
                    }
                    segment.Flush();
                    covered.NeedsRewrite = false;
                }
                catch (IOException failure)
                {
                    (covered.NeedsRewrite, _unreported[name]) = (true, failure);
                    throw;
                }
            }
        }
    }

    /// <summary>Forgets all segments, once the log is durably empty.</summary>
    public void Clear() => _covered.Clear();

    // Returns the number of entries written.
    private static int Rewrite(ILogFile segment, IEnumerable<WalEntry> entries)
    {
        int count = 0;
        foreach (WalEntry entry in entries.Where(entry => entry.Position <= segment.LengthBytes))
        {
            segment.Write(entry.Bytes.Span, entry.Position);
            count++;
        }
        return count;
    }

    private string PathOf(string name) => Path.Combine(directory, name);

    private sealed class Covered
    {
        /// <summary>Guards <see cref="NeedsRewrite"/>. Held during a flush, so that a checkpoint cannot miss another's failure.</summary>
        public Lock Flushing { get; } = new();

        public bool NeedsRewrite { get; set; }
    }
}

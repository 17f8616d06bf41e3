using StreamCoord.Coordination.Tree;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes.Copies;

/// <summary>
/// Finds the znodes of an import in its hidden transactions, because the one that publishes it names only the topmost. Thread-safe.
/// </summary>
internal sealed class ImportedPaths(TreeLog log)
{
    private const int ReadBytesMax = 256 * 1024;
    private const int FirstWindowRecords = 1_024;

    // Streams read a large import in pages, and each page needs the same paths.
    private readonly WeakReference<Found?> _last = new(null);

    /// <summary>Lists the descendants of one of an import's topmost znodes, in the order of their paths.</summary>
    public static IEnumerable<string> Below(string root, string[] paths)
    {
        string prefix = root + "/";
        return paths
            .Skip(~Array.BinarySearch(paths, prefix, StringComparer.Ordinal))
            .TakeWhile(path => path.StartsWith(prefix, StringComparison.Ordinal));
    }

    /// <summary>Returns the sorted paths that were hidden when an import was published. They include those of concurrent imports.</summary>
    /// <exception cref="HistoryGoneException">Some of its transactions are compacted.</exception>
    public async Task<string[]> ReadAsync(string import, Offset published)
    {
        if (_last.TryGetTarget(out Found? last) && last.Import == import)
        {
            return last.Paths;
        }
        for (long window = FirstWindowRecords; ; window *= 4)
        {
            Offset from = Offset.Max(log.StartOffset, new Offset(published.Value - window));
            var scan = new Scan(import, published);
            for (Offset next = from; next < published; )
            {
                using RecordData data = await log.ReadAsync(next, ReadBytesMax);
                next = scan.Take(data.Bytes.Span);
            }
            if (scan.Paths is { } paths)
            {
                var found = new Found(import, [.. paths.Order(StringComparer.Ordinal)]);
                _last.SetTarget(found);
                return found.Paths;
            }
            if (scan.IsCompacted || from <= log.StartOffset)
            {
                throw new HistoryGoneException("The changes of an import are no longer retained. Read the znodes and set a new watch.");
            }
        }
    }

    private sealed record Found(string Import, string[] Paths);

    private sealed class Scan(string import, Offset end)
    {
        /// <summary>Null unless the scan has seen every transaction since the import's first.</summary>
        public HashSet<string>? Paths { get; private set; }

        public bool IsCompacted { get; private set; }

        public Offset Take(ReadOnlySpan<byte> bytes)
        {
            var batches = new BatchSequence(bytes);
            Offset next = end;
            while (batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch) && header.BaseOffset < end)
            {
                next = header.NextOffset;
                TakeBatch(batch);
            }
            return next;
        }

        private void TakeBatch(ReadOnlySpan<byte> batch)
        {
            using var records = new RecordReader(batch);
            if (!records.MoveNext(out RecordView first) || TreeRecords.ZxidOf(first.Key.Span, first.Value.Span) is null)
            {
                (Paths, IsCompacted) = (null, true);
                return;
            }
            bool isHidden = TreeRecords.IsHidden(first.Value.Span);
            while (records.MoveNext(out RecordView record))
            {
                if ((isHidden || record.Value.IsNull) && TreeRecords.NodePathOf(record.Key.Span) is { } path)
                {
                    Paths ??= path == import ? [] : null;
                    _ = record.Value.IsNull ? Paths?.Remove(path) : Paths?.Add(path);
                }
            }
        }
    }
}

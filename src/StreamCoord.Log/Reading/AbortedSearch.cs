using StreamCoord.Log.Producers;
using StreamCoord.Log.Segments;
using StreamCoord.Partitions;

namespace StreamCoord.Log.Reading;

/// <summary>Finds the aborted transactions that overlap a read. Stateless; runs on I/O threads, concurrently with the writer.</summary>
internal static class AbortedSearch
{
    /// <summary>
    /// The aborted transactions that have records from <paramref name="from"/> up to <paramref name="end"/>, in the order of their markers.
    /// </summary>
    public static IReadOnlyList<AbortedTransaction> Find(OpenLog log, Offset from, Offset end) =>
        Find(log, from, end, segment => Load(log, segment))!;

    /// <summary>Searches without blocking. Returns null if an index is not in memory.</summary>
    public static IReadOnlyList<AbortedTransaction>? TryFindLoaded(OpenLog log, Offset from, Offset end) =>
        Find(log, from, end, segment => segment.Aborted.IsLoaded ? segment.Aborted.TryRead() : null);

    /// <summary>Lists aborted transactions in marker order, starting at the segment that contains the offset.</summary>
    public static IEnumerable<AbortedRange> RangesFrom(OpenLog log, Offset from) =>
        log.SegmentsFrom(from).SelectMany(segment => Load(log, segment));

    /// <summary>Rebuilds the aborted transaction index of a sealed segment by scanning it.</summary>
    public static AbortedRange[] Rebuild(OpenLog log, Segment segment)
    {
        AbortedRange[] ranges = [];
        if (segment.TryAcquire())
        {
            try
            {
                ranges = [.. Scan(log, segment)];
                segment.Aborted.Restore(ranges);
            }
            finally
            {
                segment.Release();
            }
        }
        return ranges;
    }

    private static AbortedRange[] Load(OpenLog log, Segment segment) => segment.Aborted.TryRead() ?? Rebuild(log, segment);

    private static List<AbortedTransaction>? Find(OpenLog log, Offset from, Offset end, Func<Segment, AbortedRange[]?> read)
    {
        List<AbortedTransaction> found = [];
        foreach (Segment segment in log.SegmentsFrom(from))
        {
            if (read(segment) is not { } ranges)
            {
                return null;
            }
            foreach (AbortedRange range in ranges)
            {
                if (range.MarkerOffset >= from && range.FirstOffset < end)
                {
                    found.Add(new AbortedTransaction(range.ProducerId, range.FirstOffset));
                }
                if (range.StableOffset >= end)
                {
                    return found;
                }
            }
        }
        return found;
    }

    private static List<AbortedRange> Scan(OpenLog log, Segment segment)
    {
        ProducerStates producers = ProducerReplay.To(log, segment.BaseOffset);
        List<AbortedRange> ranges = [];
        using BatchScanner scanner = segment.Scan(0, segment.BaseOffset);
        ScanResult result;
        while ((result = scanner.Next()) is ScanResult.Batch or ScanResult.Damage)
        {
            if (result == ScanResult.Batch && producers.Appended(scanner.Header, scanner.Bytes.Span) is { } aborted)
            {
                ranges.Add(aborted);
            }
        }
        return ranges;
    }
}

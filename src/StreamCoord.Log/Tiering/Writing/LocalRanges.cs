using StreamCoord.Log.Producers;
using StreamCoord.Log.Reading;
using StreamCoord.Log.Segments;

namespace StreamCoord.Log.Tiering;

/// <summary>
/// What uploads and new replicas need to know of the local log. Stateless; runs on I/O threads, concurrently with the writer.
/// </summary>
internal static class LocalRanges
{
    /// <summary>Replays the batches before an offset, from the snapshot at the start of its segment.</summary>
    public static ProducerStates ProducersAt(OpenLog log, Offset offset)
    {
        var producers = new ProducerStates();
        Segment? segment = log.SegmentsFrom(offset).FirstOrDefault();
        log.ReadSnapshot(segment?.BaseOffset ?? offset, producers);
        if (segment?.TryAcquire() == true)
        {
            try
            {
                using BatchScanner scanner = segment.Scan(0, segment.BaseOffset);
                for (
                    ScanResult result;
                    (result = scanner.Next()) is ScanResult.Batch or ScanResult.Damage && scanner.NextOffset <= offset;

                )
                {
                    _ = result == ScanResult.Batch ? producers.Appended(scanner.Header, scanner.Bytes.Span) : null;
                }
            }
            finally
            {
                segment.Release();
            }
        }
        EmptiedTransactions.End(log, producers);
        return Checked(log, offset, producers);
    }

    public static AbortedRange[] AbortedIn(OpenLog log, Offset from, Offset to) =>
        Checked(
            log,
            from,
            AbortedSearch.RangesFrom(log, from).Where(range => range.MarkerOffset >= from && range.FirstOffset < to).ToArray()
        );

    /// <summary>The size of the batches from an offset on, to within one index interval.</summary>
    public static long BytesFrom(OpenLog log, Offset offset)
    {
        ArraySegment<Segment> segments = log.SegmentsFrom(offset);
        if (offset >= log.EndOffset || segments is not [var first, ..] || !first.TryAcquire())
        {
            return 0;
        }
        try
        {
            return segments.Sum(segment => (long)segment.SizeBytes) - (first.Index.FloorOffset(offset)?.Position ?? 0);
        }
        finally
        {
            first.Release();
        }
    }

    // Retention raises the start offset before it deletes files.
    private static T Checked<T>(OpenLog log, Offset offset, T result) =>
        offset >= log.StartOffset && !log.IsReleased ? result : throw new TierException($"The log changed while offset {offset} was read.");
}

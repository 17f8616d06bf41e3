using StreamCoord.Log.Producers;
using StreamCoord.Log.Reading;
using StreamCoord.Log.Segments;

namespace StreamCoord.Log.Tiering;

/// <summary>
/// What uploads and new replicas need to know of the local log. Stateless; runs on I/O threads, concurrently with the writer.
/// </summary>
internal static class LocalRanges
{
    /// <summary>Returns the producers' state before an offset.</summary>
    public static ProducerStates ProducersAt(OpenLog log, Offset offset)
    {
        ProducerStates producers = ProducerReplay.To(log, offset);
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

using StreamCoord.Log.Segments;

namespace StreamCoord.Log.Producers;

/// <summary>
/// Repairs producer snapshots of older versions. They opened a transaction for a batch that compaction had emptied, although its marker
/// was gone, so that <c>read_committed</c> consumers stopped there for ever. Stateless; runs on I/O threads.
/// </summary>
internal static class EmptiedTransactions
{
    /// <summary>Ends the open transactions whose first and last batch have no records. Compaction empties only those that ended.</summary>
    public static void End(OpenLog log, ProducerStates producers)
    {
        foreach (ProducerEntry entry in producers.Producers.Values)
        {
            if (
                entry.OpenFrom != Offset.None
                && entry.Batches is [.., var last]
                && IsEmptied(log, entry.OpenFrom)
                && IsEmptied(log, last.BaseOffset)
            )
            {
                producers.Undecided.Remove(entry.OpenFrom);
                entry.Restore(entry.CoordinatorEpoch, Offset.None, entry.LastTimestampMs);
            }
        }
    }

    private static bool IsEmptied(OpenLog log, Offset offset)
    {
        if (log.SegmentsFrom(offset) is not [var segment, ..] || !segment.TryAcquire())
        {
            return false;
        }
        try
        {
            IndexEntry? floor = segment.Index.FloorOffset(offset);
            using BatchScanner scanner = segment.Scan(floor?.Position ?? 0, floor?.BaseOffset ?? segment.BaseOffset);
            while (scanner.Next() == ScanResult.Batch)
            {
                if (scanner.NextOffset > offset)
                {
                    return scanner.Header.BaseOffset == offset && scanner.Header.RecordCount == 0;
                }
            }
            return false;
        }
        finally
        {
            segment.Release();
        }
    }
}

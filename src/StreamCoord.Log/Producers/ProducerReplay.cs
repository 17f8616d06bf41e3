using StreamCoord.Log.Segments;

namespace StreamCoord.Log.Producers;

/// <summary>Finds the producers' state at an earlier offset. Stateless; runs on I/O threads, concurrently with the writer.</summary>
internal static class ProducerReplay
{
    /// <summary>
    /// Replays the batches before an offset, from the snapshot at the start of its segment. If that cannot be read, it starts at an earlier
    /// one, because a forgotten transaction's aborted records would count as committed.
    /// </summary>
    public static ProducerStates To(OpenLog log, Offset offset)
    {
        var producers = new ProducerStates();
        Segment[] segments = [.. log.Segments.TakeWhile(segment => segment.BaseOffset <= offset)];
        if (segments is [])
        {
            log.TryReadSnapshot(offset, producers);
        }
        int first = Array.FindLastIndex(segments, segment => log.TryReadSnapshot(segment.BaseOffset, producers));
        foreach (Segment segment in segments.Skip(first))
        {
            Replay(segment, offset, producers);
        }
        return producers;
    }

    private static void Replay(Segment segment, Offset end, ProducerStates producers)
    {
        if (!segment.TryAcquire())
        {
            return;
        }
        try
        {
            using BatchScanner scanner = segment.Scan(0, segment.BaseOffset);
            ScanResult result;
            while ((result = scanner.Next()) is ScanResult.Batch or ScanResult.Damage && scanner.NextOffset <= end)
            {
                if (result == ScanResult.Batch)
                {
                    producers.Appended(scanner.Header, scanner.Bytes.Span);
                }
            }
        }
        finally
        {
            segment.Release();
        }
    }
}

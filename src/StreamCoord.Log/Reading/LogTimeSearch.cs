using StreamCoord.Log.Segments;
using StreamCoord.Records;

namespace StreamCoord.Log.Reading;

/// <summary>A record found by its time.</summary>
/// <param name="Offset">Its offset.</param>
/// <param name="TimestampMs">Its timestamp, milliseconds since 1970.</param>
/// <param name="Epoch">The epoch it was written in.</param>
internal readonly record struct TimedRecord(Offset Offset, long TimestampMs, LeaderEpoch Epoch);

/// <summary>
/// Finds records by timestamp, searching the index, then batch headers, then records. Skips corrupt batches. Stateless; runs on I/O
/// threads, concurrently with the writer.
/// </summary>
internal static class LogTimeSearch
{
    /// <summary>
    /// The first record between the log start offset and <paramref name="limit"/> with a timestamp at or after
    /// <paramref name="timestampMs"/>, or null.
    /// </summary>
    public static TimedRecord? FirstAtOrAfter(OpenLog log, long timestampMs, Offset limit, LogConfig config)
    {
        foreach (Segment segment in log.Segments)
        {
            if (segment.NextOffset <= log.StartOffset || !segment.TryAcquire())
            {
                continue;
            }
            try
            {
                LearnTimes(log, segment, config);
                if (segment.MaxTimestampMs >= timestampMs && FirstInSegment(segment, timestampMs, log.StartOffset, limit) is { } found)
                {
                    return found;
                }
            }
            finally
            {
                segment.Release();
            }
        }
        return null;
    }

    /// <summary>The first record with the largest timestamp; null for an empty log.</summary>
    public static TimedRecord? Newest(OpenLog log, Offset limit, LogConfig config)
    {
        long newestMs = -1;
        foreach (Segment segment in log.Segments)
        {
            if (segment.NextOffset > log.StartOffset && segment.TryAcquire())
            {
                try
                {
                    LearnTimes(log, segment, config);
                    newestMs = Math.Max(
                        newestMs,
                        segment.BaseOffset >= log.StartOffset ? segment.MaxTimestampMs : NewestFrom(segment, log.StartOffset)
                    );
                }
                finally
                {
                    segment.Release();
                }
            }
        }
        return newestMs < 0 ? null : FirstAtOrAfter(log, newestMs, limit, config);
    }

    // The segment's maximum timestamp may belong to a deleted record below the log start offset, so scan the rest.
    private static long NewestFrom(Segment segment, Offset start)
    {
        long newestMs = -1;
        IndexEntry place = segment.Index.FloorOffset(start) ?? new IndexEntry(segment.BaseOffset, 0, -1);
        using BatchScanner scanner = segment.Scan(place.Position, place.BaseOffset);
        ScanResult result;
        while ((result = scanner.Next()) is ScanResult.Batch or ScanResult.Damage)
        {
            if (result == ScanResult.Batch && scanner.Header.NextOffset > start)
            {
                newestMs = Math.Max(
                    newestMs,
                    scanner.Header.BaseOffset >= start ? scanner.Header.MaxTimestampMs : NewestInBatch(scanner.Bytes.Span, start)
                );
            }
        }
        return newestMs;
    }

    public static long NewestInBatch(ReadOnlySpan<byte> batch, Offset start)
    {
        long newestMs = -1;
        using var reader = new RecordReader(batch);
        while (reader.MoveNext(out RecordView record))
        {
            newestMs = record.Offset >= start ? Math.Max(newestMs, record.TimestampMs) : newestMs;
        }
        return newestMs;
    }

    private static void LearnTimes(OpenLog log, Segment segment, LogConfig config)
    {
        if (segment != log.Segments[^1])
        {
            segment.EnsureSealed(config.IndexIntervalBytes);
        }
    }

    private static TimedRecord? FirstInSegment(Segment segment, long timestampMs, Offset start, Offset limit)
    {
        IndexEntry place = segment.Index.FloorTimestamp(timestampMs) ?? new IndexEntry(segment.BaseOffset, 0, -1);
        using var scanner = segment.Scan(place.Position, place.BaseOffset);
        ScanResult result;
        while ((result = scanner.Next()) is ScanResult.Batch or ScanResult.Damage && scanner.Header.BaseOffset < limit)
        {
            if (
                result == ScanResult.Batch
                && scanner.Header.MaxTimestampMs >= timestampMs
                && scanner.Header.NextOffset > start
                && FirstInBatch(scanner.Bytes.Span, timestampMs, start) is { } found
            )
            {
                // If records were deleted up to the middle of an open transaction's batch, the limit is inside that batch.
                return found.Offset < limit ? found : null;
            }
        }
        return null;
    }

    public static TimedRecord? FirstInBatch(ReadOnlySpan<byte> batch, long timestampMs, Offset start)
    {
        using var reader = new RecordReader(batch);
        while (reader.MoveNext(out RecordView record))
        {
            if (record.TimestampMs >= timestampMs && record.Offset >= start)
            {
                return new TimedRecord(record.Offset, record.TimestampMs, reader.Header.LeaderEpoch);
            }
        }
        return null;
    }
}

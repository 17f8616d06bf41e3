using StreamCoord.Log.Keys;
using StreamCoord.Log.Segments;

namespace StreamCoord.Log;

/// <summary>Truncates the files of a closed log. Stateless; requires the log's lock and an I/O thread.</summary>
internal static class LogTruncation
{
    /// <summary>
    /// Truncates the log to <paramref name="target"/>, rounded down to a batch boundary. Durable on return. The caller must
    /// have released the log's files.
    /// </summary>
    public static void Truncate(LogContext context, string directory, Offset target)
    {
        SegmentFiles.DeleteSnapshots(context, directory, above: target);
        KeyRunFiles.DeleteFrom(context.Disk, directory, target);
        List<Segment> segments = SegmentFiles.FindSegments(context, directory, context.Disk.List(directory));
        if (segments.Count == 0)
        {
            return;
        }
        // Delete segments from the end, and before truncating any file, so a crash leaves extra data but never a hole. A segment that
        // starts at the target is kept, empty, to preserve the end offset: compaction may have removed the end of the previous segment.
        foreach (Segment segment in segments.Where(segment => segment.BaseOffset > target).Reverse())
        {
            SegmentFiles.DeleteFiles(context, segment);
        }
        context.Disk.FlushDirectory(directory);
        foreach (Segment segment in segments.Where(segment => segment.BaseOffset <= target).Reverse())
        {
            if (segment.NextOffset > target || segment == segments[^1])
            {
                CutSegment(segment, target);
            }
            segment.Retire();
        }
    }

    private static void CutSegment(Segment segment, Offset target)
    {
        long lengthBytes = segment.Log.LengthBytes;
        IndexEntry start = segment.Index.FloorOffset(target) ?? new IndexEntry(segment.BaseOffset, 0, -1);
        using var scanner = new BatchScanner(
            segment.Log,
            segment.Index,
            start.Position,
            lengthBytes,
            start.BaseOffset,
            new ScanRules(new Offset(long.MaxValue), GapsAllowed: true)
        );
        while (scanner.Next() is ScanResult.Batch or ScanResult.Damage)
        {
            if (scanner.NextOffset > target)
            {
                break;
            }
        }
        // The start of the batch or torn tail to remove, or the end of the file if the scan completed.
        int position = (int)scanner.Position;
        segment.Index.TruncateTo(position);
        // Truncate even if the length already matches: an earlier attempt may not be durable, and the old bytes could reappear.
        segment.Cut(position);
    }
}

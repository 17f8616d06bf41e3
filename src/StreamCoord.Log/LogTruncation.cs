using StreamCoord.Log.Keys;
using StreamCoord.Log.Maintenance;
using StreamCoord.Log.Segments;
using StreamCoord.Records;

namespace StreamCoord.Log;

/// <summary>Truncates the files of a closed log. Stateless; requires the log's lock and an I/O thread.</summary>
internal static class LogTruncation
{
    /// <summary>
    /// Truncates the log to <paramref name="target"/>, rounded down to a batch boundary. Durable on return. The caller must
    /// have released the log's files.
    /// </summary>
    public static void Truncate(LogContext context, string directory, Offset target, bool isOnlyReplica)
    {
        // A swap that was finished later would bring truncated records back.
        CompactionCommit.Finish(context.Disk, directory);
        List<Segment> segments = SegmentFiles.FindSegments(context, directory, context.Disk.List(directory));
        // A snapshot within a finished segment names a position, from which compaction may have moved its batch.
        Segment? finished = segments.SkipLast(1).FirstOrDefault(segment => segment.BaseOffset <= target && target < segment.NextOffset);
        SegmentFiles.DeleteSnapshots(context, directory, above: finished?.BaseOffset ?? target);
        KeyRunFiles.DeleteFrom(context.Disk, directory, target);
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
            try
            {
                if (segment.NextOffset > target || segment == segments[^1])
                {
                    // A last batch whose offset looks too high may go only if another replica can send it again.
                    CutSegment(segment, target, isOnlyReplica ? LogState.TryRead(context.Disk, directory)?.GapsBelow ?? Offset.Zero : null);
                }
            }
            finally
            {
                segment.Retire();
            }
        }
    }

    // An entry counts only if it leads to its batch. Any run of zeros would confirm one for offset 0.
    private static IndexEntry FindStart(Segment segment, Offset target)
    {
        Span<byte> bytes = stackalloc byte[BatchLayout.HeaderSizeBytes];
        for (; segment.Index.FloorOffset(target) is { BaseOffset.Value: > 0 } entry; target = entry.BaseOffset + -1)
        {
            if (
                entry.Position >= 0
                && BatchHeader.TryRead(bytes[..segment.Log.Read(bytes, entry.Position)], out BatchHeader header)
                && header.BaseOffset == entry.BaseOffset
            )
            {
                return entry;
            }
        }
        return new IndexEntry(segment.BaseOffset, 0, -1);
    }

    private static void CutSegment(Segment segment, Offset target, Offset? gapsBelow)
    {
        long lengthBytes = segment.Log.LengthBytes;
        IndexEntry start = FindStart(segment, target);
        using var scanner = new BatchScanner(
            segment.Log,
            segment.Index,
            start.Position,
            lengthBytes,
            start.BaseOffset,
            new ScanRules(new Offset(long.MaxValue), GapsAllowed: true) { GapsEndBy = gapsBelow }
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
        // Anchors that returned after a crash would contradict the next batches.
        segment.Index.Flush();
    }
}

using StreamCoord.Log.Producers;
using StreamCoord.Log.Storage;
using StreamCoord.Partitions;

namespace StreamCoord.Log.Segments;

/// <summary>
/// Finds records that have vanished together with their bytes. Each loss becomes a <i>hole</i>: a finished segment that ends before the
/// next one begins. It counts as damage until the log starts after it, or is truncated before it. Stateless; requires an I/O thread.
/// </summary>
internal static class LostRecords
{
    /// <summary>Describes the hole of a finished segment that has no batch from an offset on. Null if that is a gap, or deleted.</summary>
    public static DamagedRange? FindHole(OpenLog log, Segment segment, Offset from) =>
        Offset.Max(from, log.StartOffset) < segment.NextOffset && MayHaveHole(log, segment)
            ? new(
                Offset.Max(from, log.StartOffset),
                segment.NextOffset,
                segment.FileName,
                segment.SizeBytes,
                "Offsets are missing between this segment and the next."
            )
            : null;

    public static bool MayHaveHole(OpenLog log, Segment segment) => segment.BaseOffset >= log.GapsBelow || segment.LacksEnd();

    /// <summary>
    /// Puts an empty segment in the place of the first ones, if they are lost. Otherwise the start offset would rise, and a leader would
    /// make its followers delete those records too.
    /// </summary>
    public static void KeepStart(ILogDisk disk, string directory, List<Segment> segments, LogState state)
    {
        if (segments is not [{ BaseOffset: var first }, ..] || first <= state.StartOffset)
        {
            return;
        }
        // The state in a backup has no epochs, so an index that is left over counts too.
        if (state.HadRecordsBelow(first) || disk.Exists(Path.Combine(directory, SegmentFileName.Index(state.StartOffset))))
        {
            var empty = new Segment(disk, directory, state.StartOffset);
            try
            {
                empty.Index.Clear();
                empty.Seal(state.StartOffset);
            }
            finally
            {
                empty.Retire();
            }
            segments.Insert(0, Segment.Finished(disk, directory, state.StartOffset, sizeBytes: 0, first));
        }
    }

    /// <summary>
    /// Handles the snapshots beyond a recovered log's end, which prove that it was longer. The only replica continues at the last one, so
    /// that no offset is used twice. Another one is refilled, and must never recover from them. Returns true if it has added a segment.
    /// </summary>
    public static bool KeepEnd(LogContext context, OpenLog log, IReadOnlyList<DiskEntry> files)
    {
        Offset end = log.EndOffset;
        foreach (DiskEntry file in files)
        {
            end = SegmentFileName.TryParse(file.Name, SegmentFileName.SnapshotSuffix, out Offset offset) ? Offset.Max(end, offset) : end;
        }
        if (end == log.EndOffset)
        {
            return false;
        }
        // An interrupted roll after a gap also leaves such a snapshot, and so does an interrupted reset to the tier's end.
        bool isLost = end > log.GapsBelow && !log.Tier.MayBeTiered;
        if (isLost && log.Settings.IsOnlyReplica && log.TryReadSnapshot(end, new ProducerStates()))
        {
            log.RollAfterHole(end);
            return true;
        }
        SegmentFiles.DeleteSnapshots(context, log.Directory, above: log.EndOffset);
        context.Disk.FlushDirectory(log.Directory);
        return false;
    }
}

using StreamCoord.Log.Storage;

namespace StreamCoord.Log.Segments;

/// <summary>Lists and deletes the files of a closed log. Stateless; requires the log's lock and an I/O thread.</summary>
internal static class SegmentFiles
{
    public static IEnumerable<(string Name, Offset Offset)> NamesWith(ILogDisk disk, string directory, string suffix)
    {
        foreach (DiskEntry entry in disk.List(directory))
        {
            if (SegmentFileName.TryParse(entry.Name, suffix, out Offset offset))
            {
                yield return (entry.Name, offset);
            }
        }
    }

    public static List<Segment> FindSegments(LogContext context, string directory, IReadOnlyList<DiskEntry> files)
    {
        var found = new List<(Offset BaseOffset, long SizeBytes)>();
        foreach (DiskEntry entry in files)
        {
            if (SegmentFileName.TryParse(entry.Name, SegmentFileName.LogSuffix, out Offset offset))
            {
                found.Add((offset, entry.SizeBytes));
            }
        }
        found.Sort((left, right) => left.BaseOffset.CompareTo(right.BaseOffset));
        var segments = new List<Segment>(found.Count);
        for (int i = 0; i < found.Count; i++)
        {
            bool isActive = i == found.Count - 1;
            segments.Add(
                isActive
                    ? new Segment(context.Disk, directory, found[i].BaseOffset)
                    : Segment.Finished(
                        context.Disk,
                        directory,
                        found[i].BaseOffset,
                        checked((int)found[i].SizeBytes),
                        found[i + 1].BaseOffset
                    )
            );
        }
        return segments;
    }

    public static void DeleteSnapshots(LogContext context, string directory, Offset above, Offset? except = null)
    {
        foreach ((string name, Offset offset) in NamesWith(context.Disk, directory, SegmentFileName.SnapshotSuffix))
        {
            if (offset > above && offset != except)
            {
                context.Disk.Delete(Path.Combine(directory, name));
            }
        }
    }

    public static void DeleteFiles(LogContext context, Segment segment)
    {
        segment.Retire();
        DeleteRetired(context, segment);
    }

    public static void DeleteRetired(LogContext context, Segment segment)
    {
        // The index goes first, because a retry finds only the segments whose log file is left.
        context.Disk.Delete(segment.IndexPath);
        context.Disk.Delete(segment.LogPath);
        context.Disk.Delete(segment.AbortedPath);
    }
}

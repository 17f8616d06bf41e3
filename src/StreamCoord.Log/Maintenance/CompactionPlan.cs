using StreamCoord.Clocks;
using StreamCoord.Log.Segments;

namespace StreamCoord.Log.Maintenance;

/// <summary>Selects the segments that a compaction pass reads and rewrites. Does not change them.</summary>
/// <param name="Candidates">The oldest segments that may be rewritten, in order.</param>
/// <param name="DirtyFrom">The first offset that has not been compacted.</param>
internal sealed record CompactionPlan(IReadOnlyList<Segment> Candidates, Offset DirtyFrom)
{
    /// <summary>A group's segments are all open while it is rewritten.</summary>
    private const int GroupSegmentsMax = 32;

    /// <summary>A larger segment is not rewritten merely to merge it with much smaller ones.</summary>
    private const int FreelyMergedBytesMax = 16 * 1024 * 1024;

    /// <summary>The size of the segments that the pass reads.</summary>
    public long SizeBytes => Candidates.Sum(segment => (long)segment.SizeBytes);

    /// <summary>
    /// Plans a pass. Returns null if the dirty ratio is below <c>min.cleanable.dirty.ratio</c> and no dirty data exceeds
    /// <c>max.compaction.lag.ms</c>. Excludes the active segment, and segments that extend beyond the limit's offset. Also excludes those
    /// younger than <c>min.compaction.lag.ms</c>, unless the limit's bytes follow them. A pass is also due if it can reach the segment
    /// <paramref name="outdated"/>.
    /// </summary>
    public static CompactionPlan? Make(
        Segment[] segments,
        Offset cleanedTo,
        (Offset Offset, long HistoryBytes) limit,
        Segment? outdated,
        LogConfig config,
        ClockReading now
    )
    {
        long laterBytes = segments.Sum(segment => (long)segment.SizeBytes);
        Segment[] candidates =
        [
            .. segments
                .SkipLast(1)
                .TakeWhile(segment =>
                    segment.NextOffset <= limit.Offset
                    && (
                        (laterBytes -= segment.SizeBytes) >= limit.HistoryBytes
                        || config.MinCompactionLagMs == 0
                        || now.AgeMs(segment.ReadNewestMs(now.NowMs)) >= config.MinCompactionLagMs
                    )
                ),
        ];
        Segment[] dirty = [.. candidates.Where(segment => segment.NextOffset > cleanedTo)];
        long totalBytes = candidates.Sum(segment => (long)segment.SizeBytes);
        long dirtyBytes = dirty.Sum(segment => (long)segment.SizeBytes);
        bool isOverdue =
            dirty.Length > 0
            && config.MaxCompactionLagMs < long.MaxValue
            && now.AgeMs(dirty[0].FirstTimestampMs) > config.MaxCompactionLagMs;
        bool isDirtyEnough = dirtyBytes > 0 && dirtyBytes >= config.MinCleanableDirtyRatio * totalBytes;
        return isDirtyEnough || isOverdue || (outdated is not null && candidates.Contains(outdated))
            ? new CompactionPlan(candidates, Offset.Max(cleanedTo, candidates[0].BaseOffset))
            : null;
    }

    /// <summary>
    /// The milliseconds until compaction may become due without appends: 0 for now, <see cref="long.MaxValue"/> for never.
    /// </summary>
    public static long DueInMs(Segment[] segments, Offset cleanedTo, Offset limit, LogConfig config, ClockReading now)
    {
        long dueInMs = long.MaxValue;
        foreach (Segment segment in segments.Where(segment => segment.SizeBytes > 0 && segment.NextOffset > cleanedTo))
        {
            if (config.MaxCompactionLagMs < long.MaxValue)
            {
                dueInMs = Math.Min(dueInMs, config.MaxCompactionLagMs - now.AgeMs(segment.FirstTimestampMs) + 1);
            }
            if (segment != segments[^1])
            {
                long youngForMs = config.MinCompactionLagMs - now.AgeMs(segment.ReadNewestMs(now.NowMs));
                dueInMs = Math.Min(
                    dueInMs,
                    segment.NextOffset > limit ? 0
                        : youngForMs > 0 ? youngForMs
                        : long.MaxValue
                );
            }
        }
        return Math.Max(dueInMs, 0);
    }

    /// <summary>Splits the candidates that start below <paramref name="end"/> into adjacent groups that each become one segment.</summary>
    public IEnumerable<Segment[]> Groups(Offset end, LogConfig config) => FillSegments(end, config).SelectMany(SplitOffLarge);

    // A segment is merged only when half as much has followed it, so that each byte is rewritten a few times and not in every pass.
    private static IEnumerable<Segment[]> SplitOffLarge(Segment[] group)
    {
        for (; group is [var first, _, ..] && first.SizeBytes > Math.Max(FreelyMergedBytesMax, 2 * SizeOfRest(group)); group = group[1..])
        {
            yield return [first];
        }
        yield return group;

        static long SizeOfRest(Segment[] group) => group.Skip(1).Sum(segment => (long)segment.SizeBytes);
    }

    private IEnumerable<Segment[]> FillSegments(Offset end, LogConfig config)
    {
        var group = new List<Segment>();
        long groupBytes = 0;
        foreach (Segment segment in Candidates.TakeWhile(candidate => candidate.BaseOffset < end))
        {
            if (
                group.Count > 0
                && (
                    groupBytes + segment.SizeBytes > config.SegmentBytes
                    || segment.NextOffset - group[0].BaseOffset > int.MaxValue
                    || group.Count == GroupSegmentsMax
                )
            )
            {
                yield return [.. group];
                group.Clear();
                groupBytes = 0;
            }
            group.Add(segment);
            groupBytes += segment.SizeBytes;
        }
        if (group.Count > 0)
        {
            yield return [.. group];
        }
    }
}

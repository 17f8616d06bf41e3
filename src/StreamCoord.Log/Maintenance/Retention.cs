using StreamCoord.Clocks;

namespace StreamCoord.Log.Maintenance;

/// <summary>The segment properties that retention depends on.</summary>
/// <param name="NextOffset">The offset after it.</param>
/// <param name="SizeBytes">The size on disk.</param>
/// <param name="NewestMs">Its largest timestamp or, without one, its modification time. Milliseconds since 1970.</param>
internal readonly record struct SegmentFacts(Offset NextOffset, long SizeBytes, long NewestMs)
{
    /// <summary>When the file was last written. It limits the stay of records with timestamps in the future.</summary>
    public long WrittenMs { get; init; } = NewestMs;
}

/// <summary>Kafka's retention rules. Pure.</summary>
internal static class Retention
{
    /// <summary>
    /// Counts the oldest segments to delete: those below the log start offset, those whose latest record has expired, and as many as still
    /// leave <c>retention.bytes</c>. Only segments entirely below the high watermark qualify. If all do, the caller must roll a new segment
    /// first.
    /// </summary>
    public static int CountExpired(
        IReadOnlyList<SegmentFacts> segments,
        Offset startOffset,
        Offset highWatermark,
        LogConfig config,
        ClockReading now
    )
    {
        // A mirrored log follows its source's start offset instead.
        bool deletes = config.Deletes && config.Mirror is null;
        long excessBytes = deletes && config.RetentionBytes >= 0 ? segments.Sum(segment => segment.SizeBytes) - config.RetentionBytes : -1;
        int count = 0;
        while (count < segments.Count && segments[count].NextOffset <= highWatermark)
        {
            bool isEmptyActive = count == segments.Count - 1 && segments[count].SizeBytes == 0;
            if (isEmptyActive)
            {
                break;
            }
            SegmentFacts segment = segments[count];
            bool belowStart = segment.NextOffset <= startOffset;
            bool tooOld = deletes && config.RetentionMs >= 0 && now.AgeMs(segment.NewestMs) > config.RetentionMs;
            bool tooMuch = excessBytes >= segment.SizeBytes;
            if (!belowStart && !tooOld && !tooMuch)
            {
                break;
            }
            excessBytes -= segment.SizeBytes;
            count++;
        }
        return count;
    }

    /// <summary>Counts the oldest segments that only the tier needs to keep. They include those below the local start.</summary>
    public static int CountUploaded(
        IReadOnlyList<SegmentFacts> segments,
        Offset localStart,
        Offset tieredEnd,
        LogConfig config,
        ClockReading now
    ) =>
        CountExpired(
            [.. segments.Select(segment => segment with { NewestMs = Math.Min(segment.NewestMs, segment.WrittenMs) })],
            localStart,
            Offset.Max(localStart, tieredEnd),
            config with
            {
                Deletes = config.Uploads,
                Mirror = null,
                RetentionMs = config.LocalRetentionMs,
                RetentionBytes = config.LocalRetentionBytes,
            },
            now
        );
}

using StreamCoord.Log;
using StreamCoord.Records;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>Converts a push and its verdict to a log change. Stateless.</summary>
internal static class FollowedPush
{
    /// <summary>Builds the change to apply to the follower's log.</summary>
    /// <param name="push">The push.</param>
    /// <param name="verdict">The follower's verdict on the push.</param>
    /// <param name="bytes">Its batches.</param>
    /// <param name="countsFlushed">Whether records must be flushed before they are acknowledged.</param>
    public static FollowedChange ChangeOf(Push push, in PushVerdict verdict, ReadOnlyMemory<byte> bytes, bool countsFlushed) =>
        new()
        {
            BeginAt = verdict.BeginAt,
            ReadableFrom = push.StartOffset,
            Producers = push.Producers,
            CutTo = verdict.CutTo,
            Batches = verdict.SkippedCount < push.Batches.Count ? Skip(bytes, verdict.SkippedCount) : ReadOnlyMemory<byte>.Empty,
            // No commit waits for the flush of a replica that is below the high watermark.
            MustFlush = countsFlushed && (push.Batches.Count == 0 || push.Batches[^1].NextOffset >= push.HighWatermark),
            ResumesInline = true,
        };

    /// <summary>True if all batches are transaction markers, which may use a full disk's reserve.</summary>
    public static bool HasOnlyMarkers(ReadOnlySpan<byte> bytes)
    {
        var batches = new BatchSequence(bytes);
        while (batches.MoveNext(out BatchHeader header, out _))
        {
            if (!header.IsControl)
            {
                return false;
            }
        }
        return true;
    }

    private static ReadOnlyMemory<byte> Skip(ReadOnlyMemory<byte> bytes, int count)
    {
        var batches = new BatchSequence(bytes.Span);
        int sizeBytes = 0;
        for (int i = 0; i < count && batches.MoveNext(out BatchHeader header, out _); i++)
        {
            sizeBytes += header.SizeBytes;
        }
        return bytes[sizeBytes..];
    }
}

using System.Net.Sockets;
using StreamCoord.Log.Scheduling;
using StreamCoord.Log.Segments;
using StreamCoord.Partitions;

namespace StreamCoord.Log.Reading;

/// <summary>
/// A range of batches in a segment. Owns one reference to the segment. Valid while the log has had <c>truncations</c> truncations.
/// </summary>
internal sealed class SegmentRecords(LogFiles files, int truncations, Segment segment, BatchRange range, LogContext context)
    : FileRecords(range.SizeBytes)
{
    // Checking again this soon would cost a tenth of a fetch, and hardly narrow the race with an eviction.
    private static readonly TimeSpan CheckValidity = TimeSpan.FromMilliseconds(1);

    // When the range was found in the page cache.
    private readonly long _locatedTimestamp = context.Time.GetTimestamp();

    public override int TrySend(SafeSocketHandle socket, int at)
    {
        ThrowIfTruncated();
        // A slow client gives the kernel time to evict the pages, and sendfile would then wait for the disk.
        (int position, int leftBytes) = (range.Position + at, SizeBytes - at);
        bool isCached = context.Time.GetElapsedTime(_locatedTimestamp) < CheckValidity || segment.IsCached(position, leftBytes);
        return isCached ? segment.Log.SendTo(socket, position, leftBytes) : 0;
    }

    public override async ValueTask ReadAsync(Memory<byte> buffer, int at)
    {
        int position = range.Position + at;
        if (
            !segment.TryReadCached(buffer.Span, position)
            && await context.Io.Reads.RunAsync(DiskClaim.Bulk, () => segment.Log.Read(buffer.Span, position)) < buffer.Length
        )
        {
            throw new IOException($"{segment.LogPath} was deleted while it was sent.");
        }
        ThrowIfTruncated();
    }

    protected override void Dispose(bool disposing) => segment.Release();

    // After a truncation, the log may write other batches at the same positions.
    private void ThrowIfTruncated()
    {
        if (files.Truncations != truncations)
        {
            throw new IOException($"{segment.LogPath} was truncated while it was sent.");
        }
    }
}

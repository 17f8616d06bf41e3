using StreamCoord.Log.Segments;
using StreamCoord.Records;

namespace StreamCoord.Log.Reading;

/// <summary>Complete batches in a segment file, all below <paramref name="End"/>.</summary>
internal readonly record struct BatchRange(int Position, int SizeBytes, Offset End);

/// <summary>
/// Finds the batches of a fetch in a segment without reading their records. Stateless; uses only the page cache and never blocks.
/// </summary>
internal static class BatchLocator
{
    /// <summary>A smaller range is cheaper to read and validate than to locate and send separately.</summary>
    public const int RangeBytesMin = 64 * 1024;

    // Contains every header between two index entries at the default index.interval.bytes.
    private const int WindowBytes = 4096 + BatchLayout.HeaderSizeBytes;

    // Bounds the search if the index is very sparse.
    private const int WindowsMax = 32;

    /// <summary>
    /// Locates at most <paramref name="maxBytes"/> of batches, from the one that contains <paramref name="from"/> to below
    /// <paramref name="limit"/>. Returns null unless they are validated and cached. The caller holds a reference to the segment.
    /// </summary>
    public static BatchRange? TryLocate(Segment segment, Offset from, Offset limit, int maxBytes)
    {
        int sizeBytes = segment.SizeBytes;
        int bytesAtMost = Math.Min(maxBytes, sizeBytes - (segment.FindTail(from)?.Position ?? 0));
        if (bytesAtMost < RangeBytesMin || !segment.IsOpen || TrySeek(segment, from, sizeBytes) is not { } start)
        {
            return null;
        }
        int positionMax = (int)Math.Min((long)start.Position + maxBytes, sizeBytes);
        return
            TrySeek(segment, limit, positionMax) is { } end
            && end.Position - start.Position >= RangeBytesMin
            && segment.Validated.Contains(start.IndexedPosition, end.Position)
            && segment.IsCached(start.Position, end.Position - start.Position)
            ? new BatchRange(start.Position, end.Position - start.Position, end.Offset)
            : null;
    }

    /// <summary>Finds where the batch with an offset seems to begin. The caller holds the segment, and checks the batch.</summary>
    public static TailMark? TryFindStart(Segment segment, Offset from) =>
        segment.IsOpen && TrySeek(segment, from, segment.SizeBytes) is { } start ? new TailMark(start.Offset, start.Position) : null;

    // Finds the last batch boundary within both limits, by following the headers from the nearest index entry.
    private static Boundary? TrySeek(Segment segment, Offset offsetMax, int positionMax)
    {
        if (!segment.Index.TryFloorCached(entry => entry.BaseOffset <= offsetMax && entry.Position < positionMax, out IndexEntry? indexed))
        {
            return null;
        }
        int first = indexed?.Position ?? 0;
        var found = new Boundary(indexed?.BaseOffset ?? segment.BaseOffset, first, first);
        Span<byte> buffer = stackalloc byte[WindowBytes];
        for (int i = 0; i < WindowsMax && found.Position >= 0; i++)
        {
            Span<byte> window = buffer[..Math.Min(WindowBytes, segment.SizeBytes - found.Position)];
            if (!segment.TryReadCached(window, found.Position))
            {
                return null;
            }
            while (BatchHeader.TryRead(window, out BatchHeader header))
            {
                // The index is only a hint, so its entry must match the batch.
                if (found.Position == indexed?.Position && header.BaseOffset != found.Offset)
                {
                    return null;
                }
                if (header.NextOffset > offsetMax || header.SizeBytes > positionMax - found.Position)
                {
                    return found;
                }
                found = found with { Offset = header.NextOffset, Position = found.Position + header.SizeBytes };
                window = window[Math.Min(header.SizeBytes, window.Length)..];
            }
            if (found.Position == positionMax)
            {
                return found;
            }
        }
        return null;
    }

    /// <summary>A point between two batches. It is correct if the headers from <paramref name="IndexedPosition"/> on are valid.</summary>
    private readonly record struct Boundary(Offset Offset, int Position, int IndexedPosition);
}

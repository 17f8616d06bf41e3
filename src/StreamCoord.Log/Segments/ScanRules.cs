using StreamCoord.Log.Epochs;
using StreamCoord.Records;

namespace StreamCoord.Log.Segments;

/// <summary>The checks that a scanner applies in addition to a batch's own structure and CRC.</summary>
/// <param name="Limit">The offset that no batch may exceed: the segment's end offset, if known.</param>
/// <param name="GapsAllowed">True in a segment that was compacted, where offsets may be missing between batches.</param>
/// <param name="Epochs">The epoch history to check against; null to trust the batch headers.</param>
internal readonly record struct ScanRules(Offset Limit, bool GapsAllowed, LeaderEpochHistory? Epochs = null)
{
    /// <summary>No gap ends after this offset. Null if that is not known.</summary>
    public Offset? GapsEndBy { get; init; }

    /// <summary>A last batch from this offset on may have been interrupted by a power failure. Null if none can have been.</summary>
    public Offset? MayBeUnwrittenFrom { get; init; }

    /// <summary>
    /// The CRC does not cover a batch's base offset, so damage to it looks like a gap. Returns true if the following batch reveals that: it
    /// overlaps this batch, and would not if there were no gap.
    /// </summary>
    public static bool ContradictsGap(in BatchHeader header, Offset expected, ReadOnlySpan<byte> following) =>
        BatchHeader.TryRead(following, out BatchHeader next)
        && next.BaseOffset < header.NextOffset
        && next.BaseOffset.Value > expected.Value + header.LastOffsetDelta;
}

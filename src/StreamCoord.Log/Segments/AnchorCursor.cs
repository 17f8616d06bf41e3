namespace StreamCoord.Log.Segments;

/// <summary>
/// Finds the anchors of consecutive batches. An anchor is an index entry that is stored twice, so that it outvotes the base offset in the
/// batch's header, which no CRC covers (ADR 0063). Not thread-safe.
/// </summary>
internal sealed class AnchorCursor(SegmentIndex index, bool mayBlock = true)
{
    // Blocks grow, because most reads need few anchors and some need thousands.
    private const int BlockEntriesMin = 64;
    private const int BlockEntriesMax = 2_048;

    private byte[] _block = [];

    // The numbers of the entries in _block, and of the first one that is not before _position.
    private (int From, int To) _held;
    private int _next;
    private long _position = long.MaxValue;
    private readonly int _count = index.Count;
    private bool _isDetached;

    /// <summary>Copies the anchors from a position on, so that the index can be rebuilt while they are used.</summary>
    public static AnchorCursor Detach(SegmentIndex index, int position)
    {
        var cursor = new AnchorCursor(index) { _isDetached = true };
        cursor.TryHold(index.CountBefore(position, mayBlock: true), index.Count);
        return cursor;
    }

    /// <summary>The base offset of the batch at a position, if it has an anchor.</summary>
    public Offset? Find(long position) => TryFind(position, out Offset? baseOffset) ? baseOffset : null;

    /// <summary>Like <see cref="Find"/>, but returns false if it would have to wait for the disk, and must not.</summary>
    public bool TryFind(long position, out Offset? baseOffset)
    {
        baseOffset = null;
        if (position < _position && (_next = _isDetached ? _held.From : index.CountBefore(position, mayBlock)) < 0)
        {
            return false;
        }
        for (_position = position; _next + 1 < _count; _next++)
        {
            if (
                (_next < _held.From || _next + 1 >= _held.To)
                && !TryHold(_next, Math.Clamp(4 * (_held.To - _held.From), BlockEntriesMin, BlockEntriesMax))
            )
            {
                return false;
            }
            ReadOnlySpan<byte> entries = _block.AsSpan((_next - _held.From) * SegmentIndex.EntrySizeBytes);
            if (SegmentIndex.ParsePosition(entries) is var found && found >= position)
            {
                if (found == position && SegmentIndex.IsAnchor(entries))
                {
                    baseOffset = index.ParseOffset(entries);
                }
                break;
            }
        }
        return true;
    }

    private bool TryHold(int from, int countMax)
    {
        _held = (from, Math.Min(_count, from + countMax));
        int sizeBytes = (_held.To - from) * SegmentIndex.EntrySizeBytes;
        _block = _block.Length < sizeBytes ? new byte[sizeBytes] : _block;
        return sizeBytes == 0 || index.TryFill(_block.AsSpan(0, sizeBytes), from, mayBlock);
    }
}

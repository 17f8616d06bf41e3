namespace StreamCoord.Log.Segments;

/// <summary>
/// Chooses a segment's index entries: one after each interval, and an anchor for each batch beside a gap, where a wrong base offset would
/// contradict no other batch. Not thread-safe.
/// </summary>
/// <param name="segment">The segment.</param>
/// <param name="position">Where the first batch that it will see begins.</param>
internal sealed class SegmentIndexer(Segment segment, int position)
{
    private const int AnchorEntries = 2;

    // The position from which the next interval is measured.
    private int _indexedUpTo = position;

    // The last batch, and how many entries it has. Without a batch, there is nothing to add.
    private IndexEntry _last;
    private int _lastEntries = AnchorEntries;
    private bool _isAfterDamage;

    public void Note(IndexEntry batch, bool isAfterGap, int intervalBytes)
    {
        if (isAfterGap || _isAfterDamage)
        {
            IndexLast(AnchorEntries);
            Anchor(batch);
            return;
        }
        (_last, _lastEntries) = (batch, 0);
        if (batch.Position - _indexedUpTo >= intervalBytes && batch.Position > 0)
        {
            IndexLast(entries: 1);
        }
    }

    /// <summary>Notes a corrupt range, which may hide a gap. It keeps its anchor, without which it could pass as valid.</summary>
    public void NoteDamage(IndexEntry? anchor)
    {
        IndexLast(AnchorEntries);
        if (anchor is { } entry)
        {
            Anchor(entry);
        }
        _isAfterDamage = true;
    }

    public void Seal(IndexEntry seal, bool isAfterGap)
    {
        IndexLast(isAfterGap ? AnchorEntries : 0);
        Anchor(seal);
    }

    private void Anchor(IndexEntry entry)
    {
        (_last, _lastEntries, _isAfterDamage) = (entry, 0, false);
        IndexLast(AnchorEntries);
    }

    private void IndexLast(int entries)
    {
        for (; _lastEntries < entries; _lastEntries++)
        {
            segment.Index.Add(_last);
            _indexedUpTo = _last.Position;
        }
    }
}

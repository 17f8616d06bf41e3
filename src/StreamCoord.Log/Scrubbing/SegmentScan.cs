using StreamCoord.Log.Segments;
using StreamCoord.Log.Storage;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Scrubbing;

/// <summary>What one step of a scan has read, and the damage at which it stopped.</summary>
internal sealed record ScanStep(long SizeBytes, DamagedRange? Damage = null, long DamagedBytes = 0);

/// <summary>
/// Reads one segment from the disk in small steps, up to the size that it had at first. The log may change between steps; the scan then
/// ends. Runs on the maintenance thread, so compaction cannot replace the segment during a step.
/// </summary>
internal sealed class SegmentScan : IDisposable
{
    private const int StepBytes = 1024 * 1024;

    private readonly PartitionLog _log;
    private readonly OpenLog _open;
    private readonly Segment _segment;
    private readonly BatchScanner _scanner;
    private readonly (int SizeBytes, Offset Next) _end;
    private readonly bool _mayHaveGaps;

    // False for the segment that is being written, whose cached pages consumers need.
    private readonly bool _evicts;
    private bool _isDone;

    // Requires the log's lock, and a reference to the segment.
    private SegmentScan(PartitionLog log, OpenLog open, Segment segment, bool wasOpen)
    {
        (_log, _open, _segment, _end) = (log, open, segment, (segment.SizeBytes, segment.NextOffset));
        _mayHaveGaps = segment.BaseOffset < open.GapsBelow;
        // Not this segment's end: a follower of a compacted log can have a gap between two segments, which belongs to the earlier one.
        NextSegment = open.SegmentsFrom(segment.BaseOffset) is [_, Segment next, ..] ? next.BaseOffset : null;
        _evicts = NextSegment is not null || !wasOpen;
        _scanner = segment.Scan(0, segment.BaseOffset, _mayHaveGaps, open.Epochs);
    }

    public Offset? NextSegment { get; }

    // A truncation reopens the log, and so does an idle one.
    private bool IsCurrent => _log.Files.UseIfOpen() == _open && _open.Segments.Contains(_segment);

    /// <summary>Starts with the segment that has an offset. Returns null for an empty log.</summary>
    public static SegmentScan? TryBegin(PartitionLog log, Offset from)
    {
        using (log.Files.Writer.Enter())
        {
            bool wasOpen = log.Files.IsOpen;
            OpenLog open = log.Files.EnsureOpen();
            if (open.SegmentsFrom(Offset.Max(from, open.StartOffset)) is not [Segment segment, ..])
            {
                return null;
            }
            var scan = new SegmentScan(log, open, segment, wasOpen);
            Invariant.Holds(segment.TryAcquire());
            return scan;
        }
    }

    /// <summary>Checks the next batches. Returns null at the end.</summary>
    public ScanStep? Step()
    {
        if (_isDone || !IsCurrent)
        {
            return null;
        }
        long from = _scanner.NextPosition;
        // Cached pages would hide what the disk has.
        Evict(from == 0 ? _end.SizeBytes : 0);
        ScanResult result;
        while ((result = _scanner.Next()) == ScanResult.Batch && _scanner.NextPosition - from < StepBytes) { }
        Evict(_scanner.NextPosition);

        _isDone = result is ScanResult.End or ScanResult.Torn;
        (DamagedRange? damage, long end) = result switch
        {
            ScanResult.Damage => (_scanner.Describe(_segment.FileName), _scanner.NextPosition),
            ScanResult.Torn => (_scanner.Describe(_segment.FileName) with { To = _end.Next }, _end.SizeBytes),
            ScanResult.End when _scanner.NextOffset < _end.Next && LostRecords.MayHaveHole(_open, _segment) => (
                new DamagedRange(
                    _scanner.NextOffset,
                    _end.Next,
                    _segment.FileName,
                    _end.SizeBytes,
                    "Offsets are missing at the end of the segment."
                ),
                _scanner.Position
            ),
            _ => (null, _scanner.NextPosition),
        };
        return damage?.To > _open.StartOffset ? new ScanStep(end - from, damage, end - _scanner.Position) : new ScanStep(end - from);
    }

    /// <summary>Replaces the damaged bytes, if these batches are what the log must have there. Durable on return.</summary>
    /// <remarks>
    /// The batches may be only the start of the range, if the log's own bytes are intact after them. A wrong length hides all later
    /// batches, and no copy has the uncommitted ones. A crash leaves the range damaged or repaired, because only its own bytes are written.
    /// </remarks>
    public bool TryOverwrite(DamagedRange damage, byte[] batches, int damagedBytes)
    {
        using (_log.Files.Writer.Enter())
        {
            if (!IsCurrent || !Fits(batches, damage, damagedBytes))
            {
                return false;
            }
            // The kernel reports a failed flush only once, so this one must not cover any append.
            _log.Files.UnderLock(open => open.Flush());
            using ILogFile file = _log.Context.Disk.Open(_segment.LogPath);
            // A handle cannot write the same bytes twice.
            using ILogFile undo = _log.Context.Disk.Open(_segment.LogPath);
            byte[] damaged = new byte[batches.Length];
            file.Read(damaged, damage.PositionBytes);
            try
            {
                file.Write(batches, damage.PositionBytes);
                file.Flush();
            }
            catch (IOException)
            {
                // Otherwise the retry would find the repair in the page cache, and the disk would keep the damage.
                undo.Write(damaged, damage.PositionBytes);
                throw;
            }
            _log.Health.ForgetDamageIn(damage.From, damage.To);
            return true;
        }
    }

    /// <summary>Marks the log as damaged, unless it has changed since the damage was found.</summary>
    public bool TryReport(DamagedRange damage)
    {
        using (_log.Files.Writer.Enter())
        {
            if (IsCurrent)
            {
                _log.Health.NoteDamage(damage.From, _open.StartOffset);
                _log.Settings.Owner?.OnChanged();
            }
            return IsCurrent;
        }
    }

    public void Dispose()
    {
        _scanner.Dispose();
        _segment.Release();
    }

    private void Evict(long endPosition)
    {
        if (_evicts && endPosition > 0)
        {
            _segment.Log.Evict(endPosition);
            _segment.Validated.Clear();
        }
    }

    private bool Fits(byte[] copied, DamagedRange damage, int damagedBytes)
    {
        if (Follow(copied, damage.From) is not { } copiedEnd || copiedEnd > _log.HighWatermark)
        {
            return false;
        }
        byte[] own = new byte[damagedBytes - copied.Length];
        return _segment.Log.Read(own, damage.PositionBytes + copied.Length) == own.Length
            && Follow(own, copiedEnd) is { } end
            && (end == damage.To || (_mayHaveGaps && end < damage.To));
    }

    // Returns the offset after the bytes, if all of them are valid batches that may start at this offset.
    private Offset? Follow(ReadOnlySpan<byte> bytes, Offset next)
    {
        int sizeBytes = 0;
        var batches = new BatchSequence(bytes);
        while (batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch))
        {
            bool follows = header.BaseOffset == next || (_mayHaveGaps && header.BaseOffset > next);
            if (
                !follows
                || !_open.Epochs.Allows(header.LeaderEpoch, header.BaseOffset)
                || BatchValidator.CheckStored(batch) != BatchProblem.None
            )
            {
                return null;
            }
            (next, sizeBytes) = (header.NextOffset, sizeBytes + batch.Length);
        }
        return sizeBytes == bytes.Length ? next : null;
    }
}

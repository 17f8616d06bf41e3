namespace StreamCoord.Log.Scheduling;

/// <summary>
/// The part of a file that was written but not yet given to the device. It is only a hint, because a flush covers the whole file anyway.
/// Thread-safe.
/// </summary>
internal sealed class UnflushedRange(DiskScheduler scheduler)
{
    // Guards both positions.
    private readonly Lock _gate = new();
    private long _from;
    private long _to;

    /// <summary>The file's open handles. Guarded by the lock of <see cref="ScheduledDisk"/>.</summary>
    public int HandleCount { get; set; }

    public long SizeBytes
    {
        get
        {
            lock (_gate)
            {
                return _to - _from;
            }
        }
    }

    /// <summary>Adds a write. One that does not continue the range replaces it, so that the bytes in between do not count.</summary>
    public void Add(long position, long sizeBytes)
    {
        lock (_gate)
        {
            Set(position == _to ? _from : position, position + sizeBytes);
        }
    }

    /// <summary>Removes up to this many bytes from the start. A part ends on a boundary of units, because folios do.</summary>
    public (long Position, long SizeBytes) Take(long bytesMax = long.MaxValue)
    {
        lock (_gate)
        {
            long from = _from;
            long end = _to - from <= bytesMax ? _to : from + bytesMax;
            long aligned = end / BulkWindow.UnitBytes * BulkWindow.UnitBytes;
            Set(end < _to && aligned > from ? aligned : end, _to);
            return (from, _from - from);
        }
    }

    // A small range forces no flush. If it counted, many quiet logs could keep the silo above its bound.
    private static long Counted(long sizeBytes) => sizeBytes > DiskScheduler.LiveFlushBytesMax ? sizeBytes : 0;

    private void Set(long from, long to)
    {
        scheduler.NoteUnflushed(Counted(to - from) - Counted(_to - _from));
        (_from, _to) = (from, to);
    }
}

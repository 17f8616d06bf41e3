namespace StreamCoord.Log.Scheduling;

/// <summary>
/// Estimates a disk's bandwidth: it is at least what the disk has moved, and about that much while it was saturated. No I/O; not
/// thread-safe, except that any thread may read the boolean properties and both rates.
/// </summary>
internal sealed class DiskCapacity(TimeSpan start)
{
    private const long FastBytesPerSecond = 300_000_000;

    // An interval is long enough to outlast the burst that a volume allows after a pause.
    private const long IntervalBytes = 64 * 1024 * 1024;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>A volume's limits can be raised while it is in use.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(10);

    /// <summary>A shorter pause does not end a spell of saturation.</summary>
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(5);

    // The current interval: its start, the bytes that the device moved, those appended to segments, and how long work was held back.
    private TimeSpan _start = start;
    private long _movedBytes;
    private long _appendedBytes;
    private TimeSpan _held;

    // How long the write-ahead log has waited for bandwidth in that interval, and the time of its fastest block ever.
    private TimeSpan _blocked;
    private TimeSpan _fastestBlock = TimeSpan.FromSeconds(1);

    // For how long the disk has recently been near its limit.
    private TimeSpan _strained;

    private TimeSpan _advancedTo = start;
    private (TimeSpan From, TimeSpan To)? _lastSpell;
    private TimeSpan? _measuredAt;
    private long _bytesPerSecond;
    private long _flushBytesPerSecond;

    /// <summary>Only a lower bound, unless <see cref="IsMeasured"/>.</summary>
    public long BytesPerSecond => Volatile.Read(ref _bytesPerSecond);

    /// <summary>
    /// The speed of the slower recent large flushes. It is 0 while a slow disk's limit is known, because a burst would then mislead.
    /// </summary>
    public long FlushBytesPerSecond => IsMeasured && !IsFast ? 0 : Volatile.Read(ref _flushBytesPerSecond);

    /// <summary>True if the disk was near its limit for some seconds in the last minutes.</summary>
    public bool IsMeasured { get; private set; }

    /// <summary>True if the kernel's own large requests, such as its read-ahead, take too little time to matter.</summary>
    public bool IsFast => BytesPerSecond >= FastBytesPerSecond;

    /// <summary>True if the disk could not write the current appends twice.</summary>
    public bool IsShortOfBandwidth { get; private set; }

    /// <summary>For how long the disk has been saturated; zero if it is not.</summary>
    public TimeSpan SaturatedFor => _lastSpell is { } spell && _advancedTo - spell.To < PauseMax ? spell.To - spell.From : TimeSpan.Zero;

    public void Add(long movedBytes, long appendedBytes) =>
        (_movedBytes, _appendedBytes) = (_movedBytes + movedBytes, _appendedBytes + appendedBytes);

    /// <summary>
    /// Live records alone can saturate the disk. A block of the write-ahead log changes no metadata, so if a large one takes much longer
    /// than the fastest, it has waited for bandwidth.
    /// </summary>
    public void NoteBlock(long sizeBytes, TimeSpan took)
    {
        _fastestBlock = took < _fastestBlock ? took : _fastestBlock;
        _blocked +=
            sizeBytes >= BulkWindow.UnitBytes / 4 && took > (2 * _fastestBlock) + TimeSpan.FromMilliseconds(1)
                ? Limit(took)
                : TimeSpan.Zero;
    }

    /// <summary>Learns from a large flush, including its steps and their waits.</summary>
    public void NoteLargeFlush(long sizeBytes, TimeSpan took)
    {
        long change = (long)(sizeBytes / took.TotalSeconds) - _flushBytesPerSecond;
        Volatile.Write(ref _flushBytesPerSecond, _flushBytesPerSecond + (change / (change < 0 ? 4 : 16)));
    }

    /// <summary>Lets time pass, during all of which bulk work was held back, or was not.</summary>
    public void Advance(TimeSpan now, bool wasHeld)
    {
        (_held, _advancedTo) = (_held + (wasHeld ? Limit(now - _advancedTo) : TimeSpan.Zero), now);
        TimeSpan elapsed = now - _start;
        if (elapsed >= Interval || (_movedBytes >= IntervalBytes && elapsed > TimeSpan.Zero))
        {
            EndInterval(elapsed);
            (_start, _movedBytes, _appendedBytes, _held, _blocked) = (now, 0, 0, TimeSpan.Zero, TimeSpan.Zero);
        }
    }

    // A single long request shows a hiccup of the disk, and not its bandwidth.
    private static TimeSpan Limit(TimeSpan wait) => wait < Interval / 20 ? wait : Interval / 20;

    private void EndInterval(TimeSpan elapsed)
    {
        long rate = (long)(_movedBytes / elapsed.TotalSeconds);
        // Blocks weigh more, because on a saturated disk many appends grow too large for the log.
        TimeSpan waited = _held + (1.5 * _blocked);
        bool isSaturated = waited > 0.7 * elapsed;
        if (isSaturated)
        {
            _lastSpell = (SaturatedFor > TimeSpan.Zero ? _lastSpell!.Value.From : _start, _advancedTo);
        }
        Volatile.Write(ref _bytesPerSecond, Math.Max(rate, isSaturated ? ((3 * _bytesPerSecond) + rate) / 4 : _bytesPerSecond));
        // Flushes of live segments wait too, and are not counted. So half of the time is enough to show that the limit is near.
        _strained = waited > elapsed / 2 ? _strained + elapsed : _strained * Math.Max(1 - (elapsed / PauseMax), 0);
        _measuredAt = waited > elapsed / 2 && _strained >= 2 * Interval ? _advancedTo : _measuredAt;
        IsMeasured = _advancedTo - _measuredAt < Memory;
        IsShortOfBandwidth = IsMeasured && 2 * _appendedBytes / elapsed.TotalSeconds > 0.85 * _bytesPerSecond;
    }
}

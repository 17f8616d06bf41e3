namespace StreamCoord.Log;

/// <summary>What is known about the corruption and the disk failures of one log. Outlives the log's open files. Thread-safe.</summary>
internal sealed class LogHealth(TimeProvider time)
{
    private const long None = long.MaxValue;

    // The lowest known corrupt offset, or None. Updated by compare-and-swap.
    private long _damagedFrom = None;

    // When the last write failed, or None if it succeeded. Written under the log's lock; any thread may read it.
    private long _failedTimestamp = None;

    private volatile bool _hasLostRecords;

    /// <summary>Why the last attempt to open the log has failed, or null.</summary>
    public string? OpenFailure
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public bool HasLostRecords => _hasLostRecords;

    /// <summary>The first offset that is known to be corrupt or missing, or null.</summary>
    public Offset? DamagedFrom => Volatile.Read(ref _damagedFrom) is var from and not None ? new Offset(from) : null;

    /// <summary>The time since the last disk failure; null unless the last write failed.</summary>
    public TimeSpan? SinceDiskFailure =>
        Volatile.Read(ref _failedTimestamp) is var failed and not None ? time.GetElapsedTime(failed) : null;

    public void NoteLost() => _hasLostRecords = true;

    public void WriteSucceeded() => Volatile.Write(ref _failedTimestamp, None);

    public void WriteFailed() => Volatile.Write(ref _failedTimestamp, time.GetTimestamp());

    /// <summary>Records corruption found at an offset.</summary>
    public void NoteDamage(Offset from, Offset start = default)
    {
        // The log can start inside a damaged batch, and damage that lies before it no longer counts.
        from = Offset.Max(from, start);
        long before;
        do
        {
            before = Volatile.Read(ref _damagedFrom);
        } while (
            (from.Value < before || before < start.Value) && Interlocked.CompareExchange(ref _damagedFrom, from.Value, before) != before
        );
    }

    /// <summary>Forgets corruption in a range that was repaired. Any that lies after it has to be found again.</summary>
    public void ForgetDamageIn(Offset from, Offset to)
    {
        if (DamagedFrom is { } known && from <= known && known < to)
        {
            Interlocked.CompareExchange(ref _damagedFrom, None, known.Value);
        }
    }

    /// <summary>Forgets corruption that a truncation removed.</summary>
    public void ForgetDamageFrom(Offset end)
    {
        long before = Volatile.Read(ref _damagedFrom);
        if (before >= end.Value)
        {
            Interlocked.CompareExchange(ref _damagedFrom, None, before);
        }
    }
}

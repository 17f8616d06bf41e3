using Microsoft.Extensions.Logging;
using StreamCoord.Partitions;

namespace StreamCoord.Log;

/// <summary>What is known about the corruption and the disk failures of one log. Outlives the log's open files. Thread-safe.</summary>
public sealed partial class LogHealth
{
    private const long None = long.MaxValue;

    private readonly LogContext _context;
    private readonly LogSettings _settings;
    private readonly LogPositions _positions;

    // The lowest known corrupt offset, or None. Updated by compare-and-swap.
    private long _damagedFrom = None;

    // When the last write failed, or None if it succeeded. Written under the log's lock; any thread may read it.
    private long _failedTimestamp = None;

    private volatile bool _hasLostRecords;

    internal LogHealth(LogContext context, LogSettings settings, LogPositions positions) =>
        (_context, _settings, _positions) = (context, settings, positions);

    /// <summary>Why the last attempt to open the log has failed, or null.</summary>
    public string? OpenFailure
    {
        get => Volatile.Read(ref field);
        internal set => Volatile.Write(ref field, value);
    }

    /// <summary>True from <see cref="NoteLost"/> until the process ends.</summary>
    public bool HasLostRecords => _hasLostRecords;

    /// <summary>
    /// The first corrupt or missing offset found by recovery or a read, or null. Cleared when truncation or a higher start offset removes
    /// it.
    /// </summary>
    public Offset? DamagedFrom => LowestDamage is { } from && from >= _positions.Start ? from : null;

    /// <summary>True if the last write failed because the disk is full or faulty.</summary>
    public bool IsDiskFailing => SinceDiskFailure is not null;

    /// <summary>The time since the last disk failure; null unless the last write failed.</summary>
    public TimeSpan? SinceDiskFailure =>
        Volatile.Read(ref _failedTimestamp) is var failed and not None ? _context.Time.GetElapsedTime(failed) : null;

    private Offset? LowestDamage => Volatile.Read(ref _damagedFrom) is var from and not None ? new Offset(from) : null;

    /// <summary>Notes that the log continues without some of its records, and that no damaged range stands for them.</summary>
    public void NoteLost() => _hasLostRecords = true;

    /// <summary>Reports damage that a read has found. Any thread.</summary>
    internal void ReportDamage(DamagedRange damage)
    {
        _context.Metrics.Damaged();
        NoteDamage(damage.From, _positions.Start);
        _settings.Owner?.OnChanged();
    }

    /// <summary>Logs and counts records that have vanished without a trace in the log's files. Any thread.</summary>
    internal void ReportLost(Offset from, Offset to)
    {
        LogLost(_context.Logger, _settings.Label, from, to);
        _context.Metrics.Damaged();
    }

    internal void WriteSucceeded() => Volatile.Write(ref _failedTimestamp, None);

    internal void WriteFailed() => Volatile.Write(ref _failedTimestamp, _context.Time.GetTimestamp());

    /// <summary>Records corruption found at an offset.</summary>
    internal void NoteDamage(Offset from, Offset start = default)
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
    internal void ForgetDamageIn(Offset from, Offset to)
    {
        if (LowestDamage is { } known && from <= known && known < to)
        {
            Interlocked.CompareExchange(ref _damagedFrom, None, known.Value);
        }
    }

    /// <summary>Forgets corruption that a truncation removed.</summary>
    internal void ForgetDamageFrom(Offset end)
    {
        long before = Volatile.Read(ref _damagedFrom);
        if (before >= end.Value)
        {
            Interlocked.CompareExchange(ref _damagedFrom, None, before);
        }
    }

    [LoggerMessage(
        LogEvents.Damage,
        LogLevel.Error,
        "{Directory}: offsets {From} up to {To} are missing from the log's files. Other offsets remain readable. "
            + "Check the disk, and that no other program changes the data directory. To get the records back, restore a backup."
    )]
    private static partial void LogLost(ILogger logger, string directory, Offset from, Offset to);
}

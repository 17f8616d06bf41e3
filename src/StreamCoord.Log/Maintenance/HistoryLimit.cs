using StreamCoord.Clocks;

namespace StreamCoord.Log.Maintenance;

/// <summary>Bounds the bytes that <c>min.compaction.lag.ms</c> keeps uncompacted in one log. Thread-safe.</summary>
public sealed class HistoryLimit
{
    // Both volatile.
    private long _bytesMax = long.MaxValue;
    private long _cutMs = -1;

    /// <summary>A segment may be compacted before its time if so many bytes follow it.</summary>
    public long BytesMax
    {
        get => Volatile.Read(ref _bytesMax);
        set => Volatile.Write(ref _bytesMax, value);
    }

    /// <summary>The newest timestamp that this process has compacted before its time, or null. Milliseconds since 1970.</summary>
    public long? CutMs => Volatile.Read(ref _cutMs) is >= 0 and var cutMs ? cutMs : null;

    internal void NotePass(long newestMs, LogConfig config, ClockReading now)
    {
        if (newestMs >= 0 && config.MinCompactionLagMs > 0 && now.AgeMs(newestMs) < config.MinCompactionLagMs)
        {
            Volatile.Write(ref _cutMs, newestMs);
        }
    }
}

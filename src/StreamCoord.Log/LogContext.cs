using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;
using StreamCoord.Log.Maintenance;
using StreamCoord.Log.Recovery;
using StreamCoord.Log.Segments;
using StreamCoord.Log.Space;
using StreamCoord.Log.Storage;
using StreamCoord.Log.WriteAhead;

namespace StreamCoord.Log;

/// <summary>The services shared by all logs of a silo. The references are immutable.</summary>
/// <param name="Disk">The file system.</param>
/// <param name="Io">The I/O threads.</param>
/// <param name="Options">The log options.</param>
/// <param name="Time">The clock.</param>
/// <param name="Logger">Where failures and recoveries are reported.</param>
/// <param name="Metrics">The log metrics.</param>
/// <param name="Space">How full the disk is.</param>
/// <param name="Stalls">Whether it completes writes.</param>
/// <param name="Pause">What backups keep from retention and compaction.</param>
/// <param name="LimitOpenFiles">Closes other logs if the process is nearing its file limit.</param>
internal sealed record LogContext(
    WriteAheadDisk Disk,
    LogIo Io,
    LogOptions Options,
    TimeProvider Time,
    ILogger Logger,
    LogMetrics Metrics,
    DiskSpace Space,
    DiskStalls Stalls,
    MaintenancePause Pause,
    Action LimitOpenFiles
)
{
    /// <summary>Where records are saved before an unclean truncation.</summary>
    public Following.DiscardedRecords? Discarded { get; init; }

    /// <inheritdoc cref="LogManager.AdmitProducer"/>
    public Func<string?, string?>? AdmitProducer { get; set; }

    /// <summary>The logs that were read or changed since <see cref="LogManager.TakeActivity"/>.</summary>
    public ConcurrentQueue<LogActivity> Active { get; } = new();

    /// <inheritdoc cref="LogManager.Traffic"/>
    public TopicTraffic Traffic { get; } = new();

    /// <summary>What the key indexes share.</summary>
    public Keys.KeyIndexes Keys { get; } = new(Options);

    /// <summary>The finished segments that have open files.</summary>
    public OpenSegments OpenSegments { get; } = new(Disk);

    /// <summary>Bounds what a restart must read.</summary>
    public RecoveryBudget Recovery { get; } = new(Options.RecoveryBytes);

    /// <summary>Paces all compaction.</summary>
    public IoBudget CompactionBudget { get; } = new(Time, Options.MaintenanceBytesPerSecond);

    /// <summary>The wall clock, for timestamps that are written. Milliseconds since 1970.</summary>
    public long NowMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>The clocks, for everything that depends on the age of a timestamp.</summary>
    public ClockReading Now => Time.Read();
}

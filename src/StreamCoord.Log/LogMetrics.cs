using System.Diagnostics.Metrics;
using StreamCoord.Log.Scheduling;
using StreamCoord.Log.Space;

namespace StreamCoord.Log;

/// <summary>The metrics of a silo's logs, on the meter <c>StreamCoord.Log</c>. Thread-safe.</summary>
public sealed class LogMetrics : IDisposable
{
    /// <summary>The meter name.</summary>
    public const string MeterName = "StreamCoord.Log";

    // Ranges from a disk with a write cache to a failing disk. The collectors' default buckets assume milliseconds.
    private static readonly InstrumentAdvice<double> DiskBuckets = new()
    {
        HistogramBucketBoundaries = [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10],
    };

    private static readonly InstrumentAdvice<int> GroupBuckets = new()
    {
        HistogramBucketBoundaries = [1, 2, 4, 8, 16, 32, 64, 128, 256, 512],
    };

    private readonly Meter _meter = new(MeterName);
    private readonly Counter<long> _appendedBytes;
    private readonly Counter<long> _appendedRecords;
    private readonly Counter<long> _readBytes;
    private readonly Counter<long> _recoveries;
    private readonly Counter<long> _compactedBytes;
    private readonly Counter<long> _scrubbedBytes;
    private readonly Counter<long> _keyReads;
    private readonly Counter<long> _conditions;
    private readonly Counter<long> _conflicts;
    private readonly Histogram<double> _appendSeconds;
    private readonly Histogram<double> _flushSeconds;
    private readonly Histogram<int> _groupRequests;
    private readonly UpDownCounter<int> _openLogs;
    private long _diskFailures;
    private long _damagedRanges;
    private long _repairedRanges;

    /// <summary>Creates the instruments.</summary>
    public LogMetrics()
    {
        _appendedBytes = _meter.CreateCounter<long>("streamcoord.log.appended", "By", "Bytes of record batches written.");
        _appendedRecords = _meter.CreateCounter<long>("streamcoord.log.appended_records", "{record}", "Records written.");
        _readBytes = _meter.CreateCounter<long>("streamcoord.log.read", "By", "Bytes of record batches read for clients.");
        // Observable counters report 0 from startup; otherwise monitoring would miss the first increase.
        _meter.CreateObservableCounter(
            "streamcoord.log.disk_failures",
            () => Interlocked.Read(ref _diskFailures),
            "{failure}",
            "Writes and flushes that failed."
        );
        _meter.CreateObservableCounter(
            "streamcoord.log.damaged_ranges",
            () => DamagedRanges,
            "{range}",
            "Damaged ranges found by reads, recovery, scrubbing and verification."
        );
        _meter.CreateObservableCounter(
            "streamcoord.log.repaired_ranges",
            () => Interlocked.Read(ref _repairedRanges),
            "{range}",
            "Damaged ranges that scrubbing replaced from another copy."
        );
        _scrubbedBytes = _meter.CreateCounter<long>("streamcoord.log.scrubbed", "By", "Bytes that scrubbing checked.");
        _recoveries = _meter.CreateCounter<long>("streamcoord.log.recoveries", "{recovery}", "Incomplete writes truncated after a crash.");
        _compactedBytes = _meter.CreateCounter<long>("streamcoord.log.compacted", "By", "Bytes that compaction read.");
        _keyReads = _meter.CreateCounter<long>("streamcoord.log.key_reads", "{read}", "Reads by key.");
        _conditions = _meter.CreateCounter<long>("streamcoord.log.conditions", "{condition}", "Conditions of appends that were checked.");
        _conflicts = _meter.CreateCounter<long>("streamcoord.log.conflicts", "{record}", "Records whose condition did not hold.");
        _appendSeconds = _meter.CreateHistogram<double>(
            "streamcoord.log.append.duration",
            "s",
            "Queue, write and awaited flush time of a group's oldest append.",
            advice: DiskBuckets
        );
        _flushSeconds = _meter.CreateHistogram<double>("streamcoord.log.flush.duration", "s", "Flush duration.", advice: DiskBuckets);
        _groupRequests = _meter.CreateHistogram<int>(
            "streamcoord.log.group.requests",
            "{request}",
            "Appends per write.",
            advice: GroupBuckets
        );
        _openLogs = _meter.CreateUpDownCounter<int>("streamcoord.log.open", "{log}", "Partitions with open files.");
    }

    /// <inheritdoc/>
    public void Dispose() => _meter.Dispose();

    internal void Observe(DiskSpace space, DiskStalls stalls)
    {
        _meter.CreateObservableGauge(
            "streamcoord.log.disk_size",
            () => space.Usage.TotalBytes,
            "By",
            "The capacity of the data directory's disk."
        );
        _meter.CreateObservableGauge(
            "streamcoord.log.disk_free",
            () => space.Usage.FreeBytes,
            "By",
            "Its free space, without the reserve."
        );
        _meter.CreateObservableGauge(
            "streamcoord.log.disk_stalled",
            () => stalls.IsStalled ? 1 : 0,
            "{disk}",
            "1 while a write does not return."
        );
        _meter.CreateObservableGauge("streamcoord.log.disk_reserve", () => space.Usage.ReserveBytes, "By", "What is left of the reserve.");
        _meter.CreateObservableGauge(
            "streamcoord.log.disk_full",
            () => space.Level >= DiskLevel.Full ? 1 : 0,
            "{disk}",
            "1 while produce requests are refused because the disk is full."
        );
    }

    internal void Observe(DiskScheduler scheduler)
    {
        _meter.CreateObservableCounter(
            "streamcoord.log.disk_moved",
            () => scheduler.Moved.Measure(),
            "By",
            "Bytes flushed, or read from the disk."
        );
        _meter.CreateObservableCounter(
            "streamcoord.log.disk_tasks",
            () => scheduler.Started.Measure(),
            "{task}",
            "Writes, flushes and reads that needed a disk thread."
        );
        _meter.CreateObservableCounter(
            "streamcoord.log.disk_wait",
            () => scheduler.Waited.Measure(TimeSpan.TicksPerSecond),
            "s",
            "Their wait for a thread and for their turn."
        );
        _meter.CreateObservableGauge(
            "streamcoord.log.disk_unflushed",
            () => scheduler.UnflushedBytes,
            "By",
            "Unflushed bytes of the files that have over 1 MiB of them."
        );
        _meter.CreateObservableGauge<long>(
            "streamcoord.log.disk_bandwidth",
            () => scheduler.BytesPerSecond is { } rate ? [new Measurement<long>(rate)] : Array.Empty<Measurement<long>>(),
            "By",
            "What the disk moved per second when it was last at its limit."
        );
    }

    internal void Observe(Keys.KeyIndexes keys, Func<long> sumLag)
    {
        _meter.CreateObservableGauge("streamcoord.log.key_index_memory", () => keys.MemoryBytes, "By", "Key index entries in memory.");
        _meter.CreateObservableGauge("streamcoord.log.key_index_lag", sumLag, "{offset}", "Offsets that key indexes have yet to read.");
    }

    internal void Observe(Recovery.RecoveryBudget budget) =>
        _meter.CreateObservableGauge("streamcoord.log.recovery", () => budget.TotalBytes, "By", "What a restart after a crash must read.");

    internal void KeysRead(int count) => _keyReads.Add(count);

    internal void ConditionsChecked(int count, int conflicts)
    {
        _conditions.Add(count);
        _conflicts.Add(conflicts);
    }

    internal void Appended(long sizeBytes, long records, int requests)
    {
        _appendedBytes.Add(sizeBytes);
        _appendedRecords.Add(records);
        _groupRequests.Record(requests);
    }

    internal void Written(TimeSpan duration) => _appendSeconds.Record(duration.TotalSeconds);

    internal void Read(long sizeBytes) => _readBytes.Add(sizeBytes);

    internal void Flushed(TimeSpan duration) => _flushSeconds.Record(duration.TotalSeconds);

    internal void DiskFailed() => Interlocked.Increment(ref _diskFailures);

    internal long DamagedRanges => Interlocked.Read(ref _damagedRanges);

    internal void Damaged() => Interlocked.Increment(ref _damagedRanges);

    internal void Repaired() => Interlocked.Increment(ref _repairedRanges);

    internal void Scrubbed(long sizeBytes) => _scrubbedBytes.Add(sizeBytes);

    internal void Recovered() => _recoveries.Add(1);

    internal void Compacted(long sizeBytes) => _compactedBytes.Add(sizeBytes);

    internal void Opened() => _openLogs.Add(1);

    internal void Closed() => _openLogs.Add(-1);
}

using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using StreamCoord.Figures;
using StreamCoord.Log.Appending;
using StreamCoord.Log.Following;
using StreamCoord.Log.Maintenance;
using StreamCoord.Log.Recovery;
using StreamCoord.Log.Scheduling;
using StreamCoord.Log.Scrubbing;
using StreamCoord.Log.Space;
using StreamCoord.Log.Storage;
using StreamCoord.Log.Tiering;
using StreamCoord.Log.WriteAhead;
using StreamCoord.Partitions;

namespace StreamCoord.Log;

/// <summary>
/// All logs of a silo. Owns the disk threads, the write-ahead log and the directory <c>logs</c> of the data directory, where each
/// partition has <c>&lt;topic id&gt;/&lt;partition&gt;</c>. Thread-safe. Disposing it makes everything durable and closes all files.
/// </summary>
public sealed class LogManager : ILogDirectory, IAsyncDisposable
{
    private readonly LogContext _context;
    private readonly WriteAheadLog _wal;
    private readonly string _dataDirectory;
    private readonly ConcurrentDictionary<(TopicId, int), PartitionLog> _logs = new();
    private readonly ITimer _idleTimer;

    // Set atomically by the first DisposeAsync.
    private bool _isDisposed;

    private readonly TimeSpan _idle;
    private readonly Action? _fellIdle;
    private readonly TopicId? _ungated;

    // Serializes LimitOpenFiles. May be taken while holding a log's lock.
    private readonly Lock _limiting = new();

    /// <summary>Starts the disk threads; opens no log.</summary>
    /// <param name="disk">The file system.</param>
    /// <param name="dataDirectory">The directory that contains <c>logs</c>.</param>
    /// <param name="options">The log options.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">Where failures and recoveries are reported.</param>
    /// <param name="fellIdle">Called, on a pool thread, when the last log in use was closed for being idle.</param>
    /// <param name="ungated">The topic that is exempt from <see cref="Gate"/>, or null.</param>
    public LogManager(
        ILogDisk disk,
        string dataDirectory,
        LogOptions options,
        TimeProvider time,
        ILogger<LogManager> logger,
        Action? fellIdle = null,
        TopicId? ungated = null
    )
    {
        (_fellIdle, _ungated) = (fellIdle, ungated);
        _dataDirectory = dataDirectory;
        Path = System.IO.Path.Combine(dataDirectory, LogLayout.Root);
        int automatic = Math.Clamp(Environment.ProcessorCount, 8, 64);
        var io = new LogIo(
            options.AppendThreads < 0 ? automatic : options.AppendThreads,
            options.ReadThreads < 0 ? automatic : options.ReadThreads,
            time,
            options.StartThreads
        );
        var space = new DiskSpace(disk, dataDirectory, options, logger);
        var stalls = new DiskStalls(dataDirectory, options.StallTimeoutMs, logger);
        Failures = new DiskFailures(dataDirectory, time);
        // In this order, the wait for a step never counts as a stall.
        disk = io.Scheduler.Schedule(new WatchedDisk(disk, space, stalls, Failures));
        _wal = new WriteAheadLog(disk, dataDirectory, options, io.Flushes, time, logger);
        _context = new LogContext(
            new WriteAheadDisk(disk, dataDirectory, _wal, io.Scheduler),
            io,
            options,
            time,
            logger,
            new LogMetrics(),
            space,
            stalls,
            new MaintenancePause(time),
            LimitOpenFiles
        )
        {
            Discarded = Discarded = new DiscardedRecords(disk, dataDirectory),
        };
        _context.Metrics.Observe(space, stalls);
        _context.Metrics.Observe(_context.Keys, () => _logs.Values.Sum(log => log.Config.IndexesKeys ? log.Keys.Indexer.LagOffsets : 0));
        _context.Metrics.Observe(io.Scheduler);
        _context.Metrics.Observe(_context.Recovery);
        _context.Recovery.Logs = () => _logs.Values;
        stalls.Changed += WakeReaders;
        Gate = new AppendGate(time);
        _idle = TimeSpan.FromMilliseconds(options.IdleCloseMs);
        _idleTimer = time.CreateTimer(_ => _ = CloseIdleAsync(), null, _idle / 2, _idle / 2);
    }

    /// <inheritdoc/>
    public string Path { get; }

    /// <inheritdoc/>
    public Task<VolumeSize> MeasureAsync() => _context.Io.Reads.RunAsync(() => _context.Disk.MeasureVolume(_dataDirectory));

    /// <summary>How full the disk is. It is watched from the first <see cref="CheckSpaceAsync"/> on.</summary>
    public DiskSpace Space => _context.Space;

    /// <summary>Whether the disk still completes writes.</summary>
    public DiskStalls Stalls => _context.Stalls;

    /// <summary>Shares the disk between the classes of work.</summary>
    public DiskScheduler Scheduler => _context.Io.Scheduler;

    /// <summary>Whether the disk fails writes.</summary>
    public DiskFailures Failures { get; }

    /// <summary>Measures the disk, and releases or refills its reserve. Call it periodically.</summary>
    public Task CheckSpaceAsync() =>
        _context.Io.Reads.RunAsync(() =>
        {
            Space.Check();
            Discarded.Check();
        });

    /// <summary>The records that were saved before an unclean truncation. <see cref="CheckSpaceAsync"/> counts them.</summary>
    public DiscardedRecords Discarded { get; }

    /// <summary>Pauses appends during a backup.</summary>
    public AppendGate Gate { get; }

    /// <summary>Keeps retention and compaction from the records that a backup still needs.</summary>
    public MaintenancePause Pause => _context.Pause;

    /// <summary>
    /// Receives an unexpected exception of a log's writer, which otherwise ends the process. That log accepts no more appends, so the
    /// handler must stop the silo.
    /// </summary>
    public Action<Exception>? WriterFailed
    {
        get => Io.Appends.Failed;
        init => Io.Appends.Failed = value;
    }

    /// <summary>Returns a topic's name for log messages, or null if it is unknown. Must not block.</summary>
    public Func<TopicId, string?>? FindTopicName { get; init; }

    /// <summary>Whether a topic holds the service's own state, which must never wait for the tier. Must not block.</summary>
    public Func<TopicId, bool>? IsInternal { get; init; }

    /// <summary>Finds the readers for which a partition's retention and compaction wait. Must not fail.</summary>
    public Func<TopicId, int, Task<RecordHolds>>? FindHolds { get; init; }

    /// <summary>Where tiered topics keep their older records, or null.</summary>
    public Tier? Tier { get; init; }

    /// <summary>Is asked before a partition accepts a new producer id from a sender. Returns why it must not, or null.</summary>
    public Func<string?, string?>? AdmitProducer
    {
        get => _context.AdmitProducer;
        set => _context.AdmitProducer = value;
    }

    /// <summary>The traffic of each topic.</summary>
    public TopicTraffic Traffic => _context.Traffic;

    /// <summary>Counts the producer ids of each log that this process has opened.</summary>
    public long CountProducers() => _logs.Sum(log => (long)log.Value.Files.ProducerCount);

    internal LogIo Io => _context.Io;

    internal RecoveryBudget Recovery => _context.Recovery;

    /// <summary>
    /// Returns the log of a partition, and replaces its configuration even if the log is in use. Cheap: nothing is read or created before
    /// it is used.
    /// </summary>
    public PartitionLog Get(TopicId topicId, int partition, LogConfig config)
    {
        if (!_logs.TryGetValue((topicId, partition), out PartitionLog? log))
        {
            PartitionLog made = Make(topicId, partition, config);
            log = _logs.GetOrAdd((topicId, partition), made);
            if (log != made)
            {
                Traffic.Leave(topicId);
            }
        }
        log.Config = config;
        return log;
    }

    /// <summary>Whether the disk has files of a partition.</summary>
    public Task<bool> ExistsAsync(TopicId topicId, int partition) =>
        _context.Io.Maintenance.RunAsync(() => _context.Disk.List(DirectoryOf(topicId, partition)).Count > 0);

    /// <summary>Returns the bytes that the recovery of each of these logs would read. Opens none of them.</summary>
    public Task<long[]> MeasureRecoveryAsync(IReadOnlyList<(TopicId TopicId, int Partition)> logs) =>
        _context.Io.Reads.RunAsync<long[]>(() =>
            [.. logs.Select(log => RecoveryPoint.MeasureTail(_context.Disk, DirectoryOf(log.TopicId, log.Partition)))]
        );

    /// <summary>Returns the topics whose logs were opened, read, changed or removed since the previous call, with their rates.</summary>
    /// <param name="elapsed">The time since the previous call.</param>
    public Dictionary<TopicId, Throughput> TakeActivity(TimeSpan elapsed)
    {
        Dictionary<TopicId, Throughput> topics = [];
        for (int left = _context.Active.Count; left > 0 && _context.Active.TryDequeue(out LogActivity? log); left--)
        {
            topics[log.TopicId] = Throughput.Sum([topics.GetValueOrDefault(log.TopicId), log.Take(elapsed.TotalSeconds)]);
        }
        return topics;
    }

    /// <summary>Reads the stored high watermarks; none if they are missing or corrupt.</summary>
    public Task<IReadOnlyList<TopicMarks>> ReadWatermarksAsync() =>
        _context.Io.Reads.RunAsync(() => HighWatermarkFile.Read(_context.Disk, _dataDirectory));

    /// <summary>Replaces the stored high watermarks; durable on completion. For one caller at a time.</summary>
    public Task WriteWatermarksAsync(IReadOnlyList<TopicMarks> topics) =>
        _context.Io.Appends.RunAsync(() => HighWatermarkFile.Write(_context.Disk, _dataDirectory, topics));

    /// <summary>Reads how far the logs have been scrubbed; null if that is not known.</summary>
    public Task<ScrubPosition?> ReadScrubPositionAsync() =>
        _context.Io.Maintenance.RunAsync(() => ScrubPosition.Read(_context.Disk, _dataDirectory));

    /// <summary>Stores how far the logs have been scrubbed; durable on completion.</summary>
    public Task WriteScrubPositionAsync(ScrubPosition position) => RunMaintenanceAsync(() => position.Write(_context.Disk, _dataDirectory));

    /// <summary>Runs low-priority disk work on the maintenance thread, which also runs compaction.</summary>
    public Task RunMaintenanceAsync(Action action) => _context.Io.Maintenance.RunAsync(action);

    /// <summary>Permanently deletes a partition's log.</summary>
    public async Task RemoveAsync(TopicId topicId, int partition)
    {
        await Get(topicId, partition, LogConfig.Default).Files.RemoveAsync();
        if (_logs.TryRemove((topicId, partition), out _))
        {
            Traffic.Leave(topicId);
        }
    }

    /// <summary>Closes every log. Idempotent, because the DI container calls it once per service registration.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, true))
        {
            return;
        }
        _context.Keys.IsStopping = true;
        Gate.Retire();
        await _idleTimer.DisposeAsync();
        await _context.Recovery.StopAsync();
        // A close must not pass a large write, which would open its log again.
        await _context.Io.Appends.RunAsync(DiskClaim.Last, () => { });
        await Task.WhenAll(_logs.Values.Where(log => log.Files.IsInUse).Select(log => log.Files.CloseAsync()));
        await _context.Io.Flushes.RunAsync(_wal.Dispose);
        _context.Io.Dispose();
        _context.Metrics.Dispose();
    }

    private PartitionLog Make(TopicId topicId, int partition, LogConfig config)
    {
        bool isInternal = IsInternal?.Invoke(topicId) == true;
        var settings = new LogSettings(DirectoryOf(topicId, partition), config)
        {
            Key = (topicId, partition),
            RequiresEpoch = isInternal,
            FindName = () => FindTopicName?.Invoke(topicId) is { } topic ? $"{topic}-{partition}" : null,
        };
        return new PartitionLog(
            _context,
            settings,
            topicId == _ungated ? null : Gate,
            Tier is { } tier && !isInternal ? new(() => new RemoteLog(tier, new(topicId, partition))) : null,
            FindHolds is { } find && !isInternal ? () => find(topicId, partition) : null
        );
    }

    // Another replica may be able to serve them.
    private void WakeReaders()
    {
        foreach (PartitionLog log in _logs.Values)
        {
            log.Positions.Wake();
        }
    }

    private string DirectoryOf(TopicId topicId, int partition) =>
        LogLayout.PathOf(_dataDirectory, LogLayout.DirectoryOf(topicId, partition));

    // Closes the least recently used tenth of the open logs. Runs on the thread that needs a file, so opening cannot outpace closing.
    private void LimitOpenFiles()
    {
        if (!_context.Disk.IsNearFileLimit)
        {
            return;
        }
        lock (_limiting)
        {
            _context.OpenSegments.MakeRoom();
            PartitionLog[] open = _context.Disk.IsNearFileLimit ? [.. _logs.Values.Where(log => log.Files.IsOpen)] : [];
            foreach (PartitionLog log in open.OrderByDescending(log => log.Files.IdleTime).Take((open.Length + 9) / 10))
            {
                log.Files.CloseUnlessBusy();
            }
        }
    }

    private async Task CloseIdleAsync()
    {
        PartitionLog[] open = [.. _logs.Values.Where(log => log.Files.IsOpen)];
        try
        {
            if (!_context.OpenSegments.IsEmpty)
            {
                _ = _context.Io.Maintenance.RunAsync(_context.OpenSegments.CloseUnused);
            }
            bool[] closed = await Task.WhenAll(
                open.Where(log => log.Files.IdleTime >= _idle).Select(log => log.Files.CloseIfIdleAsync(_idle))
            );
            if (open.Length > 0 && closed.Count(isClosed => isClosed) == open.Length)
            {
                _fellIdle?.Invoke();
            }
        }
        catch (ObjectDisposedException)
        {
            // The silo is stopping, which closes every log.
        }
    }
}

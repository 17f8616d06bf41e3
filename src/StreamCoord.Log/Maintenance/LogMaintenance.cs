using StreamCoord.Log.Keys;
using StreamCoord.Log.Storage;
using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;

namespace StreamCoord.Log.Maintenance;

/// <summary>
/// Removes a log's old records: by retention, by compaction, or because its start offset is raised. It also has the limits that others put
/// on that. Thread-safe; does not block.
/// </summary>
/// <remarks>
/// Each round creates a new <see cref="LogRetention"/> or <see cref="LogCompaction"/>, so state that outlasts a round belongs here.
/// Raising the start offset only hides records: the next round of retention deletes their segments. Objects in the tier are deleted by
/// <see cref="TierRetention"/>, on the leader.
/// </remarks>
public sealed class LogMaintenance
{
    private readonly LogContext _context;
    private readonly LogSettings _settings;
    private readonly LogPositions _positions;
    private readonly LogTier _tier;
    private readonly LogFiles _files;
    private readonly Lazy<PartitionKeys> _keys;

    // The value of CompactionLimit; unlimited by default. Accessed atomically from any thread.
    private long _compactionLimit = long.MaxValue;

    // The value of ExpiresBelow. Volatile.
    private long _expiresBelow;

    // Completes when the last turn at compaction that was asked for has ended. Replaced atomically.
    private Task _compacting = Task.CompletedTask;

    // The last compaction check, or null. Written by the maintenance thread; any thread may read it.
    private volatile CompactionLook? _lastLook;

    // The value of Changes. Accessed atomically from any thread.
    private int _changes;

    internal LogMaintenance(
        LogContext context,
        LogSettings settings,
        LogPositions positions,
        LogTier tier,
        LogFiles files,
        Lazy<PartitionKeys> keys
    ) => (_context, _settings, _positions, _tier, _files, _keys) = (context, settings, positions, tier, files, keys);

    /// <summary>
    /// Compaction skips records at or above this offset, because a replica of the state stored in this log may need to replay every record
    /// from here.
    /// </summary>
    public Offset CompactionLimit
    {
        get => new(Interlocked.Read(ref _compactionLimit));
        set => Interlocked.Exchange(ref _compactionLimit, value.Value);
    }

    /// <summary>A mirrored log has no retention of its own, except below this offset. Only the leader's mirror sets it.</summary>
    public Offset ExpiresBelow
    {
        get => new(Volatile.Read(ref _expiresBelow));
        set => Volatile.Write(ref _expiresBelow, value.Value);
    }

    /// <summary>Bounds what <c>min.compaction.lag.ms</c> keeps.</summary>
    public HistoryLimit History => field ?? Interlocked.CompareExchange(ref field, new HistoryLimit(), null) ?? field;

    /// <summary>The bytes that retention or compaction last kept because of <see cref="RecordHolds"/>.</summary>
    public long HeldSizeBytes => Held.Total;

    /// <summary>Set while a reader has reached its limit, and wants producers refused rather than its records deleted.</summary>
    public HoldRefusal? Refusal => Held.Refusal;

    /// <summary>
    /// Whether compaction may be due: since the last check, the log grew or rolled, its configuration changed, or records reached a lag
    /// limit. Does not open the log.
    /// </summary>
    public bool MayNeedCompaction =>
        _settings.Config.Compacts
        && !_tier.IsTiered
        && _lastLook?.Holds(_positions.End, Changes, _settings.Config, _context.Now.SteadyMs) != true;

    /// <inheritdoc cref="LogManager.FindHolds"/>
    internal Func<Task<RecordHolds>>? FindHolds { get; init; }

    /// <summary>Counts the events that can make compaction due although no record was appended.</summary>
    internal int Changes => Volatile.Read(ref _changes);

    internal HeldBytes Held { get; } = new();

    /// <summary>The first offset that a running backup has yet to copy, or null.</summary>
    internal Offset? BackupNeedsFrom => _context.Pause.FindNeeded(_settings.Key);

    /// <summary>True once this process has found anchors in the segments, or begun to add them. Maintenance thread only.</summary>
    internal bool IsAnchored { get; set; }

    internal CompactionLook LastLook
    {
        set => _lastLook = value;
    }

    /// <summary>Returns the readers that still need records of this log.</summary>
    public Task<RecordHolds> FindHoldsAsync() => FindHolds?.Invoke() ?? Task.FromResult(RecordHolds.None);

    /// <summary>Runs retention and compaction if they are due.</summary>
    public async Task MaintainAsync()
    {
        await RetainAsync();
        await CompactAsync();
    }

    /// <summary>Runs retention if it is due. Does not wait for a compaction.</summary>
    public async Task RetainAsync()
    {
        RecordHolds holds = await FindHoldsAsync();
        await UnlessRemovedAsync(() =>
            _context.Io.Maintenance.RunAsync(() => new LogRetention(_context, _settings, _positions, _tier, _files, this, holds).Run())
        );
        // Retention may have rolled the log, and what compaction waits for may have ended without a change of the log.
        Interlocked.Increment(ref _changes);
    }

    /// <summary>Runs one pass of compaction if that is due, unless its segments have more than so many bytes.</summary>
    public async Task<CompactionOutcome> CompactAsync(long passBytesMax = long.MaxValue)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref _compacting, turn.Task);
        try
        {
            CompactionOutcome outcome = CompactionOutcome.CaughtUp;
            if (_settings.Config.Compacts)
            {
                var compaction = new LogCompaction(
                    _context,
                    _settings,
                    _positions,
                    _tier,
                    _files,
                    this,
                    await FindHoldsAsync(),
                    passBytesMax
                );
                await UnlessRemovedAsync(async () => outcome = await compaction.RunAsync());
            }
            return outcome;
        }
        finally
        {
            turn.SetResult();
        }
    }

    /// <summary>Rolls the active segment so that it can be compacted. No effect if it is empty.</summary>
    public Task RollAsync() => _context.Io.Appends.RunAsync(_files.Demand.Prompt, () => _files.UnderLock(log =>
            {
                if (log.Segments.Length > 0)
                {
                    _files.GuardDisk(log.FlushedOffset, log.Roll);
                    Interlocked.Increment(ref _changes);
                }
            }));

    /// <summary>Durably raises the start offset, to the high watermark for <see cref="Offset.None"/>.</summary>
    public Task<DeleteRecordsReply> DeleteRecordsAsync(Offset before) =>
        _context.Io.Appends.RunAsync(_files.Demand.Prompt, () => DeleteRecords(before));

    /// <summary>Raises the start offset to the leader's, capped at the high watermark. Never lowers it.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public Task RaiseStartOffsetAsync(Offset start) => _context.Io.Appends.RunAsync(_files.Demand.Prompt, () =>
        {
            using (_files.Writer.Enter())
            {
                OpenLog log = _files.EnsureOpen();
                Offset target = Offset.Min(start, _positions.HighWatermark);
                if (target > log.ReadableStart)
                {
                    RaiseStart(target);
                }
            }
        });

    private DeleteRecordsReply DeleteRecords(Offset before)
    {
        using (_files.Writer.Enter())
        {
            OpenLog log = _files.EnsureOpen();
            Offset target = before == Offset.None ? _positions.HighWatermark : before;
            if (target < Offset.Zero || target > _positions.HighWatermark)
            {
                return new DeleteRecordsReply(
                    ErrorCode.OffsetOutOfRange,
                    $"Offset {before} is not in the log, which holds offsets {log.ReadableStart} up to {_positions.HighWatermark}.",
                    log.ReadableStart
                );
            }
            try
            {
                if (target > log.ReadableStart)
                {
                    RaiseStart(target);
                }
                return new DeleteRecordsReply(ErrorCode.None, null, log.ReadableStart);
            }
            catch (IOException exception)
            {
                return new DeleteRecordsReply(ErrorCode.KafkaStorageError, DiskErrors.Describe(exception), log.ReadableStart);
            }
        }
    }

    /// <summary>Raises the start offset; durable when this returns.</summary>
    private void RaiseStart(Offset start) => _files.UnderLock(log => log.SetStartOffset(start));

    private async Task UnlessRemovedAsync(Func<Task> maintain)
    {
        try
        {
            await maintain();
            if (_keys.IsValueCreated)
            {
                _keys.Value.Indexer.Maintain();
            }
        }
        catch (ObjectDisposedException) when (_files.IsRemoved)
        {
            // The topic was deleted meanwhile. The caller's other logs still need their turn.
        }
    }
}

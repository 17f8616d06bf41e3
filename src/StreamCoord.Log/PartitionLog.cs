using Microsoft.Extensions.Logging;
using StreamCoord.Log.Appending;
using StreamCoord.Log.Epochs;
using StreamCoord.Log.Following;
using StreamCoord.Log.Keys;
using StreamCoord.Log.Maintenance;
using StreamCoord.Log.Producers;
using StreamCoord.Log.Reading;
using StreamCoord.Log.Scheduling;
using StreamCoord.Log.Segments;
using StreamCoord.Log.Space;
using StreamCoord.Log.Storage;
using StreamCoord.Log.Tiering;
using StreamCoord.Log.WriteAhead;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Threads;

namespace StreamCoord.Log;

/// <summary>
/// The append-only log of one partition, with group commit. An acks=all append is acknowledged once it is flushed, if the topic requires
/// that, and committed (<see cref="CommitLimit"/>). Consumers read below the high watermark. Followers apply the leader's pushes with
/// <see cref="FollowAsync"/>.
/// </summary>
/// <remarks>
/// Owns the partition's directory. Thread-safe; callers never block on disk I/O. Appends are written in the order of the
/// <see cref="AppendAsync"/> calls. An idle log holds no file, buffer or index. Invariant: <see cref="StartOffset"/> &lt;=
/// <see cref="HighWatermark"/> &lt;= <see cref="EndOffset"/>. A failed write truncates the log to its previous end, and a failed flush to
/// the last flushed offset. In both cases appends then require a new leader epoch (<see cref="NeedsEpoch"/>). Internal and private methods
/// that change the log require <see cref="Writer"/> unless they take it.
/// </remarks>
public sealed partial class PartitionLog
{
    // Rescanning this much on the next open takes under a millisecond, so a snapshot is not worthwhile.
    private const long UnsnapshotBytesMax = 1024 * 1024;

    private readonly LogContext _context;
    private readonly LogFlusher _flusher;
    private readonly LogFollower _follower;
    private readonly AppendQueue _queue;
    private readonly LogQueries _queries;

    // The current topic configuration. Volatile; any thread may replace it.
    private LogConfig _config;

    // Null while the files are closed. Written under Writer; any thread may read it.
    private OpenLog? _open;

    // The time of the last access, used to close idle logs. Volatile; written by any thread.
    private long _lastUsedTimestamp;

    // The size when the files were last closed, or -1. Volatile; written under Writer.
    private long _closedSizeBytes = -1;
    private long _expiresBelow;

    // The producer ids at that time. Written under Writer.
    private volatile int _closedProducerCount;

    // A pending truncation that the next open must apply. Guarded by Writer.
    private Offset? _cutTo;

    // True if a failed change may have left names in the directory that are not durable. Guarded by Writer.
    private bool _areNamesInDoubt;

    // What the first recovery has found, until it is checked. Guarded by Writer.
    private LoneEpoch? _loneEpoch;

    // The value of Truncations. Raised under Writer, before the files change; any thread may read it.
    private volatile int _truncations;

    // The number of holds from HoldOpen. Raised under Writer and lowered on any thread, both atomically.
    private int _scans;

    // True once this process has opened the log. Written under Writer; any thread may read it.
    private volatile bool _recovered;

    // True after Remove; the log never opens again. Guarded by Writer.
    private bool _removed;

    // The value of CompactionLimit; unlimited by default. Accessed atomically from any thread.
    private long _compactionLimit = long.MaxValue;

    // The value of TieredEnd. Volatile.
    private long _tieredEnd;

    // The value of Keys; null until it is needed. Set once, atomically.
    private PartitionKeys? _keys;

    // Completes when the last turn at compaction that was asked for has ended. Replaced atomically.
    private Task _compacting = Task.CompletedTask;

    // The value of RecoveryBytes. Volatile; written under Writer.
    private long _recoveryBytes;

    // The last compaction check, or null. Written by the maintenance thread; any thread may read it.
    private volatile CompactionLook? _lastLook;

    internal PartitionLog(LogContext context, string directory, LogConfig config, AppendGate? gate = null)
    {
        (_context, Directory, _config) = (context, directory, config);
        Health = new LogHealth(context.Time);
        Demand = new LogDemand(context.Io.Scheduler, this);
        _flusher = new LogFlusher(context, this);
        Signal.Wanted = _flusher.Want;
        _follower = new LogFollower(context, this, _flusher);
        _queries = new LogQueries(context, this);
        var writer = new GroupWriter(context, this, _flusher);
        _queue = new AppendQueue(
            context.Io.Appends,
            context.Time,
            context.Options.GroupBytesMax,
            context.Options.QueuedBytesMax,
            writer.Write,
            gate
        )
        {
            Shared = writer,
        };
    }

    /// <summary>The first offset that may be read. Known after <see cref="RecoverAsync"/>.</summary>
    public Offset StartOffset => Positions.ReadableStart;

    /// <summary>The first offset that is read from this disk. Earlier ones, down to <see cref="StartOffset"/>, are in the tier.</summary>
    public Offset LocalStartOffset => Positions.Start;

    /// <summary>The tier has the records below this offset, so this disk need not keep them. Zero until the leader knows it.</summary>
    public Offset TieredEnd
    {
        get => new(Volatile.Read(ref _tieredEnd));
        set
        {
            if (value != TieredEnd)
            {
                Volatile.Write(ref _tieredEnd, value.Value);
                Changed?.Invoke();
            }
        }
    }

    /// <summary>The high watermark: consumers read only below it. Known after <see cref="RecoverAsync"/>.</summary>
    public Offset HighWatermark => Positions.HighWatermark;

    /// <summary>The maximum decompressed size of an appended batch in bytes.</summary>
    public int DecompressedBytesMax => _context.Options.EffectiveDecompressedBytesMax;

    /// <summary>
    /// The last stable offset: no transaction below it is open. At most the high watermark. Known after <see cref="RecoverAsync"/>.
    /// </summary>
    public Offset LastStableOffset => Positions.LastStable;

    /// <summary>The producers verified to start a transaction in this partition.</summary>
    public TransactionAdmission Transactions { get; } = new();

    /// <summary>The offset that the next record gets. Known after <see cref="RecoverAsync"/>.</summary>
    public Offset EndOffset => Positions.End;

    /// <summary>Offsets below this are durable. Known after <see cref="RecoverAsync"/>.</summary>
    public Offset FlushedOffset => Positions.Flushed;

    /// <summary>
    /// The bound on the high watermark: records at or above it are not readable or acknowledged to acks=all producers. The default is the
    /// maximum offset, which commits records once they are written (and flushed, if the topic requires it). Any thread may set it without
    /// blocking. Lowering it never uncommits records. A limit set before recovery also applies to the recovered records.
    /// </summary>
    public Offset CommitLimit
    {
        get => Positions.CommitLimit;
        set
        {
            Positions.LimitTo(value);
            SettleCommitted();
        }
    }

    /// <summary>
    /// Called when <see cref="EndOffset"/> or <see cref="FlushedOffset"/> changes. Runs under the log's lock and must not block.
    /// </summary>
    public Action? Moved { get; set; }

    /// <summary>How long the leader's last group of appends took to write, without its flush. Set before <see cref="Moved"/>.</summary>
    public TimeSpan LastWriteTime { get; internal set; }

    /// <summary>
    /// Called when an offset, <see cref="DamagedFrom"/> or <see cref="IsDiskFailing"/> may have changed. Must not block.
    /// </summary>
    public Action? Changed { get; set; }

    /// <summary>
    /// Called when the log stops accepting appends in its <see cref="Epoch"/>. May run under its locks, and must not block.
    /// </summary>
    public Action? EpochEnded
    {
        get => Term.Ended;
        set => Term.Ended = value;
    }

    /// <summary>The highest epoch ever stored or started in this log. Known after <see cref="RecoverAsync"/>.</summary>
    public LeaderEpoch LastEpoch => Term.LastEpoch;

    /// <summary>True if appends are rejected until <see cref="BeginEpochAsync"/>, such as initially and after a disk failure.</summary>
    public bool NeedsEpoch => Epoch == LeaderEpoch.Unknown;

    /// <summary>The epoch in which appends are accepted, or <see cref="LeaderEpoch.Unknown"/>.</summary>
    public LeaderEpoch Epoch => Term.Epoch;

    /// <summary>True if no other replica can refill this log. Recovery then never gives lost offsets to new records.</summary>
    public bool IsOnlyReplica { get; set; }

    /// <summary>True while <see cref="Config"/> only stands in for the topic's configuration.</summary>
    public bool AwaitsConfig { get; set; }

    /// <summary>True while the log holds open files.</summary>
    public bool IsOpen => Current is not null;

    /// <summary>Includes those that the next open would load. Read without the lock, so it may be slightly out of date.</summary>
    internal int ProducerCount =>
        Current?.Producers.Producers.Count
        ?? (
            _context.Time.GetElapsedTime(Volatile.Read(ref _lastUsedTimestamp)).TotalMilliseconds < _context.Options.ProducerIdExpirationMs
                ? _closedProducerCount
                : 0
        );

    /// <summary>The bytes that clients have appended and read in this process.</summary>
    public (long In, long Out) TrafficBytes => Activity?.TotalBytes ?? default;

    /// <summary>The size, without touching the disk. Null until this process has opened the log.</summary>
    public long? KnownSizeBytes => Current?.SizeBytes ?? (Volatile.Read(ref _closedSizeBytes) is >= 0 and var sizeBytes ? sizeBytes : null);

    /// <summary>
    /// The first corrupt or missing offset found by recovery or a read, or null. Cleared when truncation or a higher start offset removes
    /// it.
    /// </summary>
    public Offset? DamagedFrom => Health.DamagedFrom is { } from && from >= LocalStartOffset ? from : null;

    /// <summary>True from <see cref="NoteLost"/> until the process ends.</summary>
    public bool HasLostRecords => Health.HasLostRecords;

    /// <inheritdoc cref="LogHealth.OpenFailure"/>
    public string? OpenFailure => Health.OpenFailure;

    /// <summary>True if the last write failed because the disk is full or faulty.</summary>
    public bool IsDiskFailing => SinceDiskFailure is not null;

    /// <inheritdoc cref="DiskStalls.IsStalled"/>
    public bool IsDiskStalled => Stalls.IsStalled;

    /// <summary>The watch on the log's disk.</summary>
    public DiskStalls Stalls => _context.Stalls;

    /// <summary>Shares the log's disk between the classes of work.</summary>
    public DiskScheduler Scheduler => _context.Io.Scheduler;

    /// <summary>How full the log's disk is.</summary>
    public DiskSpace Space => _context.Space;

    /// <summary>The time since the last disk failure; null unless the last write failed.</summary>
    public TimeSpan? SinceDiskFailure => Health.SinceDiskFailure;

    /// <summary>
    /// Compaction skips records at or above this offset, because a replica of the state stored in this log may need to replay every record
    /// from here.
    /// </summary>
    public Offset CompactionLimit
    {
        get => new(Interlocked.Read(ref _compactionLimit));
        set => Interlocked.Exchange(ref _compactionLimit, value.Value);
    }

    /// <summary>
    /// Tells whether another replica is away. Compaction then keeps tombstones and markers, because that replica would never learn of them,
    /// and would keep the records that they end. Must not block.
    /// </summary>
    public Func<bool>? IsReplicaAway { get; set; }

    /// <summary>Tells whether compaction must keep tombstones and markers, because consumers could not read them. Must not block.</summary>
    public Func<bool>? KeepsTombstones { get; set; }

    /// <summary>Returns how long tombstones and markers stay at least, because a replica may lack them before it counts as away.</summary>
    public Func<long>? FindUnnoticedLagMs { get; set; }

    /// <summary>Bounds what <c>min.compaction.lag.ms</c> keeps.</summary>
    public HistoryLimit History => field ?? Interlocked.CompareExchange(ref field, new HistoryLimit(), null) ?? field;

    /// <summary>The bytes that retention or compaction last kept because of <see cref="RecordHolds"/>.</summary>
    public long HeldSizeBytes => Held.Total;

    /// <summary>Set while a reader has reached its limit, and wants producers refused rather than its records deleted.</summary>
    public HoldRefusal? Refusal => Held.Refusal;

    /// <summary>A mirrored log has no retention of its own, except below this offset. Only the leader's mirror sets it.</summary>
    public Offset ExpiresBelow
    {
        get => new(Volatile.Read(ref _expiresBelow));
        set => Volatile.Write(ref _expiresBelow, value.Value);
    }

    /// <summary>The topic configuration in effect for this log.</summary>
    public LogConfig Config
    {
        get => Volatile.Read(ref _config);
        set
        {
            if (Interlocked.Exchange(ref _config, value).IndexesKeys != value.IndexesKeys)
            {
                Keys.Indexer.RequestUpkeep();
            }
        }
    }

    /// <summary>Reads by key. Only for a topic with <see cref="LogConfig.IndexesKeys"/>.</summary>
    public PartitionKeys Keys => _keys ?? Interlocked.CompareExchange(ref _keys, new PartitionKeys(_context, this), null) ?? _keys;

    /// <summary>The number of offsets that the key index lacks; 0 if it is ready, or the topic has none.</summary>
    public long KeyLagOffsets => Config.IndexesKeys ? Keys.Indexer.LagOffsets : 0;

    /// <summary>
    /// Recovers the log files and returns their latest leader epoch (<see cref="LeaderEpoch.Unknown"/> for an empty log). Idempotent.
    /// </summary>
    public Task<LeaderEpoch> RecoverAsync() => _context.Io.Reads.RunAsync(Demand.Recovery, () =>
        {
            using (Writer.Enter())
            {
                EnsureOpen();
                return Term.LastEpoch;
            }
        });

    /// <summary>
    /// Like <see cref="RecoverAsync"/>, and treats a last batch with an impossible leader epoch as damaged. Call it before any change.
    /// </summary>
    /// <param name="newestAt">Returns the newest epoch in which the log can end at an offset, if that is known. Must not block.</param>
    public Task RecoverCheckedAsync(Func<Offset, LeaderEpoch> newestAt) => _context.Io.Reads.RunAsync(Demand.Recovery, () => UnderLock(
                log =>
                {
                    if (_loneEpoch is { } lone && lone.Epoch == LastEpoch && lone.Correct(newestAt(log.EndOffset)) is { } epoch)
                    {
                        log.CorrectEpoch(lone.Offset, epoch);
                        Term.Correct(epoch);
                        if (log.StartOffset < log.EndOffset)
                        {
                            LogWrongEpoch(_context.Logger, Label, lone.Offset, log.EndOffset, lone.Epoch);
                            _context.Metrics.Damaged();
                            Health.NoteDamage(lone.Offset, log.StartOffset);
                        }
                    }
                    _loneEpoch = null;
                }
            ));

    /// <summary>Notes that the log continues without some of its records, and that no damaged range stands for them.</summary>
    public void NoteLost() => Health.NoteLost();

    /// <summary>
    /// Continues at a later offset, which the log is known to have reached. The offsets in between count as damage. Durable on completion.
    /// Call it before <see cref="BeginEpochAsync"/>.
    /// </summary>
    public Task SkipLostAsync(Offset end) => _context.Io.Appends.RunAsync(Demand.Prompt, () =>
        {
            using (Writer.Enter())
            {
                Offset from = EnsureOpen().EndOffset;
                if (from >= end)
                {
                    // An earlier attempt failed after its last step, and recovery has found the hole.
                    return;
                }
                ReportLost(from, end);
                Health.NoteDamage(from);
                UnderLock(log => log.RollAfterHole(end));
                ReleaseFiles();
                EnsureOpen();
            }
        });

    /// <summary>
    /// Begins to serve as leader in an epoch, which must be newer than any in the log. The caller holds the partition's leadership in
    /// that epoch.
    /// </summary>
    public Task BeginEpochAsync(LeaderEpoch epoch) => _context.Io.Appends.RunAsync(Demand.Prompt, () =>
        {
            using (Writer.Enter())
            {
                Term.Begin(epoch);
            }
        });

    /// <summary>
    /// Ends the leader's term without blocking. Uncommitted appends fail with <paramref name="error"/> because their outcome is unknown.
    /// Later appends fail with <see cref="ErrorCode.NotLeaderOrFollower"/> until <see cref="BeginEpochAsync"/>.
    /// </summary>
    public void EndEpoch(ErrorCode error, string message)
    {
        Term.End(error, message);
        Positions.Wake();
    }

    /// <summary>Fails the written but uncommitted appends without blocking. Their records stay in the log and the term continues.</summary>
    public void RefuseUncommitted(ErrorCode error, string message) => Term.Uncommitted.RefuseFrom(Offset.Zero, error, message);

    /// <summary>
    /// The epoch of the record before an offset; <see cref="LeaderEpoch.Unknown"/> where the log begins. Known after
    /// <see cref="RecoverAsync"/>; memory only.
    /// </summary>
    public LeaderEpoch EpochBefore(Offset offset) => Positions.Epochs.Before(offset);

    /// <summary>
    /// The end offset of the latest epoch at or below <paramref name="epoch"/>, or <see cref="StartOffset"/> if there is none. Known after
    /// <see cref="RecoverAsync"/>; memory only.
    /// </summary>
    public Offset EndOfEpoch(LeaderEpoch epoch) => Positions.Epochs.EndOf(epoch);

    /// <summary>
    /// Applies a leader's push in one step; durable on completion if the change requires a flush. Ends any current term: a follower has no
    /// epoch of its own and accepts no appends.
    /// </summary>
    /// <exception cref="InvalidDataException">A batch is corrupt or does not continue the log. Nothing was changed.</exception>
    /// <exception cref="IOException">The disk failed and the log was truncated to a known good offset.</exception>
    public Task FollowAsync(FollowedChange change) => _follower.FollowAsync(change);

    /// <summary>Saves the records from an offset on as <see cref="DiscardedRecords"/>. Returns the file's path.</summary>
    /// <param name="from">The first offset that will be truncated.</param>
    /// <param name="epoch">The epoch of the leader that has other records there.</param>
    public Task<string> SaveTailAsync(Offset from, LeaderEpoch epoch) =>
        _context.Io.Reads.RunAsync(() =>
            KeepOpen(() => _context.Discarded!.Save(this, Offset.Max(from, LocalStartOffset), epoch, _queries.ReadForReplica))
        );

    /// <summary>
    /// Reads batches for a follower, including uncommitted and unflushed ones, starting with the batch that contains
    /// <paramref name="from"/>. Returns up to <paramref name="maxBytes"/>, but at least one batch unless at the log end. The caller
    /// disposes the data.
    /// </summary>
    public Task<ReplicaRead> ReadForReplicaAsync(Offset from, int maxBytes) =>
        _queries.TryReadTailForReplica(from, maxBytes) is { } newest
            ? Task.FromResult(newest)
            : _context.Io.Reads.RunAsync(Demand.Read(from), () => _queries.ReadForReplica(from, maxBytes));

    /// <summary>True if the records from an offset on are probably too many for live work. Does not block.</summary>
    public bool IsBulkFrom(Offset from) => Demand.IsBulkFrom(from);

    /// <summary>
    /// Appends a client's batches contiguously, either all or none. The log owns the memory until the task completes and writes the offsets
    /// and epoch into it. If <paramref name="onlyEpoch"/> is set and is not the current epoch, fails with
    /// <see cref="ErrorCode.FencedLeaderEpoch"/>. A coordinator's transactional batches need no sequence numbers.
    /// </summary>
    public Task<AppendReply> AppendAsync(
        RecordData data,
        RequiredAcks acks,
        LeaderEpoch? onlyEpoch = null,
        bool isFromCoordinator = false
    ) => EnqueueAsync(data.Bytes, acks, new AppendOrigin(onlyEpoch, isFromCoordinator));

    /// <summary>
    /// Appends a request's batches like <see cref="AppendAsync"/>, but one thread resumes all callers of a group commit in turn. It may be
    /// a disk thread, so the caller must not block when it resumes. If the batches are not queued, the task is complete on return.
    /// </summary>
    public Task<AppendReply> AppendInlineAsync(AppendRequest request) => AppendInlineAsync(request, filter: null);

    /// <summary>
    /// Like <see cref="AppendInlineAsync(AppendRequest)"/>, with a filter that runs before this returns. If it refuses a record, the
    /// request is unchanged and may be repeated.
    /// </summary>
    public Task<AppendReply> AppendInlineAsync(AppendRequest request, IRecordFilter? filter) =>
        EnqueueAsync(
            request.Data.Bytes,
            request.Acks,
            new AppendOrigin(request.Term, request.Term is not null, ResumesInline: true, filter)
            {
                FollowsUnconfirmed = request.FollowsUnconfirmed,
                BeginsAtZero = request.BeginsAtZero,
                Sender = request.Sender,
                Conditions = request.Conditions,
                ConditionOrigins = request.Origins,
            }
        );

    /// <summary>Appends a client's request like <see cref="AppendAsync"/>, but only in one leader epoch.</summary>
    public Task<AppendReply> AppendInEpochAsync(AppendRequest request, LeaderEpoch epoch) =>
        EnqueueAsync(
            request.Data.Bytes,
            request.Acks,
            new AppendOrigin(epoch, IsFromCoordinator: false)
            {
                ConflictsElsewhere = request.ConflictsElsewhere,
                FollowsUnconfirmed = request.FollowsUnconfirmed,
                BeginsAtZero = request.BeginsAtZero,
                Sender = request.Sender,
                Conditions = request.Conditions,
                ConditionOrigins = request.Origins,
            }
        );

    /// <summary>
    /// Appends another cluster's batches at their own offsets, like <see cref="AppendAsync"/> with acks=all. Fails with
    /// <see cref="ErrorCode.FencedLeaderEpoch"/> unless the log is mirrored, has this epoch and ends at <paramref name="end"/>.
    /// </summary>
    public Task<AppendReply> AppendMirroredAsync(Memory<byte> batches, Offset end, LeaderEpoch epoch) =>
        EnqueueAsync(MirrorAdmission.Admit(batches, end, epoch));

    /// <summary>
    /// Appends a commit or abort marker; durable on completion if the topic's flush policy requires it. Fails if the log has seen a newer
    /// producer epoch (<see cref="ErrorCode.InvalidProducerEpoch"/>) or coordinator epoch
    /// (<see cref="ErrorCode.TransactionCoordinatorFenced"/>).
    /// </summary>
    public async Task<AppendReply> AppendMarkerAsync(ProducerMarker end)
    {
        using RecordData batch = new TransactionMarker(end.IsCommit, end.CoordinatorEpoch).ToBatch(
            end.ProducerId,
            end.ProducerEpoch,
            _context.NowMs
        );
        return await EnqueueAsync(batch.Bytes, RequiredAcks.All, new AppendOrigin(OnlyEpoch: null, IsFromCoordinator: true));
    }

    /// <summary>
    /// Reads complete batches, starting with the one that contains <paramref name="from"/>. Returns at least one if any is below the high
    /// watermark. The caller disposes the data.
    /// </summary>
    /// <param name="from">The first offset to read.</param>
    /// <param name="maxBytes">The maximum bytes to return. The first batch may exceed it.</param>
    /// <param name="isolation">The isolation level.</param>
    /// <param name="batchBytesMax">
    /// The maximum size of the first batch. For a larger batch, only its size is returned (<see cref="FetchReply.NeededBytes"/>).
    /// </param>
    public Task<FetchReply> ReadAsync(
        Offset from,
        int maxBytes,
        IsolationLevel isolation = IsolationLevel.ReadUncommitted,
        int batchBytesMax = int.MaxValue
    ) => _queries.ReadAsync(from, maxBytes, isolation, batchBytesMax, ReadMode.Pooled);

    /// <summary>Reads like <see cref="ReadAsync"/>, in a way that may save a thread switch or a copy.</summary>
    public Task<FetchReply> FetchAsync(Offset from, int maxBytes, IsolationLevel isolation, int batchBytesMax, ReadMode mode) =>
        _queries.ReadAsync(from, maxBytes, isolation, batchBytesMax, mode);

    /// <summary>Starts the download that a read of an offset needs, and returns it. Null if the read would not wait for the tier.</summary>
    public Task? TryDownload(Offset from) =>
        HasTier && IsRemote(from) && Remote.DownloadAsync(from) is { IsCompleted: false } running ? running : null;

    /// <summary>Returns the producer state at a local offset, for a replica that starts there.</summary>
    public Task<byte[]> SnapshotProducersAsync(Offset offset) =>
        QueryAsync(log => ProducerSnapshot.At(offset, LocalRanges.ProducersAt(log, offset)));

    /// <summary>
    /// Like <see cref="ReadAsync"/>, but returns <see cref="FileRecords"/> and never waits. Returns null if the batches are small, not
    /// cached or not yet validated.
    /// </summary>
    public FetchReply? TryLocate(Offset from, int maxBytes, IsolationLevel isolation) => _queries.TryLocate(from, maxBytes, isolation);

    /// <summary>
    /// Completes when records at or after <paramref name="offset"/> may be readable, the log is removed, a write fails, or the wait is
    /// canceled.
    /// </summary>
    public Task WaitForRecordsAsync(Offset offset, CancellationToken cancellationToken) =>
        WaitForRecordsAsync(offset, IsolationLevel.ReadUncommitted, cancellationToken);

    /// <summary>Waits for records that are readable at the given isolation level.</summary>
    public Task WaitForRecordsAsync(Offset offset, IsolationLevel isolation, CancellationToken cancellationToken)
    {
        Task wait = Positions.WaitAsync(cancellationToken);
        if (ReadableEnd(isolation) > offset)
        {
            return Task.CompletedTask;
        }
        if (HighWatermark <= offset)
        {
            _flusher.Want();
        }
        return wait;
    }

    /// <summary>
    /// Flushes the records that were acknowledged without a flush, if the high watermark waits for that. With one replica, they are
    /// readable afterwards.
    /// </summary>
    public ValueTask FlushAcknowledgedAsync() => _flusher.FlushAcknowledgedAsync();

    /// <summary>Starts the flush that a reader on another replica waits for. Does not block.</summary>
    public void WantFlush() => _flusher.Want();

    /// <summary>Raised when the offsets that a reader sees change, and when the log stops serving.</summary>
    public PartitionSignal Signal => Positions.Signal;

    /// <summary>Makes waiting fetches check the partition again, after a change that the log does not know of. Does not block.</summary>
    public void RaiseSignal() => WokenFetches.Add(Signal.Raise());

    /// <summary>The exclusive end offset for readers at the given isolation level.</summary>
    public Offset ReadableEnd(IsolationLevel isolation) => isolation == IsolationLevel.ReadCommitted ? LastStableOffset : HighWatermark;

    /// <summary>Finds an offset by time; see <see cref="IPartitionGrain.FindOffset"/>.</summary>
    public Task<OffsetReply> FindOffsetAsync(long timestampMs, IsolationLevel isolation = IsolationLevel.ReadUncommitted) =>
        IsTiered || IsRemote(StartOffset)
            ? TierSearch.FindOffsetAsync(this, timestampMs, isolation)
            : FindLocalOffsetAsync(timestampMs, isolation);

    /// <summary>The timestamp of the first record at or after an offset, or -1. Does not count as a client's read.</summary>
    public Task<long> FindTimestampAsync(Offset from) =>
        IsRemote(from) ? TierSearch.FindTimestampAsync(this, from) : _context.Io.Reads.RunAsync(() => _queries.FindTimestamp(from));

    /// <summary>Durably raises the start offset, to the high watermark for <see cref="Offset.None"/>.</summary>
    public Task<DeleteRecordsReply> DeleteRecordsAsync(Offset before) =>
        _context.Io.Appends.RunAsync(Demand.Prompt, () => DeleteRecords(before));

    /// <summary>Raises the start offset to the leader's, capped at the high watermark. Never lowers it.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public Task RaiseStartOffsetAsync(Offset start) => _context.Io.Appends.RunAsync(Demand.Prompt, () =>
        {
            using (Writer.Enter())
            {
                OpenLog log = EnsureOpen();
                Offset target = Offset.Min(start, HighWatermark);
                if (target > log.ReadableStart)
                {
                    RaiseStart(target);
                }
            }
        });

    /// <summary>
    /// Truncates the log to an offset, rounded down to a batch boundary; durable on completion. In-flight appends are rejected and the log
    /// needs a new epoch.
    /// </summary>
    public Task TruncateAsync(Offset end) => _context.Io.Appends.RunAsync(Demand.Prompt, () =>
        {
            using (Writer.Enter())
            {
                EnsureOpen();
                Truncate(end, ErrorCode.NotLeaderOrFollower, "The log was truncated. Retry.");
            }
        });

    /// <summary>Rolls the active segment so that it can be compacted. No effect if it is empty.</summary>
    public Task RollAsync() => _context.Io.Appends.RunAsync(Demand.Prompt, () => UnderLock(log =>
            {
                if (log.Segments.Length > 0)
                {
                    GuardDisk(log.FlushedOffset, log.Roll);
                }
            }));

    /// <summary>Returns the leader epoch history.</summary>
    public Task<IReadOnlyList<EpochStart>> ReadEpochsAsync() => _context.Io.Reads.RunAsync(() => EnsureOpen().Epochs.Entries);

    /// <summary>Returns the end offset of an epoch; see <see cref="LeaderEpochHistory.EndOf"/>.</summary>
    public async Task<EpochStart> FindEpochEndAsync(LeaderEpoch epoch)
    {
        EpochStart local = await _context.Io.Reads.RunAsync(() => EnsureOpen().Epochs.EndOf(epoch, EndOffset, Epoch));
        return HasTier && IsRemote(local.StartOffset + -1) ? await TierSearch.FindEpochEndAsync(this, epoch, local) : local;
    }

    /// <summary>Returns the known idempotent producers, ordered by id.</summary>
    public Task<IReadOnlyList<ProducerDescription>> ReadProducersAsync() =>
        _context.Io.Appends.RunAsync<IReadOnlyList<ProducerDescription>>(Demand.Prompt, () =>
        {
            using (Writer.Enter())
            {
                return [.. EnsureOpen().Producers.Producers.OrderBy(pair => pair.Key).Select(pair => pair.Value.Describe(pair.Key))];
            }
        });

    /// <summary>Size and number of segments.</summary>
    public Task<(long SizeBytes, int SegmentCount)> MeasureAsync() =>
        _context.Io.Reads.RunAsync(() =>
        {
            OpenLog log = EnsureOpen();
            return (log.SizeBytes, log.Segments.Length);
        });

    /// <summary>Reads and checks every byte; see <see cref="IPartitionGrain.Verify"/>.</summary>
    public Task<VerifyReply> VerifyAsync() => _context.Io.Maintenance.RunAsync(() => KeepOpen(Verify));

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
        // What compaction waits for may have ended without a change of the log.
        _lastLook = null;
        await UnlessRemovedAsync(() => _context.Io.Maintenance.RunAsync(() => new LogMaintenance(_context, this, holds).Run()));
    }

    /// <summary>
    /// Whether compaction may be due: since the last check, the log grew, its configuration changed, or records reached a lag limit. Does
    /// not open the log.
    /// </summary>
    public bool MayNeedCompaction => Config.Compacts && !IsTiered && _lastLook?.Holds(EndOffset, Config, _context.Now.SteadyMs) != true;

    /// <summary>Runs compaction if it is due.</summary>
    public Task CompactAsync() => CompactUpToAsync(long.MaxValue);

    /// <summary>Runs one pass of compaction if that is due, unless its segments have more than so many bytes.</summary>
    public async Task<CompactionOutcome> CompactUpToAsync(long passBytesMax)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref _compacting, turn.Task);
        try
        {
            CompactionOutcome outcome = CompactionOutcome.CaughtUp;
            if (Config.Compacts)
            {
                var compaction = new LogCompaction(_context, this, await FindHoldsAsync(), passBytesMax);
                await UnlessRemovedAsync(async () => outcome = await compaction.RunAsync());
            }
            return outcome;
        }
        finally
        {
            turn.SetResult();
        }
    }

    /// <summary>Closes the files of a log that was not used for a while; true when it is closed.</summary>
    public Task<bool> CloseIfIdleAsync(TimeSpan idle) => _context.Io.Maintenance.RunAsync(() => CloseIfIdle(idle));

    /// <summary>
    /// Makes everything durable and closes the files; appends that wait for a commit are refused. The log opens again when it is used
    /// again.
    /// </summary>
    public Task CloseAsync() => _context.Io.Appends.RunAsync(Demand.Prompt, () =>
        {
            using (Writer.Enter())
            {
                Close();
                RefuseUncommitted(
                    ErrorCode.NotLeaderOrFollower,
                    "The partition's log was closed on this node; the records may or may not be committed. Retry."
                );
            }
        });

    /// <summary>Permanently deletes the log. It cannot be used afterwards.</summary>
    public Task RemoveAsync() => _context.Io.Appends.RunAsync(DiskClaim.Bulk, Remove);

    /// <summary>True once this process has found anchors in the segments, or begun to add them. Maintenance thread only.</summary>
    internal bool IsAnchored { get; set; }

    internal CompactionLook LastLook
    {
        set => _lastLook = value;
    }

    internal bool IsRecovered => _recovered;

    internal bool IsInUse => IsOpen || !Term.Uncommitted.IsEmpty;

    internal TimeSpan IdleTime => _context.Time.GetElapsedTime(Volatile.Read(ref _lastUsedTimestamp));

    /// <summary>
    /// The segments as maintenance last saw them, or null. Cleared under <see cref="Writer"/> when the log opens or its end moves.
    /// </summary>
    internal SegmentFacts[]? UnchangedSegments { get; set; }

    internal string Directory { get; }

    internal (TopicId TopicId, int Partition) Key { get; init; }

    /// <summary>The first offset that a running backup has yet to copy, or null.</summary>
    internal Offset? BackupNeedsFrom => _context.Pause.FindNeeded(Key);

    /// <summary>What the next recovery must read; 0 until this process has opened the log. Any thread.</summary>
    internal long RecoveryBytes => Volatile.Read(ref _recoveryBytes);

    /// <summary>Returns the topic and partition as Kafka writes them, or null if the topic's name is unknown.</summary>
    internal Func<string?>? FindName { get; init; }

    /// <summary>True for an internal topic. Its writer acts on what it has read in one epoch, so each append must name that.</summary>
    internal bool RequiresEpoch { get; init; }

    /// <inheritdoc cref="LogManager.FindHolds"/>
    internal Func<Task<RecordHolds>>? FindHolds { get; init; }

    internal HeldBytes Held { get; } = new();

    /// <summary>Identifies the log in messages.</summary>
    internal string Label => FindName?.Invoke() is { } name ? $"{name} ({Directory})" : Directory;

    internal LogContext Context => _context;

    /// <summary>Opens the partition's part of the tier; null if the silo has no tier.</summary>
    internal Lazy<RemoteLog>? RemotePart { get; init; }

    /// <summary>Set by the leader's <see cref="TierWriter"/>. Any thread.</summary>
    internal ReadBack? ReadBack
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    internal bool HasTier => RemotePart is not null;

    internal bool IsTiered => HasTier && Config.IsTiered;

    internal bool MayBeTiered => HasTier && (AwaitsConfig || Config.IsTiered);

    internal RemoteLog Remote =>
        RemotePart?.Value ?? throw new TierException("The records are in the cluster's tier, but this silo was started without --tier.");

    internal bool IsRemote(Offset offset) => offset < LocalStartOffset && offset >= StartOffset;

    /// <summary>Runs a read as bulk work, and keeps the log open meanwhile.</summary>
    internal Task<T> QueryAsync<T>(Func<OpenLog, T> query) =>
        _context.Io.Reads.RunAsync(DiskClaim.Bulk, () => KeepOpen(() => query(EnsureOpen())));

    internal Task<OffsetReply> FindLocalOffsetAsync(long timestampMs, IsolationLevel isolation) =>
        _context.Io.Reads.RunAsync(() => _queries.FindOffset(timestampMs, isolation));

    internal LogTerm Term { get; } = new();

    internal LogHealth Health { get; }

    internal LogDemand Demand { get; }

    internal LogActivity? Activity { get; init; }

    /// <summary>How often the files were truncated. A file position identifies the same batch while this is unchanged.</summary>
    internal int Truncations => _truncations;

    /// <summary>The log's lock. Serializes opening, closing and every change. Held during disk I/O, so only I/O threads take it.</summary>
    internal OrderedLock Writer { get; } = new(LockRank.Log);

    /// <summary>The offsets published to readers and replicas.</summary>
    internal LogPositions Positions { get; } = new();

    /// <summary>The open log, or null. Does not reset the idle time. Any thread.</summary>
    internal OpenLog? Current => Volatile.Read(ref _open);

    /// <summary>True if a write of this size should take part in <see cref="WriteRounds"/>. Any thread.</summary>
    internal bool FitsRound(long sizeBytes) =>
        sizeBytes <= (CommitLimit == LogPositions.NoLimit ? WriteAheadDisk.AppendBytesMax : WriteRounds.ReplicatedWriteBytesMax)
        && Current is { SharesFlushes: true }
        && !Demand.IsSlow;

    /// <summary>Closes the files unless the log is in use. Never waits for the lock, so the caller may hold another log's.</summary>
    internal void CloseUnlessBusy() => Writer.RunIfFree(() => CloseIfIdle(TimeSpan.Zero));

    /// <summary>Runs a scan of many segments, which would skip them if the log were closed as idle meanwhile. Any I/O thread.</summary>
    internal T KeepOpen<T>(Func<T> scan)
    {
        using OpenHold hold = HoldOpen(closesAfterwards: false);
        return scan();
    }

    /// <summary>Keeps the log from being closed as idle until the result is disposed. Any I/O thread.</summary>
    internal OpenHold HoldOpen(bool closesAfterwards)
    {
        using (Writer.Enter())
        {
            Interlocked.Increment(ref _scans);
        }
        return new OpenHold(this, closesAfterwards);
    }

    /// <inheritdoc cref="LogFlusher.FlushToAsync"/>
    internal ValueTask FlushToAsync(Offset end) => FlushedOffset >= end ? default : _flusher.FlushToAsync(end);

    /// <summary>Resets the idle time and returns the open log, or null. Any thread.</summary>
    internal OpenLog? UseIfOpen()
    {
        Volatile.Write(ref _lastUsedTimestamp, _context.Time.GetTimestamp());
        return Current;
    }

    /// <summary>Returns the log, opening it if necessary. Any I/O thread, with or without the lock.</summary>
    internal OpenLog EnsureOpen()
    {
        if (UseIfOpen() is { } open)
        {
            return open;
        }
        using (Writer.Enter())
        {
            if (_open is null)
            {
                using DiskWork.Scope scope = DiskWork.As(Demand.Recovery.Class);
                try
                {
                    return OpenAt(_cutTo);
                }
                catch (IOException failure)
                {
                    Health.OpenFailure = failure.Message;
                    throw;
                }
            }
            return _open;
        }
    }

    /// <summary>Runs an action under the lock and publishes the resulting offsets. Any I/O thread.</summary>
    internal void UnderLock(Action<OpenLog> action)
    {
        // Appends wait for the lock, so its holder must not wait for the steps of bulk work.
        using DiskWork.Scope scope = DiskWork.As(Demand.Prompt.Class);
        using (Writer.Enter())
        {
            OpenLog log = EnsureOpen();
            try
            {
                action(log);
            }
            catch (FlushFailedException exception) when (log == _open)
            {
                // The kernel reports a failed flush only once, so a later one would acknowledge the lost appends.
                TruncateAfter(exception, log.FlushedOffset);
                throw;
            }
            catch (IOException) when (log == _open)
            {
                _areNamesInDoubt = true;
                // Otherwise the log stays open, because a disk that has become read-only could not open it again.
                if (log.IsHalfChanged)
                {
                    Close();
                    EnsureOpen();
                }
                throw;
            }
            Publish(log);
        }
    }

    /// <summary>Like <see cref="UnderLock"/>, but returns false instead if that log has been closed or truncated since.</summary>
    internal bool TryUnderLock(OpenLog log, Action action)
    {
        using (Writer.Enter())
        {
            if (log != _open)
            {
                return false;
            }
            UnderLock(_ => action());
            return true;
        }
    }

    /// <summary>Publishes the log's offsets and acknowledges the committed appends.</summary>
    internal void Publish(OpenLog log)
    {
        CountRecoveryBytes(log.RecoveryBytes);
        Demand.NoteUnflushed(log.UnflushedBytes);
        bool isMoved = Positions.Show(log, Config.WaitsForFlush);
        Activity?.Touch();
        SettleCommitted();
        Changed?.Invoke();
        if (isMoved)
        {
            UnchangedSegments = null;
            Moved?.Invoke();
        }
    }

    /// <summary>Opens or closes the key index as the configuration says, before a write.</summary>
    internal void OpenKeys(OpenLog log)
    {
        if (Config.IndexesKeys || log.Keys is not null)
        {
            Keys.Indexer.Open(log);
        }
    }

    /// <summary>Reports damage that a read has found. Any thread.</summary>
    internal void NoteDamage(DamagedRange damage)
    {
        _context.Metrics.Damaged();
        Health.NoteDamage(damage.From, LocalStartOffset);
        Changed?.Invoke();
    }

    /// <summary>Logs and counts records that have vanished without a trace in the log's files. Any thread.</summary>
    internal void ReportLost(Offset from, Offset to)
    {
        LogLost(_context.Logger, Label, from, to);
        _context.Metrics.Damaged();
    }

    /// <summary>Acknowledges the appends below the high watermark. Any thread.</summary>
    internal void SettleCommitted() => Term.Uncommitted.Settle(Positions.SignaledHighWatermark, Positions.ReadableStart);

    /// <summary>Runs a disk operation. If it fails, truncates the log to a known good offset and rethrows.</summary>
    internal void GuardDisk(Offset endBefore, Action action)
    {
        try
        {
            action();
            Health.WriteSucceeded();
        }
        catch (IOException exception)
        {
            TruncateAfter(exception, exception is FlushFailedException ? _open!.FlushedOffset : endBefore);
            throw;
        }
    }

    /// <summary>Raises the start offset; durable when this returns.</summary>
    internal void RaiseStart(Offset start) => UnderLock(log => log.SetStartOffset(start));

    /// <summary>
    /// Truncates the log to an offset, rounded down to a batch boundary; durable on return. Rejects the uncommitted appends that are
    /// removed.
    /// </summary>
    internal void Truncate(Offset end, ErrorCode error, string message)
    {
        Term.Suspend();
        end = _open!.SettleBeforeCut(end);
        Offset certainEnd = Offset.Min(end, _open.FlushedOffset);
        ReleaseFiles();
        Lower(end, error, message);
        // If the truncation fails too, the next open must retry it.
        _cutTo = end;
        try
        {
            OpenAt(end);
        }
        catch (FlushFailedException exception)
        {
            // The failed flush also covered earlier writes, so those may be lost as well.
            _cutTo = certainEnd;
            Lower(certainEnd, ErrorCode.KafkaStorageError, DiskErrors.Describe(exception));
            throw;
        }
        finally
        {
            if (_open is null)
            {
                // Nothing commits the remaining appends until the disk recovers.
                RefuseUncommitted(ErrorCode.KafkaStorageError, "The disk failed; the records may or may not be committed. Retry.");
            }
        }
    }

    /// <summary>Discards all records and restarts the log at an offset beyond its end. Durable on return.</summary>
    internal OpenLog ResetTo(Offset start, Offset readable, byte[]? producers)
    {
        OpenLog log = _open!;
        GuardDisk(log.FlushedOffset, log.SettleFlush);
        UnderLock(open => open.ResetTo(start, readable, producers));
        Segment[] segments = log.Segments;
        ReleaseFiles();
        foreach (Segment segment in segments.Where(segment => segment.BaseOffset < start))
        {
            SegmentFiles.DeleteRetired(_context, segment);
        }
        SegmentFiles.DeleteSnapshots(_context, Directory, above: Offset.None, except: start);
        return EnsureOpen();
    }

    private void CountRecoveryBytes(long sizeBytes)
    {
        long addedBytes = sizeBytes - _recoveryBytes;
        if (addedBytes != 0)
        {
            Volatile.Write(ref _recoveryBytes, sizeBytes);
            _context.Recovery.Add(addedBytes);
        }
    }

    private async Task UnlessRemovedAsync(Func<Task> maintain)
    {
        try
        {
            await maintain();
            _keys?.Indexer.Maintain();
        }
        catch (ObjectDisposedException) when (Volatile.Read(ref _removed))
        {
            // The topic was deleted meanwhile. The caller's other logs still need their turn.
        }
    }

    private VerifyReply Verify()
    {
        OpenLog log = EnsureOpen();
        VerifyReply reply = LogVerifier.Verify(log, _context.Metrics);
        // With other replicas, the scrub repairs it in place, which costs less than a refill.
        if (IsOnlyReplica && !log.IsReleased && reply.Damage.FirstOrDefault(range => range.To > log.StartOffset) is { } first)
        {
            Health.NoteDamage(first.From, log.StartOffset);
            Changed?.Invoke();
        }
        return reply;
    }

    private DeleteRecordsReply DeleteRecords(Offset before)
    {
        using (Writer.Enter())
        {
            OpenLog log = EnsureOpen();
            Offset target = before == Offset.None ? HighWatermark : before;
            if (target < Offset.Zero || target > HighWatermark)
            {
                return new DeleteRecordsReply(
                    ErrorCode.OffsetOutOfRange,
                    $"Offset {before} is not in the log, which holds offsets {log.ReadableStart} up to {HighWatermark}.",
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

    private bool CloseIfIdle(TimeSpan idle)
    {
        using (Writer.Enter())
        {
            if (!IsOpen)
            {
                return true;
            }
            if (_queue.IsBusy || Volatile.Read(ref _scans) > 0 || !Term.Uncommitted.IsEmpty || IdleTime < idle)
            {
                return false;
            }
            Close();
            return true;
        }
    }

    private Task<AppendReply> EnqueueAsync(Memory<byte> bytes, RequiredAcks acks, AppendOrigin origin) =>
        RequiresEpoch && origin.OnlyEpoch is null
            ? Task.FromResult(AppendReply.Refused(ErrorCode.InvalidTopicException, "Only its own service can write to an internal topic."))
            : EnqueueAsync(BatchAdmission.Admit(bytes, acks, Config, DecompressedBytesMax, _context.Now, origin));

    private Task<AppendReply> EnqueueAsync((PendingAppend?, AppendReply?) admitted)
    {
        (PendingAppend? append, AppendReply? refusal) = admitted;
        if (append is null)
        {
            return Task.FromResult(refusal!);
        }
        Demand.NoteWriter(append.Sender, append.SizeBytes);
        // Uncommitted appends also hold memory while they wait for other nodes, so they are limited too.
        return Term.Uncommitted.SizeBytes > _context.Options.QueuedBytesMax || !_queue.TryEnqueue(append)
            ? Task.FromResult(AppendReply.Refused(ErrorCode.RequestTimedOut, "The partition has too many pending writes. Retry later."))
            : append.Reply;
    }

    /// <summary>Makes everything durable and closes the files.</summary>
    private void Close()
    {
        _flusher.Disarm();
        if (_open is not { } log)
        {
            return;
        }
        IOException? failure = null;
        try
        {
            log.Checkpoint(UnsnapshotBytesMax);
        }
        catch (IOException exception)
        {
            // The next open recovers the data after the last checkpoint. Acknowledged appends were flushed earlier.
            LogCloseFailed(_context.Logger, exception, Directory);
            failure = exception;
        }
        Publish(log);
        if (failure is null && log.Keys is { } index)
        {
            Keys.Indexer.Close(index);
        }
        if (failure is FlushFailedException)
        {
            // Unflushed data may still be readable but never reach the disk. Truncate it so that it is not recovered as durable.
            _cutTo = log.FlushedOffset;
            Term.Suspend();
            Lower(log.FlushedOffset, ErrorCode.KafkaStorageError, DiskErrors.Describe(failure));
        }
        ReleaseFiles();
    }

    /// <summary>Permanently deletes the log. Takes the lock.</summary>
    private void Remove()
    {
        using (Writer.Enter())
        {
            _removed = true;
            Activity?.Touch();
            _flusher.Disarm();
            Term.End(ErrorCode.NotLeaderOrFollower, "The partition's log was removed from this node.");
            ReleaseFiles();
            CountRecoveryBytes(0);
            _context.Disk.DeleteDirectory(Directory);
            _context.Disk.TryDeleteEmptyDirectory(Path.GetDirectoryName(Directory)!);
        }
        Positions.Wake();
    }

    private OpenLog OpenAt(Offset? end)
    {
        ObjectDisposedException.ThrowIf(_removed, this);
        _context.LimitOpenFiles();
        if (_areNamesInDoubt && _context.Disk.List(Directory).Count > 0)
        {
            _context.Disk.FlushDirectory(Directory);
        }
        _areNamesInDoubt = true;
        if (end is { } cutTo)
        {
            _truncations++;
            LogTruncation.Truncate(_context, Directory, cutTo, IsOnlyReplica);
        }
        OpenLog log = LogRecovery.Open(
            _context,
            this,
            isFirst: end is null && !_recovered,
            flushed: end is null ? FlushedOffset : Offset.Zero
        );
        (_cutTo, _areNamesInDoubt, Health.OpenFailure) = (null, false, null);
        if (end is not null)
        {
            // Truncation removed the entire batch that contained the offset.
            Positions.LowerTo(log.EndOffset);
            Health.ForgetDamageFrom(log.EndOffset);
        }
        else if (log.EndOffset < EndOffset)
        {
            // Appending in the same epoch would give two different batches the same epoch and offset.
            LogShrunk(_context.Logger, Label, log.EndOffset, EndOffset);
            Term.Suspend();
            Positions.LowerTo(log.EndOffset);
        }
        if (log.DamagedFrom is { } damaged)
        {
            Health.NoteDamage(damaged);
        }
        Adopt(log);
        return log;
    }

    private void Adopt(OpenLog log)
    {
        Term.Observe(log.Epochs.Latest);
        Volatile.Write(ref _open, log);
        UnchangedSegments = null;
        _context.Metrics.Opened();
        if (!_recovered)
        {
            _recovered = true;
            _loneEpoch = log.LoneEpoch;
            Positions.Recovered(log);
            if (Config.IndexesKeys)
            {
                Keys.Indexer.RequestUpkeep();
            }
        }
        Publish(log);
    }

    private void TruncateAfter(IOException exception, Offset certainEnd)
    {
        bool isFirstFailure = !IsDiskFailing;
        Health.WriteFailed();
        _context.Metrics.DiskFailed();
        if (isFirstFailure)
        {
            LogDiskFailed(_context.Logger, Label, certainEnd, _open!.EndOffset, exception.Message);
        }
        try
        {
            Truncate(certainEnd, ErrorCode.KafkaStorageError, DiskErrors.Describe(exception));
        }
        finally
        {
            // Wake waiting readers: another replica may be able to serve them.
            Positions.Wake();
        }
    }

    private void Lower(Offset end, ErrorCode error, string message)
    {
        bool isMoved = Positions.LowerTo(end);
        Term.Uncommitted.RefuseFrom(end, error, message);
        Changed?.Invoke();
        if (isMoved)
        {
            UnchangedSegments = null;
            Moved?.Invoke();
        }
    }

    private void ReleaseFiles()
    {
        if (_open is { } log)
        {
            Volatile.Write(ref _closedSizeBytes, log.SizeBytes);
            _closedProducerCount = log.Producers.Producers.Count;
            log.Release();
            Volatile.Write(ref _open, null);
            _context.Metrics.Closed();
        }
    }

    [LoggerMessage(
        LogEvents.DiskFailed,
        LogLevel.Error,
        "{Directory}: the disk failed. The log was truncated to offset {CertainEnd}; unacknowledged records up to offset {EndOffset} "
            + "were discarded. {Reason}"
    )]
    private static partial void LogDiskFailed(ILogger logger, string directory, Offset certainEnd, Offset endOffset, string reason);

    [LoggerMessage(
        LogEvents.Damage,
        LogLevel.Error,
        "{Directory}: offsets {From} up to {To} cannot be read: their batch has leader epoch {Epoch}, in which no leader wrote there. "
            + "Other offsets remain readable. Check the disk."
    )]
    private static partial void LogWrongEpoch(ILogger logger, string directory, Offset from, Offset to, LeaderEpoch epoch);

    [LoggerMessage(
        LogEvents.Damage,
        LogLevel.Error,
        "{Directory}: offsets {From} up to {To} are missing from the log's files. Other offsets remain readable. "
            + "Check the disk, and that no other program changes the data directory. To get the records back, restore a backup."
    )]
    private static partial void LogLost(ILogger logger, string directory, Offset from, Offset to);

    [LoggerMessage(
        LogEvents.Shrunk,
        LogLevel.Error,
        "{Directory}: offsets {From} up to {To} have disappeared from the log's files while the silo was running. "
            + "Check the disk, and that no other program changes the data directory."
    )]
    private static partial void LogShrunk(ILogger logger, string directory, Offset from, Offset to);

    [LoggerMessage(
        LogEvents.CloseFailed,
        LogLevel.Error,
        "{Directory}: the log was not closed cleanly and will be recovered when it is reopened."
    )]
    private static partial void LogCloseFailed(ILogger logger, Exception exception, string directory);

    /// <summary>See <see cref="HoldOpen"/>.</summary>
    internal readonly struct OpenHold(PartitionLog log, bool closesAfterwards) : IDisposable
    {
        public void Dispose()
        {
            Interlocked.Decrement(ref log._scans);
            if (closesAfterwards)
            {
                log.CloseUnlessBusy();
            }
        }
    }
}

using StreamCoord.Log.Appending;
using StreamCoord.Log.Following;
using StreamCoord.Log.Keys;
using StreamCoord.Log.Maintenance;
using StreamCoord.Log.Reading;
using StreamCoord.Log.Scheduling;
using StreamCoord.Log.Space;
using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;

namespace StreamCoord.Log;

/// <summary>
/// The append-only log of one partition. This class connects the log's parts, and shows the offsets and epochs that every caller needs.
/// Each job is in one part. A part is given the other parts that it uses, and never the log.
/// </summary>
/// <remarks>
/// Thread-safe; callers never block on disk I/O. <see cref="LogFiles"/> lists the states of the files, and <see cref="LogReplication"/>
/// says when appends are accepted. An idle log holds no file, buffer or index. Offsets and epochs are in memory, and are known after
/// <see cref="LogFiles.RecoverAsync"/>. Invariant: <see cref="StartOffset"/> &lt;= <see cref="HighWatermark"/> &lt;=
/// <see cref="EndOffset"/>.
/// </remarks>
public sealed class PartitionLog
{
    private readonly LogTerm _term;

    // Most topics have no key index.
    private readonly Lazy<PartitionKeys> _keys;

    internal PartitionLog(
        LogContext context,
        LogSettings settings,
        AppendGate? gate,
        Lazy<RemoteLog>? remote,
        Func<Task<RecordHolds>>? findHolds
    )
    {
        (Context, Settings, _term) = (context, settings, new LogTerm(settings));
        _keys = new(CreateKeys, LazyThreadSafetyMode.PublicationOnly);
        Health = new LogHealth(context, settings, Positions);
        Tier = new LogTier(settings, Positions, remote);
        Files = new LogFiles(context, settings, Positions, _term, Health, Tier, _keys, HasQueuedAppends);
        Positions.Signal.Wanted = Files.Flusher.Want;
        Replication = new LogReplication(context, settings, Positions, _term, Health, Files);
        Reads = new LogReads(context, settings, Positions, Health, Tier, Files);
        Lookups = new LogLookups(context, settings, Positions, _term, Health, Tier, Files, Reads);
        Follower = new LogFollower(context, settings, Positions, _term, Files, Reads);
        Maintenance = new LogMaintenance(context, settings, Positions, Tier, Files, _keys) { FindHolds = findHolds };
        var writer = new GroupWriter(context, settings, Positions, _term, Files, Maintenance.Held, _keys);
        Appends = new LogAppends(context, settings, _term, Files.Demand, writer, gate);
    }

    /// <summary>Writes records. For producers, coordinators and mirrors, on the leader.</summary>
    public LogAppends Appends { get; }

    /// <summary>Reads batches, and waits for new ones. For any caller.</summary>
    public LogReads Reads { get; }

    /// <summary>Finds offsets, times, epochs and producers. For any caller.</summary>
    public LogLookups Lookups { get; }

    /// <summary>Reads by key. Only for a topic with <see cref="LogConfig.IndexesKeys"/>.</summary>
    public PartitionKeys Keys => _keys.Value;

    /// <summary>Begins and ends leader epochs, commits and truncates. Only for the partition's replica.</summary>
    public LogReplication Replication { get; }

    /// <summary>Applies a leader's pushes. Only for the partition's replica, and for the recovery of a cluster.</summary>
    public LogFollower Follower { get; }

    /// <summary>Runs retention and compaction, and raises the start offset. For the maintenance jobs, the replica and features.</summary>
    public LogMaintenance Maintenance { get; }

    /// <summary>Knows which records are in the tier. Only the leader's <see cref="TierWriter"/> and the replica change that.</summary>
    public LogTier Tier { get; }

    /// <summary>Recovers and closes the files, and has the log's lock.</summary>
    public LogFiles Files { get; }

    /// <summary>Knows the log's damage and disk failures.</summary>
    public LogHealth Health { get; }

    /// <summary>What the log has been told about its partition. Only the partition's replica changes it.</summary>
    public LogSettings Settings { get; }

    /// <summary>The topic configuration in effect for this log.</summary>
    public LogConfig Config
    {
        get => Settings.Config;
        set
        {
            if (Settings.Replace(value).IndexesKeys != value.IndexesKeys)
            {
                Keys.Indexer.RequestUpkeep();
            }
        }
    }

    /// <summary>The first offset that may be read.</summary>
    public Offset StartOffset => Positions.ReadableStart;

    /// <summary>The first offset that is read from this disk. Earlier ones, down to <see cref="StartOffset"/>, are in the tier.</summary>
    public Offset LocalStartOffset => Positions.Start;

    /// <summary>The last stable offset: no transaction below it is open. At most the high watermark.</summary>
    public Offset LastStableOffset => Positions.LastStable;

    /// <summary>The high watermark: consumers read only below it.</summary>
    public Offset HighWatermark => Positions.HighWatermark;

    /// <summary>Offsets below this are durable.</summary>
    public Offset FlushedOffset => Positions.Flushed;

    /// <summary>The offset that the next record gets.</summary>
    public Offset EndOffset => Positions.End;

    /// <summary>The epoch in which appends are accepted, or <see cref="LeaderEpoch.Unknown"/>.</summary>
    public LeaderEpoch Epoch => _term.Epoch;

    /// <summary>The highest epoch ever stored or started in this log.</summary>
    public LeaderEpoch LastEpoch => _term.LastEpoch;

    /// <summary>True if appends are rejected until a new epoch begins, such as initially and after a disk failure.</summary>
    public bool NeedsEpoch => _term.NeedsEpoch;

    /// <summary>The bytes that clients have appended and read in this process.</summary>
    public (long In, long Out) TrafficBytes => Files.Activity.TotalBytes;

    /// <summary>How full the log's disk is.</summary>
    public DiskSpace Space => Context.Space;

    /// <summary>The watch on the log's disk.</summary>
    public DiskStalls Stalls => Context.Stalls;

    /// <summary>Shares the log's disk between the classes of work.</summary>
    public DiskScheduler Scheduler => Context.Io.Scheduler;

    internal LogContext Context { get; }

    /// <summary>The offsets published to readers and replicas.</summary>
    internal LogPositions Positions { get; } = new();

    /// <summary>
    /// Gives the log to its partition's replica. A log can be older than its replica: the tree asks for its log first, and a partition that
    /// returns to this silo can find its previous log.
    /// </summary>
    public void Attach(ILogOwner owner) => Settings.Owner = owner;

    /// <inheritdoc cref="LogPositions.ReadableEnd"/>
    public Offset ReadableEnd(IsolationLevel isolation) => Positions.ReadableEnd(isolation);

    /// <summary>The epoch of the record before an offset; <see cref="LeaderEpoch.Unknown"/> where the log begins.</summary>
    public LeaderEpoch EpochBefore(Offset offset) => Positions.Epochs.Before(offset);

    /// <summary>The end offset of the latest epoch at or below this one, or <see cref="StartOffset"/> if there is none.</summary>
    public Offset EndOfEpoch(LeaderEpoch epoch) => Positions.Epochs.EndOf(epoch);

    private PartitionKeys CreateKeys() => new(Context, Settings, Positions, Health, Tier, Files, Reads);

    private bool HasQueuedAppends() => Appends.IsBusy;
}

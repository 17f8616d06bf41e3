using System.Data.Common;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;
using StreamCoord.Log;
using StreamCoord.Partitions;
using StreamCoord.Replication;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes;

/// <summary>Reads this silo's replica of <c>__znodes</c>. Returns only records below the high watermark. Thread-safe.</summary>
/// <remarks>
/// Records missing locally, because the disk rejects writes, hangs or has lost data, are read from the leader, so the silo can still
/// serve the tree.
/// </remarks>
internal sealed class TreeLog
{
    /// <summary>The maximum wait of a fetch from the leader.</summary>
    private const int LeaderWaitMs = 500;

    // The tree is stale while it waits for a response that was lost, even if the local replica has caught up.
    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(3);

    // A read can begin before its disk is known to hang.
    private static readonly TimeSpan DiskTimeout = TimeSpan.FromSeconds(2);

    private readonly PartitionLog _log;
    private readonly ReplicaRegistry _replicas;
    private readonly IGrainFactory _grains;
    private readonly TimeProvider _time;
    private PartitionReplica? _replica;

    // The epoch that RaiseEpochAsync was last asked to exceed.
    private volatile int _raisedAbove;

    public TreeLog(
        LogManager logs,
        InternalTopics topics,
        ReplicaRegistry replicas,
        IGrainFactory grains,
        ZNodeOptions options,
        TimeProvider time
    )
    {
        (_replicas, _grains, _time) = (replicas, grains, time);
        TopicDescription topic = topics.Describe(IZNodeTreeGrain.TreeName)!;
        _log = logs.Get(topic.TopicId, 0, LogConfig.From(topic.Configs));
        // The whole log is needed until there is a checkpoint.
        _log.Maintenance.CompactionLimit = Offset.Zero;
        _log.Maintenance.History.BytesMax = options.HistoryBytes > 0 ? options.HistoryBytes : long.MaxValue;
    }

    /// <inheritdoc cref="Log.Maintenance.HistoryLimit.CutMs"/>
    public long? HistoryCutMs => _log.Maintenance.History.CutMs;

    /// <summary>Cancelled when this silo stops receiving the log. See <see cref="ReplicaRegistry.Left"/>.</summary>
    public CancellationToken Left => _replicas.Left;

    public Offset StartOffset => _log.StartOffset;

    public Offset EndOffset => _log.HighWatermark;

    /// <summary>Recovers the log and waits until its high watermark is known. With several replicas, this requires a leader.</summary>
    /// <exception cref="TreeLogMissingException">This node is not assigned a replica.</exception>
    public async Task RecoverAsync(CancellationToken cancellationToken)
    {
        PartitionReplica replica = _replica = await _replicas.FindAsync(TreePartition.TopicId, 0).AsTask().WaitAsync(cancellationToken)
            ?? throw new TreeLogMissingException(
                $"The leadership table does not list this node as a replica of the znode log. "
                    + $"Restore the row, or restart the silo so that it registers itself."
            );
        await _log.Files.RecoverAsync();
        if (!replica.Row.HasOneCopy)
        {
            await replica.CommittedKnown.WaitAsync(cancellationToken);
        }
    }

    /// <summary>Completes when records may be available at an offset, or immediately if the local disk is failing.</summary>
    public Task WaitForRecordsAsync(Offset offset, CancellationToken cancellationToken) =>
        _log.Health.IsDiskFailing || _log.Stalls.IsStalled ? Task.CompletedTask : _log.Reads.WaitForRecordsAsync(offset, cancellationToken);

    /// <summary>True if this replica is certain to be the leader, whether or not it can write.</summary>
    public bool HoldsLease => _replica is { } replica && replica.Admission.CheckRead() is null;

    /// <inheritdoc cref="PartitionReplica.FindTerm"/>
    public LeaderTerm? FindTerm() => _replica?.FindTerm();

    /// <summary>Claims a leader epoch above the given one. All later epochs exceed it too.</summary>
    /// <exception cref="CoordinationUnavailableException">This replica cannot lead.</exception>
    public async Task RaiseEpochAsync(LeaderEpoch above)
    {
        try
        {
            _raisedAbove = above.Value;
            await _replica!.Leadership.LeadAsync(isNewTerm: true, above);
        }
        catch (Exception failure) when (failure is LeadershipRefusedException or IOException or DbException)
        {
            throw new CoordinationUnavailableException($"The znode log cannot begin a new epoch: {failure.Brief()}");
        }
    }

    /// <summary>True if committed records may have been lost between two epochs. Skipping epochs for a copy loses none.</summary>
    public bool HasLostHistory(LeaderEpoch applied, LeaderEpoch next)
    {
        // The raise takes one epoch, and the sequencer's term the next.
        var raised = new LeaderEpoch(_raisedAbove < next.Value ? _raisedAbove + 2 : 0);
        return UncleanEpochs.IsBetween(LeaderEpoch.Max(applied, raised), next);
    }

    /// <summary>True if a transaction that ended at an offset was given up, and the log has another in its place.</summary>
    public bool HasReplaced(Zxid zxid, Offset end) => end > Offset.Zero && UncleanEpochs.IsBetween(zxid.Epoch, _log.EpochBefore(end));

    /// <summary>The log's size. It does not ask the disk, which may hang.</summary>
    public long SizeBytes => _log.Files.KnownSizeBytes ?? 0;

    /// <summary>Reads whole batches from an offset; empty at the log end. The caller disposes the result.</summary>
    /// <exception cref="TreeLogDamagedException">The batches are corrupt and this is the only replica.</exception>
    /// <exception cref="CoordinationUnavailableException">This replica lacks the batches and the leader is unavailable.</exception>
    public async Task<RecordData> ReadAsync(Offset from, int maxBytes)
    {
        bool hasOthers = _replica is { Row.HasOneCopy: false };
        if (from >= _log.HighWatermark || (hasOthers && _log.Stalls.IsStalled))
        {
            return await ReadFromLeaderAsync(from, maxBytes);
        }
        FetchReply reply;
        try
        {
            reply = await _log.Reads.ReadAsync(from, maxBytes).WaitAsync(hasOthers ? DiskTimeout : Timeout.InfiniteTimeSpan, _time);
        }
        catch (Exception failure) when (hasOthers && failure is IOException or TimeoutException)
        {
            return await ReadFromLeaderAsync(from, maxBytes);
        }
        return reply.Error == ErrorCode.None ? reply.Data
            : hasOthers ? await ReadFromLeaderAsync(from, maxBytes)
            : throw new TreeLogDamagedException($"The log of the znode tree cannot be read at offset {from}: {reply.Message}");
    }

    /// <summary>Allows compaction below an offset. Recovery from the checkpoint needs every record from that offset on.</summary>
    public void SetCompactionLimit(Offset below) => _log.Maintenance.CompactionLimit = below;

    /// <summary>Raises the compaction limit after a checkpoint, and rolls the active segment so that it can be compacted soon.</summary>
    public Task AllowCompactionAsync(Offset below)
    {
        SetCompactionLimit(below);
        return _log.Maintenance.RollAsync();
    }

    private async Task<RecordData> ReadFromLeaderAsync(Offset from, int maxBytes)
    {
        FetchReply reply;
        try
        {
            reply = await _grains
                .GetGrain<IPartitionGrain>(new TopicPartition(IZNodeTreeGrain.TreeName, 0).ToString())
                .Fetch(new FetchRequest(from, maxBytes, LeaderWaitMs))
                .WaitAsync(LeaderTimeout, _time);
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            throw new CoordinationUnavailableException(
                $"This silo's replica of the znode log is incomplete, and its leader could not be reached: {failure.Brief()}"
            );
        }
        return reply.Error == ErrorCode.None
            ? reply.Data
            : throw new CoordinationUnavailableException(
                $"This silo's replica of the znode log is incomplete, and its leader rejected the fetch at offset {from}: {reply.Message}"
            );
    }
}

/// <summary>This node has no replica of the znode log.</summary>
internal sealed class TreeLogMissingException(string message) : Exception(message);

/// <summary>The znode log is corrupt, so the tree cannot be served from it.</summary>
internal sealed class TreeLogDamagedException(string message) : Exception(message);

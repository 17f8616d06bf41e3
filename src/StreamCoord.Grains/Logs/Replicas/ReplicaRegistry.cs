using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Topics;
using StreamCoord.Log;
using StreamCoord.Partitions;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Owns all partition replicas on this silo. Creates and removes them according to the leadership table, starts takeovers, and hands over
/// leadership at shutdown. One per silo; thread-safe.
/// </summary>
/// <remarks>
/// For single-replica partitions, epochs are claimed in batches at startup and logs are opened on first use. All other partitions are
/// checked several times per second, unless they are idle.
/// </remarks>
internal sealed partial class ReplicaRegistry : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    // Serializes replica creation, which resets the log's configuration and commit limit.
    private readonly Lock _creating = new();

    // The local replicas by topic id and partition. Each dictionary is updated independently.
    private readonly ConcurrentDictionary<(TopicId, int), PartitionReplica> _replicas = new();

    // The set of replicas with a takeover in progress; TryAdd allows one per replica.
    private readonly ConcurrentDictionary<PartitionReplica, bool> _takingOver = new();

    // The set of partitions whose local replica is being deleted; TryAdd allows one deletion per partition.
    private readonly ConcurrentDictionary<(TopicId, int), bool> _dropping = new();

    // Completes once _unused is filled. FindAsync waits for it.
    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Stops the background loops.
    private readonly CancellationTokenSource _stopping = new();

    // Cancelled when shutdown begins. The registry starts no takeover afterwards.
    private readonly CancellationTokenSource _handingOver = new();

    // Cancelled after the final handover; see Left.
    private readonly CancellationTokenSource _left = new();
    private readonly UnusedEpochs _unused;
    private readonly WatermarkCheckpoints _watermarks;
    private readonly LogManager _logs;
    private readonly InternalTopics _internalTopics;
    private readonly LeadershipMoves _moves;
    private readonly DatabaseOutage _outage;
    private readonly LeadershipPoller _poller;
    private readonly ReplicaContext _context;
    private readonly Attempts _attempts;
    private readonly ILogger<ReplicaRegistry> _logger;

    // True while RejoinAsync runs. Interlocked.
    private bool _isRejoining;

    // The background loops. Only the silo lifecycle assigns and awaits them.
    private Task _ticking = Task.CompletedTask;
    private Task _reading = Task.CompletedTask;
    private Task _saving = Task.CompletedTask;

    public ReplicaRegistry(
        LogManager logs,
        InternalTopics internalTopics,
        LeadershipMoves moves,
        DatabaseOutage outage,
        ReplicaContext context,
        Attempts attempts,
        ILogger<ReplicaRegistry> logger
    )
    {
        _attempts = attempts;
        (_logs, _internalTopics, _moves, _outage, _context, _logger) = (logs, internalTopics, moves, outage, context, logger);
        _unused = new UnusedEpochs(context);
        _watermarks = new WatermarkCheckpoints(logs, context);
        _poller = new LeadershipPoller(context, outage, _replicas, Forget);
        context.Rows.Changed += Adopt;
        context.Metrics.Observe(Self, context.Rows, context.Nodes, () => All, outage);
    }

    /// <summary>Raised after a replica was added to <see cref="All"/>. Handlers must not block.</summary>
    public event Action<PartitionReplica>? Added;

    /// <summary>The replicas created so far.</summary>
    public IEnumerable<PartitionReplica> All => _replicas.Values;

    /// <summary>The local replicas of each topic's partition 0.</summary>
    public IEnumerable<PartitionReplica> FirstPartitions =>
        _context.Rows.Topics.Select(topicId => TryFind(topicId, 0)).OfType<PartitionReplica>();

    /// <summary>This node.</summary>
    public NodeId Self => _context.Self.Node;

    /// <summary>
    /// Cancelled when this silo has left the cluster and its replicas receive no more pushes. Never cancelled on a standalone silo.
    /// </summary>
    public CancellationToken Left => _left.Token;

    /// <summary>Cancelled when this silo begins to shut down and hand over leadership.</summary>
    public CancellationToken HandingOver => _handingOver.Token;

    private bool IsAlone => _context.Nodes.IsAlone;

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle)
    {
        lifecycle.Subscribe(nameof(ReplicaRegistry), StartupStage.Replicas, _ => LoadAsync());
        lifecycle.Subscribe(nameof(ReplicaRegistry), StartupStage.Replication, _ => StartAsync(), _ => StopAsync());
        lifecycle.Subscribe(nameof(LeaveAsync), StartupStage.Leadership, _ => Task.CompletedTask, _ => LeaveAsync());
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _stopping.Dispose();
        _handingOver.Dispose();
        _left.Dispose();
        foreach (PartitionReplica replica in _replicas.Values)
        {
            replica.Dispose();
        }
    }

    /// <summary>
    /// Returns the local replica, creating it if needed. Null if the partition does not exist or is not assigned to this silo.
    /// </summary>
    public async ValueTask<PartitionReplica?> FindAsync(TopicId topicId, int partition)
    {
        await _loaded.Task;
        return _replicas.TryGetValue((topicId, partition), out PartitionReplica? replica) ? replica
            : await FindRowAsync(topicId, partition) is { } row && row.Keeps(_context.Self) ? Ensure(row)
            : null;
    }

    /// <summary>
    /// Returns the local replica if it already exists, without I/O. For replicated partitions, whose replicas are created eagerly.
    /// </summary>
    public PartitionReplica? TryFind(TopicId topicId, int partition) => _replicas.GetValueOrDefault((topicId, partition));

    /// <summary>Returns a partition's row, reading the table on a cache miss. Null if it does not exist.</summary>
    public async ValueTask<LeadershipRow?> FindRowAsync(TopicId topicId, int partition)
    {
        if (_context.Rows.Find(topicId, partition) is null && await _context.Table.FindAsync(topicId, partition) is { } row)
        {
            _context.Rows.See(row);
        }
        return _context.Rows.Find(topicId, partition);
    }

    /// <summary>
    /// Hands over this silo's leadership in rounds, so that no partition is leaderless for long. Disables further takeovers.
    /// </summary>
    /// <remarks>During a database outage no other silo can take over, so this one serves until it stops.</remarks>
    public async Task HandOverAsync()
    {
        await _handingOver.CancelAsync();
        if (_outage.Since is not null)
        {
            return;
        }
        await new ShutdownHandOver(_context, _poller, _logger).RunAsync(All);
    }

    /// <inheritdoc cref="ReplicaContext.KeepsTombstones"/>
    public void KeepTombstonesWhile(Func<TopicId, bool> condition) => _context.KeepsTombstones = condition;

    /// <summary>Caches a row announced by another silo.</summary>
    public void See(LeadershipRow row) => _context.Rows.See(row);

    /// <summary>Caches rows that this silo created or changed, and announces them to the others.</summary>
    public Task NotifyAsync(IReadOnlyList<LeadershipRow> rows)
    {
        foreach (LeadershipRow row in rows)
        {
            _context.Rows.See(row);
        }
        return _context.Peers.AnnounceAsync(rows);
    }

    /// <summary>Applies a push to the local replica, and disposes its data. Returns null if there is no replica.</summary>
    public async Task<PushReply?> PushAsync(ReplicaPush push)
    {
        using RecordData data = push.Data;
        return await FindAsync(push.TopicId, push.Partition) is { } replica ? await replica.Incoming.FollowAsync(push.Push, data) : null;
    }

    /// <summary>Renews a shared lease that this silo has granted. Returns false if it has ended.</summary>
    public bool TryRenew(Guid grant) => _context.Ticks.TryRenew(grant);

    /// <summary>Stores another node's report about its disk.</summary>
    public void ReportDisk(NodeId node, string? problem) => _context.FullDisks.Report(node, problem);

    /// <inheritdoc cref="WorkingNodes.Report"/>
    public void ReportStall(NodeId node, string? problem) => _context.Nodes.Report(node, problem);

    /// <summary>Starts a takeover after a leader has resigned in favor of the local replica.</summary>
    public void Released(ReleasedTerm term)
    {
        if (_replicas.TryGetValue((term.TopicId, term.Partition), out PartitionReplica? replica))
        {
            replica.Leadership.Released(term.Epoch);
            BeginTakeOver(replica);
        }
    }

    /// <summary>Transfers a partition's leadership from this node to another. Returns true on success.</summary>
    public async Task<bool> MoveLeadershipAsync(TopicId topicId, int partition, NodeId wanted) =>
        await FindAsync(topicId, partition) is { } replica && await _moves.TryMoveAsync(replica, wanted);

    /// <summary>Returns the end of the local replica's log, or null if there is no local replica.</summary>
    public async Task<ReplicaEnd?> FindEndAsync(TopicId topicId, int partition) =>
        await FindAsync(topicId, partition) is { } replica ? await replica.Leadership.FindEndAsync() : null;

    /// <inheritdoc cref="IReplicaService.ReadCommitted"/>
    public async Task<byte[]?> ReadCommittedAsync(TopicId topicId, int partition, Offset from, int maxBytes)
    {
        if (TryFind(topicId, partition) is not { } replica)
        {
            return null;
        }
        using RecordData data = (await replica.Log.Reads.ReadAsync(from, maxBytes)).Data;
        return data.Bytes.IsEmpty ? null : data.Bytes.ToArray();
    }

    /// <summary>
    /// Deletes the replicas of a deleted topic's partition on all live silos. One disk that fails does not stop a cluster.
    /// </summary>
    public Task DeleteEverywhereAsync(TopicId topicId, int partition) =>
        Task.WhenAll(
            IsAlone ? DeleteAsync(topicId, partition) : TryDeleteAsync(topicId, partition),
            _context.Peers.DeleteAsync(topicId, partition)
        );

    /// <summary>Deletes the local replica of a deleted topic's partition.</summary>
    public Task DeleteAsync(TopicId topicId, int partition)
    {
        lock (_creating)
        {
            // The call for another partition may be lost, and without its row nothing else would stop its replica.
            IReadOnlyList<LeadershipRow> rows = _context.Rows.RowsOf(topicId);
            _context.Rows.Delete(topicId);
            foreach (int each in rows.Select(row => row.Partition).Append(partition))
            {
                _unused.Take(topicId, each);
                _ = _replicas.TryRemove((topicId, each), out PartitionReplica? replica) ? replica.RemoveAsync() : null;
            }
        }
        return _logs.Stalls.WaitUnlessAbandonedAsync(_logs.RemoveAsync(topicId, partition));
    }

    private async Task TryDeleteAsync(TopicId topicId, int partition)
    {
        if (await _attempts.TryAsync(() => DeleteAsync(topicId, partition)) is { } reason)
        {
            LogNotDeleted(_logger, partition, topicId, reason);
        }
    }

    private async Task LoadAsync()
    {
        await _watermarks.LoadAsync();
        await _context.FinalLogs.LoadAsync(_context.Self);
        IReadOnlyList<LeadershipRow> rows = await _context.Table.ReadAllAsync();
        Dictionary<(TopicId, int), LeadershipRow> claimed = (await _unused.ClaimAsync(rows)).ToDictionary(row =>
            (row.TopicId, row.Partition)
        );
        // The tree's replica must exist when the first caller looks for it, also if its row no longer lists this node.
        foreach (LeadershipRow tree in rows.Where(row => row.TopicId == TreePartition.TopicId && !row.Keeps(_context.Self)))
        {
            _context.Rows.See(tree);
        }
        _loaded.TrySetResult();
        foreach (LeadershipRow row in rows)
        {
            _context.Rows.See(claimed.GetValueOrDefault((row.TopicId, row.Partition), row));
        }
        _ = Task.Run(() => SweepAsync(rows.Where(row => !row.Keeps(_context.Self) && row.TopicId != TreePartition.TopicId)));
    }

    private Task StartAsync()
    {
        _ticking = Task.Run(TickAsync, CancellationToken.None);
        _reading = IsAlone ? Task.CompletedTask : Task.Run(() => _poller.RunAsync(_stopping.Token), CancellationToken.None);
        _saving = Task.Run(() => _watermarks.RunAsync(() => All, _stopping.Token), CancellationToken.None);
        return Task.CompletedTask;
    }

    private async Task StopAsync()
    {
        await _handingOver.CancelAsync();
        await _stopping.CancelAsync();
        await Task.WhenAll(_ticking, _reading, _saving);
    }

    private void Adopt(LeadershipRow row)
    {
        if (!row.Keeps(_context.Self) && row.TopicId == TreePartition.TopicId)
        {
            BeginRejoin(row);
        }
        else if (!row.Keeps(_context.Self))
        {
            BeginDrop(row.TopicId, row.Partition);
        }
        else if (row.HasOneCopy)
        {
            TryFind(row.TopicId, row.Partition)?.See(row);
        }
        else
        {
            // Another thread may be creating the replica from an older row.
            Ensure(row)?.See(row);
        }
    }

    private PartitionReplica? Ensure(LeadershipRow row)
    {
        lock (_creating)
        {
            if (_context.Rows.IsDeleted(row.TopicId))
            {
                return null;
            }
            bool isNew = !_replicas.ContainsKey((row.TopicId, row.Partition));
            if (isNew && _dropping.ContainsKey((row.TopicId, row.Partition)))
            {
                // It would get the log that is being deleted. The deletion adopts the row when it ends.
                return null;
            }
            PartitionReplica replica = _replicas.GetOrAdd((row.TopicId, row.Partition), _ => Create(row));
            if (!row.HasOneCopy)
            {
                _context.Ticks.Add(replica);
            }
            (isNew ? Added : null)?.Invoke(replica);
            return replica;
        }
    }

    private PartitionReplica Create(LeadershipRow row)
    {
        InternalTopicDefinition? internalTopic = _internalTopics.Find(row.TopicId);
        LogConfig config = internalTopic is null ? ReplicationRules.Unconfigured : LogConfig.From(internalTopic.Configs);
        PartitionLog log = _logs.Get(row.TopicId, row.Partition, config);
        CommitMark committed = _watermarks.Take(row.TopicId, row.Partition);
        var replica = new PartitionReplica(row, log, _unused, _context, internalTopic is not null, committed);
        if (row.TopicId == TreePartition.TopicId)
        {
            _context.TreeReadable = replica.CommittedKnown;
        }
        return replica;
    }

    private async Task TickAsync()
    {
        // Take over the tree first, because the silo can serve as soon as it is available.
        if (TryFind(TreePartition.TopicId, 0) is { } tree && tree.Leadership.IsTakeOverDue())
        {
            BeginTakeOver(tree);
        }
        try
        {
            await _context.Ticks.Started.WaitAsync(_stopping.Token);
            using var timer = new PeriodicTimer(TickInterval, _context.Clock.Time);
            while (await timer.WaitForNextTickAsync(_stopping.Token))
            {
                bool needsTable = false;
                if (_logs.Stalls.IsStalled)
                {
                    // Otherwise the followers of idle partitions would keep promising not to take over.
                    _context.Ticks.Leases.EndAll();
                }
                _context.Ticks.Tick(replica =>
                {
                    Tick(replica);
                    needsTable |= replica.NeedsTable;
                });
                _poller.IsConfirming = needsTable;
            }
        }
        catch (OperationCanceledException)
        {
            // The silo is shutting down.
        }
    }

    private void Tick(PartitionReplica replica)
    {
        replica.Ticker.Tick();
        if (replica.Leadership.IsTakeOverDue())
        {
            BeginTakeOver(replica);
        }
        else if (!_handingOver.IsCancellationRequested && replica.IsLeading && !replica.Log.Stalls.IsStalled)
        {
            _moves.MoveIfDue(replica);
            if (replica.Leadership.HasFailedHandOver)
            {
                BeginTakeOver(replica);
            }
        }
    }

    private void BeginTakeOver(PartitionReplica replica)
    {
        if (!_handingOver.IsCancellationRequested && !replica.Row.HasOneCopy && _takingOver.TryAdd(replica, true))
        {
            _ = Task.Run(() => TakeOverAsync(replica));
        }
    }

    private async Task TakeOverAsync(PartitionReplica replica)
    {
        try
        {
            await replica.Leadership.LeadAsync(isNewTerm: false);
        }
        catch (LeadershipRefusedException)
        {
            // Another replica won, or the previous leader's lease has not expired. The next tick checks again.
        }
#pragma warning disable CA1031 // Every failure is retried.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            // An outage of the table is reported once, and not for every partition.
            if (!failure.IsUnavailable())
            {
                LogNotTakenOver(_logger, _context.Topics.Of(replica.TopicId), replica.Partition, failure.Brief());
            }
            await Task.Delay(RetryDelay, _context.Clock.Time);
        }
        finally
        {
            _takingOver.TryRemove(replica, out _);
        }
    }

    // The balancer removes a node from the tree if it has been away for long, and cannot tell that it is just starting. A running silo
    // needs its replica, so it keeps it and adds itself again.
    private void BeginRejoin(LeadershipRow row)
    {
        Ensure(row)?.See(row);
        if (!_handingOver.IsCancellationRequested && !Interlocked.Exchange(ref _isRejoining, true))
        {
            LogRejoins(_logger, Self);
            _ = Task.Run(RejoinAsync);
        }
    }

    private async Task RejoinAsync()
    {
        while (
            !_handingOver.IsCancellationRequested && _context.Rows.Find(TreePartition.TopicId, 0) is { } row && !row.Keeps(_context.Self)
        )
        {
            await _attempts.TryAsync(async () => await NotifyAsync([await _internalTopics.JoinAsync(row)]));
            await Task.Delay(RetryDelay, _context.Clock.Time);
        }
        Volatile.Write(ref _isRejoining, false);
    }

    private void BeginDrop(TopicId topicId, int partition)
    {
        if (_replicas.ContainsKey((topicId, partition)) && _dropping.TryAdd((topicId, partition), true))
        {
            _ = Task.Run(() => DropAsync(topicId, partition));
        }
    }

    // Deletes replicas that were reassigned while this silo was down.
    private async Task SweepAsync(IEnumerable<LeadershipRow> elsewhere)
    {
        foreach (LeadershipRow row in elsewhere)
        {
            try
            {
                if (await _logs.ExistsAsync(row.TopicId, row.Partition) && _dropping.TryAdd((row.TopicId, row.Partition), true))
                {
                    await DropAsync(row.TopicId, row.Partition);
                }
            }
            catch (IOException failure)
            {
                // The files stay until the next start.
                LogNotFound(_logger, row.Partition, _context.Topics.Of(row.TopicId), failure.Brief());
            }
        }
    }

    // Order matters: stop acknowledging pushes, check that the table has not assigned the replica back, then delete the log. Otherwise,
    // records that it acknowledged after the check could be lost.
    private async Task DropAsync(TopicId topicId, int partition)
    {
        if (_replicas.TryGetValue((topicId, partition), out PartitionReplica? replica))
        {
            await replica.RemoveAsync();
        }
        // A deletion that has begun must finish, also if the replica is assigned back, because some of its files may be gone.
        LeadershipRow? moved = null;
        while (!_stopping.IsCancellationRequested && await _attempts.TryAsync(DeleteIfMovedAsync) is { } failure)
        {
            LogNotDropped(_logger, partition, _context.Topics.Of(topicId), failure);
            await Task.Delay(RetryDelay, _context.Clock.Time);
        }
        _unused.Take(topicId, partition);
        _replicas.TryRemove((topicId, partition), out _);
        _dropping.TryRemove((topicId, partition), out _);
        if (_context.Rows.Find(topicId, partition) is { } row)
        {
            Adopt(row);
        }

        async Task DeleteIfMovedAsync()
        {
            if (moved is null && await _context.Table.FindAsync(topicId, partition) is { } stored)
            {
                _context.Rows.See(stored);
                moved = stored.Keeps(_context.Self) ? null : stored;
            }
            if (moved is not null)
            {
                await _logs.RemoveAsync(topicId, partition);
                LogDropped(_logger, partition, _context.Topics.Of(topicId), string.Join(", ", moved.Replicas));
            }
        }
    }

    // Keeps the files, because the table may have lost its rows. A real topic deletion sends an explicit delete.
    private void Forget(TopicId topicId)
    {
        _context.Rows.Forget(topicId);
        foreach (((TopicId, int) key, PartitionReplica replica) in _replicas.Where(pair => pair.Key.Item1 == topicId).ToArray())
        {
            _ = replica.RemoveAsync();
            _replicas.TryRemove(key, out _);
        }
    }

    private async Task LeaveAsync()
    {
        await HandOverAsync();
        if (!IsAlone)
        {
            await (_outage.Since is null ? _context.FinalLogs.SaveAsync(All, _context) : Task.CompletedTask);
            await _left.CancelAsync();
        }
    }

    [LoggerMessage(2831, LogLevel.Warning, "Partition {Partition} of topic {Topic} could not be taken over; retrying: {Reason}")]
    private static partial void LogNotTakenOver(ILogger logger, string topic, int partition, string reason);

    [LoggerMessage(
        2835,
        LogLevel.Information,
        "Deleted the local replica of partition {Partition} of topic {Topic}, which was reassigned to {Nodes}."
    )]
    private static partial void LogDropped(ILogger logger, int partition, string topic, string nodes);

    [LoggerMessage(
        2836,
        LogLevel.Warning,
        "Could not delete the local replica of reassigned partition {Partition} of topic {Topic}; retrying: {Reason}"
    )]
    private static partial void LogNotDropped(ILogger logger, int partition, string topic, string reason);

    [LoggerMessage(2890, LogLevel.Warning, "The files of partition {Partition} of the deleted topic {TopicId} stay in 'logs': {Reason}")]
    private static partial void LogNotDeleted(ILogger logger, int partition, TopicId topicId, string reason);

    [LoggerMessage(2888, LogLevel.Warning, "Node {Node} was removed from the cluster while it was away or starting. It joins again.")]
    private static partial void LogRejoins(ILogger logger, NodeId node);

    [LoggerMessage(2837, LogLevel.Warning, "Could not check for a leftover replica of partition {Partition} of topic {Topic}: {Reason}")]
    private static partial void LogNotFound(ILogger logger, int partition, string topic, string reason);
}

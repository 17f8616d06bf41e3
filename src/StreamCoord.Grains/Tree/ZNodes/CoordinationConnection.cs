using StreamCoord.Coordination.Connections;
using StreamCoord.Coordination.Tree;
using StreamCoord.Coordination.Watches;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes;

/// <summary>
/// One client's ordered connection to the tree on this silo. Writes are pipelined. A read waits until earlier writes are applied on this
/// silo, then reads and sets its watch atomically. The <see cref="Outbox"/> orders responses and events for delivery.
/// </summary>
/// <remarks>
/// Owns its outbox and the set of paths it watches. <see cref="Notify"/> is called under the tree's lock and does not block. As in
/// ZooKeeper, a write with an unknown outcome breaks the connection; the client reconnects and checks the state.
/// </remarks>
internal sealed class CoordinationConnection : ICoordinationConnection, IWatcher
{
    private const int HeldEventsMax = 100_000;

    private const int PrunedMin = 64;

    private readonly CoordinationService _service;
    private readonly Outbox _outbox;
    private readonly WatchAllowance _allowance;
    private readonly WriteChain _chain = new();

    // Guards _line, _written, _openWrites and _isRunning. Outbox slots are reserved under it, so they are in request order.
    private readonly Lock _lock = new();

    // Requests waiting to start, in order. Empty unless _isRunning.
    private readonly Queue<Func<Task>> _line = [];

    // The paths to unwatch on disposal. May include watches that have already fired. Guarded by the tree's Gate.
    private readonly HashSet<string> _armed = [];

    // Completes when _openWrites reaches zero. Null unless a request is waiting for that.
    private TaskCompletionSource? _written;

    // Writes submitted but not yet completed.
    private int _openWrites;

    // True while RunAsync drains _line. New requests must then be queued.
    private bool _isRunning;

    // The size of _armed after the last pruning. The next pruning is at twice this size. Guarded by the tree's Gate.
    private int _prunedCount = PrunedMin;

    // The events and removals since the last pruning, each of which may have ended a watch. Guarded by the tree's Gate.
    private int _endedCount;

    // Set before disposal takes the tree's Gate, so that no watch is added after the cleanup.
    private volatile bool _isDisposed;

    // The session and identities for new requests. Accessed with Volatile.
    private ZNodeCaller _caller;

    // The session timeout that decides how long the silo's lease covers this connection; 0 without a session.
    private volatile int _timeoutMs;

    public CoordinationConnection(CoordinationService service, ZNodeCaller caller, IConnectionSink sink)
    {
        (_service, _caller, _allowance) = (service, caller, new(service.Watches));
        _timeoutMs = FindTimeoutMs(caller);
        _outbox = new Outbox(sink, Schedule, HeldEventsMax);
        service.Connections.Add(this);
        service.Clients?.Note(caller.Session, caller.Origin);
    }

    /// <inheritdoc/>
    public ZNodeCaller Caller
    {
        get => Volatile.Read(ref _caller);
        set
        {
            _timeoutMs = FindTimeoutMs(value);
            // New identities may name another user.
            Volatile.Write(ref _caller, value.Origin is { } origin ? value.Through(origin.Listener) : value);
            _service.Clients?.Note(value.Session, value.Origin);
        }
    }

    /// <inheritdoc/>
    public SessionId Session => Caller.Session;

    /// <inheritdoc/>
    public IReadOnlyList<AuthIdentity> Identities => Caller.Identities;

    /// <summary>Breaks a client's connection if the silo's lease no longer covers it. No further responses are sent then.</summary>
    public bool BreakIfLapsed()
    {
        // The service's own connections have no origin. They follow the local replica, however old it is.
        if (Caller.Origin is null || _service.Lease.Covers(_timeoutMs))
        {
            return false;
        }
        _outbox.Break(TreeLease.Lapsed);
        return true;
    }

    /// <inheritdoc/>
    public bool TryHold() => _outbox.TryHold();

    /// <inheritdoc/>
    public void Release()
    {
        BreakIfLapsed();
        _outbox.Release();
    }

    /// <inheritdoc/>
    public void Notify(WatchEvent watchEvent)
    {
        if (!IsHidden(watchEvent.Path))
        {
            _outbox.Event(watchEvent);
        }
        CountEnded();
    }

    /// <inheritdoc/>
    public void Request(long tag, ZNodeOperation operation, bool watch = false)
    {
        ZNodeCaller caller = Caller;
        if (operation is WriteOperation write)
        {
            Write(tag, caller, write);
            return;
        }
        if (!watch && TryReadAtOnce(tag, caller, (ReadOperation)operation))
        {
            return;
        }
        ReadInLine(tag, caller, (ReadOperation)operation, watch);
    }

    /// <inheritdoc/>
    public void Sync(long tag) => Enqueue(tag, async slot =>
        {
            await WrittenAsync();
            Zxid zxid = await _service.SyncAsync();
            _outbox.Complete(slot, new ZNodeReply { Zxid = zxid });
        });

    /// <inheritdoc/>
    public void Pass(long tag) => Enqueue(tag, async slot =>
        {
            await WrittenAsync();
            Complete(slot, tree => new ZNodeReply { Zxid = tree.Applied });
        });

    /// <inheritdoc/>
    public void AddWatch(long tag, string path, WatchKinds kind) => Enqueue(tag, async slot =>
        {
            await WrittenAsync();
            if (_service.CheckPath(path) is { } problem || kind is not (WatchKinds.Persistent or WatchKinds.PersistentRecursive))
            {
                Complete(slot, tree =>
                    ZNodeReply.Refused(
                        ZNodeError.BadArguments,
                        _service.CheckPath(path) ?? "AddWatch supports only persistent watches.",
                        tree.Applied
                    )
                );
                return;
            }
            ZNodeReply? reply = null;
            while (reply is null)
            {
                reply = await _service.TryPinAsync(Caller, path) ?? TryArm(path, kind);
            }
            _outbox.Complete(slot, reply);
        });

    /// <inheritdoc/>
    public void RemoveWatches(long tag, string path, WatchKinds kinds) => Answer(tag, path, tree =>
        {
            CountEnded();
            return tree.Disarm(path, this, kinds);
        });

    /// <inheritdoc/>
    public void CheckWatches(long tag, string path, WatchKinds kinds) => Answer(tag, path, tree => tree.HasWatch(path, this, kinds));

    /// <inheritdoc/>
    public void Replay(long tag, WatchReplay watches) => Enqueue(tag, async slot =>
        {
            await WrittenAsync();
            List<string> pinned = [];
            foreach (
                string path in watches
                    .Data.Concat(watches.Exist)
                    .Concat(watches.Children)
                    .Concat(watches.Persistent)
                    .Concat(watches.PersistentRecursive)
                    .Distinct()
            )
            {
                if (await _service.TryPinAsync(Caller, path, isMoving: true) is { } refusal)
                {
                    // Clients ignore this reply, and would wait for events that never come.
                    _outbox.Break(refusal.Message!);
                    Forgo(pinned);
                    return;
                }
                pinned.Add(path);
            }
            ZNodeTree tree = _service.Tree;
            lock (tree.Gate)
            {
                foreach (
                    ReplayStep step in WatchReplayRules
                        .Steps(watches, tree.FindStatForWatch)
                        .Where(step => step.Due is null || !IsHidden(step.Path))
                )
                {
                    if (step.Due is { } due)
                    {
                        _outbox.EventReplayed(slot, new WatchEvent(due, step.Path, tree.Applied));
                    }
                    else if (Arm(tree, tree.Project(step.Path), step.Kind, isMoving: true) is { } refusal)
                    {
                        _outbox.Break(refusal.Message!);
                    }
                }
                _outbox.Complete(slot, new ZNodeReply { Zxid = tree.Applied });
            }
            Forgo(pinned);
        });

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _service.Connections.Remove(this);
        _isDisposed = true;
        _outbox.Close();
        ZNodeTree tree = _service.Tree;
        lock (tree.Gate)
        {
            foreach (string path in _armed)
            {
                tree.Disarm(path, this, WatcherSet.AllKinds);
            }
            _armed.Clear();
            _allowance.ShrinkTo(0);
        }
        return ValueTask.CompletedTask;
    }

    // A process that resumes from a pause must not respond before its timer closes the connection.
    private void Schedule(Action drain)
    {
        BreakIfLapsed();
        _service.Callbacks.Queue(static work => work(), drain);
    }

    // A renegotiated timeout is not in the log, so the next sequencer may use the original one.
    private int FindTimeoutMs(ZNodeCaller caller)
    {
        ZNodeTree tree = _service.Tree;
        lock (tree.Gate)
        {
            return tree.Sessions.TryGetValue(caller.Session, out int stored)
                ? Math.Min(stored, caller.SessionTimeoutMs)
                : caller.SessionTimeoutMs;
        }
    }

    // Reserves the next outbox slot and runs the action after all earlier requests have started.
    private void Enqueue(long tag, Func<OutboxSlot, Task> action)
    {
        lock (_lock)
        {
            OutboxSlot slot = _outbox.Begin(tag);
            _line.Enqueue(() => action(slot));
            if (_isRunning)
            {
                return;
            }
            _isRunning = true;
        }
        _ = RunAsync();
    }

    // Queues a request that already has an outbox slot. The queue must be idle.
    private void Enqueue(Func<Task> action)
    {
        lock (_lock)
        {
            Invariant.Holds(!_isRunning);
            _line.Enqueue(action);
            _isRunning = true;
        }
        _ = RunAsync();
    }

    private async Task RunAsync()
    {
        while (true)
        {
            Func<Task>? next;
            lock (_lock)
            {
                if (!_line.TryDequeue(out next))
                {
                    _isRunning = false;
                    return;
                }
            }
            try
            {
                await next();
            }
#pragma warning disable CA1031 // Any failure must reach the client as a broken connection.
            catch (Exception exception)
#pragma warning restore CA1031
            {
                _outbox.Break(exception.Message);
            }
        }
    }

    // Fast path: a write bypasses the queue when it is idle.
    private void Write(long tag, ZNodeCaller caller, WriteOperation operation)
    {
        ConnectionWrite write;
        lock (_lock)
        {
            write = new ConnectionWrite(this, _outbox.Begin(tag), new WriteRequest(caller, operation));
            if (_isRunning)
            {
                _line.Enqueue(write.BeginInLine);
                return;
            }
        }
        Begin(write);
    }

    private void Begin(ConnectionWrite write)
    {
        lock (_lock)
        {
            _openWrites++;
        }
        _service.Write(write);
    }

    private void Complete(OutboxSlot slot, ZNodeReply reply)
    {
        if (WriteChain.IsBrokenBy(reply))
        {
            _outbox.Break(reply.Message!);
        }
        _outbox.Complete(slot, reply);
        TaskCompletionSource? written = null;
        lock (_lock)
        {
            if (--_openWrites == 0)
            {
                (written, _written) = (_written, null);
            }
        }
        written?.SetResult();
    }

    // Waits for earlier writes only: no later write starts while a queued request is waiting.
    private Task WrittenAsync()
    {
        lock (_lock)
        {
            return _openWrites == 0
                ? Task.CompletedTask
                : (_written ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    // Fast path: the queue is idle, and the data is usually in memory.
    private bool TryReadAtOnce(long tag, ZNodeCaller caller, ReadOperation operation)
    {
        OutboxSlot slot;
        lock (_lock)
        {
            if (_isRunning || _openWrites > 0)
            {
                return false;
            }
            slot = _outbox.Begin(tag);
        }
        if (TryRead(caller, operation, watch: false, null, out _) is { } reply)
        {
            _outbox.Complete(slot, reply);
        }
        else
        {
            ReadLater(slot, caller, operation);
        }
        return true;
    }

    // A separate method, so that the fast path allocates no closure. The queue must be idle.
    private void ReadLater(OutboxSlot slot, ZNodeCaller caller, ReadOperation operation) =>
        Enqueue(async () => _outbox.Complete(slot, await ReadAsync(caller, operation, watch: false, null)));

    // Queued reads complete in order, but their data is prefetched concurrently.
    private void ReadInLine(long tag, ZNodeCaller caller, ReadOperation operation, bool watch)
    {
        Task<LogData?>? reading = watch ? null : _service.ColdReads.TryBegin(operation);
        Enqueue(tag, async slot => _outbox.Complete(slot, await ReadAsync(caller, operation, watch, reading)));
    }

    private async Task<ZNodeReply> ReadAsync(ZNodeCaller caller, ReadOperation operation, bool watch, Task<LogData?>? reading)
    {
        await WrittenAsync();
        LogData? fromLog = reading is null ? null : await reading;
        while (true)
        {
            if (TryRead(caller, operation, watch, fromLog, out string? missingPath) is { } reply)
            {
                return reply;
            }
            if (watch)
            {
                if (await _service.TryPinAsync(caller, missingPath!) is { } refusal)
                {
                    return refusal;
                }
            }
            else
            {
                fromLog = await _service.ColdReads.BringAsync(operation, missingPath!);
            }
        }
    }

    private ZNodeReply? TryRead(ZNodeCaller caller, ReadOperation operation, bool watch, LogData? fromLog, out string? missingPath)
    {
        _service.ClientReads.Note(caller);
        ZNodeTree tree = _service.Tree;
        lock (tree.Gate)
        {
            if (!watch)
            {
                return ReadRules.TryRead(tree, caller, operation, out missingPath, fromLog);
            }
            (string path, WatchKinds kind) = operation switch
            {
                ExistsOperation exists => (exists.Path, WatchKinds.Data),
                GetDataOperation get => (get.Path, WatchKinds.Data),
                GetChildrenOperation get => (get.Path, WatchKinds.Children),
                _ => throw new InvalidOperationException($"A {operation.GetType().Name} cannot set a watch."),
            };
            missingPath = path;
            if (tree.FindProjection(path) is not { } projection || ReadRules.TryRead(tree, caller, operation, out _) is not { } reply)
            {
                return null;
            }
            if (reply.IsOk || (reply.Error == ZNodeError.NoNode && operation is ExistsOperation))
            {
                return Arm(tree, projection, kind) ?? reply;
            }
            tree.Forgo(projection);
            return reply;
        }
    }

    private bool IsHidden(string path) => _service.Tree.Guard?.Hides(Caller, path) == true;

    private ZNodeReply? TryArm(string path, WatchKinds kind)
    {
        ZNodeTree tree = _service.Tree;
        lock (tree.Gate)
        {
            if (tree.FindProjection(path) is not { } projection)
            {
                return null;
            }
            return Arm(tree, projection, kind) ?? new ZNodeReply { Zxid = tree.Applied };
        }
    }

    // Releases those of the paths that have got no watch.
    private void Forgo(List<string> paths)
    {
        ZNodeTree tree = _service.Tree;
        lock (tree.Gate)
        {
            foreach (ZNodeProjection projection in paths.Select(path => tree.FindProjection(path)).OfType<ZNodeProjection>())
            {
                tree.Forgo(projection);
            }
        }
    }

    // Returns null unless the watch is refused.
    private ZNodeReply? Arm(ZNodeTree tree, ZNodeProjection projection, WatchKinds kinds, bool isMoving = false)
    {
        string? refusal =
            _isDisposed || _armed.Contains(projection.Path) ? null : _allowance.TryExceed(Caller.Origin, _armed.Count, isMoving);
        if (_isDisposed || refusal is not null)
        {
            tree.Forgo(projection);
            return refusal is null ? null : ZNodeReply.Refused(ZNodeError.QuotaExceeded, refusal, tree.Applied);
        }
        tree.Arm(projection, this, kinds);
        _armed.Add(projection.Path);
        if (_armed.Count > 2 * _prunedCount)
        {
            Prune();
        }
        return null;
    }

    // A connection at its limit adds no path, so only this gives its watches back.
    private void CountEnded()
    {
        if (_armed.Count > PrunedMin && ++_endedCount > _armed.Count / 2)
        {
            Prune();
        }
    }

    // Drops the paths whose watches have ended.
    private void Prune()
    {
        _armed.RemoveWhere(path => !_service.Tree.HasWatch(path, this, WatcherSet.AllKinds));
        (_prunedCount, _endedCount) = (Math.Max(PrunedMin, _armed.Count), 0);
        _allowance.ShrinkTo(_armed.Count);
    }

    private void Answer(long tag, string path, Func<ZNodeTree, bool> ask) => Enqueue(tag, async slot =>
        {
            await WrittenAsync();
            Complete(slot, tree =>
                ask(tree) && !IsHidden(path)
                    ? new ZNodeReply { Zxid = tree.Applied }
                    : ZNodeReply.Refused(ZNodeError.NoWatcher, $"This connection has no such watch on {path}.", tree.Applied)
            );
        });

    // Under the tree's lock, the events of all applied transactions are already in the outbox.
    private void Complete(OutboxSlot slot, Func<ZNodeTree, ZNodeReply> answer)
    {
        ZNodeTree tree = _service.Tree;
        lock (tree.Gate)
        {
            _outbox.Complete(slot, answer(tree));
        }
    }

    private sealed class ConnectionWrite(CoordinationConnection connection, OutboxSlot slot, WriteRequest request)
        : PendingWrite(request, connection._chain)
    {
        public override void Complete(ZNodeReply reply) => connection.Complete(slot, reply);

        public Task BeginInLine()
        {
            connection.Begin(this);
            return Task.CompletedTask;
        }
    }
}

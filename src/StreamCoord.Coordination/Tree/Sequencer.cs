using StreamCoord.Clocks;
using StreamCoord.Coordination.Acls;
using StreamCoord.Coordination.Copies;
using StreamCoord.Coordination.Sessions;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Coordination.Tree;

/// <summary>
/// Validates writes one at a time, and either rejects each or turns it into a transaction with the next zxid. Validation includes in-flight
/// transactions, so it never waits for the log. One instance serves one leader epoch; after a log failure it is discarded with its
/// in-flight state.
/// </summary>
/// <remarks>
/// Owns the state of in-flight transactions and sessions. Not thread-safe; takes the committed tree's lock for each operation. A response
/// is valid only after the log has committed its zxid. A rejection carries the last zxid it was validated against. Zxids are strictly
/// increasing.
/// </remarks>
public sealed class Sequencer
{
    private const long TransactionReserve = 100_000_000;

    /// <summary>The maximum number of znodes that one request may delete recursively.</summary>
    private const int TreeNodesMax = 10_000;

    private readonly ZNodeTree _tree;
    private readonly ZNodeOptions _options;
    private readonly PendingTree _pending;
    private readonly TransactionEmitter _emit;
    private readonly CopySequencer _copies;
    private readonly SessionIds _sessionIds = new();

    // The live sessions and their ephemeral paths, including in-flight changes.
    private readonly Dictionary<SessionId, HashSet<string>> _ephemerals = [];
    private readonly PendingUsage _usage;

    // The current transaction's undo log for _ephemerals.
    private readonly List<(bool Added, SessionId Session, string Path)> _ephemeralChanges = [];

    // The number of znodes that the current request may still delete recursively.
    private int _treeNodesLeft;

    /// <summary>Starts a term on a tree that has applied the whole log.</summary>
    /// <param name="tree">The committed tree.</param>
    /// <param name="options">The limits.</param>
    /// <param name="epoch">The leader epoch. Must be newer than that of every transaction in the tree.</param>
    /// <param name="writer">Receives the transactions.</param>
    public Sequencer(ZNodeTree tree, ZNodeOptions options, LeaderEpoch epoch, ITransactionWriter writer)
    {
        (_tree, _options, Epoch, _emit) = (tree, options, epoch, new TransactionEmitter(writer));
        lock (tree.Gate)
        {
            Invariant.Holds(Zxid.FirstOf(epoch) > tree.Applied);
            _pending = new PendingTree(tree);
            _usage = new PendingUsage(tree);
            _copies = new CopySequencer(tree, _pending, _emit, options);
            foreach (SessionId session in tree.Sessions.Keys)
            {
                _ephemerals.Add(session, [.. tree.EphemeralPathsOf(session)]);
            }
        }
        LastZxid = Zxid.FirstOf(epoch);
    }

    /// <summary>The leader epoch.</summary>
    public LeaderEpoch Epoch { get; }

    /// <summary>An optional authorization check, in addition to ACLs.</summary>
    public IChangeGuard? Guard { get; init; }

    /// <summary>The newest transaction, committed or in flight.</summary>
    public Zxid LastZxid { get; private set; }

    /// <summary>
    /// True when the epoch is nearly out of zxids and a new one must start (ZOOKEEPER-1277). The reserve exceeds any batch of writes.
    /// </summary>
    public bool IsExhausted => LastZxid.Counter > Zxid.CounterMax - TransactionReserve;

    /// <summary>
    /// True if the tree has applied a transaction of a newer epoch. This sequencer is then stale, and even its rejections are invalid.
    /// </summary>
    private bool IsSuperseded => _tree.Applied > LastZxid;

    private ISubtreeGuard? Subtrees => Guard?.Subtrees;

    /// <summary>Writes the record that starts the epoch. The cluster's first epoch also stores the session password secret.</summary>
    public void WriteEpochRecord(long nowMs, byte[] secretIfNone) => WriteEpochRecord(nowMs, secretIfNone, null);

    /// <summary>
    /// Writes that record. Pass the sequence numbers to skip if the log may have lost committed transactions. All sessions then end,
    /// because their clients remember locks and watches that the tree has forgotten. It is one transaction, since a later term cannot tell.
    /// </summary>
    public void WriteEpochRecord(long nowMs, byte[] secretIfNone, long? skippedSequenceNumbers)
    {
        _emit.NowMs = nowMs;
        _emit.Begin(LastZxid);
        if (_tree.Secret is null)
        {
            _emit.Secret(secretIfNone);
        }
        if (skippedSequenceNumbers is { } skipped)
        {
            GiveUpHistory(skipped);
        }
        _emit.Commit();
    }

    /// <summary>Returns true if a session is live, taking in-flight transactions into account.</summary>
    public bool IsAlive(SessionId session) => _ephemerals.ContainsKey(session);

    /// <summary>Returns the negotiated session timeout in milliseconds.</summary>
    public int NegotiateTimeoutMs(int requestedMs) =>
        SessionTimeouts.Negotiate(requestedMs, _options.SessionTimeoutMsMin, _options.SessionTimeoutMsMax);

    /// <summary>Returns the quota warnings to log that were raised since the last call.</summary>
    public IReadOnlyList<string> TakeQuotaWarnings() => _usage.TakeWarnings();

    /// <summary>Executes one operation.</summary>
    /// <param name="caller">The caller.</param>
    /// <param name="operation">The operation.</param>
    /// <param name="nowMs">The transaction's time, milliseconds since 1970.</param>
    public ZNodeReply Execute(ZNodeCaller caller, WriteOperation operation, long nowMs)
    {
        lock (_tree.Gate)
        {
            Settle(nowMs);
            _treeNodesLeft = Math.Min(TreeNodesMax, _options.MultiOperationsMax);
            if (IsSuperseded)
            {
                return Refuse(ZNodeError.ConnectionLoss, "This sequencer was fenced by a newer one.");
            }
            if (caller.Session != SessionId.None && !IsAlive(caller.Session) && operation is not CloseSessionOperation)
            {
                return Refuse(ZNodeError.SessionExpired, $"Session {caller.Session} has ended.");
            }
            if (operation is MultiOperation multi)
            {
                return Multi(caller, multi, nowMs);
            }
            ZNodeReply reply = HiddenPaths.Refuse(Guard, caller, operation) is var (error, message)
                ? Refuse(error, message)
                : ExecuteOne(caller, operation, LastZxid.Next(), nowMs);
            return reply.IsOk ? Commit(reply) : reply;
        }
    }

    /// <summary>Records that a live session has a new connection, by writing its record again.</summary>
    /// <param name="session">The session.</param>
    /// <param name="timeoutMs">Its timeout, which is used only if the tree has not applied the first record yet.</param>
    /// <param name="nowMs">The transaction's time, milliseconds since 1970.</param>
    public ZNodeReply Move(SessionId session, int timeoutMs, long nowMs)
    {
        lock (_tree.Gate)
        {
            Settle(nowMs);
            if (IsSuperseded)
            {
                return Refuse(ZNodeError.ConnectionLoss, "This sequencer was fenced by a newer one.");
            }
            Invariant.Holds(IsAlive(session));
            // The stored timeout never changes, because silos derive the connection's lease from it.
            _emit.Session(session, LastZxid.Next(), _tree.Sessions.GetValueOrDefault(session, timeoutMs));
            return Commit(new ZNodeReply { Zxid = LastZxid.Next() });
        }
    }

    /// <summary>Deletes an expired container or TTL znode, assuming that the wall clock was never adjusted.</summary>
    public ZNodeReply Reap(string path, long nowMs) => Reap(path, ClockReading.FromInt64(nowMs));

    /// <summary>Deletes an expired container or TTL znode. Returns an error if it is no longer eligible.</summary>
    public ZNodeReply Reap(string path, ClockReading now)
    {
        lock (_tree.Gate)
        {
            Settle(now.NowMs);
            if (IsSuperseded)
            {
                return Refuse(ZNodeError.ConnectionLoss, "This sequencer was fenced by a newer one.");
            }
            if (_pending.Find(path) is not { } node)
            {
                return Refuse(ZNodeError.NoNode, $"{path} does not exist.");
            }
            if (node.ChildCount > 0)
            {
                return Refuse(ZNodeError.NotEmpty, $"{path} has children.");
            }
            if (
                _copies.Holds.HolderOf(path) is not null
                || !ReapRules.IsDue(node.Image.Owner, node.ChildCount, node.Counters.Cversion, node.Image.MtimeMs, now)
            )
            {
                return Refuse(ZNodeError.BadVersion, $"{path} has not expired.");
            }
            return Commit(Remove(path, node, LastZxid.Next()));
        }
    }

    /// <summary>Executes one step of a copy, which <see cref="CopyPaths"/> names.</summary>
    public ZNodeReply Copy(string copy, CopyStep step, ClockReading now)
    {
        lock (_tree.Gate)
        {
            Settle(now.NowMs);
            if (IsSuperseded)
            {
                return Refuse(ZNodeError.ConnectionLoss, "This sequencer was fenced by a newer one.");
            }
            Zxid zxid = LastZxid.Next();
            _pending.BeginUndoable();
            try
            {
                _copies.Execute(copy, step, zxid, now.SteadyMs);
            }
            catch (CopyRefusedException refusal)
            {
                _pending.EndUndoable(keep: false);
                _emit.Abort();
                return Refuse(refusal.Error, refusal.Message);
            }
            _pending.EndUndoable(keep: true);
            if (step is HoldSubtree { Replaces: true } hold)
            {
                RemoveEphemerals(new SubtreeSet(hold.Root), zxid);
            }
            return Commit(new ZNodeReply { Zxid = zxid });
        }
    }

    /// <summary>Returns an import that will not finish and must be discarded, or null.</summary>
    public string? FindAbandonedImport(ClockReading now) => _copies.FindAbandoned(now.SteadyMs);

    private void GiveUpHistory(long skipped)
    {
        lock (_tree.Gate)
        {
            if (IsSuperseded)
            {
                return; // The log refuses this epoch's record.
            }
            foreach (SessionId session in _ephemerals.Keys.ToArray())
            {
                CloseSession(new CloseSessionOperation(session), LastZxid);
            }
            foreach ((string path, int counter) in SequenceSkips.Find(_tree, skipped))
            {
                PendingNode node = _pending.Touch(path, _pending.Find(path), LastZxid);
                node.Counters = node.Counters with { Cversion = counter };
                _emit.Counters(path, LastZxid, node.Counters);
            }
        }
    }

    private void Settle(long nowMs)
    {
        _emit.NowMs = nowMs;
        _pending.Forget(_tree.Applied);
        _usage.Forget(_tree.Applied);
    }

    private ZNodeReply Commit(ZNodeReply reply)
    {
        LastZxid = reply.Zxid;
        _emit.Commit();
        _ephemeralChanges.Clear();
        return reply;
    }

    private ZNodeReply ExecuteOne(ZNodeCaller caller, WriteOperation operation, Zxid zxid, long nowMs) =>
        operation switch
        {
            CreateOperation create => Create(caller, create, zxid, nowMs),
            DeleteOperation delete => Delete(caller, delete, zxid),
            DeleteTreeOperation delete => DeleteTree(caller, delete, zxid),
            SetDataOperation set => SetData(caller, set, zxid, nowMs),
            SetAclOperation set => SetAcl(caller, set, zxid),
            OpenSessionOperation open => OpenSession(open, zxid, nowMs),
            CloseSessionOperation close => CloseSession(close, zxid),
            CheckOperation or CheckMissingOperation => Refuse(ZNodeError.Unimplemented, "A check is only possible within a multi."),
            _ => Refuse(ZNodeError.Unimplemented, $"{operation.GetType().Name} is not supported."),
        };

    private ZNodeReply Create(ZNodeCaller caller, CreateOperation create, Zxid zxid, long nowMs)
    {
        if (CheckCreate(caller, create) is { } early)
        {
            return early;
        }
        (ZNodeError error, IReadOnlyList<AclEntry>? acl) = NormaliseAcl(create.Acl, caller);
        if (acl is null)
        {
            return Refuse(error, "The access control list is empty, or has an entry that is not valid.");
        }
        string parentPath = ParentOf(create.Path);
        if (_pending.Find(parentPath) is not { } parent)
        {
            return Refuse(ZNodeError.NoNode, $"{parentPath} does not exist.");
        }
        string path = IsSequential(create.Mode) ? ZNodePath.AppendSequence(create.Path, parent.Counters.Cversion) : create.Path;
        bool exists = FindVisible(path) is not null;
        if (!exists && Forbid(caller, ZNodePermissions.Create, path) is { } forbidden)
        {
            return forbidden;
        }
        if (Deny(caller, ZNodePermissions.Create, parentPath, parent) is { } denied)
        {
            return denied;
        }
        if (!exists && parentPath == ZNodePath.Root && Subtrees?.RefuseCreation(caller, path) is { } reserved)
        {
            return Refuse(reserved);
        }
        if (IsSequential(create.Mode) && Wrapping.IsSequenceUsedUp(parent.Counters.Cversion))
        {
            return Refuse(
                ZNodeError.BadArguments,
                $"{parentPath} has used up its sequence numbers. Stop its clients, delete it and create it again."
            );
        }
        if (ZNodePath.Check(path) is { } problem)
        {
            return Refuse(ZNodeError.BadArguments, problem);
        }
        if (exists)
        {
            return create.MayExist ? Nothing(zxid) with { Path = path } : Refuse(ZNodeError.NodeExists, $"{path} already exists.");
        }
        if (parent.Image.Owner.IsEphemeral)
        {
            return Refuse(ZNodeError.NoChildrenForEphemerals, $"{parentPath} is ephemeral and cannot have children.");
        }
        int dataLength = create.Data?.Length ?? -1;
        if (!_usage.Allows(path, 1, Math.Max(dataLength, 0), _options.EnforceQuota))
        {
            return Refuse(ZNodeError.QuotaExceeded, $"The write would exceed a hard quota on {path} or an ancestor.");
        }

        NodeOwner owner = OwnerOf(caller, create);
        PendingNode node = _pending.Touch(path, null, zxid);
        (node.Exists, node.ChildCount) = (true, 0);
        node.Image = NodeImage.Created(zxid, nowMs, owner, AssignOwner(acl, path, parent, creator: caller), dataLength);
        node.Counters = new ChildCounters(0, zxid);
        parent = _pending.Touch(parentPath, parent, zxid);
        parent.ChildCount++;
        parent.Counters = new ChildCounters(Wrapping.CountChildren(parent.Counters.Cversion, 1), zxid);
        Own(owner, path);
        _usage.Add(zxid, path, 1, Math.Max(dataLength, 0));
        _emit.Node(path, zxid, node.Image, create.Data);
        _emit.Counters(parentPath, zxid, parent.Counters);
        return new ZNodeReply
        {
            Zxid = zxid,
            Path = path,
            Stat = node.Stat,
        };
    }

    private ZNodeReply? CheckCreate(ZNodeCaller caller, CreateOperation create)
    {
        bool hasTtl = create.Mode is CreateMode.PersistentWithTtl or CreateMode.PersistentSequentialWithTtl;
        if (!Enum.IsDefined(create.Mode))
        {
            return Refuse(ZNodeError.BadArguments, $"{(int)create.Mode} is not a valid create mode.");
        }
        if (hasTtl ? create.TtlMs is < 1 or > NodeOwner.TtlMsMax : create.TtlMs != 0)
        {
            return Refuse(
                ZNodeError.BadArguments,
                hasTtl ? $"The TTL must be from 1 to {NodeOwner.TtlMsMax} milliseconds." : "Only TTL znodes have a TTL."
            );
        }
        if (create.MayExist && IsSequential(create.Mode))
        {
            return Refuse(ZNodeError.BadArguments, "MayExist cannot be used with a sequential znode.");
        }
        if (create.Mode is CreateMode.Ephemeral or CreateMode.EphemeralSequential && caller.Session == SessionId.None)
        {
            return Refuse(ZNodeError.BadArguments, "An ephemeral znode needs a session.");
        }
        return create.Path is not ['/', ..] || create.Path.Contains('\0', StringComparison.Ordinal)
            ? Refuse(ZNodeError.BadArguments, "The path must start with '/' and must not contain NUL.")
            : CheckData(create.Data);
    }

    private ZNodeReply Delete(ZNodeCaller caller, DeleteOperation delete, Zxid zxid)
    {
        if (delete.Path is not ['/', ..] || delete.Path.Contains('\0', StringComparison.Ordinal) || ZNodePath.IsReserved(delete.Path))
        {
            return Refuse(ZNodeError.BadArguments, $"'{delete.Path}' cannot be deleted.");
        }
        string parentPath = ParentOf(delete.Path);
        if (_pending.Find(parentPath) is not { } parent)
        {
            return NoNode(delete.Path);
        }
        if (Forbid(caller, ZNodePermissions.Delete, delete.Path) is { } forbidden)
        {
            return forbidden;
        }
        if (DenyDeletion(caller, delete.Path, parentPath, parent) is { } denied)
        {
            return denied;
        }
        if (_pending.Find(delete.Path) is not { } node)
        {
            return NoNode(delete.Path);
        }
        if (!Fits(delete.ExpectedVersion, node.Image.Version))
        {
            return BadVersion(delete.Path, delete.ExpectedVersion, node.Image.Version);
        }
        return node.ChildCount > 0
            ? Refuse(ZNodeError.NotEmpty, $"{delete.Path} has {node.ChildCount} children.")
            : Remove(delete.Path, node, zxid);
    }

    private ZNodeReply DeleteTree(ZNodeCaller caller, DeleteTreeOperation delete, Zxid zxid)
    {
        if (
            (
                ZNodePath.IsReserved(delete.Path)
                    ? Refuse(ZNodeError.BadArguments, $"'{delete.Path}' cannot be deleted.")
                    : CheckPath(delete.Path)
            ) is
            { } refusal
        )
        {
            return refusal;
        }
        string parentPath = ParentOf(delete.Path);
        if (_pending.Find(parentPath) is not { } parent)
        {
            return NoNode(delete.Path);
        }
        if (Forbid(caller, ZNodePermissions.Delete, delete.Path) is { } forbidden)
        {
            return forbidden;
        }
        if (DenyDeletion(caller, delete.Path, parentPath, parent) is { } denied)
        {
            return denied;
        }
        if (_pending.Find(delete.Path) is null)
        {
            return NoNode(delete.Path);
        }
        long nodesMax = Math.Min(delete.NodesMax, _treeNodesLeft);
        if (_pending.Subtree(delete.Path, nodesMax) is not { } paths)
        {
            return Refuse(ZNodeError.NotEmpty, $"The subtree at {delete.Path} has more than {nodesMax} znodes.");
        }
        foreach (string path in paths)
        {
            if (_pending.Find(path) is { ChildCount: > 0 } node && Deny(caller, ZNodePermissions.Delete, path, node) is { } closed)
            {
                return closed;
            }
        }
        if (paths.Select(path => Forbid(caller, ZNodePermissions.Delete, path)).FirstOrDefault(refused => refused is not null) is { } below)
        {
            return below;
        }
        _treeNodesLeft -= paths.Count;
        for (int i = paths.Count - 1; i >= 0; i--)
        {
            Remove(paths[i], _pending.Find(paths[i])!, zxid);
        }
        return new ZNodeReply { Zxid = zxid };
    }

    private ZNodeReply Remove(string path, PendingNode node, Zxid zxid)
    {
        _emit.Deleted(path, zxid, node);
        Disown(node.Image.Owner, path);
        _usage.Add(zxid, path, -1, -Math.Max(node.Image.DataLength, 0));
        string parentPath = ParentOf(path);
        PendingNode parent = _pending.Touch(parentPath, _pending.Find(parentPath), zxid);
        parent.ChildCount--;
        parent.Counters = parent.Counters with { Pzxid = zxid };
        _emit.Counters(parentPath, zxid, parent.Counters);
        PendingNode removed = _pending.Touch(path, node, zxid);
        removed.Exists = false;
        return new ZNodeReply { Zxid = zxid };
    }

    private ZNodeReply SetData(ZNodeCaller caller, SetDataOperation set, Zxid zxid, long nowMs)
    {
        if ((CheckPath(set.Path) ?? CheckData(set.Data)) is { } refusal)
        {
            return refusal;
        }
        if (_pending.Find(set.Path) is not { } node)
        {
            return NoNode(set.Path);
        }
        if (Forbid(caller, ZNodePermissions.Write, set.Path) is { } forbidden)
        {
            return forbidden;
        }
        if (Deny(caller, ZNodePermissions.Write, set.Path, node) is { } denied)
        {
            return denied;
        }
        int dataLength = set.Data?.Length ?? -1;
        int growth = Math.Max(dataLength, 0) - Math.Max(node.Image.DataLength, 0);
        if (!_usage.Allows(set.Path, 0, growth, _options.EnforceQuota))
        {
            return Refuse(ZNodeError.QuotaExceeded, $"The write would exceed a hard quota on {set.Path} or an ancestor.");
        }
        if (!Fits(set.ExpectedVersion, node.Image.Version))
        {
            return BadVersion(set.Path, set.ExpectedVersion, node.Image.Version);
        }
        node = _pending.Touch(set.Path, node, zxid);
        node.Image = node.Image with
        {
            Mzxid = zxid,
            MtimeMs = nowMs,
            Version = VersionAfter(caller, set.Path, node.Image.Version),
            DataLength = dataLength,
        };
        _usage.Add(zxid, set.Path, 0, growth);
        _emit.Node(set.Path, zxid, node.Image, set.Data);
        return new ZNodeReply { Zxid = zxid, Stat = node.Stat };
    }

    private ZNodeReply SetAcl(ZNodeCaller caller, SetAclOperation set, Zxid zxid)
    {
        if (CheckPath(set.Path) is { } refusal)
        {
            return refusal;
        }
        (ZNodeError error, IReadOnlyList<AclEntry>? acl) = NormaliseAcl(set.Acl, caller);
        if (acl is null)
        {
            return Refuse(error, "The access control list is empty, or has an entry that is not valid.");
        }
        if (_pending.Find(set.Path) is not { } node)
        {
            return NoNode(set.Path);
        }
        if (Forbid(caller, ZNodePermissions.Admin, set.Path) is { } forbidden)
        {
            return forbidden;
        }
        if (Deny(caller, ZNodePermissions.Admin, set.Path, node) is { } denied)
        {
            return denied;
        }
        if (!Fits(set.ExpectedVersion, node.Image.Aversion))
        {
            return BadVersion(set.Path, set.ExpectedVersion, node.Image.Aversion);
        }
        acl = AssignOwner(acl, set.Path, node, creator: null);
        node = _pending.Touch(set.Path, node, zxid);
        node.Image = node.Image with { Acl = acl, Aversion = Wrapping.NextVersion(node.Image.Aversion) };
        _emit.Acl(set.Path, zxid, acl, node.Image.Aversion);
        return new ZNodeReply { Zxid = zxid, Stat = node.Stat };
    }

    private ZNodeReply Check(ZNodeCaller caller, CheckOperation check, Zxid zxid)
    {
        if (CheckPath(check.Path) is { } refusal)
        {
            return refusal;
        }
        if (FindVisible(check.Path) is not { } node || (check.Czxid != Zxid.Zero && check.Czxid != node.Image.Czxid))
        {
            return NoNode(check.Path);
        }
        if (Deny(caller, ZNodePermissions.Read, check.Path, node) is { } denied)
        {
            return denied;
        }
        return Fits(check.ExpectedVersion, node.Image.Version)
            ? new ZNodeReply { Zxid = zxid }
            : BadVersion(check.Path, check.ExpectedVersion, node.Image.Version);
    }

    private ZNodeReply CheckMissing(ZNodeCaller caller, CheckMissingOperation check, Zxid zxid)
    {
        if (CheckPath(check.Path) is { } refusal)
        {
            return refusal;
        }
        string parentPath = ParentOf(check.Path);
        if (_pending.Find(parentPath) is { } parent && Deny(caller, ZNodePermissions.Read, parentPath, parent) is { } denied)
        {
            return denied;
        }
        return FindVisible(check.Path) is { } node && Fits(check.RefusedVersion, node.Image.Version)
            ? Refuse(ZNodeError.NodeExists, $"{check.Path} exists.")
            : new ZNodeReply { Zxid = zxid };
    }

    // A no-op transaction, which still takes a zxid.
    private ZNodeReply Nothing(Zxid zxid)
    {
        _emit.Begin(zxid);
        return new ZNodeReply { Zxid = zxid };
    }

    private ZNodeReply Multi(ZNodeCaller caller, MultiOperation multi, long nowMs)
    {
        if (MultiRules.Check(multi, _options) is { } problem)
        {
            return Refuse(problem.Error, problem.Message);
        }
        Zxid zxid = LastZxid.Next();
        var results = new ZNodeReply[multi.Operations.Count];
        _pending.BeginUndoable();
        int failed = -1;
        for (int i = 0; i < results.Length && failed < 0; i++)
        {
            results[i] = multi.Operations[i] switch
            {
                var any when HiddenPaths.Refuse(Guard, caller, any) is var (error, message) => Refuse(error, message),
                CheckOperation check => Check(caller, check, zxid),
                CheckMissingOperation check => CheckMissing(caller, check, zxid),
                WriteOperation operation => ExecuteOne(caller, operation, zxid, nowMs),
            };
            failed = results[i].IsOk ? -1 : i;
        }
        _pending.EndUndoable(keep: failed < 0);
        if (failed < 0)
        {
            _emit.Begin(zxid);
            return Commit(new ZNodeReply { Zxid = zxid, Results = results });
        }
        _emit.Abort();
        _usage.Undo(zxid);
        UndoEphemerals();
        return MultiRules.Failure(results, failed, LastZxid);
    }

    private ZNodeReply OpenSession(OpenSessionOperation open, Zxid zxid, long nowMs)
    {
        int timeoutMs = NegotiateTimeoutMs(open.TimeoutMs);
        SessionId session;
        do
        {
            session = _sessionIds.Next(open.Node, nowMs);
        } while (IsAlive(session));
        _ephemerals.Add(session, []);
        _emit.Session(session, zxid, timeoutMs);
        return new ZNodeReply { Zxid = zxid, Session = new SessionGrant(session, ReadOnlyMemory<byte>.Empty, timeoutMs) };
    }

    private ZNodeReply CloseSession(CloseSessionOperation close, Zxid zxid)
    {
        if (!_ephemerals.Remove(close.Session, out HashSet<string>? paths))
        {
            return Refuse(ZNodeError.SessionExpired, $"Session {close.Session} has ended.");
        }
        foreach (string path in paths)
        {
            Remove(path, _pending.Find(path)!, zxid);
        }
        _emit.SessionClosed(close.Session, zxid);
        return new ZNodeReply { Zxid = zxid };
    }

    // Otherwise the end of their sessions would change a held subtree.
    private void RemoveEphemerals(SubtreeSet subtree, Zxid zxid)
    {
        foreach (string path in _ephemerals.Values.SelectMany(paths => paths).Where(path => subtree.Covers(path)).ToArray())
        {
            Remove(path, _pending.Find(path)!, zxid);
        }
    }

    private void Own(NodeOwner owner, string path)
    {
        if (owner.IsEphemeral)
        {
            _ephemerals[owner.Session].Add(path);
            _ephemeralChanges.Add((true, owner.Session, path));
        }
    }

    private void Disown(NodeOwner owner, string path)
    {
        if (owner.IsEphemeral && _ephemerals.TryGetValue(owner.Session, out HashSet<string>? paths))
        {
            paths.Remove(path);
            _ephemeralChanges.Add((false, owner.Session, path));
        }
    }

    private void UndoEphemerals()
    {
        for (int i = _ephemeralChanges.Count - 1; i >= 0; i--)
        {
            (bool added, SessionId session, string path) = _ephemeralChanges[i];
            _ = added ? _ephemerals[session].Remove(path) : _ephemerals[session].Add(path);
        }
        _ephemeralChanges.Clear();
    }

    private (ZNodeError Error, IReadOnlyList<AclEntry>? Acl) NormaliseAcl(IReadOnlyList<AclEntry> acl, ZNodeCaller caller)
    {
        if (ReferenceEquals(acl, AclEntry.Open))
        {
            return (ZNodeError.Ok, acl);
        }
        (ZNodeError error, IReadOnlyList<AclEntry>? normalised) = AclRules.Normalise(acl, caller.Identities);
        return (error, normalised is null ? null : _tree.Acls.Intern(normalised));
    }

    // The nearest znode is the parent of a new znode, or the znode whose ACL changes.
    private IReadOnlyList<AclEntry> AssignOwner(IReadOnlyList<AclEntry> acl, string path, PendingNode nearest, ZNodeCaller? creator)
    {
        ReadOnlySpan<char> top = SubtreeOwners.TopOf(path);
        bool isTop = top.Length == path.Length;
        string? owner =
            Subtrees is not { } subtrees ? null
            : isTop && creator is not null ? subtrees.FindCreator(creator, path)
            : SubtreeOwners.NameIn(nearest.Image.Acl) is { } inherited ? inherited
            // An open subtree that was imported below an owned znode stays open.
            : AclRules.Allows(nearest.Image.Acl, ZNodePermissions.All, []) ? null
            : SubtreeOwners.NameIn(_pending.Find(top.ToString())?.Image.Acl);
        return _tree.Acls.Intern(SubtreeOwners.Assign(acl, owner, isTop));
    }

    private ZNodeReply? CheckPath(string path) => ZNodePath.Check(path) is { } problem ? Refuse(ZNodeError.BadArguments, problem) : null;

    private ZNodeReply? CheckData(ReadOnlyMemory<byte>? data) =>
        (data?.Length ?? 0) <= _options.DataBytesMax
            ? null
            : Refuse(ZNodeError.BadArguments, $"The data is {data!.Value.Length} bytes; a znode holds at most {_options.DataBytesMax}.");

    // The parent of both "/" and "/a" is the root: a sequential znode may be created with the path "/".
    private static string ParentOf(string path) => ZNodePath.ParentOf(path) is { Length: > 0 } parent ? parent.ToString() : ZNodePath.Root;

    private static bool IsSequential(CreateMode mode) =>
        mode is CreateMode.PersistentSequential or CreateMode.EphemeralSequential or CreateMode.PersistentSequentialWithTtl;

    private static NodeOwner OwnerOf(ZNodeCaller caller, CreateOperation create) =>
        create.Mode switch
        {
            CreateMode.Ephemeral or CreateMode.EphemeralSequential => NodeOwner.OfSession(caller.Session),
            CreateMode.Container => NodeOwner.Container,
            CreateMode.PersistentWithTtl or CreateMode.PersistentSequentialWithTtl => NodeOwner.OfTtl(create.TtlMs),
            _ => NodeOwner.None,
        };

    // When the service writes the server configuration znode, its version is -1, as in ZooKeeper after a reconfiguration.
    private static int VersionAfter(ZNodeCaller caller, string path, int version) =>
        path == ServerConfiguration.Path && caller.Identities.Contains(ZNodeCaller.Service.Identities[0])
            ? -1
            : Wrapping.NextVersion(version);

    private static bool Fits(int expected, int version) => expected == WriteOperation.AnyVersion || expected == version;

    private ZNodeReply? Forbid(ZNodeCaller caller, ZNodePermissions change, string path) =>
        _copies.Holds.HolderOf(path) is { } copy ? Refuse(ZNodeError.NoAuth, CopyPaths.Explain(copy, path))
        : CopyPaths.Contains(path) ? Refuse(ZNodeError.NoAuth, $"{path} belongs to the service: users cannot change it.")
        : Guard?.Check(caller, change, path) is { } refusal ? Refuse(refusal.Error, refusal.Message)
        : null;

    private PendingNode? FindVisible(string path) => _copies.Holds.Hides(path) ? null : _pending.Find(path);

    private ZNodeReply NoNode(string path) => Refuse(ZNodeError.NoNode, $"{path} does not exist.");

    private ZNodeReply? Deny(ZNodeCaller caller, ZNodePermissions needed, string path, PendingNode node) =>
        Subtrees.Allows(node.Image.Acl, needed, caller.Identities, path)
            ? null
            : Refuse(Subtrees.Explain(node.Image.Acl, needed, caller.Identities, path));

    private ZNodeReply? DenyDeletion(ZNodeCaller caller, string path, string parentPath, PendingNode parent) =>
        Deny(caller, ZNodePermissions.Delete, parentPath, parent)
        ?? (
            parentPath == ZNodePath.Root
            && _pending.Find(path) is { } top
            && Subtrees.RefuseRemoval(top.Image.Acl, caller.Identities, path) is { } refusal
                ? Refuse(refusal)
                : null
        );

    private ZNodeReply BadVersion(string path, int expected, int version) =>
        Refuse(ZNodeError.BadVersion, $"{path} has version {version}, not {expected}.");

    private ZNodeReply Refuse((ZNodeError Error, string Message) refusal) => Refuse(refusal.Error, refusal.Message);

    private ZNodeReply Refuse(ZNodeError error, string message) => ZNodeReply.Refused(error, message, LastZxid);
}

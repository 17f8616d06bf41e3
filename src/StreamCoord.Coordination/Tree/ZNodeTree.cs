using System.Collections.Concurrent;
using System.Text;
using StreamCoord.Clocks;
using StreamCoord.Coordination.Acls;
using StreamCoord.Coordination.Copies;
using StreamCoord.Coordination.Quotas;
using StreamCoord.Coordination.Watches;
using StreamCoord.ZNodes;

namespace StreamCoord.Coordination.Tree;

/// <summary>
/// The committed tree as of <see cref="Applied"/>, without znode data. Applies the log's records and notifies this silo's watchers. Records
/// are after-images, so applying them is idempotent.
/// </summary>
/// <remarks>
/// All state is guarded by <see cref="Gate"/>. Each batch is applied under it, so the lock holder sees a state between transactions, with
/// every event up to <see cref="Applied"/> already passed to its watchers. No method blocks, so the lock is held only briefly. In memory
/// only; the log provides durability.
/// </remarks>
public sealed class ZNodeTree : IWatcherSets
{
    private readonly ZNode _root = new("", null) { IsKnown = true };
    private readonly ProjectionTable _projections = new();
    private readonly Dictionary<SessionId, int> _sessions = [];
    private readonly Dictionary<SessionId, HashSet<ZNode>> _ephemerals = [];

    // When each session last got a new connection, if that was after the load. Read without the lock.
    private readonly ConcurrentDictionary<SessionId, Zxid> _moves = new();

    // All container and TTL znodes.
    private readonly HashSet<ZNode> _reapable = [];

    // The znodes whose sequence numbers have come near their end. Some may be deleted by now.
    private readonly HashSet<ZNode> _ending = [];

    // The topmost znodes of the imports in the log that this process has read, and when they became visible.
    private readonly Dictionary<ZNode, Zxid> _published = [];

    // A scratch buffer for the path of the record being applied.
    private char[] _path = new char[256];

    // The value of Applied. Accessed with Volatile, so it can be read without the lock.
    private long _applied;

    // The zxid of the batch being applied.
    private Zxid _applying;

    // Whether that batch belongs to an unfinished import, and so fires no watches.
    private bool _isHidden;

    // Set by CompleteLoad. Until then, no watches fire and quota usage is not tracked.
    private bool _isLoaded;

    // The running total for DataBytes.
    private long _dataBytes = ZNodePath.Root.Length;

    /// <summary>Creates a tree with ZooKeeper's initial znodes.</summary>
    public ZNodeTree()
    {
        _root.Image = InitialImage(AclEntry.Open, 0, 0);
        Slots.Add(_root);
        AddInitial("/zookeeper", AclEntry.Open, 0);
        AddInitial("/zookeeper/quota", AclEntry.Open, 0);
        AddInitial("/zookeeper/config", AclEntry.ReadOnly, -1);
    }

    /// <summary>The tree's lock. Also guards its projections, watches and quotas.</summary>
    public Lock Gate { get; } = new();

    /// <summary>The newest transaction in the tree.</summary>
    public Zxid Applied
    {
        get => new(Volatile.Read(ref _applied));
        private set => Volatile.Write(ref _applied, value.Value);
    }

    /// <summary>The log offset after the last applied transaction.</summary>
    public Offset NextOffset { get; private set; } = Offset.Zero;

    /// <summary>How many znodes there are.</summary>
    public int NodeCount => Slots.Count;

    /// <summary>Hides paths from readers. Set it before the tree is read.</summary>
    public IChangeGuard? Guard
    {
        get;
        set => (field, _projections.Subtrees) = (value, value?.Subtrees);
    }

    /// <inheritdoc cref="IChangeGuard.Subtrees"/>
    public ISubtreeGuard? Subtrees => _projections.Subtrees;

    /// <summary>Characters of all paths and bytes of all data, as ZooKeeper counts them (<c>zk_approximate_data_size</c>).</summary>
    public long DataBytes => _dataBytes;

    /// <summary>How many ephemeral znodes there are.</summary>
    public int EphemeralCount => _ephemerals.Values.Sum(nodes => nodes.Count);

    /// <summary>How many watches the connections of this silo have.</summary>
    public int WatchCount => _projections.WatchCount;

    /// <summary>The number of paths that are watched, or were until a moment ago.</summary>
    public int WatchedPathCount => _projections.PinnedCount;

    /// <summary>All watches except child watches.</summary>
    public IEnumerable<DataWatch> DataWatches => _projections.DataWatches;

    /// <summary>Called under the lock when <see cref="TakeUnwatched"/> may have new paths. Must not block.</summary>
    public Action? WatchesRemoved
    {
        get => _projections.WatchesRemoved;
        set => _projections.WatchesRemoved = value;
    }

    /// <summary>The live sessions and their timeouts in milliseconds.</summary>
    public IReadOnlyDictionary<SessionId, int> Sessions => _sessions;

    /// <summary>The secret that session passwords are derived from; null before the first epoch.</summary>
    public byte[]? Secret { get; internal set; }

    /// <inheritdoc/>
    bool IWatcherSets.HasRecursive => _projections.HasRecursive;

    internal NodeSlots Slots { get; } = new();

    internal AclTable Acls { get; } = new();

    internal QuotaTable Quotas { get; } = new();

    internal HoldTable Holds { get; private set; } = new();

    internal ZNode Root => _root;

    /// <summary>Applies one log record. A batch starts with its zxid record and ends with a call to <see cref="CompleteBatch"/>.</summary>
    /// <exception cref="TreeFormatException">The record is not recognized.</exception>
    public void Apply(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isTombstone, Offset offset)
    {
        if (key.Length < 2 || key[1] != (byte)':')
        {
            throw new TreeFormatException("A record of the znode tree has a key that this build does not know.");
        }
        switch ((TreeRecordKind)key[0])
        {
            case TreeRecordKind.Zxid:
                _applying = TreeRecordCodec.ReadZxid(value);
                _isHidden = TreeRecordCodec.IsHidden(value);
                break;
            case TreeRecordKind.Node when isTombstone:
                RemoveNode(DecodePath(key));
                break;
            case TreeRecordKind.Node:
                ApplyNode(DecodePath(key), value, offset);
                break;
            case TreeRecordKind.Acl:
                ApplyAcl(DecodePath(key), value, isTombstone);
                break;
            case TreeRecordKind.Counters:
                ApplyCounters(DecodePath(key), value, isTombstone);
                break;
            case TreeRecordKind.Session:
                ApplySession(TreeRecordCodec.ReadSessionKey(key), value, isTombstone);
                break;
            case TreeRecordKind.Secret:
                Secret = value.ToArray();
                break;
            default:
                throw new TreeFormatException(
                    $"A record of the znode tree has a key of kind '{(char)key[0]}', which this build does not know."
                );
        }
    }

    /// <summary>Ends a batch. Its changes become visible when the lock is released.</summary>
    public void CompleteBatch(Offset nextOffset)
    {
        NextOffset = nextOffset;
        Applied = Zxid.Max(Applied, _applying);
    }

    /// <summary>
    /// Ends loading; from now on each batch is the next transaction. Recomputes quota usage, because loading may have mixed old and new
    /// records.
    /// </summary>
    /// <exception cref="TreeFormatException">The log and the checkpoint are inconsistent.</exception>
    public void CompleteLoad()
    {
        for (int slot = 0; slot < Slots.End; slot++)
        {
            if (Slots[slot] is { IsKnown: false } orphan)
            {
                throw new TreeFormatException($"The log of the znode tree has children of {orphan.Path} but not the znode itself.");
            }
        }
        Quotas.Recount(Measure);
        Holds = HoldTable.Of(this);
        _isLoaded = true;
    }

    /// <summary>Gets or creates the projection of a path.</summary>
    public ZNodeProjection Project(string path) => _projections.Project(path);

    /// <summary>The projection of a path, or null.</summary>
    public ZNodeProjection? FindProjection(string path) => _projections.FindProjection(path);

    /// <summary>Removes a projection. Returns false and keeps it if it has watches.</summary>
    public bool TryDrop(ZNodeProjection projection) => _projections.TryDrop(projection);

    /// <summary>Finds expired container and TTL znodes, assuming that the wall clock was never adjusted.</summary>
    public IReadOnlyList<string> FindReapable(long nowMs, int countMax) => FindReapable(ClockReading.FromInt64(nowMs), countMax);

    /// <summary>Finds containers whose last child was deleted, and expired TTL znodes without children.</summary>
    public IReadOnlyList<string> FindReapable(ClockReading now, int countMax)
    {
        return
        [
            .. _reapable
                .Where(node => ReapRules.IsDue(node.Owner, node.ChildCount, node.Counters.Cversion, node.MtimeMs, now))
                .Select(node => node.Path)
                .Where(path => Holds.HolderOf(path) is null)
                .Take(countMax),
        ];
    }

    /// <summary>Finds the znodes that may get sequential children and will soon have no number for them, with the numbers left.</summary>
    public IReadOnlyList<(string Path, long Left)> FindEndingSequences()
    {
        _ending.RemoveWhere(node => Find(node.Path) != node || !Wrapping.IsSequenceEnding(node.Counters.Cversion));
        return
        [
            .. from node in _ending
            where node.ChildCount == 0 || node.Children!.Take(100).Any(child => SequenceSkips.IsNumbered(child.Name))
            let counter = node.Counters.Cversion
            select (node.Path, Wrapping.IsSequenceUsedUp(counter) ? 0 : int.MaxValue + 1L - counter),
        ];
    }

    /// <summary>Adds watches to a projection.</summary>
    public void Arm(ZNodeProjection projection, IWatcher watcher, WatchKinds kinds) => _projections.Arm(projection, watcher, kinds);

    /// <summary>Removes watches of a watcher from a path; false when it had none of these kinds there.</summary>
    public bool Disarm(string path, IWatcher watcher, WatchKinds kinds) => _projections.Disarm(path, watcher, kinds);

    /// <summary>True when a watcher has a watch of any of these kinds on a path.</summary>
    public bool HasWatch(string path, IWatcher watcher, WatchKinds kinds) => _projections.HasWatch(path, watcher, kinds);

    /// <summary>Returns who has one of these kinds of watch on a path.</summary>
    public IEnumerable<IWatcher> WatchersOf(string path, WatchKinds kinds) => FindProjection(path)?.Watchers.Having(kinds) ?? [];

    /// <summary>The Stat of a znode, or null.</summary>
    public ZNodeStat? FindStat(string path) => FindVisible(path)?.Stat;

    /// <summary>
    /// The Stat that decides whether a reconnecting client has missed a change. A mirrored znode's zxids say nothing about that, so it
    /// counts as changed by its mirror's latest transaction. Likewise, an imported znode counts as changed when it became visible.
    /// </summary>
    public ZNodeStat? FindStatForWatch(string path) =>
        (FindStat(path), Holds.HolderOf(path)) switch
        {
            ({ } stat, { } mirror) when Find(mirror)?.Image.Mzxid is { } written => stat with { Mzxid = written, Pzxid = written },
            ({ } stat, _) when _published.Count > 0 && PublishedAt(path) is var at => stat with
            {
                Mzxid = Zxid.Max(stat.Mzxid, at),
                Pzxid = Zxid.Max(stat.Pzxid, at),
            },
            (var stat, _) => stat,
        };

    /// <summary>Reports a watch that was prepared and not set, so that <see cref="TakeUnwatched"/> returns its path.</summary>
    public void Forgo(ZNodeProjection projection) => _projections.Forgo(projection);

    /// <summary>Returns the pinned paths that no longer have watches. Each is returned once.</summary>
    public IReadOnlyList<string> TakeUnwatched() => _projections.TakeUnwatched();

    /// <summary>
    /// Returns the log offset of a znode's data if the data is not cached and does not exceed <paramref name="bytesMax"/>; otherwise
    /// <see cref="Offset.None"/>.
    /// </summary>
    public Offset FindMissingData(string path, int bytesMax = int.MaxValue) =>
        Find(path) is { } node && node.DataLength <= bytesMax && FindProjection(path)?.TryGetData(node, out _) != true
            ? node.DataOffset
            : Offset.None;

    /// <summary>Caches a record value read from the log. Returns false if a newer transaction has superseded it.</summary>
    public bool TryProvide(ZNodeProjection projection, Offset dataOffset, ReadOnlySpan<byte> value)
    {
        if (Find(projection.Path)?.DataOffset != dataOffset)
        {
            return false;
        }
        projection.SetData(dataOffset, TreeRecordCodec.ReadData(value));
        return true;
    }

    /// <inheritdoc/>
    bool IWatcherSets.MayHaveRecursive(int pathLength) => _projections.MayHaveRecursive(pathLength);

    /// <inheritdoc/>
    WatcherSet? IWatcherSets.Find(ReadOnlySpan<char> path) => _projections.Find(path);

    /// <summary>Returns the computed data of a quota's stats znode, or null for any other path.</summary>
    internal byte[]? UsageTextAt(string path) =>
        !Quotas.IsEmpty && QuotaPaths.PrefixOfStats(path) is { } prefix && Quotas.Find(prefix) is { } quota && quota.Path == prefix
            ? Encoding.ASCII.GetBytes(quota.Usage.Format())
            : null;

    /// <summary>Finds a znode, unless it belongs to an unfinished import.</summary>
    internal ZNode? FindVisible(ReadOnlySpan<char> path) => Holds.Hides(path) ? null : Find(path);

    /// <summary>The topmost znodes of unfinished imports below a path.</summary>
    internal IEnumerable<ZNode> HiddenBelow(string path) =>
        Holds.HiddenRoots.Where(root => ZNodePath.IsBelow(root, path)).Select(root => Find(root)).OfType<ZNode>();

    /// <summary>The children of a znode that belong to unfinished imports.</summary>
    internal IEnumerable<ZNode> HiddenChildrenOf(ZNode parent) => HiddenBelow(parent.Path).Where(root => root.Parent == parent);

    internal ZNode? Find(ReadOnlySpan<char> path)
    {
        if (path is [_, .., '/'])
        {
            return null; // Only the root ends with a slash: "/a/" must not match "/a".
        }
        ZNode? node = _root;
        while (path.Length > 1 && node is not null)
        {
            path = path[1..];
            int end = path.IndexOf('/');
            ReadOnlySpan<char> name = end < 0 ? path : path[..end];
            node = ChildOf(node, name);
            path = end < 0 ? default : path[end..];
        }
        return node;
    }

    /// <summary>Returns true if a session has got a new connection after a zxid, and since the load. Needs no lock.</summary>
    public bool HasMovedAfter(SessionId session, Zxid zxid) => _moves.TryGetValue(session, out Zxid moved) && moved > zxid;

    /// <summary>The ephemeral znodes of a session.</summary>
    public IEnumerable<string> EphemeralPathsOf(SessionId session) => EphemeralsOf(session).Select(node => node.Path);

    internal IReadOnlyCollection<ZNode> EphemeralsOf(SessionId session) =>
        _ephemerals.TryGetValue(session, out HashSet<ZNode>? nodes) ? nodes : [];

    /// <summary>Inserts a znode from a checkpoint.</summary>
    internal ZNode Load(ReadOnlySpan<char> path, in NodeImage image, in ChildCounters counters, Offset dataOffset)
    {
        ZNode node = FindOrAdd(path);
        SetImage(node, image);
        SetCounters(node, counters);
        node.DataOffset = dataOffset;
        return node;
    }

    internal void LoadSession(SessionId session, int timeoutMs) => _sessions[session] = timeoutMs;

    internal void LoadPosition(Zxid zxid, Offset nextOffset) => (_applying, Applied, NextOffset) = (zxid, zxid, nextOffset);

    /// <summary>Znodes and bytes at and below a path, for its quota.</summary>
    internal QuotaUsage Measure(string path)
    {
        long count = 0;
        long bytes = 0;
        var open = new Stack<ZNode>();
        if (Find(path) is { } top)
        {
            open.Push(top);
        }
        while (open.TryPop(out ZNode? node))
        {
            count++;
            bytes += Math.Max(node.Image.DataLength, 0);
            foreach (ZNode child in node.Children ?? Enumerable.Empty<ZNode>())
            {
                open.Push(child);
            }
        }
        return new QuotaUsage(count, bytes);
    }

    private static ZNode? ChildOf(ZNode parent, ReadOnlySpan<char> name) =>
        parent.Children is { } children ? ChildNames.Find(children, name) : null;

    private static NodeImage InitialImage(IReadOnlyList<AclEntry> acl, int aversion, int dataLength) =>
        new(Zxid.Zero, Zxid.Zero, 0, 0, 0, aversion, NodeOwner.None, acl, dataLength);

    private Zxid PublishedAt(string path)
    {
        for (ZNode? node = Find(path); node is not null; node = node.Parent)
        {
            if (_published.TryGetValue(node, out Zxid zxid))
            {
                return zxid;
            }
        }
        return Zxid.Zero;
    }

    private void AddInitial(string path, IReadOnlyList<AclEntry> acl, int aversion) =>
        FindOrAdd(path).Image = InitialImage(acl, aversion, 0);

    private ReadOnlySpan<char> DecodePath(ReadOnlySpan<byte> key)
    {
        ReadOnlySpan<byte> bytes = key[2..];
        if (_path.Length < bytes.Length)
        {
            _path = new char[bytes.Length * 2];
        }
        ReadOnlySpan<char> path = _path.AsSpan(0, Encoding.UTF8.GetChars(bytes, _path));
        return path is ['/', ..] ? path : throw new TreeFormatException("A record of the znode tree has a key without a path.");
    }

    private void ApplyNode(ReadOnlySpan<char> path, ReadOnlySpan<byte> value, Offset offset)
    {
        NodeImage image = TreeRecordCodec.ReadNode(value, Acls, out ReadOnlySpan<byte> data);
        ZNode node = FindOrAdd(path);
        int lengthBefore = Math.Max(node.Image.DataLength, 0);
        bool isNew = TreeRecordCodec.IsBirth(value, image, _applying);
        SetImage(node, image);
        node.DataOffset = offset;
        _projections.FindProjection(path)?.SetData(offset, image.DataLength < 0 ? null : data.ToArray());
        if (!_isLoaded)
        {
            NoteQuotaLimits(path, data);
            return;
        }
        CountQuota(path, isNew ? 1 : 0, data.Length - (isNew ? 0 : lengthBefore));
        NoteQuotaLimits(path, data);
        if (isNew)
        {
            Holds.Created(path);
        }
        if (!_isHidden)
        {
            _projections.NotifyWritten(path, node, isNew, _applying);
        }
    }

    private void ApplyAcl(ReadOnlySpan<char> path, ReadOnlySpan<byte> value, bool isTombstone)
    {
        // Ignore an ACL tombstone: it accompanies the znode's own tombstone, in either order.
        if (!isTombstone && Find(path) is { } node)
        {
            (IReadOnlyList<AclEntry> acl, int aversion) = TreeRecordCodec.ReadAcl(value, Acls);
            (node.Acl, node.Aversion) = (acl, aversion);
        }
    }

    private void ApplyCounters(ReadOnlySpan<char> path, ReadOnlySpan<byte> value, bool isTombstone)
    {
        if (isTombstone)
        {
            return;
        }
        SetCounters(FindOrAdd(path, isKnown: false), TreeRecordCodec.ReadCounters(value));
    }

    private void SetCounters(ZNode node, in ChildCounters counters)
    {
        node.Counters = counters;
        if (Wrapping.IsSequenceEnding(counters.Cversion))
        {
            _ending.Add(node);
        }
    }

    private void ApplySession(SessionId session, ReadOnlySpan<byte> value, bool isTombstone)
    {
        if (isTombstone)
        {
            _sessions.Remove(session);
            _moves.TryRemove(session, out _);
        }
        else
        {
            if (_isLoaded && _sessions.ContainsKey(session))
            {
                _moves[session] = _applying;
            }
            _sessions[session] = TreeRecordCodec.ReadSession(value);
        }
    }

    private void SetImage(ZNode node, in NodeImage image)
    {
        if (node.Owner != image.Owner)
        {
            Unown(node);
            if (image.Owner.IsEphemeral)
            {
                if (!_ephemerals.TryGetValue(image.Owner.Session, out HashSet<ZNode>? own))
                {
                    _ephemerals.Add(image.Owner.Session, own = []);
                }
                own.Add(node);
            }
            else if (image.Owner != NodeOwner.None)
            {
                _reapable.Add(node);
            }
        }
        bool isBirth = !node.IsKnown || node.Image.Czxid != image.Czxid;
        _dataBytes += Math.Max(image.DataLength, 0) - Math.Max(node.Image.DataLength, 0);
        node.IsKnown = true;
        node.Image = image;
        if (isBirth && node.Counters.Pzxid < image.Czxid)
        {
            node.Counters = new ChildCounters(0, image.Czxid);
        }
    }

    private void Unown(ZNode node)
    {
        if (node.Owner.IsEphemeral)
        {
            if (_ephemerals.TryGetValue(node.Owner.Session, out HashSet<ZNode>? own) && own.Remove(node) && own.Count == 0)
            {
                _ephemerals.Remove(node.Owner.Session);
            }
        }
        else if (node.Owner != NodeOwner.None)
        {
            _reapable.Remove(node);
        }
    }

    private ZNode FindOrAdd(ReadOnlySpan<char> path, bool isKnown = true)
    {
        ZNode node = _root;
        while (path.Length > 1)
        {
            path = path[1..];
            int end = path.IndexOf('/');
            ReadOnlySpan<char> name = end < 0 ? path : path[..end];
            node = ChildOf(node, name) ?? Add(node, name.ToString());
            path = end < 0 ? default : path[end..];
        }
        node.IsKnown |= isKnown;
        return node;
    }

    private ZNode Add(ZNode parent, string name)
    {
        var node = new ZNode(name, parent);
        (parent.Children ??= ChildNames.NewSet()).Add(node);
        parent.SharedNames = null;
        Slots.Add(node);
        int pathLength = name.Length;
        for (ZNode? ancestor = parent; ancestor is not null; ancestor = ancestor.Parent)
        {
            ancestor.DescendantCount++;
            pathLength += 1 + ancestor.Name.Length;
        }
        _dataBytes += pathLength;
        return node;
    }

    private void RemoveNode(ReadOnlySpan<char> path)
    {
        if (Find(path) is not { Parent: { } parent } node)
        {
            return;
        }
        int length = Math.Max(node.Image.DataLength, 0);
        for (ZNode? ancestor = parent; ancestor is not null; ancestor = ancestor.Parent)
        {
            ancestor.DescendantCount -= 1 + node.DescendantCount;
        }
        parent.Children!.Remove(node);
        parent.SharedNames = null;
        if (parent.Children.Count == 0)
        {
            parent.Children = null;
        }
        Forget(node, path.Length);
        _projections.FindProjection(path)?.SetData(Offset.None, null);
        Quotas.Remove(QuotaPaths.PrefixOfLimits(path));
        if (CopyPaths.RootPublishedBy(path) is { } root && Find(root) is { } published)
        {
            _published[published] = _applying;
        }
        if (_isLoaded)
        {
            CountQuota(path, -1, -length);
            Holds.Deleted(path);
            if (!_isHidden)
            {
                NotifyDeleted(path, node, parent);
            }
        }
    }

    private void NotifyDeleted(ReadOnlySpan<char> path, ZNode node, ZNode parent)
    {
        if (CopyPaths.RootPublishedBy(path) is { } root && Find(root) is { } published)
        {
            _projections.NotifyPublished(root, published, _applying);
        }
        else
        {
            _projections.NotifyDeleted(path, node, parent, _applying);
        }
    }

    // Loading mixes old and new records, so a deleted znode may have children from its later re-creation. Their records are replayed.
    private void Forget(ZNode node, int pathLength)
    {
        foreach (ZNode child in node.Children ?? Enumerable.Empty<ZNode>())
        {
            Forget(child, pathLength + 1 + child.Name.Length);
        }
        _dataBytes -= pathLength + Math.Max(node.Image.DataLength, 0);
        Unown(node);
        _published.Remove(node);
        Slots.Remove(node);
        node.Parent = null;
    }

    private void CountQuota(ReadOnlySpan<char> path, int countDelta, int bytesDelta)
    {
        if (!Quotas.IsEmpty)
        {
            Quotas.Add(path, countDelta, bytesDelta);
        }
    }

    private void NoteQuotaLimits(ReadOnlySpan<char> path, ReadOnlySpan<byte> data)
    {
        if (QuotaPaths.PrefixOfLimits(path) is { } prefix)
        {
            QuotaLimits limits = QuotaLimits.Parse(data);
            Quotas.Set(prefix, limits, _isLoaded ? Measure(prefix) : new QuotaUsage(0, 0));
        }
    }
}

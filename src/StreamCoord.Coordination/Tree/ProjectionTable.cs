using StreamCoord.Coordination.Acls;
using StreamCoord.Coordination.Watches;
using StreamCoord.ZNodes;

namespace StreamCoord.Coordination.Tree;

/// <summary>The part of a tree that is local to this silo: projections, with their cached data and watches.</summary>
/// <remarks>Guarded by the tree's lock. Not stored in the log or in checkpoints.</remarks>
internal sealed class ProjectionTable : IWatcherSets
{
    private readonly Dictionary<string, ZNodeProjection> _projections = [];
    private readonly Dictionary<string, ZNodeProjection>.AlternateLookup<ReadOnlySpan<char>> _projectionsBySpan;

    // Projections that have watches, or had them since the last TakeUnwatched.
    private readonly HashSet<ZNodeProjection> _pinned = [];
    private readonly WatchRules _watches;

    // The number of recursive watches, by path length and in total.
    private readonly PathLengths _recursiveWatchLengths = new();
    private int _recursiveWatchCount;

    public ProjectionTable()
    {
        _projectionsBySpan = _projections.GetAlternateLookup<ReadOnlySpan<char>>();
        _watches = new WatchRules(this);
    }

    /// <inheritdoc cref="IChangeGuard.Subtrees"/>
    public ISubtreeGuard? Subtrees
    {
        get => _watches.Subtrees;
        set => _watches.Subtrees = value;
    }

    /// <inheritdoc cref="ZNodeTree.WatchesRemoved"/>
    public Action? WatchesRemoved { get; set; }

    /// <inheritdoc cref="ZNodeTree.WatchCount"/>
    public int WatchCount => _pinned.Sum(projection => projection.Watchers.Count);

    public int PinnedCount => _pinned.Count;

    /// <inheritdoc cref="ZNodeTree.DataWatches"/>
    public IEnumerable<DataWatch> DataWatches =>
        _pinned.SelectMany(projection =>
            projection
                .Watchers.Having(WatcherSet.AllKinds & ~WatchKinds.Children)
                .Select(watcher => new DataWatch(projection.Path, watcher.Session))
        );

    /// <inheritdoc/>
    public bool HasRecursive => _recursiveWatchCount > 0;

    /// <inheritdoc cref="ZNodeTree.Project"/>
    public ZNodeProjection Project(string path)
    {
        if (!_projections.TryGetValue(path, out ZNodeProjection? projection))
        {
            projection = new ZNodeProjection(path);
            _projections.Add(path, projection);
        }
        return projection;
    }

    /// <inheritdoc cref="ZNodeTree.FindProjection"/>
    public ZNodeProjection? FindProjection(string path) => _projections.GetValueOrDefault(path);

    /// <inheritdoc cref="ZNodeTree.TryDrop"/>
    public bool TryDrop(ZNodeProjection projection)
    {
        if (!projection.Watchers.IsEmpty)
        {
            return false;
        }
        _projections.Remove(projection.Path);
        return true;
    }

    /// <inheritdoc cref="ZNodeTree.Arm"/>
    public void Arm(ZNodeProjection projection, IWatcher watcher, WatchKinds kinds)
    {
        int recursiveBefore = projection.Watchers.RecursiveCount;
        projection.Watchers.Arm(watcher, kinds);
        CountRecursive(projection, recursiveBefore);
        _pinned.Add(projection);
    }

    /// <inheritdoc cref="ZNodeTree.Forgo"/>
    public void Forgo(ZNodeProjection projection)
    {
        _pinned.Add(projection);
        WatchesRemoved?.Invoke();
    }

    /// <inheritdoc cref="ZNodeTree.Disarm"/>
    public bool Disarm(string path, IWatcher watcher, WatchKinds kinds)
    {
        if (FindProjection(path) is not { } projection)
        {
            return false;
        }
        int recursiveBefore = projection.Watchers.RecursiveCount;
        bool removed = projection.Watchers.Remove(watcher, kinds);
        CountRecursive(projection, recursiveBefore);
        WatchesRemoved?.Invoke();
        return removed;
    }

    /// <inheritdoc cref="ZNodeTree.HasWatch"/>
    public bool HasWatch(string path, IWatcher watcher, WatchKinds kinds) =>
        FindProjection(path) is { } projection && projection.Watchers.Has(watcher, kinds);

    /// <inheritdoc cref="ZNodeTree.TakeUnwatched"/>
    public IReadOnlyList<string> TakeUnwatched()
    {
        ZNodeProjection[] unwatched = [.. _pinned.Where(projection => projection.Watchers.IsEmpty)];
        _pinned.ExceptWith(unwatched);
        return [.. unwatched.Select(projection => projection.Path)];
    }

    /// <inheritdoc/>
    public bool MayHaveRecursive(int pathLength) => _recursiveWatchLengths.Has(pathLength);

    /// <inheritdoc/>
    public WatcherSet? Find(ReadOnlySpan<char> path) =>
        _projectionsBySpan.TryGetValue(path, out ZNodeProjection? projection) && !projection.Watchers.IsEmpty ? projection.Watchers : null;

    /// <inheritdoc cref="ZNodeTree.FindProjection"/>
    public ZNodeProjection? FindProjection(ReadOnlySpan<char> path) =>
        _projections.Count > 0 && _projectionsBySpan.TryGetValue(path, out ZNodeProjection? projection) ? projection : null;

    /// <summary>Fires the watches for a znode that a transaction created or rewrote.</summary>
    public void NotifyWritten(ReadOnlySpan<char> path, ZNode node, bool isNew, Zxid zxid)
    {
        if (!HasWatchers(path, node.Parent))
        {
            return;
        }
        if (isNew)
        {
            _watches.Created(path.ToString(), zxid, node.Acl, node.Parent!.Acl);
        }
        else
        {
            _watches.DataChanged(path.ToString(), zxid, node.Acl);
        }
        WatchesRemoved?.Invoke();
    }

    /// <summary>Fires the watches for each znode of a subtree that has become visible, in the order of their paths.</summary>
    public void NotifyPublished(string root, ZNode top, Zxid zxid)
    {
        // An import may have millions of znodes, and this runs under the tree's lock.
        bool isUnwatched =
            top.DescendantCount > _pinned.Count
            && !_pinned.Any(projection =>
                projection.Path == root
                || ZNodePath.IsBelow(projection.Path, root)
                || (projection.Watchers.RecursiveCount > 0 && ZNodePath.IsBelow(root, projection.Path))
            );
        IEnumerable<ZNode> nodes = isUnwatched ? [top] : top.ChildrenFirst();
        foreach ((string path, ZNode node) in nodes.Select(node => (node.Path, node)).OrderBy(each => each.Path, StringComparer.Ordinal))
        {
            NotifyWritten(path, node, isNew: true, zxid);
        }
    }

    /// <summary>Fires the watches for a deleted znode.</summary>
    public void NotifyDeleted(ReadOnlySpan<char> path, ZNode node, ZNode parent, Zxid zxid)
    {
        if (HasWatchers(path, parent))
        {
            _watches.Deleted(path.ToString(), zxid, node.Acl, parent.Acl);
            WatchesRemoved?.Invoke();
        }
    }

    private void CountRecursive(ZNodeProjection projection, int before)
    {
        int change = projection.Watchers.RecursiveCount - before;
        if (change != 0)
        {
            _recursiveWatchCount += change;
            _recursiveWatchLengths.Add(projection.Path.Length, change);
        }
    }

    private bool HasWatchers(ReadOnlySpan<char> path, ZNode? parent) =>
        _projections.Count > 0
        && (_recursiveWatchCount > 0 || IsWatched(path) || (parent is not null && IsWatched(ZNodePath.ParentOf(path))));

    private bool IsWatched(ReadOnlySpan<char> path) =>
        _projectionsBySpan.TryGetValue(path, out ZNodeProjection? projection) && !projection.Watchers.IsEmpty;
}

using StreamCoord.Coordination.Acls;
using StreamCoord.ZNodes;

namespace StreamCoord.Coordination.Watches;

/// <summary>
/// Triggers watches by ZooKeeper's rules. A connection receives one event for the znode, however many watches it has on the znode and its
/// ancestors, and one for the parent's children. If it may not read the znode, the event is dropped, but a one-time watch is still
/// consumed.
/// </summary>
/// <remarks>Not thread-safe: the owner of the watches synchronizes access. Keeps no state between calls.</remarks>
public sealed class WatchRules(IWatcherSets sets)
{
    /// <summary>The kinds triggered by a creation or a data change.</summary>
    private const WatchKinds OfData = WatchKinds.Data | WatchKinds.Persistent | WatchKinds.PersistentRecursive;

    /// <summary>The kinds triggered by a change of children.</summary>
    private const WatchKinds OfChildren = WatchKinds.Children | WatchKinds.Persistent;

    private readonly List<WatcherSet> _above = [];

    /// <summary>Null unless subtrees belong to their creators.</summary>
    public ISubtreeGuard? Subtrees { get; set; }

    /// <summary>Triggers the watches for a created znode. Returns the number of one-time watches consumed.</summary>
    /// <param name="path">Its path.</param>
    /// <param name="zxid">The transaction.</param>
    /// <param name="acl">Its access control list.</param>
    /// <param name="parentAcl">The parent's ACL.</param>
    public int Created(string path, Zxid zxid, IReadOnlyList<AclEntry> acl, IReadOnlyList<AclEntry> parentAcl) =>
        Notify(new(WatchEventType.Created, path, zxid), OfData, acl) + NotifyChildrenChanged(path, zxid, parentAcl);

    /// <summary>Triggers the watches for a deleted znode. Returns the number of one-time watches consumed.</summary>
    /// <param name="path">Its path.</param>
    /// <param name="zxid">The transaction.</param>
    /// <param name="acl">The access control list that it had.</param>
    /// <param name="parentAcl">The parent's ACL.</param>
    public int Deleted(string path, Zxid zxid, IReadOnlyList<AclEntry> acl, IReadOnlyList<AclEntry> parentAcl) =>
        Notify(new(WatchEventType.Deleted, path, zxid), WatcherSet.AllKinds, acl) + NotifyChildrenChanged(path, zxid, parentAcl);

    /// <summary>Triggers the watches for a data change. Returns the number of one-time watches consumed.</summary>
    /// <param name="path">Its path.</param>
    /// <param name="zxid">The transaction.</param>
    /// <param name="acl">Its access control list.</param>
    public int DataChanged(string path, Zxid zxid, IReadOnlyList<AclEntry> acl) =>
        Notify(new(WatchEventType.DataChanged, path, zxid), OfData, acl);

    private int Notify(WatchEvent watchEvent, WatchKinds kinds, IReadOnlyList<AclEntry> acl)
    {
        WatcherSet? own = sets.Find(watchEvent.Path);
        if (sets.HasRecursive)
        {
            NotifyAncestors(watchEvent, own, kinds, acl);
        }
        if (own is null)
        {
            return 0;
        }
        var audience = new Readers(watchEvent, acl, Subtrees);
        return own.Fire(kinds, ref audience);
    }

    /// <summary>Triggers the ancestors' recursive watches, skipping watchers that a closer watch notifies.</summary>
    private void NotifyAncestors(WatchEvent watchEvent, WatcherSet? own, WatchKinds kinds, IReadOnlyList<AclEntry> acl)
    {
        for (ReadOnlySpan<char> path = ZNodePath.ParentOf(watchEvent.Path); path.Length > 0; path = ZNodePath.ParentOf(path))
        {
            if (sets.MayHaveRecursive(path.Length) && sets.Find(path) is { RecursiveCount: > 0 } set)
            {
                var audience = new ReadersNotBelow(new Readers(watchEvent, acl, Subtrees), own, kinds, _above);
                set.Fire(WatchKinds.PersistentRecursive, ref audience);
                _above.Add(set);
            }
        }
        _above.Clear();
    }

    private int NotifyChildrenChanged(string childPath, Zxid zxid, IReadOnlyList<AclEntry> acl)
    {
        ReadOnlySpan<char> path = ZNodePath.ParentOf(childPath);
        if (sets.Find(path) is not { } set)
        {
            return 0;
        }
        var audience = new Readers(new WatchEvent(WatchEventType.ChildrenChanged, path.ToString(), zxid), acl, Subtrees);
        return set.Fire(OfChildren, ref audience);
    }

    private readonly struct Readers(WatchEvent watchEvent, IReadOnlyList<AclEntry> acl, ISubtreeGuard? subtrees) : IAudience
    {
        public void Offer(IWatcher watcher)
        {
            if (subtrees.Allows(acl, ZNodePermissions.Read, watcher.Identities, watchEvent.Path))
            {
                watcher.Notify(watchEvent);
            }
        }
    }

    private readonly struct ReadersNotBelow(Readers readers, WatcherSet? own, WatchKinds ownKinds, List<WatcherSet> nearer) : IAudience
    {
        public void Offer(IWatcher watcher)
        {
            if (own is not null && own.Has(watcher, ownKinds))
            {
                return;
            }
            foreach (WatcherSet set in nearer)
            {
                if (set.Has(watcher, WatchKinds.PersistentRecursive))
                {
                    return;
                }
            }
            readers.Offer(watcher);
        }
    }
}

using StreamCoord.Coordination;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Cli.ZooKeeper.Files;

/// <summary>ZooKeeper's znodes while its log is replayed over a snapshot. Pure; not thread-safe.</summary>
/// <remarks>
/// A snapshot is fuzzy: each znode is from some moment after the snapshot began. Replay is exact all the same, because transactions hold
/// their results. A creation resets its znode, since all later changes follow. A missing znode is one that is deleted later.
/// </remarks>
internal sealed class StoredTree
{
    private readonly Dictionary<string, WholeZNode> _znodes = new[] { ZNodePath.Root, ZNodePath.ZooKeeper, ZNodePath.Quota }.ToDictionary(
        path => path,
        path => new WholeZNode { Path = path, Data = [] }
    );

    // The paths that each session has owned. Some may have another owner by now.
    private readonly Dictionary<long, HashSet<string>> _ephemerals = [];

    /// <summary>Stands for an ACL that was first used after the snapshot had written its table. The log has it.</summary>
    public static IReadOnlyList<AclEntry> UnknownAcl { get; } = [new(ZNodePermissions.None, "world", "anyone")];

    public IReadOnlyDictionary<string, WholeZNode> ZNodes => _znodes;

    /// <summary>The newest transaction that has left a trace.</summary>
    public Zxid Newest { get; private set; }

    public void Put(WholeZNode znode)
    {
        _znodes[znode.Path] = znode;
        Newest = Zxid.Max(Newest, Zxid.Max(znode.Mzxid, znode.Pzxid));
        if (StoredOwner.IsSession(znode.Owner) && !_ephemerals.TryAdd(znode.Owner, [znode.Path]))
        {
            _ephemerals[znode.Owner].Add(znode.Path);
        }
    }

    public void Create(WholeZNode znode, int parentChildrenCreated)
    {
        Put(znode);
        if (ParentOf(znode.Path) is { } parent && parentChildrenCreated > parent.ChildrenCreated)
        {
            Put(parent with { ChildrenCreated = parentChildrenCreated, Pzxid = Zxid.Max(parent.Pzxid, znode.Czxid) });
        }
    }

    public void Delete(string path, Zxid zxid)
    {
        _znodes.Remove(path);
        if (ParentOf(path) is { } parent && zxid > parent.Pzxid)
        {
            Put(parent with { Pzxid = zxid });
        }
    }

    public void CloseSession(long session, Zxid zxid)
    {
        _ephemerals.Remove(session, out HashSet<string>? paths);
        foreach (string path in paths?.Where(path => _znodes.GetValueOrDefault(path)?.Owner == session) ?? [])
        {
            Delete(path, zxid);
        }
    }

    /// <summary>Returns a znode whose parent or ACL the files lack, or null.</summary>
    public string? FindIncomplete() =>
        _znodes
            .Values.FirstOrDefault(znode =>
                ReferenceEquals(znode.Acl, UnknownAcl) || (znode.Path != ZNodePath.Root && ParentOf(znode.Path) is null)
            )
            ?.Path;

    private WholeZNode? ParentOf(string path) =>
        _znodes.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(ZNodePath.ParentOf(path), out WholeZNode? parent) ? parent : null;
}

using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Coordination.Tree;

/// <summary>The metadata in a znode's record, named as in Stat. The data length is in bytes, or -1 for null data.</summary>
internal readonly record struct NodeImage(
    Zxid Czxid,
    Zxid Mzxid,
    long CtimeMs,
    long MtimeMs,
    int Version,
    int Aversion,
    NodeOwner Owner,
    IReadOnlyList<AclEntry> Acl,
    int DataLength
)
{
    /// <summary>Returns true if this image records the znode's creation in the given transaction, rather than a data change.</summary>
    public bool IsBirth(Zxid zxid) => Czxid == zxid && Version == 0;

    /// <summary>The znode without its data.</summary>
    public WholeZNode ToWhole(string path, ChildCounters counters) =>
        new()
        {
            Path = path,
            Acl = Acl,
            Czxid = Czxid,
            Mzxid = Mzxid,
            CtimeMs = CtimeMs,
            MtimeMs = MtimeMs,
            Version = Version,
            Aversion = Aversion,
            Owner = Owner.Value,
            ChildrenCreated = counters.Cversion,
            Pzxid = counters.Pzxid,
        };

    /// <summary>The image of a znode that a transaction creates.</summary>
    public static NodeImage Created(Zxid zxid, long nowMs, NodeOwner owner, IReadOnlyList<AclEntry> acl, int dataLength) =>
        new(zxid, zxid, nowMs, nowMs, 0, 0, owner, acl, dataLength);
}

/// <summary>
/// A znode's child counters. Stored in a separate record, so that adding a child does not rewrite the parent's data or ACL.
/// </summary>
/// <param name="Cversion">The number of children ever created. Clients see a different value: see <see cref="StatRules"/>.</param>
/// <param name="Pzxid">The transaction that created or deleted a child last.</param>
internal readonly record struct ChildCounters(int Cversion, Zxid Pzxid);

/// <summary>Derives the client-visible Stat from stored values.</summary>
internal static class StatRules
{
    /// <summary>
    /// Builds the Stat. Its cversion counts child creations and deletions: twice the creations, minus the current children.
    /// </summary>
    public static ZNodeStat Report(in NodeImage image, in ChildCounters counters, int childCount) =>
        new(
            image.Czxid,
            image.Mzxid,
            image.CtimeMs,
            image.MtimeMs,
            image.Version,
            unchecked((counters.Cversion * 2) - childCount),
            image.Aversion,
            image.Owner.Session,
            Math.Max(image.DataLength, 0),
            childCount,
            counters.Pzxid
        );
}

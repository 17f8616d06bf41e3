using StreamCoord.Coordination.Acls;
using StreamCoord.Coordination.Tree;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Coordination.Copies;

/// <summary>The checks and limits of copies. Failed checks throw <see cref="CopyRefusedException"/>. Pure.</summary>
public static class CopyRules
{
    /// <summary>The size of a bulk transaction. To read one znode's data, a silo reads the whole batch that contains it.</summary>
    public const int TransactionBytes = 16 * 1024;

    // Covers elections that the source has held without the copy's knowledge.
    private const int EpochMargin = 1_000;

    // Leaves half of all epochs to this cluster.
    private const int SourceEpochMax = 1 << 30;

    private const int RecordOverheadBytes = 64;

    /// <summary>The epoch that this tree must exceed before it serves the clients of a source.</summary>
    public static LeaderEpoch EpochAbove(Zxid source) =>
        source.Epoch.Value is >= 0 and <= SourceEpochMax
            ? new LeaderEpoch(source.Epoch.Value + EpochMargin)
            : throw Invalid($"The source's zxid {source} leaves too few zxids to continue with. Import it with --from-zookeeper.");

    /// <summary>Estimates the size of a change in the log.</summary>
    public static int SizeOf(CopiedChange change) =>
        RecordOverheadBytes
        + change.Path.Length
        + change switch
        {
            WholeZNode znode => (znode.Data?.Length ?? 0) + TreeRecordCodec.AclBytesMax(znode.Acl),
            CopiedAcl acl => TreeRecordCodec.AclBytesMax(acl.Acl),
            _ => 0,
        };

    /// <summary>Checks that this tree can store a znode.</summary>
    public static void Check(WholeZNode znode, ZNodeOptions options)
    {
        string? problem = ZNodePath.Check(znode.Path)
            ?? znode switch
            {
                _ when znode.Data?.Length > options.DataBytesMax =>
                    $"It has {znode.Data.Length} bytes, and a znode holds at most {options.DataBytesMax}. "
                        + "Raise ZooKeeper:JuteMaxBufferBytes.",
                _ when new NodeOwner(znode.Owner).IsEphemeral => "It is ephemeral. Leave it out.",
                _ when znode.Pzxid < znode.Czxid => "Its pzxid is older than its czxid, so the source is inconsistent.",
                { Acl.Count: > AclRules.EntriesMax } => $"Its ACL has more than {AclRules.EntriesMax} entries. Shorten it.",
                _ => null,
            };
        if (problem is not null)
        {
            throw Invalid($"The znode '{znode.Path}' cannot be copied. {problem}");
        }
    }

    /// <summary>Checks that a caller may add a subtree to the committed tree. Needs the tree's lock.</summary>
    public static void CheckRoot(ZNodeTree tree, HoldSubtree hold) => CheckRoot(new PendingTree(tree), tree.Holds, hold, tree.Subtrees);

    internal static void CheckRoot(PendingTree tree, HoldTable holds, HoldSubtree hold, ISubtreeGuard? subtrees)
    {
        (string root, ZNodeCaller caller) = hold;
        string parentPath = ZNodePath.ParentOf(root).ToString();
        if ((holds.HolderOf(root) ?? (hold.Replaces ? holds.HolderBelow(root) : null)) is { } holder)
        {
            throw new CopyRefusedException(ZNodeError.NodeExists, CopyPaths.Explain(holder, root));
        }
        if (tree.Find(parentPath) is not { Image.Owner.IsEphemeral: false } parent)
        {
            throw NoParent(root);
        }
        if (!subtrees.Allows(parent.Image.Acl, ZNodePermissions.Create, caller.Identities, parentPath))
        {
            (ZNodeError error, string message) = subtrees.Explain(parent.Image.Acl, ZNodePermissions.Create, caller.Identities, parentPath);
            throw new CopyRefusedException(error, message);
        }
        if (parentPath == ZNodePath.Root && subtrees?.RefuseCreation(caller, root) is { } reserved)
        {
            throw new CopyRefusedException(reserved.Error, reserved.Message);
        }
        if (!hold.Replaces && tree.Find(root) is not null)
        {
            throw new CopyRefusedException(ZNodeError.NodeExists, $"{root} already exists here. Delete it, or choose another path.");
        }
    }

    internal static CopyRefusedException NoParent(string path) =>
        new(ZNodeError.NoNode, $"The parent of {path} does not exist or is ephemeral. Create it first.");

    internal static CopyRefusedException Invalid(string message) => new(ZNodeError.BadArguments, message);
}

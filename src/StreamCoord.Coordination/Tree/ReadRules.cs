using StreamCoord.Coordination.Acls;
using StreamCoord.ZNodes;

namespace StreamCoord.Coordination.Tree;

/// <summary>
/// Serves reads from the committed tree. Stateless. Called under the tree's lock, so that a read and its watch are atomic.
/// </summary>
public static class ReadRules
{
    /// <summary>The child count from which the name list is cached and shared.</summary>
    private const int SharedNamesMin = 1_000;

    /// <summary>
    /// Serves a read at the tree's applied zxid. Returns null if the data is not in memory; <paramref name="missingPath"/> is then the
    /// znode to load.
    /// </summary>
    /// <param name="tree">The tree.</param>
    /// <param name="caller">The caller.</param>
    /// <param name="operation">The read.</param>
    /// <param name="missingPath">Null if a response is returned.</param>
    /// <param name="fromLog">Data loaded from the log for a getData. Used only if it is still current.</param>
    public static ZNodeReply? TryRead(
        ZNodeTree tree,
        ZNodeCaller caller,
        ReadOperation operation,
        out string? missingPath,
        LogData? fromLog = null
    )
    {
        missingPath = null;
        return operation switch
        {
            ExistsOperation exists => Exists(tree, caller, exists.Path),
            GetDataOperation get => GetData(tree, caller, get.Path, fromLog, out missingPath),
            GetChildrenOperation get => GetChildren(tree, caller, get),
            GetAclOperation get => GetAcl(tree, caller, get.Path),
            CountDescendantsOperation count => CountDescendants(tree, caller, count.Path),
            GetEphemeralsOperation get => GetEphemerals(tree, caller, get.PathPrefix),
            MultiReadOperation multi => ReadAll(tree, caller, multi, out missingPath),
            WhoAmIOperation => new ZNodeReply { Zxid = tree.Applied, Identities = [.. caller.Identities.Select(WithoutHash)] },
            _ => ZNodeReply.Refused(ZNodeError.Unimplemented, $"{operation.GetType().Name} is not supported.", tree.Applied),
        };
    }

    /// <summary>Returns whether a caller may read a znode. For a deleted znode, checks the nearest existing ancestor.</summary>
    public static bool MayRead(ZNodeTree tree, ZNodeCaller caller, string path)
    {
        ReadOnlySpan<char> nearest = path;
        ZNode? node = tree.Find(nearest);
        for (; node is null; node = tree.Find(nearest))
        {
            nearest = ZNodePath.ParentOf(nearest);
        }
        return tree.Guard?.Hides(caller, path) != true && tree.Subtrees.Allows(node.Acl, ZNodePermissions.Read, caller.Identities, path);
    }

    internal static string ExplainHidden(string path) => $"Reading the service znode {path} needs Describe on the cluster.";

    // A digest id is user:hash. The hash is never returned.
    private static AuthIdentity WithoutHash(AuthIdentity identity) =>
        identity.Scheme == AuthSchemes.Digest ? identity with { Id = identity.Id.Split(':')[0] } : identity;

    private static ZNodeReply Exists(ZNodeTree tree, ZNodeCaller caller, string path)
    {
        if (path.Contains('\0', StringComparison.Ordinal))
        {
            return ZNodeReply.Refused(ZNodeError.BadArguments, "The path must not contain NUL.", tree.Applied);
        }
        return TryFind(tree, caller, path, ZNodePermissions.Read, out ZNodeReply? refusal) is { } node
            ? new ZNodeReply { Zxid = tree.Applied, Stat = StatOf(tree, node, path) }
            : refusal!;
    }

    private static ZNodeReply? GetData(ZNodeTree tree, ZNodeCaller caller, string path, LogData? fromLog, out string? missingPath)
    {
        missingPath = null;
        if (TryFind(tree, caller, path, ZNodePermissions.Read, out ZNodeReply? refusal) is not { } node)
        {
            return refusal;
        }
        if (tree.UsageTextAt(path) is { } usage)
        {
            return new ZNodeReply
            {
                Zxid = tree.Applied,
                Stat = node.Stat with { DataLength = usage.Length },
                Data = usage,
            };
        }
        if (node.DataOffset == Offset.None)
        {
            return new ZNodeReply
            {
                Zxid = tree.Applied,
                Stat = VisibleStat(tree, node),
                Data = ReadOnlyMemory<byte>.Empty,
            };
        }
        if (fromLog is { } read && read.Offset == node.DataOffset)
        {
            return new ZNodeReply
            {
                Zxid = tree.Applied,
                Stat = VisibleStat(tree, node),
                Data = read.Data,
            };
        }
        if (tree.FindProjection(path) is not { } projection || !projection.TryGetData(node, out ReadOnlyMemory<byte>? data))
        {
            missingPath = path;
            return null;
        }
        return new ZNodeReply
        {
            Zxid = tree.Applied,
            Stat = VisibleStat(tree, node),
            Data = data,
        };
    }

    private static ZNodeReply GetChildren(ZNodeTree tree, ZNodeCaller caller, GetChildrenOperation get)
    {
        return TryFind(tree, caller, get.Path, ZNodePermissions.Read, out ZNodeReply? refusal) is { } node
            ? new ZNodeReply
            {
                Zxid = tree.Applied,
                Stat = StatOf(tree, node, get.Path),
                Names = tree.Holds.HasImports
                    ? [.. NamesOf(node, get.Filter).Except(tree.HiddenChildrenOf(node).Select(child => child.Name))]
                    : NamesOf(node, get.Filter),
            }
            : refusal!;
    }

    private static string[] NamesOf(ZNode node, ChildFilter filter) =>
        (node.Children, filter) switch
        {
            (null, _) => [],
            ({ Count: >= SharedNamesMin }, ChildFilter.All) => SharedNamesOf(node),
            ({ } children, ChildFilter.All) => [.. children.Select(child => child.Name)],
            ({ } children, _) =>
            [
                .. children.Where(child => child.Owner.IsEphemeral == (filter == ChildFilter.Ephemeral)).Select(child => child.Name),
            ],
        };

    // Concurrent readers share one list, because building it is slow and holds the tree's lock.
    private static string[] SharedNamesOf(ZNode node)
    {
        if (node.SharedNames?.TryGetTarget(out string[]? names) != true)
        {
            names = [.. node.Children!.Select(child => child.Name)];
            node.SharedNames = new WeakReference<string[]>(names);
        }
        return names!;
    }

    private static ZNodeReply GetAcl(ZNodeTree tree, ZNodeCaller caller, string path)
    {
        if (TryFind(tree, caller, path, ZNodePermissions.Read | ZNodePermissions.Admin, out ZNodeReply? refusal) is not { } node)
        {
            return refusal!;
        }
        bool isAdmin = tree.Subtrees.Allows(node.Acl, ZNodePermissions.Admin, caller.Identities, path);
        return new ZNodeReply
        {
            Zxid = tree.Applied,
            Stat = StatOf(tree, node, path),
            Acl = isAdmin ? node.Acl : AclRules.Mask(node.Acl),
        };
    }

    private static ZNodeReply CountDescendants(ZNodeTree tree, ZNodeCaller caller, string path)
    {
        return TryFind(tree, caller, path, ZNodePermissions.Read, out ZNodeReply? refusal) is { } node
            ? new ZNodeReply
            {
                Zxid = tree.Applied,
                Count = node.DescendantCount - tree.HiddenBelow(path).Sum(root => 1 + root.DescendantCount),
            }
            : refusal!;
    }

    private static ZNodeReply GetEphemerals(ZNodeTree tree, ZNodeCaller caller, string pathPrefix)
    {
        string[] paths = [.. tree.EphemeralPathsOf(caller.Session).Where(path => path.StartsWith(pathPrefix, StringComparison.Ordinal))];
        return new ZNodeReply { Zxid = tree.Applied, Names = paths };
    }

    private static ZNodeReply? ReadAll(ZNodeTree tree, ZNodeCaller caller, MultiReadOperation multi, out string? missingPath)
    {
        missingPath = null;
        var results = new ZNodeReply[multi.Operations.Count];
        for (int i = 0; i < results.Length; i++)
        {
            if (multi.Operations[i] is not (ExistsOperation or GetDataOperation or GetChildrenOperation))
            {
                return ZNodeReply.Refused(
                    ZNodeError.MarshallingError,
                    "A multi-read may contain only exists, getData and getChildren.",
                    tree.Applied
                );
            }
            if (TryRead(tree, caller, multi.Operations[i], out missingPath) is not { } result)
            {
                return null;
            }
            results[i] = result;
        }
        return new ZNodeReply { Zxid = tree.Applied, Results = results };
    }

    private static ZNode? TryFind(ZNodeTree tree, ZNodeCaller caller, string path, ZNodePermissions needed, out ZNodeReply? refusal)
    {
        if (tree.Guard?.Hides(caller, path, isAsked: true) == true)
        {
            refusal = ZNodeReply.Refused(ZNodeError.NoAuth, ExplainHidden(path), tree.Applied);
            return null;
        }
        ZNode? node = path is ['/', ..] && (path.Length == 1 || path[^1] != '/') ? tree.FindVisible(path) : null;
        if (node is not null && tree.Subtrees.Allows(node.Acl, needed, caller.Identities, path))
        {
            refusal = null;
            return node;
        }
        (ZNodeError error, string message) = node is null
            ? (ZNodeError.NoNode, $"{path} does not exist.")
            : tree.Subtrees.Explain(node.Acl, needed, caller.Identities, path);
        refusal = ZNodeReply.Refused(error, message, tree.Applied);
        return null;
    }

    // The data of a quota's stats znode is computed, not stored.
    private static ZNodeStat StatOf(ZNodeTree tree, ZNode node, string path) =>
        tree.UsageTextAt(path) is { } usage ? node.Stat with { DataLength = usage.Length } : VisibleStat(tree, node);

    private static ZNodeStat VisibleStat(ZNodeTree tree, ZNode node) =>
        tree.Holds.HasImports && node.ChildCount > 0
            ? StatRules.Report(node.Image, node.Counters, node.ChildCount - tree.HiddenChildrenOf(node).Count())
            : node.Stat;
}

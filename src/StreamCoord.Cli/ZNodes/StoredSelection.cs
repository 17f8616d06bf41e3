using StreamCoord.Cli.ZooKeeper.Files;
using StreamCoord.Coordination;
using StreamCoord.Coordination.Acls;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Cli.ZNodes;

/// <summary>The part of ZooKeeper's znodes that an import sends. Pure.</summary>
/// <param name="ZNodes">With their new paths, each before its children.</param>
/// <param name="Ephemerals">The source paths of the ephemerals that stay behind.</param>
/// <param name="Warnings">What will not work as in the source.</param>
internal sealed record StoredSelection(IReadOnlyList<WholeZNode> ZNodes, IReadOnlyList<string> Ephemerals, IReadOnlyList<string> Warnings)
{
    private static readonly string[] Schemes = [AuthSchemes.World, AuthSchemes.Digest, AuthSchemes.Ip, AuthSchemes.X509, AuthSchemes.Sasl];

    public static StoredSelection Of(IReadOnlyDictionary<string, WholeZNode> stored, SubtreeMove move)
    {
        if (!stored.TryGetValue(move.From, out WholeZNode? root) || StoredOwner.IsSession(root.Owner))
        {
            throw new CliException(
                ExitCodes.Refused,
                $"NoNode: {move.From} does not exist in the source, or is ephemeral. Check --path. Nothing was imported."
            );
        }
        bool keepsQuotas = move is { From: ZNodePath.Root, To: ZNodePath.Root };
        ILookup<bool, WholeZNode> byIsEphemeral = stored
            .Values.Where(znode => IsQuota(znode.Path) ? keepsQuotas : move.Covers(znode.Path) && !IsSystem(znode.Path))
            .ToLookup(znode => StoredOwner.IsSession(znode.Owner));
        // By depth, so that the cluster finds a collision before it writes much.
        WholeZNode[] znodes =
        [
            .. byIsEphemeral[false]
                .GroupBy(znode => znode.Path.AsSpan().TrimEnd('/').Count('/'))
                .OrderBy(level => level.Key)
                .SelectMany(level => level)
                .Select(znode => move.From == move.To ? znode : znode with { Path = move.TargetOf(znode.Path) }),
        ];
        List<string> warnings =
        [
            .. znodes
                .Where(znode => !ReferenceEquals(znode.Acl, AclEntry.Open))
                .SelectMany(znode => znode.Acl, (znode, entry) => (znode.Path, entry.Scheme))
                .ExceptBy(Schemes, use => use.Scheme)
                .Select(use => $"No client can log in with the scheme '{use.Scheme}' here. Change the ACLs that use it, as on {use.Path}."),
        ];
        if (!keepsQuotas && stored.Keys.Any(path => IsQuota(path) && move.Covers(path[ZNodePath.Quota.Length..])))
        {
            warnings.Add("Quotas are left out with --path or --to. Set them again.");
        }
        return new StoredSelection(znodes, [.. byIsEphemeral[true].Select(znode => znode.Path).Order(StringComparer.Ordinal)], warnings);
    }

    private static bool IsQuota(string path) => ZNodePath.IsBelow(path, ZNodePath.Quota);

    private static bool IsSystem(string path) => path == ZNodePath.ZooKeeper || ZNodePath.IsBelow(path, ZNodePath.ZooKeeper);
}

using StreamCoord.Coordination.Tree;
using StreamCoord.ZNodes;

namespace StreamCoord.Coordination.Acls;

/// <summary>
/// Narrows <c>world:anyone</c> to a subtree's owner and the users with a grant. Each such znode names the owner in its own ACL, as
/// <c>sasl:Owner:name</c>, so its history, copies and backups are as private as it is. Pure and thread-safe.
/// </summary>
/// <remarks>
/// The ACL keeps its <c>world</c> entries, and the owner's entry repeats their permissions. Without a guard, ZooKeeper's rules apply.
/// </remarks>
public static class SubtreeOwners
{
    /// <summary>The beginning of the id in an owner's entry.</summary>
    public const string Prefix = "Owner:";

    /// <summary>The beginning of an owner that is a team. Its members are admitted by their grant, which ends with the team.</summary>
    public const string TeamPrefix = "Role:";

    /// <summary>Returns the top-level znode of a path.</summary>
    public static ReadOnlySpan<char> TopOf(ReadOnlySpan<char> path) =>
        path[1..].IndexOf('/') is >= 0 and var end ? path[..(end + 1)] : path;

    /// <summary>Returns the user whom an ACL names as the owner, or null.</summary>
    public static string? NameIn(IReadOnlyList<AclEntry>? acl) => Find(acl)?.Id[Prefix.Length..];

    /// <summary>Like <see cref="AclRules.Allows"/>, for the ACL of the znode at a path.</summary>
    public static bool Allows(
        this ISubtreeGuard? guard,
        IReadOnlyList<AclEntry>? acl,
        ZNodePermissions wanted,
        IReadOnlyList<AuthIdentity> identities,
        ReadOnlySpan<char> path
    ) =>
        guard is null || Find(acl) is not { } owner
            ? AclRules.Allows(acl, wanted, identities)
            : AclRules.Names(acl!, wanted, identities)
                || (
                    (owner.Permissions & wanted) != 0
                    && guard.Admits(identities, owner.Id.AsSpan(Prefix.Length), TopOf(path), owner.Permissions & wanted)
                );

    /// <summary>Returns what a caller could do after replacing a znode's ACL. An invalid one is refused, so all stays.</summary>
    public static ZNodePermissions FindPermissions(
        ZNodeTree tree,
        IReadOnlyList<AclEntry> wanted,
        IReadOnlyList<AuthIdentity> identities,
        string path
    )
    {
        if (AclRules.Normalise(wanted, identities).Acl is not { } valid)
        {
            return ZNodePermissions.All;
        }
        IReadOnlyList<AclEntry> acl = Assign(
            valid,
            tree.Subtrees is null ? null : NameIn(tree.Find(path)?.Acl),
            TopOf(path).Length == path.Length
        );
        return Enum.GetValues<ZNodePermissions>()
            .Where(each => int.IsPow2((int)each) && tree.Subtrees.Allows(acl, each, identities, path))
            .Aggregate(ZNodePermissions.None, (all, each) => all | each);
    }

    /// <summary>Returns why <see cref="Allows"/> is false.</summary>
    internal static (ZNodeError Error, string Message) Explain(
        this ISubtreeGuard? guard,
        IReadOnlyList<AclEntry>? acl,
        ZNodePermissions wanted,
        IReadOnlyList<AuthIdentity> identities,
        string path
    ) =>
        guard is not null && Find(acl) is { } owner && (owner.Permissions & wanted) != 0
            ? guard.Refuse(identities, NameIn(acl)!, TopOf(path).ToString(), owner.Permissions & wanted)
            : (ZNodeError.NoAuth, $"The access control list of {path} does not give the caller the permission {wanted}.");

    /// <summary>Returns why a client cannot delete a top-level znode, or null. The root's ACL alone would let everyone do it.</summary>
    internal static (ZNodeError Error, string Message)? RefuseRemoval(
        this ISubtreeGuard? guard,
        IReadOnlyList<AclEntry> acl,
        IReadOnlyList<AuthIdentity> identities,
        string path
    ) =>
        guard is null
        || NameIn(acl) is not { } owner
        || AclRules.Names(acl, ZNodePermissions.Delete, identities)
        || guard.Admits(identities, owner, path, ZNodePermissions.Delete)
            ? null
            : guard.Refuse(identities, owner, path, ZNodePermissions.Delete);

    /// <summary>Returns the ACL to store for a znode. An owner that the ACL names stays, so that a copy keeps its access.</summary>
    /// <param name="acl">The ACL that the client has given.</param>
    /// <param name="owner">The owner that the znode gets otherwise, or null.</param>
    /// <param name="isTop">Whether the znode is at the top level. It then names its owner even if it gives the world nothing.</param>
    internal static IReadOnlyList<AclEntry> Assign(IReadOnlyList<AclEntry> acl, string? owner, bool isTop)
    {
        if (owner is null && ReferenceEquals(acl, AclEntry.Open))
        {
            return acl;
        }
        AclEntry? given = Find(acl);
        // An import asks for no owner, which must not open a team's subtree.
        bool isDisowned = isTop && acl.Any(IsNoOwner) && owner?.StartsWith(TeamPrefix, StringComparison.Ordinal) != true;
        owner = NameIn(acl) ?? (isDisowned ? null : owner);
        AclEntry[] others = [.. acl.Where(entry => !IsOwner(entry))];
        ZNodePermissions shared = others.Any(AclRules.IsWorld)
            ? others.Where(AclRules.IsWorld).Aggregate(ZNodePermissions.None, (all, entry) => all | entry.Permissions)
            : given?.Permissions ?? ZNodePermissions.None;
        return owner is not null && (isTop || given is not null || shared != ZNodePermissions.None)
                ? [.. others, new AclEntry(shared, AuthSchemes.Sasl, Prefix + owner)]
            // An empty list would allow everything.
            : others is [] ? acl
            : others;
    }

    private static AclEntry? Find(IReadOnlyList<AclEntry>? acl)
    {
        for (int i = 0; i < acl?.Count; i++)
        {
            if (IsOwner(acl[i]) && !IsNoOwner(acl[i]))
            {
                return acl[i];
            }
        }
        return null;
    }

    private static bool IsOwner(AclEntry entry) =>
        entry.Scheme == AuthSchemes.Sasl && entry.Id.StartsWith(Prefix, StringComparison.Ordinal);

    private static bool IsNoOwner(AclEntry entry) => IsOwner(entry) && entry.Id == AclEntry.NoOwner.Id;
}

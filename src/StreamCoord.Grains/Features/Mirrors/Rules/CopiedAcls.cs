using StreamCoord.Problems;
using StreamCoord.Security;

namespace StreamCoord.Grains.Mirrors;

/// <summary>Decides which of a source's ACLs follow it. Pure.</summary>
internal static class CopiedAcls
{
    /// <summary>
    /// ACLs on the cluster stay behind, so that the source does not decide who administers this one. So does the rule that stops the
    /// source's producers for the move, which would stop them here too.
    /// </summary>
    public static bool IsCopied(AclBinding acl, TopicSelection selection, IEnumerable<string> topics) =>
        acl.CheckCopy() is null
        && !IsFence(acl)
        && acl.Pattern.ResourceType switch
        {
            AclResourceType.Topic => selection.IncludesAll || topics.Any(acl.Pattern.AppliesTo),
            AclResourceType.Group or AclResourceType.TransactionalId => true,
            _ => false,
        };

    /// <summary>Warns of the roles that these ACLs deny something, but that no user has here. A mirror cannot copy that.</summary>
    public static IEnumerable<string> FindEmptyRoles(IEnumerable<AclBinding> copied, AclSet local) =>
        copied
            .Where(acl => acl.Rule.Permission == AclEffect.Deny && acl.Rule.Principal.StartsWith(Role.Prefix, StringComparison.Ordinal))
            .Select(acl => acl.Rule.Principal)
            .Except(local.Roles.Values.SelectMany(roles => roles))
            .Select(role => role[Role.Prefix.Length..])
            .Select(role =>
                $"Copied ACLs deny access to the role '{role}', but no user has it here, so they stop only those whose tokens claim it. "
                + $"Run 'streamcoord {ForeignText.Command("roles assign", role)} USER' for its users at the source."
            );

    /// <summary>Returns what makes the ACLs here equal to the source's. The keys are hashes.</summary>
    /// <param name="source">The source's ACLs.</param>
    /// <param name="local">The ACLs here.</param>
    /// <param name="copied">Those that the mirror has created. It deletes no others.</param>
    /// <param name="isCopied">Whether one of the source's ACLs follows.</param>
    /// <param name="isInUse">Whether an ACL applies to something that has moved here. Once copied, it then belongs to this cluster.</param>
    public static (long[] Missing, long[] Obsolete) Compare(
        IReadOnlyDictionary<long, AclBinding> source,
        IReadOnlyDictionary<long, AclBinding> local,
        IReadOnlySet<long> copied,
        Func<AclBinding, bool> isCopied,
        Func<AclBinding, bool> isInUse
    ) =>
        (
            [.. source.Keys.Except(local.Keys).Where(hash => isCopied(source[hash]) && !(copied.Contains(hash) && isInUse(source[hash])))],
            [.. local.Keys.Except(source.Keys).Where(hash => copied.Contains(hash) && !isInUse(local[hash]))]
        );

    /// <summary>Whether an ACL denies Write on topics to all users.</summary>
    public static bool IsFence(AclBinding acl) =>
        acl
            is {
                Pattern.ResourceType: AclResourceType.Topic,
                Rule: { Principal: "User:*", Host: AclRule.AnyHost, Operation: AclOperation.Write, Permission: AclEffect.Deny }
            };

    /// <summary>Identifies an ACL in few bytes. The value is stored.</summary>
    public static long Hash(AclBinding acl)
    {
        (AclPattern pattern, AclRule rule) = acl;
        return StoredHash.Of(
            $"{pattern.ResourceType:D} {pattern.PatternType:D} {rule.Operation:D} {rule.Permission:D} "
                + $"{pattern.Name}\0{rule.Principal}\0{rule.Host}"
        );
    }
}

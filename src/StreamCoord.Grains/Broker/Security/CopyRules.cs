using StreamCoord.Security;

namespace StreamCoord.Grains.Security;

/// <summary>Derives the rules of a topic that receives copies of records from the rules of their sources. Pure.</summary>
internal static class CopyRules
{
    private const string Reader = Role.Prefix + "reader";

    private static readonly AclOperation[] Writing = [AclOperation.Write, AclOperation.Create];

    /// <summary>Returns null if the topic has rules, or no source has any. An ACL that covers them both does not count.</summary>
    public static AclRule[]? Plan(AclSet acls, AuthorizationOptions options, string name, string[] sources, bool isWrittenByReaders)
    {
        IReadOnlyList<AclRule>[] ofSources = [.. sources.SelectMany(source => acls.For(AclResourceType.Topic, source))];
        IReadOnlyList<AclRule>[] ofCopy = [.. acls.For(AclResourceType.Topic, name)];
        AclRule[] rules = [.. ofSources.Except(ofCopy).SelectMany(each => each).Distinct()];
        if (rules is [] || ofCopy.Except(ofSources).Any())
        {
            return null;
        }
        IEnumerable<AclRule> kept = rules.Where(rule => !GrantsRead(rule) || sources.All(source => MayRead(rule, source)));
        if (!isWrittenByReaders)
        {
            return [.. kept];
        }
        // The ready role reads without an ACL.
        AclRule[] byRole = acls.Roles.Values.Any(roles => roles.Contains(Reader))
            ? [new(Reader, AclRule.AnyHost, AclOperation.Read, AclEffect.Allow)]
            : [];
        return
        [
            .. kept.Where(rule => rule.Permission == AclEffect.Allow || !Writing.Contains(rule.Operation))
                .Union(rules.Where(GrantsRead).Concat(byRole).SelectMany(_ => Writing, (rule, other) => rule with { Operation = other })),
        ];

        bool MayRead(AclRule rule, string topic) =>
            Authorizer.Allows(acls, options, rule.Principal, rule.Host, AclOperation.Read, AclResourceType.Topic, topic);
    }

    /// <summary>
    /// Returns the denials that a topic needs so that an ACL for many topics, or a role, lets no one read there what a source denies. A
    /// principal whom an ACL names for this topic alone is an operator's choice.
    /// </summary>
    public static AclRule[] PlanDenials(AclSet acls, string name, string[] sources)
    {
        IReadOnlyList<AclRule>[] ofSources = [.. sources.SelectMany(source => acls.For(AclResourceType.Topic, source))];
        IReadOnlyList<AclRule>[] ofCopy = [.. acls.For(AclResourceType.Topic, name)];
        HashSet<string> chosen = [.. ofCopy.Except(ofSources).SelectMany(rules => rules).Where(GrantsRead).Select(rule => rule.Principal)];
        return
        [
            .. ofSources
                .Except(ofCopy)
                .SelectMany(rules => rules)
                .Where(rule => rule is { Permission: AclEffect.Deny, Operation: AclOperation.Read or AclOperation.All })
                .Where(rule => !chosen.Contains(rule.Principal))
                .Except(ofCopy.SelectMany(rules => rules))
                .Select(rule => rule with { Operation = AclOperation.Read })
                .Except(ofCopy.SelectMany(rules => rules)),
        ];
    }

    private static bool GrantsRead(AclRule rule) =>
        rule is { Permission: AclEffect.Allow, Operation: AclOperation.Read or AclOperation.All };
}

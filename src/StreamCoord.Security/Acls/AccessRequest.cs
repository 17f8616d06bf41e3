using StreamCoord.Events;

namespace StreamCoord.Security;

/// <summary>An operation that a client wants to perform, for explaining the decision of the <see cref="Authorizer"/>.</summary>
public sealed record AccessRequest(Principal Principal, string Host, AclOperation Operation, AclResourceType Type, string Name)
{
    /// <summary>The roles in the client's token, as principals; null for none.</summary>
    public IReadOnlySet<string>? ClaimedRoles { get; init; }

    /// <summary>Formats a resource pattern.</summary>
    public static string Describe(AclPattern pattern) =>
        $"{pattern.ResourceType} {(pattern.PatternType == AclPatternType.Prefixed ? "prefix " : "")}{pattern.Name}";

    /// <summary>Formats a rule.</summary>
    public static string Describe(AclRule rule) => $"{rule.Permission} {rule.Principal} to {rule.Operation} from {rule.Host}";

    /// <summary>Formats an ACL.</summary>
    public static string Describe(AclBinding acl) => $"{Describe(acl.Rule)} on {Describe(acl.Pattern)}";

    /// <summary>Returns the resource's ACLs, for any principal.</summary>
    public IEnumerable<AclBinding> FindAcls(AclSet acls) =>
        acls.OfType(Type).Where(acl => acl.Key.AppliesTo(Name)).SelectMany(acl => acl.Value.Select(rule => new AclBinding(acl.Key, rule)));

    /// <summary>Returns the decision and the rule that makes it, in one sentence.</summary>
    public string Explain(AclSet acls, AuthorizationOptions options)
    {
        string principal = Principal.ToString();
        Requester requester = acls.RequesterOf(principal, Host, ClaimedRoles);
        bool isAllowed = !options.Enabled || Authorizer.Allows(acls, options, requester, Operation, Type, Name);
        AclBinding? deciding = FindAcls(acls)
            .FirstOrDefault(acl =>
                isAllowed
                    ? acl.Rule.Permission == AclEffect.Allow && Authorizer.Grants(acl.Rule, requester, Operation)
                    : acl.Rule.Permission == AclEffect.Deny && acl.Rule.Covers(requester, Operation)
            );
        string reason =
            !options.Enabled ? "authorization is off"
            : options.IsSuperUser(principal) ? "it is a super user"
            : deciding is not null && acls.FindTeam(deciding) is { } team ? $"it is a member of the team '{team.Name}'"
            : deciding is not null ? $"of the ACL '{Describe(deciding)}'"
            : isAllowed && Role.FindReady(requester, options, Operation, Type, Name) is { } role
                ? $"it has the ready role '{role[Role.Prefix.Length..]}'"
            : Type == AclResourceType.Subject && !FindAcls(acls).Any()
                ? $"the subject has no ACLs, so access to the topic {options.SchemaTopic} decides"
            : isAllowed ? $"the resource has no ACLs and {nameof(options.AllowIfNoAcl)} is on"
            : Authorizer.NeedsOwnAcl(Operation, Type, Name) ? "no ACL with exactly that topic's name allows it"
            : Type == AclResourceType.Subtree ? "no ACL allows it. Only the subtree's owner needs none"
            : "no ACL allows it";
        return $"{principal} {(isAllowed ? "may" : "may not")} {Operation} {Type} {Name}, because {reason}.";
    }

    /// <summary>Records that the request was denied, unless that was recorded recently.</summary>
    public void RecordDenial(IEventLog? events, AclSet acls, AuthorizationOptions options)
    {
        // The key is a hash, because the throttle would otherwise retain names of any length.
        if (events?.Admits(SubjectKinds.User, HashCode.Combine(Principal, Host, Operation, Type, Name)) == true)
        {
            events.Decided(SubjectKinds.User, Principal.Name, $"Denied a request from {Host}: {Explain(acls, options)}");
        }
    }
}

namespace StreamCoord.Security;

/// <summary>An ACL rule bound to a resource pattern. Admin clients create, list and delete bindings. Immutable.</summary>
/// <param name="Pattern">The resources that the rule applies to.</param>
/// <param name="Rule">The rule.</param>
public sealed record AclBinding(AclPattern Pattern, AclRule Rule)
{
    /// <summary>Returns an error message, or null if the binding is valid.</summary>
    public string? Check() =>
        CheckCopy()
        ?? (
            Rule.HasValidHost
                ? null
                : $"The host '{Rule.Host}' matches no client. Use an IP address, a range such as 10.0.0.0/8, or * for all hosts."
        );

    /// <summary>
    /// Like <see cref="Check"/>, for an ACL of another cluster. Its host need not match any client, because leaving out a resource's only
    /// ACL could open the resource.
    /// </summary>
    public string? CheckCopy()
    {
        return !IsDefinite(Pattern.ResourceType)
                ? "The ACL resource type must be topic, group, cluster, transactional id, delegation token or user. "
                    + "Over HTTP, it can also be subject or subtree."
            : Pattern.PatternType is not (AclPatternType.Literal or AclPatternType.Prefixed)
                ? "The ACL pattern type must be literal or prefixed."
            : Pattern.Name.Length == 0 ? "The resource name must not be empty."
            : Pattern.ResourceType == AclResourceType.Cluster && Pattern.Name != AclPattern.ClusterName
                ? $"The cluster resource must be named {AclPattern.ClusterName}."
            : Pattern is { ResourceType: AclResourceType.Subtree, Name: not AclPattern.Wildcard }
            && (Pattern.Name is not ['/', _, ..] || Pattern.Name.LastIndexOf('/') > 0)
                ? $"'{Pattern.Name}' is not a top-level znode. Name one such as /shop, or * for all."
            : Principal.TryParse(Rule.Principal) is null ? $"'{Rule.Principal}' is not of the form User:name or Role:name."
            : Rule.Host.Length == 0 ? "The host must not be empty. Use * for all hosts."
            : Rule.Operation is <= AclOperation.Any or > AclOperation.DescribeTokens ? "Invalid ACL operation."
            : Rule.Permission is AclEffect.Allow or AclEffect.Deny ? null
            : "The ACL permission must be allow or deny.";
    }

    private static bool IsDefinite(AclResourceType type) => type > AclResourceType.Any && Enum.IsDefined(type);
}

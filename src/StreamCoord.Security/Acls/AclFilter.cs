namespace StreamCoord.Security;

/// <summary>Selects the ACL bindings to list or delete. Immutable.</summary>
/// <param name="ResourceType">The resource type; <see cref="AclResourceType.Any"/> matches any.</param>
/// <param name="Name">The resource name; null matches any.</param>
/// <param name="PatternType">
/// The pattern type; <see cref="AclPatternType.Match"/> matches every pattern that applies to the named resource.
/// </param>
/// <param name="Principal">The principal; null matches any.</param>
/// <param name="Host">The host; null matches any.</param>
/// <param name="Operation">The operation; <see cref="AclOperation.Any"/> matches any.</param>
/// <param name="Permission">Allowed or denied; <see cref="AclEffect.Any"/> for both.</param>
public sealed record AclFilter(
    AclResourceType ResourceType,
    string? Name,
    AclPatternType PatternType,
    string? Principal,
    string? Host,
    AclOperation Operation,
    AclEffect Permission
)
{
    /// <summary>Whether the filter can match ACLs on subjects and subtrees, which the Kafka protocol cannot express.</summary>
    public bool IncludesSubjects { get; init; }

    /// <summary>Returns an error message, or null if the filter is valid.</summary>
    public string? Check()
    {
        return ResourceType == AclResourceType.Unknown || !Enum.IsDefined(ResourceType) || !Sees(ResourceType)
                ? "Invalid ACL resource type."
            : PatternType is <= AclPatternType.Unknown or > AclPatternType.Prefixed ? "Invalid ACL pattern type."
            : Operation is <= AclOperation.Unknown or > AclOperation.DescribeTokens ? "Invalid ACL operation."
            : Permission is <= AclEffect.Unknown or > AclEffect.Allow ? "Invalid ACL permission."
            : null;
    }

    /// <summary>Whether the filter matches a binding.</summary>
    public bool Matches(AclBinding binding) => Matches(binding.Pattern) && Matches(binding.Rule);

    /// <summary>Whether the filter matches a resource pattern.</summary>
    public bool Matches(AclPattern pattern)
    {
        bool isOfType =
            Sees(pattern.ResourceType)
            && (ResourceType == AclResourceType.Any || ResourceType == pattern.ResourceType)
            && (PatternType is AclPatternType.Any or AclPatternType.Match || PatternType == pattern.PatternType);
        return isOfType && (Name is null || (PatternType == AclPatternType.Match ? pattern.AppliesTo(Name) : Name == pattern.Name));
    }

    private bool Matches(AclRule rule) =>
        (Principal is null || Principal == rule.Principal)
        && (Host is null || Host == rule.Host)
        && (Operation == AclOperation.Any || Operation == rule.Operation)
        && (Permission == AclEffect.Any || Permission == rule.Permission);

    private bool Sees(AclResourceType type) => IncludesSubjects || type < AclResourceType.Subject;
}

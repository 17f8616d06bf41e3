namespace StreamCoord.Security;

/// <summary>The resources that rules apply to. Immutable.</summary>
/// <param name="ResourceType">The resource type.</param>
/// <param name="Name">The resource name or prefix.</param>
/// <param name="PatternType">Whether the name is literal or a prefix.</param>
public sealed record AclPattern(AclResourceType ResourceType, string Name, AclPatternType PatternType)
{
    /// <summary>The literal name that matches all names.</summary>
    public const string Wildcard = "*";

    /// <summary>The only name of a resource of type <see cref="AclResourceType.Cluster"/>.</summary>
    public const string ClusterName = "kafka-cluster";

    /// <summary>The subject that stands for the settings of the schema registry and its contexts.</summary>
    public const string GlobalSubject = "__GLOBAL";

    /// <summary>Whether the pattern matches the name of a resource of the same type.</summary>
    public bool AppliesTo(string resourceName) =>
        PatternType == AclPatternType.Prefixed
            ? resourceName.StartsWith(Name, StringComparison.Ordinal)
            : Name == resourceName || Name == Wildcard;
}

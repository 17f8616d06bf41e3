namespace StreamCoord.Security;

/// <summary>The names of roles, and what the ready ones allow. An ACL names a role as <c>Role:name</c>. Pure.</summary>
public static class Role
{
    /// <summary>The beginning of a role's principal.</summary>
    public const string Prefix = "Role:";

    /// <summary>The most roles that a user can be assigned, or a token can have.</summary>
    public const int CountMax = 200;

    private const int NameLengthMax = 200;
    private const string Reader = Prefix + "reader";
    private const string Writer = Prefix + "writer";
    private const string Operator = Prefix + "operator";

    /// <summary>What the ready roles allow, by principal.</summary>
    public static IReadOnlyDictionary<string, string> Ready { get; } =
        new Dictionary<string, string>
        {
            [Reader] = "Reads every topic and schema, in any group.",
            [Writer] = "Writes and creates topics and schemas, also in transactions.",
            [Operator] = "Administers the cluster, topics, groups and ACLs.",
        };

    /// <summary>Returns why a name cannot be assigned, or null.</summary>
    public static string? Check(string name) =>
        name is { Length: > 0 and <= NameLengthMax } and not "*" && !name.Any(each => each == ',' || char.IsControl(each))
            ? null
            : $"A role's name has 1 to {NameLengthMax} characters, without commas or control characters, and is not '*'.";

    /// <summary>
    /// Returns the requester's ready role that allows an operation, or null. The caller must check the ACLs that deny it.
    /// </summary>
    public static string? FindReady(
        in Requester requester,
        AuthorizationOptions options,
        AclOperation operation,
        AclResourceType type,
        string name
    )
    {
        if (requester is { Assigned: null, Claimed: null })
        {
            return null;
        }
        // The cluster's own topics can contain password hashes, and a record in the registry's topic stops the registry.
        bool isOwnTopic = type == AclResourceType.Topic && (name.StartsWith("__", StringComparison.Ordinal) || name == options.SchemaTopic);
        return requester.Has(Reader) && !isOwnTopic && IsReading(operation, type) ? Reader
            : requester.Has(Writer) && !isOwnTopic && IsWriting(operation, type) ? Writer
            : requester.Has(Operator) && IsOperating(operation, type) ? Operator
            : null;
    }

    private static bool IsReading(AclOperation operation, AclResourceType type) =>
        (type, operation)
            is (
                AclResourceType.Topic
                    or AclResourceType.Group
                    or AclResourceType.Subject,
                AclOperation.Read
                    or AclOperation.Describe
                    or AclOperation.DescribeConfigs
            );

    // A serializer looks its schema up before it registers it, which needs Read.
    private static bool IsWriting(AclOperation operation, AclResourceType type) =>
        (type, operation) switch
        {
            (AclResourceType.Topic, AclOperation.Write or AclOperation.Create or AclOperation.Describe or AclOperation.DescribeConfigs) =>
                true,
            (AclResourceType.Subject, AclOperation.Write or AclOperation.Read or AclOperation.Describe or AclOperation.DescribeConfigs) =>
                true,
            (AclResourceType.TransactionalId, AclOperation.Write or AclOperation.Describe) => true,
            _ => (type, operation) is (AclResourceType.Cluster, AclOperation.IdempotentWrite),
        };

    // Changing a group's offsets needs Read on the group and on the topic. An operator has only the first.
    private static bool IsOperating(AclOperation operation, AclResourceType type) =>
        type switch
        {
            AclResourceType.Cluster => operation != AclOperation.ClusterAction,
            AclResourceType.Group or AclResourceType.Subject => true,
            AclResourceType.Topic => operation is not (AclOperation.Read or AclOperation.Write),
            _ => (type, operation) is (AclResourceType.TransactionalId, AclOperation.Describe),
        };
}

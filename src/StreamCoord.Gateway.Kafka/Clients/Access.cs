using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka.Clients;

/// <summary>The authorization checks used by handlers.</summary>
internal static class Access
{
    /// <summary>The error message, for responses that have such a field. The error code names the resource's type.</summary>
    public static string Refusal(AclOperation missing) => $"Authorization failed: the ACLs do not allow the operation {missing}.";

    /// <summary>Authorizes a topic operation. If false, respond with <see cref="ErrorCode.TopicAuthorizationFailed"/>.</summary>
    public static bool AllowsTopic(this IAccess access, AclOperation operation, string name) =>
        access.Allows(operation, AclResourceType.Topic, name);

    /// <summary>Authorizes a group operation. If false, respond with <see cref="ErrorCode.GroupAuthorizationFailed"/>.</summary>
    public static bool AllowsGroup(this IAccess access, AclOperation operation, string name) =>
        access.Allows(operation, AclResourceType.Group, name);

    /// <summary>
    /// Authorizes an operation on a transactional id. If false, respond with <see cref="ErrorCode.TransactionalIdAuthorizationFailed"/>.
    /// </summary>
    public static bool AllowsTransactionalId(this IAccess access, AclOperation operation, string name) =>
        access.Allows(operation, AclResourceType.TransactionalId, name);

    /// <summary>Authorizes a cluster operation. If false, respond with <see cref="ErrorCode.ClusterAuthorizationFailed"/>.</summary>
    public static bool AllowsCluster(this IAccess access, AclOperation operation) =>
        access.Allows(operation, AclResourceType.Cluster, AclPattern.ClusterName);

    /// <summary>
    /// Returns an error if the operation is denied or the group id is blank (such a group cannot have members); otherwise null.
    /// </summary>
    public static ErrorCode? CheckGroup(this IAccess access, AclOperation operation, string groupId) =>
        groupId.Length == 0 ? ErrorCode.InvalidGroupId : access.CheckOffsetsOf(operation, groupId);

    /// <summary>Like <see cref="CheckGroup"/>, but accepts an empty group id, which can have offsets.</summary>
    public static ErrorCode? CheckOffsetsOf(this IAccess access, AclOperation operation, string groupId) =>
        !access.AllowsGroup(operation, groupId) ? ErrorCode.GroupAuthorizationFailed
        : groupId.Length > 0 && string.IsNullOrWhiteSpace(groupId) ? ErrorCode.InvalidGroupId
        : null;

    /// <summary>The client's authorized operations on a resource, as a bit field (KIP-430).</summary>
    public static int Operations(this IAccess access, AclResourceType type, string name) =>
        Authorizer.Operations(operation => access.Quiet.Allows(operation, type, name), type);

    /// <summary>The client's authorized cluster operations; 0 without Describe permission.</summary>
    public static int ClusterOperations(this IAccess access) =>
        access.Quiet.AllowsCluster(AclOperation.Describe) ? access.Operations(AclResourceType.Cluster, AclPattern.ClusterName) : 0;
}

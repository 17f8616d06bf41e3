using StreamCoord.Security;

namespace StreamCoord.Gateway.Http;

/// <summary>Authorization checks for request handlers. Every check passes when access control is off.</summary>
internal static class HttpCallers
{
    /// <summary>Whether the caller may perform an operation on a topic.</summary>
    public static bool AllowsTopic(this HttpContext context, AclOperation operation, string topic) =>
        context.Features.Get<HttpCaller>() is not { } caller || caller.Allows(operation, AclResourceType.Topic, topic);

    /// <summary>Whether the caller may create a topic.</summary>
    public static bool MayCreate(this HttpContext context, string topic) =>
        context.Features.Get<HttpCaller>() is not { } caller
        || caller.Allows(AclOperation.Create, AclResourceType.Cluster, AclPattern.ClusterName)
        || caller.Allows(AclOperation.Create, AclResourceType.Topic, topic);

    /// <summary>Throws unless the caller may create the topic.</summary>
    public static void RequireCreation(this HttpContext context, string topic)
    {
        if (!context.AllowsCluster(AclOperation.Create))
        {
            context.RequireTopic(AclOperation.Create, topic);
        }
    }

    /// <summary>Throws unless the caller may perform the operation on the topic.</summary>
    public static void RequireTopic(this HttpContext context, AclOperation operation, string topic) =>
        context.Require(operation, AclResourceType.Topic, topic, ErrorCode.TopicAuthorizationFailed, $"topic '{topic}'");

    /// <summary>Whether the caller may perform an operation on a group.</summary>
    public static bool AllowsGroup(this HttpContext context, AclOperation operation, string group) =>
        context.Features.Get<HttpCaller>() is not { } caller || caller.Allows(operation, AclResourceType.Group, group);

    /// <summary>Throws unless the caller may perform the operation on the group.</summary>
    public static void RequireGroup(this HttpContext context, AclOperation operation, string group) =>
        context.Require(operation, AclResourceType.Group, group, ErrorCode.GroupAuthorizationFailed, $"the group '{group}'");

    /// <summary>Whether the caller may perform an operation on the cluster.</summary>
    public static bool AllowsCluster(this HttpContext context, AclOperation operation) =>
        context.Features.Get<HttpCaller>() is not { } caller || caller.Allows(operation, AclResourceType.Cluster, AclPattern.ClusterName);

    /// <summary>Throws unless the caller may perform the operation on the cluster.</summary>
    public static void RequireCluster(this HttpContext context, AclOperation operation) =>
        context.Require(operation, AclResourceType.Cluster, AclPattern.ClusterName, ErrorCode.ClusterAuthorizationFailed, "the cluster");

    /// <summary>The caller's principal, or null if access control is off.</summary>
    public static Principal? Caller(this HttpContext context) => context.Features.Get<HttpCaller>()?.Principal;

    /// <summary>Returns a check of the caller's current Read permission on a topic. It remains usable after the request ends.</summary>
    public static Func<string, bool> TopicReading(this HttpContext context)
    {
        HttpCaller? caller = context.Features.Get<HttpCaller>();
        return topic => caller?.Admits(AclOperation.Read, AclResourceType.Topic, topic) ?? true;
    }

    public static void Require(
        this HttpContext context,
        AclOperation operation,
        AclResourceType type,
        string name,
        ErrorCode code,
        string what
    )
    {
        if (context.Features.Get<HttpCaller>() is { } caller && !caller.Admits(operation, type, name))
        {
            new AccessRequest(caller.Principal, caller.Host, operation, type, name) { ClaimedRoles = caller.ClaimedRoles }.RecordDenial(
                caller.Events,
                caller.Store.Current.Acls,
                caller.Options
            );
            throw caller.Refuse(code, $"{what}, which needs {operation}");
        }
    }
}

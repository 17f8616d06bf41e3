using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Authorizes requests that read or change ACLs.</summary>
internal static class AclAccess
{
    /// <summary>
    /// Returns the error, or <see cref="ErrorCode.None"/>. ACL requests fail if authorization is disabled, as in Kafka without an
    /// authorizer.
    /// </summary>
    public static (ErrorCode Error, string? Message) Check(IAccess access, AclOperation operation)
    {
        return !access.IsLimited ? (ErrorCode.SecurityDisabled, "Authorization is disabled. Set StreamCoord:Authorization:Enabled to true.")
            : access.AllowsCluster(operation) ? (ErrorCode.None, null)
            : (ErrorCode.ClusterAuthorizationFailed, Access.Refusal(operation));
    }
}

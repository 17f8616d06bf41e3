using StreamCoord.Events;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http;

/// <summary>The caller of a request and its permissions. Set on every topic request when ACLs are enforced. Immutable.</summary>
internal sealed record HttpCaller(Principal Principal, string Host, ISecurityStore Store, AuthorizationOptions Options)
{
    /// <summary>The security snapshot that the caller was authorized against.</summary>
    public required SecuritySnapshot AdmittedBy { get; init; }

    /// <summary>The roles in the caller's token; null for none.</summary>
    public IReadOnlySet<string>? ClaimedRoles { get; init; }

    /// <summary>The caller with the roles that it has now.</summary>
    public Requester Requester => Store.Current.Acls.RequesterOf(Principal.ToString(), Host, ClaimedRoles);

    /// <summary>Where denials are recorded.</summary>
    public IEventLog? Events { get; init; }

    /// <summary>Whether the caller may perform an operation on a resource.</summary>
    public bool Allows(AclOperation operation, AclResourceType type, string name) =>
        Authorizer.Admits(Store.Current.Acls, Options, Requester, operation, type, name, isAsked: false);

    /// <summary>Like <see cref="Allows"/>, for what the caller has asked for by name.</summary>
    public bool Admits(AclOperation operation, AclResourceType type, string name) =>
        Authorizer.Admits(Store.Current.Acls, Options, Requester, operation, type, name, isAsked: true);

    /// <summary>Creates the error for a denied request: 401 for an anonymous caller, otherwise 403.</summary>
    public RequestException Refuse(ErrorCode code, string what) =>
        new(
            Principal == Principal.Anonymous
                ? GatewayErrors.Unauthenticated(
                    "Authentication is required. Send a Basic Authorization header with a Kafka user and password."
                        + (
                            code == ErrorCode.ClusterAuthorizationFailed && Options.SuperUsers.Count == 0
                                ? " To add the first users and ACLs, name a super user in StreamCoord:Authorization:SuperUsers."
                                : ""
                        )
                )
                : GatewayErrors.Of(code, $"{Principal} is not authorized for this operation on {what}.")
        );
}

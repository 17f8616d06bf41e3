using StreamCoord.Events;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka.Clients;

/// <summary>Authorizes a client against the current ACLs.</summary>
internal sealed class LimitedAccess(ClientSession client, ISecurityStore store, AuthorizationOptions options, IEventLog? events) : IAccess
{
    /// <inheritdoc/>
    public bool IsLimited => true;

    public IAccess Quiet => field ??= new LimitedAccess(client, store, options, events: null);

    public bool Allows(AclOperation operation, AclResourceType type, string name)
    {
        AclSet acls = store.Current.Acls;
        bool isAllowed = Authorizer.Allows(acls, options, client.PrincipalText, client.Host, operation, type, name);
        if (!isAllowed)
        {
            new AccessRequest(client.Principal, client.Host, operation, type, name).RecordDenial(events, acls, options);
        }
        return isAllowed;
    }

    /// <inheritdoc/>
    public bool AllowsSomewhere(AclOperation operation, AclResourceType type) =>
        Authorizer.AllowsSomewhere(store.Current.Acls, options, client.PrincipalText, client.Host, operation, type);
}

using StreamCoord.Events;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka.Clients;

/// <summary>Authorizes a client against the current ACLs.</summary>
internal sealed class LimitedAccess(
    ClientSession client,
    ISecurityStore store,
    AuthorizationOptions options,
    IEventLog? events,
    bool isAsked = true
) : IAccess
{
    /// <inheritdoc/>
    public bool IsLimited => true;

    public IAccess Quiet => field ??= new LimitedAccess(client, store, options, events: null, isAsked: false);

    public bool Allows(AclOperation operation, AclResourceType type, string name)
    {
        AclSet acls = store.Current.Acls;
        bool isAllowed = Authorizer.Admits(acls, options, RequesterIn(acls), operation, type, name, isAsked);
        if (!isAllowed)
        {
            new AccessRequest(client.Principal, client.Host, operation, type, name)
            {
                ClaimedRoles = client.Sasl.ClaimedRoles,
            }.RecordDenial(events, acls, options);
        }
        return isAllowed;
    }

    /// <inheritdoc/>
    public bool AllowsSomewhere(AclOperation operation, AclResourceType type) =>
        options.Trial is not null
        || Authorizer.AllowsSomewhere(store.Current.Acls, options, RequesterIn(store.Current.Acls), operation, type);

    private Requester RequesterIn(AclSet acls) => acls.RequesterOf(client.PrincipalText, client.Host, client.Sasl.ClaimedRoles);
}

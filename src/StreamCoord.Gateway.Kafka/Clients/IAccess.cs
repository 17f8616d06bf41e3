using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka.Clients;

/// <summary>The permissions of a connection's client. Thread-safe.</summary>
internal interface IAccess
{
    /// <summary>Whether ACLs are enforced.</summary>
    bool IsLimited { get; }

    /// <summary>The same permissions, for checks that deny no request and are not recorded, such as filtering a list.</summary>
    IAccess Quiet => this;

    /// <summary>Whether the operation is allowed on a resource.</summary>
    bool Allows(AclOperation operation, AclResourceType type, string name);

    /// <summary>Whether the operation is allowed on at least one resource of a type.</summary>
    bool AllowsSomewhere(AclOperation operation, AclResourceType type);
}

using StreamCoord.ZNodes;

namespace StreamCoord.Security;

/// <summary>The current permissions of an external app that calls grains. Immutable.</summary>
/// <param name="Caller">The app's identity.</param>
/// <param name="Acls">The access control lists.</param>
/// <param name="Options">The authorization options.</param>
/// <param name="ReadsTree">
/// Whether the znode tree's topic, which exposes the data of all znodes, is readable (<see cref="ZNodeOptions.TopicReadable"/>).
/// </param>
public sealed record OutsideAccess(OutsideCaller Caller, AclSet Acls, AuthorizationOptions Options, bool ReadsTree)
{
    private readonly string _principal = Caller.Principal.ToString();

    /// <summary>True if the checks only filter a reply.</summary>
    public bool Filters { get; init; }

    /// <summary>Whether the app may perform an operation on a resource.</summary>
    public bool Allows(AclOperation operation, AclResourceType type, string name) =>
        Authorizer.Admits(Acls, Options, Acls.RequesterOf(_principal, Caller.Host), operation, type, name, isAsked: !Filters);

    /// <summary>Whether the app may perform an operation on the cluster.</summary>
    public bool AllowsCluster(AclOperation operation) => Allows(operation, AclResourceType.Cluster, AclPattern.ClusterName);

    /// <summary>Whether the app may perform an operation on at least one resource of a type.</summary>
    public bool AllowsSomewhere(AclOperation operation, AclResourceType type) =>
        Options.Trial is not null || Authorizer.AllowsSomewhere(Acls, Options, _principal, Caller.Host, operation, type);
}

using StreamCoord.Configuration;

namespace StreamCoord.Security;

/// <summary>Authorization options. A change needs a restart.</summary>
public sealed class AuthorizationOptions
{
    /// <summary>Enforces ACLs (Kafka's <c>authorizer.class.name</c>). If false, every connected client has full access.</summary>
    [Option("Authorization:Enabled")]
    public bool Enabled { get; init; }

    /// <summary>
    /// <c>Authorization:SuperUsers</c>: users with full access (Kafka's <c>super.users</c>). Written as <c>User:admin</c>, separated by
    /// semicolons.
    /// </summary>
    public IReadOnlySet<string> SuperUsers { get; init; } = new HashSet<string>();

    /// <summary>
    /// Allows access to resources without ACLs (Kafka's <c>allow.everyone.if.no.acl.found</c>), but never Alter on the cluster.
    /// </summary>
    [Option("Authorization:AllowIfNoAcl")]
    public bool AllowIfNoAcl { get; init; }

    /// <summary>Whether reading the service's znodes or the metrics needs Describe on the cluster. They name topics and ACLs.</summary>
    [Option("Authorization:ProtectsMetadata")]
    public bool ProtectsMetadata { get; init; }

    /// <summary>
    /// <c>Authorization:ReportOnly</c>: whether requests are allowed and listed, instead of denied, while a running cluster is secured.
    /// </summary>
    /// <value>False.</value>
    public AuthorizationTrial? Trial { get; init; }

    /// <summary>Whether a top-level subtree of znodes belongs to the user who creates it, as it does in a secured cluster.</summary>
    public bool HasSubtreeOwners { get; init; }

    /// <summary>The schema registry's topic. Its ACLs apply to subjects that have none.</summary>
    public string SchemaTopic { get; init; } = "_schemas";

    /// <summary><c>Kafka:FailedAuthenticationDelayMs</c>, which also applies to HTTP Basic authentication.</summary>
    public int FailedAuthenticationDelayMs { get; init; } = 100;

    /// <summary><c>Kafka:PrincipalMappingRules</c>, for ZooKeeper clients that present a certificate.</summary>
    public PrincipalMapping PrincipalMapping { get; init; } = PrincipalMapping.Default;

    private HashSet<string> RespelledSuperUsers => field ??= [.. SuperUsers.Select(DistinguishedNames.Respell).Except(SuperUsers)];

    internal bool IsSuperUser(string principal) => SuperUsers.Contains(principal) || RespelledSuperUsers.Contains(principal);
}

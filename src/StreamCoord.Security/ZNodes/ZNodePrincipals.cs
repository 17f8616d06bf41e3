using StreamCoord.ZNodes;

namespace StreamCoord.Security;

/// <summary>Maps a znode caller to Kafka ACL principals. Pure.</summary>
public static class ZNodePrincipals
{
    /// <summary>
    /// The identity scheme of a Kafka user, such as an HTTP client authenticated with Basic. Znode ACLs cannot use this scheme.
    /// </summary>
    public const string Scheme = "kafka";

    private const string RoleScheme = "kafka-role";

    /// <summary>The identities of a user and of the roles in its token.</summary>
    public static IEnumerable<AuthIdentity> IdentitiesOf(TokenUser user) =>
        [IdentityOf(user.Name), .. user.Roles?.Select(role => new AuthIdentity(RoleScheme, role)) ?? []];

    /// <summary>The roles in the caller's token.</summary>
    public static IReadOnlySet<string> RolesOf(ZNodeCaller caller) =>
        caller.Identities.Where(identity => identity.Scheme == RoleScheme).Select(identity => identity.Id).ToHashSet();

    /// <summary>The identity of a user.</summary>
    public static AuthIdentity IdentityOf(string user) => new(Scheme, user);

    /// <summary>The caller's authenticated principals, or only <see cref="Principal.Anonymous"/> if there are none.</summary>
    /// <param name="caller">The caller.</param>
    /// <param name="mapping">Maps certificate subjects to user names.</param>
    public static IReadOnlyList<string> Of(ZNodeCaller caller, PrincipalMapping mapping)
    {
        // A Kerberos client or a certificate can have two names. A second principal would pass an ACL that denies the first.
        bool isNamed = caller.Identities.Any(identity => identity.Scheme == Scheme);
        string[] users =
        [
            .. caller
                .Identities.Select(identity =>
                    identity.Scheme switch
                    {
                        Scheme => identity.Id,
                        "sasl" when !isNamed => identity.Id,
                        "x509" when identity == caller.Identities.First(each => each.Scheme == "x509") => mapping.Map(identity.Id),
                        _ => null,
                    }
                )
                .Where(name => !string.IsNullOrEmpty(name))
                .Select(name => Principal.User(name!).ToString())
                .Distinct(),
        ];
        return users.Length > 0 ? users : [Principal.Anonymous.ToString()];
    }
}

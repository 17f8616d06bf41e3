using System.Text.Json.Serialization;

namespace StreamCoord.Api.Models;

/// <summary>The caller and its rights.</summary>
/// <param name="Operations">What ACLs allow the caller on the requested resource.</param>
public sealed record Identity(
    string ClusterId,
    string User,
    bool IsSignedIn,
    bool IsAuthorizationEnabled,
    bool IsReadOnly,
    IReadOnlyList<string> Operations
)
{
    /// <summary>Whether people can sign in at an OpenID provider.</summary>
    public bool HasProvider { get; init; }

    /// <summary>True while the silo cannot reach the leader of the znodes, so that it can change no metadata.</summary>
    public bool IsOutage { get; init; }

    /// <summary>Whether people can sign in with a Kerberos ticket.</summary>
    public bool HasKerberos { get; init; }

    /// <summary>The caller's assigned roles, and those of its token.</summary>
    public IReadOnlyList<string>? Roles { get; init; }
}

/// <summary>A role, with the users who are assigned it and the number of ACLs that name it.</summary>
/// <param name="Allows">What a ready role or a team allows without ACLs; otherwise null.</param>
public sealed record RoleSummary(string Name, IReadOnlyList<string> Users, int Acls, string? Allows);

/// <summary>The OpenID provider's sign-in page. The caller adds its redirect_uri, state and code_challenge to the query.</summary>
public sealed record ProviderPage(string Address);

/// <summary>What the provider has sent the browser back with, and the values of the request for it (RFC 7636).</summary>
public sealed record ProviderCode(string Code, string Verifier, string Redirect);

/// <summary>The body of a sign-in request.</summary>
public sealed record Credentials(string User, string Password);

/// <summary>The limits of a user, a client id, both, or an address. An empty name stands for the default.</summary>
/// <param name="Limits">By Kafka's quota name. In a request, null removes a limit.</param>
public sealed record Quota(string? User, string? ClientId, string? Ip, IReadOnlyDictionary<string, double?> Limits);

/// <summary>The users that are stored in the cluster.</summary>
public sealed record StoredUsers(IReadOnlyList<StoredUser> Users)
{
    /// <summary>The users that the silo's options define. A stored password has no effect for them.</summary>
    public IReadOnlyList<string>? Configured { get; init; }
}

/// <summary>A user and the SASL mechanisms for which it has credentials.</summary>
public sealed record StoredUser(string Name, IReadOnlyList<string> Mechanisms)
{
    /// <summary>True if the silo's options have a user of this name, whose password applies instead.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsHidden { get; init; }
}

/// <summary>What is open in the cluster.</summary>
/// <param name="Ports">The listeners of all silos.</param>
/// <param name="WouldDeny">What <c>Authorization:ReportOnly</c> has allowed.</param>
/// <param name="Warnings">What else is open, or missing from this report.</param>
/// <param name="IsSecure">Whether every port is encrypted and closed, without a warning.</param>
public sealed record SecurityCheck(
    IReadOnlyList<SiloPort> Ports,
    IReadOnlyList<ReportedDenial> WouldDeny,
    IReadOnlyList<string> Warnings,
    bool IsSecure
)
{
    /// <summary>The topmost znodes that every client may change, if they were asked for and authorization is on.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? OpenSubtrees { get; init; }
}

/// <summary>A listener, with what an anonymous client can do there. The remedy closes it, and is null if it is closed.</summary>
public sealed record SiloPort(
    int Broker,
    string Protocol,
    string Address,
    bool IsEncrypted,
    IReadOnlyList<string> Logins,
    string Anonymous,
    string? Remedy
)
{
    /// <summary>The name of a Kafka listener.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Listener { get; init; }
}

/// <summary>Requests that authorization would deny, with the time since the last one and the command that allows them.</summary>
public sealed record ReportedDenial(string User, IReadOnlyList<string> Hosts, string Reason, string? Command, long AgeSeconds);

/// <summary>A user's new password.</summary>
public sealed record PasswordBody(string? Password);

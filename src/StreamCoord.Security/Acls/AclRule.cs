namespace StreamCoord.Security;

/// <summary>Allows or denies an operation to a principal. Immutable.</summary>
/// <param name="Principal">The principal, such as <c>User:alice</c> or <c>Role:support</c>; <c>User:*</c> matches all users.</param>
/// <param name="Host">A client address, or a range such as <c>10.0.0.0/8</c>; <see cref="AnyHost"/> matches all.</param>
/// <param name="Operation">The operation; <see cref="AclOperation.All"/> matches all.</param>
/// <param name="Permission">Whether the operation is allowed or denied.</param>
public sealed record AclRule(string Principal, string Host, AclOperation Operation, AclEffect Permission)
{
    /// <summary>The wildcard host.</summary>
    public const string AnyHost = "*";

    private static readonly string Everybody = Security.Principal.Everybody.ToString();

    private readonly AddressRange? _addresses = AddressRange.TryParse(Host);

    /// <summary>The user or role, as it is stored.</summary>
    public string Principal
    {
        get;
        init => (field, Respelled) = (value, DistinguishedNames.Respell(value));
    } = Principal;

    /// <summary>What <see cref="Principal"/> is called when it logs in with a certificate.</summary>
    internal string Respelled { get; private init; } = DistinguishedNames.Respell(Principal);

    /// <summary>The host as it was written.</summary>
    public string Host
    {
        get;
        init => (field, _addresses) = (value, AddressRange.TryParse(value));
    } = Host;

    /// <summary>False if no client can match the host, because it is a name or a malformed address.</summary>
    public bool HasValidHost => Host == AnyHost || _addresses is not null;

    /// <summary>Whether the rule matches the principal, host and operation. Implied operations and roles do not match.</summary>
    public bool Covers(string principal, string host, AclOperation operation) => Covers(new Requester(principal, host), operation);

    /// <summary>Whether the rule matches the requester and the operation. Implied operations do not match.</summary>
    public bool Covers(in Requester requester, AclOperation operation) =>
        (Operation == operation || Operation == AclOperation.All) && IsAbout(requester);

    /// <summary>Whether the rule matches the principal and host. Roles do not match.</summary>
    public bool IsAbout(string principal, string host) => IsAbout(new Requester(principal, host));

    /// <summary>Whether the rule names the requester or one of its roles, and matches its host.</summary>
    public bool IsAbout(in Requester requester) =>
        (Principal == requester.Principal || Respelled == requester.Principal || Principal == Everybody || requester.Has(Principal))
        && (Host == AnyHost || Host == requester.Host || _addresses?.Contains(requester.Host) == true);
}

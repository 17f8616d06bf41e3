using StreamCoord.Events;

namespace StreamCoord.ZNodes;

/// <summary>An authenticated identity of a connection.</summary>
/// <param name="Scheme">The authentication scheme: <c>ip</c>, <c>digest</c>, <c>x509</c>, <c>sasl</c> or <c>super</c>.</param>
/// <param name="Id">The id, as written in the scheme's ACL entries.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.AuthIdentity")]
public sealed record AuthIdentity([property: Id(0)] string Scheme, [property: Id(1)] string Id);

/// <summary>
/// The identity of a request's sender. Gateways create it and the tree trusts it. The silo overwrites the value that an app passes.
/// </summary>
/// <param name="Session">The session, or <see cref="SessionId.None"/>. Only ephemeral znodes require a session.</param>
/// <param name="Identities">The connection's authenticated identities.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.ZNodeCaller")]
public sealed record ZNodeCaller([property: Id(0)] SessionId Session, [property: Id(1)] IReadOnlyList<AuthIdentity> Identities)
{
    /// <summary>
    /// The connection number (<see cref="SessionGrant.Owner"/>), or 0 for none. Writes from older connections fail with
    /// <see cref="ZNodeError.SessionMoved"/>.
    /// </summary>
    [Id(2)]
    public long Owner { get; init; }

    /// <summary>The client, for the audit. Null for the service. Not sent to other silos.</summary>
    [field: NonSerialized]
    public Origin? Origin { get; init; }

    /// <summary>The session timeout that the connection has negotiated, or 0. Not sent to other silos.</summary>
    [field: NonSerialized]
    internal int SessionTimeoutMs { get; init; }

    /// <summary>An unauthenticated caller without a session.</summary>
    public static ZNodeCaller Anonymous { get; } = new(SessionId.None, []);

    /// <summary>The service itself: no access control list applies to it.</summary>
    public static ZNodeCaller Service { get; } = new(SessionId.None, [new AuthIdentity("super", "service")]);

    /// <summary>
    /// The maximum total length of the identities that a connection adds. Digest credentials are not verified, so any client can add them.
    /// </summary>
    public const int IdentityCharsMax = 65_536;

    /// <summary>Whether adding these identities stays within <see cref="IdentityCharsMax"/>.</summary>
    public bool CanAdd(IEnumerable<AuthIdentity> identities) =>
        Identities.Union(identities).Sum(identity => (long)identity.Id.Length) <= IdentityCharsMax;

    /// <summary>
    /// Returns this caller with the origin that its identities give. Any client can claim a digest name, so those are marked.
    /// </summary>
    public ZNodeCaller Through(string listener)
    {
        string user = Find("kafka")
            ?? Find("sasl")
            ?? Find("x509")
            ?? (Find("digest") is { } digest ? $"digest:{digest.Split(':')[0]}" : Origin.Anonymous);
        return this with { Origin = new Origin(user, Find("ip") ?? Origin.Unknown.Address, listener) };

        string? Find(string scheme) => Identities.FirstOrDefault(identity => identity.Scheme == scheme)?.Id;
    }

    /// <summary>Returns this caller on a connection that was granted a session.</summary>
    internal ZNodeCaller In(SessionGrant grant) =>
        this with
        {
            Session = grant.Session,
            Owner = grant.Owner,
            SessionTimeoutMs = grant.TimeoutMs,
        };
}

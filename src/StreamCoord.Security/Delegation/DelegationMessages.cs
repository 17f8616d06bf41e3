namespace StreamCoord.Security;

/// <summary>The client that manages delegation tokens.</summary>
/// <param name="Principal">Who it is.</param>
/// <param name="Allows">Authorizes one of its operations.</param>
public sealed record DelegationCaller(Principal Principal, Func<AclOperation, AclResourceType, string, bool> Allows)
{
    /// <summary>Whether it is anonymous or has logged in with a delegation token. Every request of such a client is refused.</summary>
    public bool LacksOwnLogin { get; init; }

    /// <summary>Whether it was a stored user when it logged in. It gets no token once that user is deleted.</summary>
    public bool IsStoredUser { get; init; }

    /// <summary>Whether it may list and revoke all tokens. Set it only if responses to it contain no secrets of listed tokens.</summary>
    public bool IsAdministrator { get; init; }

    /// <summary>The roles in its access token; null for none.</summary>
    public IReadOnlySet<string>? ClaimedRoles { get; init; }
}

/// <summary>A request for a delegation token.</summary>
/// <param name="Owner">The user that the token logs in as; null for the caller.</param>
/// <param name="Renewers">The other users who may renew and expire it.</param>
/// <param name="LifetimeMs">How long renewals can keep it valid; 0 or less for the longest time.</param>
public sealed record DelegationRequest(Principal? Owner, IReadOnlyList<Principal> Renewers, long LifetimeMs);

/// <summary>The result of a change to a delegation token.</summary>
/// <param name="Outcome">Whether it succeeded.</param>
/// <param name="Token">The token afterwards; null on failure.</param>
public sealed record DelegationReply(StoreOutcome Outcome, DelegationToken? Token)
{
    /// <summary>Creates a successful result.</summary>
    public static DelegationReply Done(DelegationToken token) => new(StoreOutcome.Done, token);

    /// <summary>Creates a failed result.</summary>
    public static DelegationReply Refused(ErrorCode error, string message) => new(StoreOutcome.Refused(error, message), null);
}

namespace StreamCoord.Security;

/// <summary>Decides who may create, see, renew and expire delegation tokens, and when they expire. Pure; thread-safe.</summary>
public sealed class DelegationRules(DelegationOptions options)
{
    /// <summary>Why a silo with a limit of 0 refuses token requests and token logins.</summary>
    public const string TurnedOff = "Delegation tokens are turned off. Set StreamCoord:DelegationTokens:CountMax above 0.";

    private const int RenewersMax = 100;

    /// <summary>The total length of a token's user and role names. Every silo keeps them in memory.</summary>
    private const int NameCharsMax = 16_384;

    /// <summary>Returns why every request of a caller is refused, or null.</summary>
    public DelegationReply? CheckCaller(DelegationCaller caller) =>
        caller.LacksOwnLogin
            ? DelegationReply.Refused(
                ErrorCode.DelegationTokenRequestNotAllowed,
                "Anonymous clients, and those that use a delegation token, cannot manage tokens. Log in as a user."
            )
        : options.CountMax == 0 ? DelegationReply.Refused(ErrorCode.DelegationTokenAuthDisabled, TurnedOff)
        : null;

    /// <summary>Returns why a user cannot create another token, or null.</summary>
    public DelegationReply? CheckRoom(string requester, IReadOnlyCollection<DelegationToken> stored) =>
        stored.Count >= options.CountMax ? Full("The cluster has", options.CountMax, nameof(options.CountMax))
        : stored.Count(token => token.Requester == requester) >= options.CountMaxPerUser
            ? Full($"User '{requester}' has created", options.CountMaxPerUser, nameof(options.CountMaxPerUser))
        : null;

    /// <summary>Creates a token from <see cref="DelegationToken.SecretBytes"/> random bytes.</summary>
    public DelegationReply Create(DelegationCaller caller, DelegationRequest request, byte[] secret, long nowMs)
    {
        Principal owner = request.Owner ?? caller.Principal;
        IReadOnlySet<string>? roles = owner == caller.Principal ? caller.ClaimedRoles : null;
        if (CheckNames(caller.Principal, owner, request.Renewers, roles) is { } invalid)
        {
            return invalid;
        }
        if (owner != caller.Principal && !caller.Allows(AclOperation.CreateTokens, AclResourceType.User, owner.ToString()))
        {
            return DelegationReply.Refused(
                ErrorCode.DelegationTokenAuthorizationFailed,
                $"{caller.Principal} may not create tokens for {owner}. That needs an ACL that allows CreateTokens on the user {owner}."
            );
        }
        string id = DelegationToken.IdOf(secret);
        long lifetimeMs = AtMost(request.LifetimeMs, options.LifetimeMsMax);
        return DelegationReply.Done(
            new DelegationToken
            {
                Id = id,
                Secret = secret,
                Credentials = new UserCredentials(Derive(SaslMechanism.ScramSha256), Derive(SaslMechanism.ScramSha512)),
                Owner = owner.Name,
                Requester = caller.Principal.Name,
                Renewers = [.. request.Renewers.Select(renewer => renewer.Name).Distinct()],
                ClaimedRoles = roles,
                IssuedAtMs = nowMs,
                ExpiresAtMs = nowMs + Math.Min(lifetimeMs, options.RenewPeriodMs),
                RenewableUntilMs = nowMs + lifetimeMs,
            }
        );

        // The id is random and public, which is all that a salt needs.
        ScramCredential Derive(SaslMechanism mechanism) =>
            ScramCredential.FromPassword(
                mechanism,
                Convert.ToBase64String(secret),
                Convert.FromHexString(id),
                ScramCredential.IterationsMin
            );
    }

    /// <inheritdoc cref="IDelegationTokens.RenewAsync"/>
    public DelegationReply Renew(DelegationCaller caller, DelegationToken token, long periodMs, long nowMs) =>
        SetExpiry(caller, token, AtMost(periodMs, options.RenewPeriodMs), nowMs);

    /// <summary>Lets a token expire after a period of 0 or more, but not after the end of its lifetime.</summary>
    public static DelegationReply SetExpiry(DelegationCaller caller, DelegationToken token, long periodMs, long nowMs) =>
        !token.IsManagedBy(caller.Principal.Name) ? NotManaged(caller, token)
        : token.HasExpired(nowMs)
            ? DelegationReply.Refused(ErrorCode.DelegationTokenExpired, $"The token {token.Id} has expired. Create a new one.")
        : DelegationReply.Done(token with { ExpiresAtMs = nowMs + Math.Min(periodMs, token.RenewableUntilMs - nowMs) });

    /// <summary>Decides whether the caller may delete a token, even an expired one.</summary>
    public static DelegationReply Revoke(DelegationCaller caller, DelegationToken token, long nowMs) =>
        caller.IsAdministrator || token.IsManagedBy(caller.Principal.Name)
            ? DelegationReply.Done(token with { ExpiresAtMs = nowMs })
            : NotManaged(caller, token);

    /// <summary>Whether the caller may see a token. Over Kafka's protocol, that includes its secret.</summary>
    public static bool MaySee(DelegationCaller caller, DelegationToken token) =>
        caller.IsAdministrator
        || token.IsManagedBy(caller.Principal.Name)
        || caller.Allows(AclOperation.Describe, AclResourceType.DelegationToken, token.Id)
        || caller.Allows(AclOperation.DescribeTokens, AclResourceType.User, Principal.User(token.Owner).ToString());

    private static DelegationReply? CheckNames(
        Principal requester,
        Principal owner,
        IReadOnlyList<Principal> renewers,
        IReadOnlySet<string>? roles
    )
    {
        IEnumerable<Principal> users = renewers.Append(owner).Append(requester);
        if (renewers.Count > RenewersMax || users.Sum(user => user.Name.Length) + (roles?.Sum(role => role.Length) ?? 0) > NameCharsMax)
        {
            return DelegationReply.Refused(
                ErrorCode.InvalidRequest,
                $"A token has at most {RenewersMax} renewers, and {NameCharsMax} characters in its users and roles. Name fewer renewers."
            );
        }
        return users.FirstOrDefault(user => user.Type != Principal.UserType || user.Name.Length == 0) is { } other
            ? DelegationReply.Refused(ErrorCode.InvalidPrincipalType, $"'{other}' cannot own or renew a token. Name a user.")
            : null;
    }

    private static long AtMost(long requestedMs, long limitMs) => requestedMs > 0 ? Math.Min(requestedMs, limitMs) : limitMs;

    private static DelegationReply Full(string holder, int limit, string option) =>
        DelegationReply.Refused(
            ErrorCode.PolicyViolation,
            $"{holder} {limit} delegation tokens, which is the limit. Revoke unused ones, or raise StreamCoord:DelegationTokens:{option}."
        );

    private static DelegationReply NotManaged(DelegationCaller caller, DelegationToken token) =>
        DelegationReply.Refused(
            ErrorCode.DelegationTokenOwnerMismatch,
            $"{caller.Principal} may not change the token {token.Id}. Log in as its owner, its requester or a renewer."
        );
}

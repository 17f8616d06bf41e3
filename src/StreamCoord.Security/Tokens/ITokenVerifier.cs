namespace StreamCoord.Security;

/// <summary>Checks access tokens of an OpenID provider. Safe for concurrent use.</summary>
public interface ITokenVerifier
{
    /// <summary>Verifies a token and returns its user.</summary>
    /// <exception cref="SaslException">The token is invalid, or the issuer's keys cannot be fetched.</exception>
    Task<TokenUser> VerifyAsync(string token);
}

/// <summary>A user authenticated by a token. Immutable.</summary>
/// <param name="Name">The user's name.</param>
/// <param name="ExpiresAt">When the token stops being accepted: its expiry plus the allowed clock skew.</param>
public sealed record TokenUser(string Name, DateTimeOffset ExpiresAt)
{
    /// <summary>The roles in the token, as principals such as <c>Role:reader</c>; null for none.</summary>
    public IReadOnlySet<string>? Roles { get; init; }
}

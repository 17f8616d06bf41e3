namespace StreamCoord.Api.Models;

/// <summary>A delegation token, without its password. Times are in milliseconds since 1970.</summary>
/// <param name="Owner">The user that it logs in as.</param>
/// <param name="Requester">The user who created it.</param>
/// <param name="RenewableUntil">The latest expiry that a renewal can set.</param>
public sealed record TokenSummary(
    string Id,
    string Owner,
    string Requester,
    IReadOnlyList<string> Renewers,
    long IssuedAt,
    long ExpiresAt,
    long RenewableUntil
)
{
    /// <summary>The roles that it has from its owner's access token.</summary>
    public IReadOnlyList<string> Roles { get; init; } = [];
}

/// <summary>The request for a delegation token.</summary>
/// <param name="Owner">The user that it logs in as; null for the caller.</param>
/// <param name="LifetimeMs">How long renewals can keep it valid; null for the longest time.</param>
public sealed record TokenCreation(string? Owner, IReadOnlyList<string>? Renewers, long? LifetimeMs);

/// <summary>A new delegation token, and the password with which its id logs in.</summary>
public sealed record CreatedToken(TokenSummary Token, string Password);

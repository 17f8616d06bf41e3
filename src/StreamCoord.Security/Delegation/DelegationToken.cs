using System.Security.Cryptography;

namespace StreamCoord.Security;

/// <summary>A temporary password of its owner for Kafka clients (KIP-48). Immutable; <c>ToString</c> reveals no secret.</summary>
public sealed record DelegationToken
{
    /// <summary>The length of <see cref="Secret"/>, which is that of Kafka's HMAC.</summary>
    public const int SecretBytes = 64;

    private const int IdBytes = 16;

    /// <summary>The user name of a login. It is derived from the secret, by which Kafka's requests name a token.</summary>
    public required string Id { get; init; }

    /// <summary>Random bytes, which Kafka calls the HMAC. In Base64, they are the password of a login.</summary>
    public required ReadOnlyMemory<byte> Secret { get; init; }

    /// <summary>The SCRAM credentials of that password.</summary>
    public required UserCredentials Credentials { get; init; }

    /// <summary>The user whose permissions a login has.</summary>
    public required string Owner { get; init; }

    /// <summary>The user who created it.</summary>
    public required string Requester { get; init; }

    /// <summary>The other users who may renew and expire it.</summary>
    public IReadOnlyList<string> Renewers { get; init; } = [];

    /// <summary>The roles in the access token with which the owner created it; null for none. ACLs that deny them keep applying.</summary>
    public IReadOnlySet<string>? ClaimedRoles { get; init; }

    /// <summary>When it was created, in milliseconds since 1970.</summary>
    public required long IssuedAtMs { get; init; }

    /// <summary>When it expires unless it is renewed.</summary>
    public required long ExpiresAtMs { get; init; }

    /// <summary>The latest expiry that a renewal can set.</summary>
    public required long RenewableUntilMs { get; init; }

    /// <summary>Returns the id of the token with a secret.</summary>
    public static string IdOf(ReadOnlySpan<byte> secret) => Convert.ToHexStringLower(SHA256.HashData(secret).AsSpan(0, IdBytes));

    /// <summary>Whether a text has the form of an id.</summary>
    public static bool IsId(string text) => text.Length == 2 * IdBytes && text.All(char.IsAsciiHexDigitLower);

    /// <summary>Whether logins and renewals are refused at a time.</summary>
    public bool HasExpired(long nowMs) => ExpiresAtMs <= nowMs;

    /// <summary>Whether a user is its owner, its requester or a renewer.</summary>
    public bool IsManagedBy(string user) => user == Owner || user == Requester || Renewers.Contains(user);

    /// <inheritdoc/>
    public override string ToString() => Id;
}

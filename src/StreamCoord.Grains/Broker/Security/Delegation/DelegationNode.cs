using System.Buffers.Text;
using System.Globalization;
using StreamCoord.Security;

namespace StreamCoord.Grains.Security;

/// <summary>Converts a delegation token to and from the strings in its znode. Ignores unknown keys. Pure.</summary>
internal static class DelegationNode
{
    private const string Secret = "hmac";
    private const string Owner = "owner";
    private const string Requester = "requester";
    private const string Renewers = "renewers";
    private const string Roles = "roles";
    private const string IssuedAt = "issue.timestamp";
    private const string ExpiresAt = "expiry.timestamp";
    private const string RenewableUntil = "max.timestamp";

    public static IReadOnlyDictionary<string, string> Write(DelegationToken token)
    {
        Dictionary<string, string> values = token.Credentials.All.ToDictionary(each => each.Mechanism.Name(), each => each.Write());
        values[Secret] = Convert.ToBase64String(token.Secret.Span);
        values[Owner] = token.Owner;
        values[Requester] = token.Requester;
        values[Renewers] = Join(token.Renewers);
        values[Roles] = Join(token.ClaimedRoles ?? Enumerable.Empty<string>());
        values[IssuedAt] = token.IssuedAtMs.ToString(CultureInfo.InvariantCulture);
        values[ExpiresAt] = token.ExpiresAtMs.ToString(CultureInfo.InvariantCulture);
        values[RenewableUntil] = token.RenewableUntilMs.ToString(CultureInfo.InvariantCulture);
        return values;
    }

    /// <summary>Returns null if a value is missing or invalid.</summary>
    public static DelegationToken? TryRead(IReadOnlyDictionary<string, string> values)
    {
        if (
            values.GetValueOrDefault(Secret) is not { } base64
            || !Base64.IsValid(base64)
            || values.GetValueOrDefault(Owner) is not { Length: > 0 } owner
            || values.GetValueOrDefault(Requester) is not { Length: > 0 } requester
            || EntityConfigs.Credentials(values) is not { Sha256: not null, Sha512: not null } credentials
            || (Time(IssuedAt), Time(ExpiresAt), Time(RenewableUntil)) is not ({ } issuedAtMs, { } expiresAtMs, { } renewableUntilMs)
        )
        {
            return null;
        }
        byte[] secret = Convert.FromBase64String(base64);
        return new DelegationToken
        {
            Id = DelegationToken.IdOf(secret),
            Secret = secret,
            Credentials = credentials,
            Owner = owner,
            Requester = requester,
            Renewers = Split(Renewers),
            ClaimedRoles = Split(Roles) is [_, ..] roles ? roles.ToHashSet() : null,
            IssuedAtMs = issuedAtMs,
            ExpiresAtMs = expiresAtMs,
            RenewableUntilMs = renewableUntilMs,
        };

        long? Time(string key) =>
            long.TryParse(values.GetValueOrDefault(key), NumberStyles.None, CultureInfo.InvariantCulture, out long ms) ? ms : null;

        string[] Split(string key) =>
            [.. values.GetValueOrDefault(key, "").Split(',', StringSplitOptions.RemoveEmptyEntries).Select(Uri.UnescapeDataString)];
    }

    // The name in a certificate contains commas.
    private static string Join(IEnumerable<string> names) => string.Join(',', names.Select(Uri.EscapeDataString));
}

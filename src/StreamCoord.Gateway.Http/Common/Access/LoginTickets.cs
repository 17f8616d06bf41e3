using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http;

/// <summary>
/// Issues and checks the value of the login cookie: user, expiry, the roles of a token if it has any, and signature.
/// Every silo accepts it, and a new password revokes it. A ticket with a scope is valid only where that scope is asked for.
/// </summary>
internal sealed class LoginTickets(UserDirectory users, TimeProvider time, ISignInProvider? provider = null)
{
    /// <summary>Neither the provider nor the KDC can revoke a ticket, so their users sign in more often.</summary>
    public static TimeSpan LifetimeOf(bool isOfProvider) => TimeSpan.FromHours(isOfProvider ? 1 : 12);

    public string Issue(string user, IReadOnlySet<string>? roles, bool isOfProvider, string? scope = null)
    {
        long expires = (time.GetUtcNow() + LifetimeOf(isOfProvider)).ToUnixTimeSeconds();
        string claims = string.Create(CultureInfo.InvariantCulture, $"{Encode(user)}.{expires}");
        claims += string.Concat(roles?.Select(role => $".{Encode(role[Role.Prefix.Length..])}") ?? []);
        return $"{claims}.{Sign(user, InScope(claims, scope), isOfProvider)}";
    }

    /// <summary>Returns null for a ticket that is malformed, forged, revoked or expired.</summary>
    public TokenUser? FindUser(string? ticket, string? scope = null)
    {
        if (
            ticket?.Split('.') is not [var name, var expiry, .. var roles, var signature]
            || ticket.Contains(' ')
            || !Base64Url.IsValid(name)
            || !long.TryParse(expiry, CultureInfo.InvariantCulture, out long expires)
            || expires <= time.GetUtcNow().ToUnixTimeSeconds()
        )
        {
            return null;
        }
        string user = Decode(name);

        // A user can derive the key of a password login. Roles are therefore accepted only if the provider's key signed them.
        return
            (roles is [] && IsSigned(isOfProvider: false))
            || ((scope is not null || provider is not null || users.Kerberos is not null) && IsSigned(isOfProvider: true))
            ? new TokenUser(user, DateTimeOffset.FromUnixTimeSeconds(expires))
            {
                Roles = roles is [] ? null : roles.Select(role => Role.Prefix + Decode(role)).ToHashSet(),
            }
            : null;

        bool IsSigned(bool isOfProvider) =>
            CryptographicOperations.FixedTimeEquals(
                Encoding.UTF8.GetBytes(signature),
                Encoding.UTF8.GetBytes(Sign(user, InScope(ticket[..ticket.LastIndexOf('.')], scope), isOfProvider))
            );
    }

    // The claims of a ticket that a caller presents could contain anything, so the signed text of a scope has a form that none has.
    private static string InScope(string claims, string? scope) => scope is null ? claims : $" {scope} {claims}";

    private static string Encode(string text) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(text));

    private static string Decode(string text) => Encoding.UTF8.GetString(Base64Url.DecodeFromChars(text));

    private string Sign(string user, string claims, bool isOfProvider) =>
        Base64Url.EncodeToString(isOfProvider ? users.SignForProvider(claims) : users.Sign(user, claims));
}

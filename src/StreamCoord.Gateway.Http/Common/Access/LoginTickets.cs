using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http;

/// <summary>
/// Issues and checks the value of the login cookie: user, expiry and signature. Every silo accepts it, and a new password revokes it.
/// </summary>
internal sealed class LoginTickets(UserDirectory users, TimeProvider time, ISignInProvider? provider = null)
{
    /// <summary>Neither the provider nor the KDC can revoke a ticket, so their users sign in more often.</summary>
    public static TimeSpan LifetimeOf(bool isOfProvider) => TimeSpan.FromHours(isOfProvider ? 1 : 12);

    public string Issue(string user, bool isOfProvider) =>
        Write(user, (time.GetUtcNow() + LifetimeOf(isOfProvider)).ToUnixTimeSeconds(), isOfProvider);

    /// <summary>Returns null for a ticket that is malformed, forged, revoked or expired.</summary>
    public string? FindUser(string? ticket)
    {
        if (
            ticket?.Split('.') is not [var name, var expiry, _]
            || !Base64Url.IsValid(name)
            || !long.TryParse(expiry, CultureInfo.InvariantCulture, out long expires)
            || expires <= time.GetUtcNow().ToUnixTimeSeconds()
        )
        {
            return null;
        }
        string user = Encoding.UTF8.GetString(Base64Url.DecodeFromChars(name));
        return IsSigned(isOfProvider: false) || ((provider is not null || users.Kerberos is not null) && IsSigned(isOfProvider: true))
            ? user
            : null;

        bool IsSigned(bool isOfProvider) =>
            CryptographicOperations.FixedTimeEquals(
                Encoding.UTF8.GetBytes(ticket),
                Encoding.UTF8.GetBytes(Write(user, expires, isOfProvider))
            );
    }

    private string Write(string user, long expires, bool isOfProvider)
    {
        string claims = string.Create(CultureInfo.InvariantCulture, $"{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(user))}.{expires}");
        return $"{claims}.{Base64Url.EncodeToString(isOfProvider ? users.SignForProvider(claims) : users.Sign(user, claims))}";
    }
}

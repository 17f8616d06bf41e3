using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using StreamCoord.Security;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Connections;

/// <summary>
/// Verifies tokens against the keys of <see cref="OAuthSettings.Issuer"/>, which must be set. A token that no known key has signed waits
/// for the keys to be fetched again. Thread-safe.
/// </summary>
internal sealed class OpenIdTokens(OAuthSettings settings, ILogger<OpenIdTokens>? logger = null) : ITokenVerifier, IDisposable
{
    private readonly JsonWebTokenHandler _tokens = new() { MapInboundClaims = false };
    private readonly TimeSpan _skew = TimeSpan.FromMilliseconds(settings.ClockSkewMs);

    // The provider is outside the silo, so a test's clock does not apply to it.
    private readonly OpenIdKeys _keys = new(settings, TimeProvider.System, logger ?? NullLogger<OpenIdTokens>.Instance);

    /// <inheritdoc/>
    public async Task<TokenUser> VerifyAsync(string token)
    {
        OpenIdKeys.KeySet keys = await _keys.GetAsync();
        TokenValidationResult result = await ValidateAsync(token, keys);
        if (result.Exception is SecurityTokenInvalidSignatureException && keys.FetchedAt is not null)
        {
            keys = await _keys.FetchAsync();
            result = await ValidateAsync(token, keys);
        }
        if (!result.IsValid)
        {
            throw result.Exception is SecurityTokenSignatureKeyNotFoundException && keys.Problem is { } problem
                ? new SaslException($"{problem} The token could not be checked; retry later.") { IsRetriable = true }
                : new SaslException(Explain(result.Exception));
        }
        var expiry = new DateTimeOffset(result.SecurityToken.ValidTo, TimeSpan.Zero);
        return result.Claims.TryGetValue(settings.UserClaim, out object? user) && user is string { Length: > 0 } name
            ? new TokenUser(name, expiry < DateTimeOffset.MaxValue - _skew ? expiry + _skew : expiry)
            {
                Roles = RolesOf((JsonWebToken)result.SecurityToken),
            }
            : throw new SaslException(
                $"The token has no claim '{settings.UserClaim}' for the user name. Check StreamCoord:OAuth:UserClaim."
            );
    }

    /// <inheritdoc/>
    public void Dispose() => _keys.Dispose();

    private IReadOnlySet<string>? RolesOf(JsonWebToken token) =>
        settings.RolesClaim is { } claim
            ? RoleClaim.Read(JsonElement.Parse(Base64UrlEncoder.DecodeBytes(token.EncodedPayload)), claim)
            : null;

    private static string Explain(Exception failure) =>
        failure switch
        {
            SecurityTokenExpiredException => "The token has expired.",
            SecurityTokenNotYetValidException => "The token is not valid yet. Check the clocks of the provider and the silo.",
            SecurityTokenInvalidAudienceException => "The token's audience does not match StreamCoord:OAuth:Audience.",
            SecurityTokenInvalidIssuerException => "The token's issuer does not match StreamCoord:OAuth:Issuer.",
            SecurityTokenSignatureKeyNotFoundException or SecurityTokenInvalidSignatureException =>
                "The token is not signed by a key of its issuer.",
            SecurityTokenMalformedException => "The token is not a well-formed JWT.",
            _ => "The token is not valid.",
        };

    private Task<TokenValidationResult> ValidateAsync(string token, OpenIdKeys.KeySet keys)
    {
        string issuer = settings.Issuer!.TrimEnd('/');
        return _tokens.ValidateTokenAsync(
            token,
            new TokenValidationParameters
            {
                IssuerSigningKeys = keys.Keys,
                ValidIssuers = [issuer, $"{issuer}/", keys.Issuer ?? issuer],
                ValidAudiences = settings.Audiences,
                ClockSkew = _skew,
            }
        );
    }
}

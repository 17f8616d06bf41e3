using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;
using StreamCoord.Security;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Connections;

/// <summary>
/// Verifies tokens against the issuer's keys. Fetches the keys on first use and when a token has an unknown key. Thread-safe.
/// </summary>
internal sealed class OpenIdTokens : ITokenVerifier, IDisposable
{
    private const string Discovery = ".well-known/openid-configuration";
    private static readonly TimeSpan ProviderTime = TimeSpan.FromSeconds(10);

    private readonly OAuthSettings _settings;
    private readonly HttpClient _http = new() { Timeout = ProviderTime };
    private readonly JsonWebTokenHandler _tokens = new() { MapInboundClaims = false };
    private readonly TokenValidationParameters _parameters;

    /// <summary>Creates a verifier for <see cref="OAuthSettings.Issuer"/>, which must be set.</summary>
    public OpenIdTokens(OAuthSettings settings)
    {
        _settings = settings;
        string issuer = settings.Issuer!.ToString();
        var documents = new HttpDocumentRetriever(_http) { RequireHttps = settings.Issuer.Scheme == Uri.UriSchemeHttps };
        _parameters = new TokenValidationParameters
        {
            ConfigurationManager = new ConfigurationManager<OpenIdConnectConfiguration>(
                $"{issuer.TrimEnd('/')}/{Discovery}",
                new OpenIdConnectConfigurationRetriever(),
                documents
            ),
            ValidIssuers = [issuer, issuer.TrimEnd('/')],
            ValidAudiences = settings.Audiences,
            ClockSkew = TimeSpan.FromMilliseconds(settings.ClockSkewMs),
        };
    }

    /// <inheritdoc/>
    public async Task<TokenUser> VerifyAsync(string token)
    {
        TokenValidationResult result = await _tokens.ValidateTokenAsync(token, _parameters);
        if (!result.IsValid)
        {
            throw new SaslException(Explain(result.Exception));
        }
        return result.Claims.TryGetValue(_settings.UserClaim, out object? user) && user is string { Length: > 0 } name
            ? new TokenUser(name, new DateTimeOffset(result.SecurityToken.ValidTo, TimeSpan.Zero))
            : throw new SaslException(
                $"The token has no claim '{_settings.UserClaim}' for the user name. Check StreamCoord:OAuth:UserClaim."
            );
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    private string Explain(Exception failure) =>
        failure switch
        {
            SecurityTokenExpiredException => "The token has expired.",
            SecurityTokenNotYetValidException => "The token is not valid yet. Check the clocks of the provider and the silo.",
            SecurityTokenInvalidAudienceException => "The token's audience does not match StreamCoord:OAuth:Audience.",
            SecurityTokenInvalidIssuerException => "The token's issuer does not match StreamCoord:OAuth:Issuer.",
            SecurityTokenSignatureKeyNotFoundException or SecurityTokenInvalidSignatureException =>
                "The token is not signed by a key of its issuer.",
            SecurityTokenMalformedException => "The token is not a well-formed JWT.",
            _ when failure.GetBaseException() is HttpRequestException or IOException or TaskCanceledException =>
                $"The keys of {_settings.Issuer} cannot be fetched: {failure.GetBaseException().Message}",
            _ => "The token is not valid.",
        };
}

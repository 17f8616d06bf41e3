namespace StreamCoord.Security;

/// <summary>
/// Signs people in at an OpenID provider, by the authorization code flow with PKCE. Members throw <see cref="SaslException"/>. Safe for
/// concurrent use.
/// </summary>
public interface ISignInProvider
{
    /// <summary>Returns the address of the provider's page, with the parameters that all sign-ins share.</summary>
    Task<string> FindPageAsync();

    /// <summary>Exchanges a code for a token, and verifies that like any other.</summary>
    Task<TokenUser> RedeemAsync(string code, string verifier, string redirect);
}

namespace StreamCoord.Silo.Options;

/// <summary>Options for token authentication: OAUTHBEARER for Kafka and Bearer for HTTP. Immutable.</summary>
internal sealed class OAuthSettings
{
    public const string IssuerKey = "OAuth:Issuer";

    /// <summary>
    /// <c>OAuth:Issuer</c>: the OpenID provider (Kafka's <c>sasl.oauthbearer.expected.issuer</c>). Its keys are discovered from this URL,
    /// unless OAuth:JwksUrl is set. If unset, tokens are rejected.
    /// </summary>
    /// <value>None.</value>
    public string? Issuer { get; init; }

    /// <summary>
    /// <c>OAuth:JwksUrl</c>: the address of the provider's keys (Kafka's <c>sasl.oauthbearer.jwks.endpoint.url</c>). With it, the issuer
    /// can be any name.
    /// </summary>
    /// <value>None: the address is discovered.</value>
    public Uri? JwksUrl { get; init; }

    /// <summary>
    /// <c>OAuth:JwksRefreshMs</c>: how long fetched keys are used (Kafka's <c>sasl.oauthbearer.jwks.endpoint.refresh.ms</c>). A withdrawn
    /// key is accepted for at most this long.
    /// </summary>
    /// <value>One hour, as in Kafka.</value>
    public required int JwksRefreshMs { get; init; }

    /// <summary>
    /// <c>OAuth:Audience</c>: a token must have one of these audiences (Kafka's <c>sasl.oauthbearer.expected.audience</c>).
    /// </summary>
    /// <value>None; needed with OAuth:Issuer.</value>
    public required IReadOnlyList<string> Audiences { get; init; }

    /// <summary><c>OAuth:UserClaim</c>: the user name claim (Kafka's <c>sasl.oauthbearer.sub.claim.name</c>).</summary>
    /// <value>sub.</value>
    public required string UserClaim { get; init; }

    /// <summary><c>OAuth:RolesClaim</c>: the claim with the user's roles, such as <c>groups</c> or <c>realm_access.roles</c>.</summary>
    /// <value>None: tokens give no roles.</value>
    public string? RolesClaim { get; init; }

    /// <summary><c>OAuth:ClockSkewMs</c>: allowed clock skew (Kafka's <c>sasl.oauthbearer.clock.skew.seconds</c>).</summary>
    /// <value>30,000.</value>
    public required int ClockSkewMs { get; init; }

    /// <summary><c>OAuth:ClientId</c>: the console's client at the provider. With it, people can sign in to the console there.</summary>
    /// <value>None.</value>
    public string? ClientId { get; init; }

    /// <summary><c>OAuth:ClientSecret</c>: that client's secret.</summary>
    /// <value>None, for a public client.</value>
    public string? ClientSecret { get; init; }

    /// <summary><c>OAuth:Scope</c>: the scopes that the console asks for.</summary>
    /// <value>openid profile email.</value>
    public string? Scope { get; init; }

    public Uri Discovery => new($"{Issuer!.TrimEnd('/')}/.well-known/openid-configuration");

    public static OAuthSettings Read(SettingsReader settings)
    {
        const string AudienceKey = "OAuth:Audience";
        const string ClientIdKey = "OAuth:ClientId";
        const string JwksUrlKey = "OAuth:JwksUrl";
        string? issuer = settings.Text(IssuerKey, accepted: "a URL");
        string? keys = settings.Text(JwksUrlKey, accepted: "a URL");
        var options = new OAuthSettings
        {
            Issuer = issuer is null || keys is not null ? issuer : RequireSafeUrl(IssuerKey, issuer).OriginalString.Trim(),
            JwksUrl = keys is null ? null : RequireSafeUrl(JwksUrlKey, keys),
            JwksRefreshMs = settings.Number("OAuth:JwksRefreshMs", 3_600_000, 1_000, int.MaxValue),
            Audiences = (settings.Text(AudienceKey, accepted: "names, separated by commas") ?? "").Split(
                ',',
                StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries
            ),
            UserClaim = settings.Text("OAuth:UserClaim", "sub", "a claim name")!,
            RolesClaim = settings.Text("OAuth:RolesClaim", accepted: "a claim name"),
            ClockSkewMs = settings.Number("OAuth:ClockSkewMs", 30_000, 0, 3_600_000),
            ClientId = settings.Text(ClientIdKey, accepted: "a client id"),
            ClientSecret = settings.Text("OAuth:ClientSecret", accepted: "a secret"),
            Scope = settings.Text("OAuth:Scope", "openid profile email", "scopes, separated by spaces"),
        };
        if (options.ClientId is { } client)
        {
            RequireSafeUrl(IssuerKey, issuer ?? throw SettingsReader.Refuse(ClientIdKey, client, $"it needs StreamCoord:{IssuerKey}"));
        }
        if (options.Issuer is not null && options.Audiences.Count == 0)
        {
            throw SettingsReader.Refuse(
                IssuerKey,
                issuer!,
                $"it needs StreamCoord:{AudienceKey}, or tokens for any other application would be accepted"
            );
        }
        return keys is not null && issuer is null
            ? throw SettingsReader.Refuse(JwksUrlKey, keys, $"it needs StreamCoord:{IssuerKey}")
            : options;
    }

    private static Uri RequireSafeUrl(string key, string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out Uri? url)
        && (url.Scheme == Uri.UriSchemeHttps || (url.Scheme == Uri.UriSchemeHttp && url.IsLoopback))
            ? url
            : throw SettingsReader.Refuse(key, text, "expected a URL that begins with https://, or with http:// on this machine");
}

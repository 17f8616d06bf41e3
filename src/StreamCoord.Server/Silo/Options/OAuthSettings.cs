namespace StreamCoord.Silo.Options;

/// <summary>Options for token authentication: OAUTHBEARER for Kafka and Bearer for HTTP. Immutable.</summary>
internal sealed class OAuthSettings
{
    public const string IssuerKey = "OAuth:Issuer";

    /// <summary>
    /// <c>OAuth:Issuer</c>: the OpenID provider (Kafka's <c>sasl.oauthbearer.expected.issuer</c>). Its keys are discovered from this URL.
    /// If unset, tokens are rejected.
    /// </summary>
    /// <value>None.</value>
    public Uri? Issuer { get; init; }

    /// <summary>
    /// <c>OAuth:Audience</c>: a token must have one of these audiences (Kafka's <c>sasl.oauthbearer.expected.audience</c>).
    /// </summary>
    /// <value>None; needed with OAuth:Issuer.</value>
    public required IReadOnlyList<string> Audiences { get; init; }

    /// <summary><c>OAuth:UserClaim</c>: the user name claim (Kafka's <c>sasl.oauthbearer.sub.claim.name</c>).</summary>
    /// <value>sub.</value>
    public required string UserClaim { get; init; }

    /// <summary><c>OAuth:ClockSkewMs</c>: allowed clock skew (Kafka's <c>sasl.oauthbearer.clock.skew.seconds</c>).</summary>
    /// <value>30,000.</value>
    public required int ClockSkewMs { get; init; }

    public static OAuthSettings Read(SettingsReader settings)
    {
        const string AudienceKey = "OAuth:Audience";
        string? issuer = settings.Text(IssuerKey, accepted: "a URL");
        var options = new OAuthSettings
        {
            Issuer =
                issuer is null ? null
                : Uri.TryCreate(issuer, UriKind.Absolute, out Uri? uri)
                && (uri.Scheme == Uri.UriSchemeHttps || (uri.Scheme == Uri.UriSchemeHttp && uri.IsLoopback))
                    ? uri
                : throw SettingsReader.Refuse(
                    IssuerKey,
                    issuer,
                    "expected a URL that begins with https://, or with http:// on this machine"
                ),
            Audiences = (settings.Text(AudienceKey, accepted: "names, separated by commas") ?? "").Split(
                ',',
                StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries
            ),
            UserClaim = settings.Text("OAuth:UserClaim", "sub", "a claim name")!,
            ClockSkewMs = settings.Number("OAuth:ClockSkewMs", 30_000, 0, 3_600_000),
        };
        if (options.Issuer is not null && options.Audiences.Count == 0)
        {
            throw SettingsReader.Refuse(
                IssuerKey,
                issuer!,
                $"it needs StreamCoord:{AudienceKey}, or tokens for any other application would be accepted"
            );
        }
        return options;
    }
}

using System.Security.Cryptography;
using System.Text;
using StreamCoord.Logins;
using StreamCoord.Mirrors;
using StreamCoord.Security;

namespace StreamCoord.Protocol.Kafka.Client;

/// <summary>Requests tokens with client credentials (RFC 6749, section 4.4). Immutable.</summary>
/// <remarks>
/// The creator of a mirror chooses the URL, and the broker that receives the token. So only HTTPS is allowed, also on this machine, and
/// redirects are not followed. That excludes files, and the plain HTTP services that trust a request for coming from the silo's host.
/// </remarks>
internal sealed class TokenEndpoint
{
    private const int ResponseBytesMax = 64 * 1024;

    private readonly MirrorOAuth _settings;
    private readonly Uri _url;
    private readonly CertificateTrust _trust;

    /// <exception cref="FormatException">The settings are invalid.</exception>
    public TokenEndpoint(MirrorOAuth settings)
    {
        _settings = settings is { ClientId.Length: > 0, ClientSecret.Length: > 0 }
            ? settings
            : throw new FormatException("A login with OAUTHBEARER needs a client id and a secret.");
        _url =
            Uri.TryCreate(settings.TokenEndpoint, UriKind.Absolute, out Uri? url) && url is { Scheme: "https", UserInfo: "" }
                ? url
                : throw new FormatException("The token endpoint must be a URL that begins with https://, without a user.");
        try
        {
            _trust = PemCertificates.Trust(settings.Authority);
        }
        catch (CryptographicException failure)
        {
            throw new FormatException($"The token endpoint's authorities must be in PEM format: {failure.Message}");
        }
    }

    /// <summary>The host and port, for messages. The rest of the URL could contain a secret.</summary>
    public string Host => _url.Authority;

    /// <exception cref="SaslException">The endpoint granted no token.</exception>
    public async Task<AccessToken> RequestAsync()
    {
        // Requests are minutes apart, so no connection is kept.
        using var handler = new SocketsHttpHandler { AllowAutoRedirect = false, SslOptions = _trust.Apply(new()) };
        using var http = new HttpClient(handler)
        {
            Timeout = SaslLogins.CredentialTimeout,
            MaxResponseContentBufferSize = ResponseBytesMax,
        };
        using HttpRequestMessage request = CreateRequest();
        try
        {
            using HttpResponseMessage response = await http.SendAsync(request).ConfigureAwait(false);
            return AccessToken.Read((int)response.StatusCode, await response.Content.ReadAsByteArrayAsync().ConfigureAwait(false));
        }
        catch (OperationCanceledException)
        {
            throw new SaslException("It did not respond in time. Every silo must reach it.");
        }
        catch (HttpRequestException failure)
        {
            throw new SaslException(Explain(failure));
        }
    }

    // The other failures' messages can quote the response.
    private static string Explain(HttpRequestException failure)
    {
        string cause = failure.GetBaseException().Message.TrimEnd('.');
        return failure.HttpRequestError switch
        {
            HttpRequestError.NameResolutionError or HttpRequestError.ConnectionError =>
                $"It cannot be reached: {cause}. Every silo must reach it.",
            HttpRequestError.SecureConnectionError => $"The TLS handshake failed: {cause}. Check its certificate authority and host name.",
            HttpRequestError.ProxyTunnelError => "The silo's proxy refused the connection. Check HTTPS_PROXY and NO_PROXY.",
            _ => "Its response is incomplete, is not HTTP, or exceeds 64 KiB. Check the URL.",
        };
    }

    private HttpRequestMessage CreateRequest()
    {
        Dictionary<string, string> form = new() { ["grant_type"] = "client_credentials" };
        if (_settings.Scope is { Length: > 0 } scope)
        {
            form["scope"] = scope;
        }
        // Every provider must support this method (RFC 6749, 2.3.1).
        string credentials = $"{Uri.EscapeDataString(_settings.ClientId)}:{Uri.EscapeDataString(_settings.ClientSecret)}";
        return new HttpRequestMessage(HttpMethod.Post, _url)
        {
            Headers =
            {
                Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials))),
                Accept = { new("application/json") },
            },
            Content = new FormUrlEncodedContent(form),
        };
    }
}

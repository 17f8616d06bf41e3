using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Logins;

namespace StreamCoord.Cli.Http;

/// <summary>The tool's client. Reports errors as <see cref="CliException"/>, with the flag that can fix them.</summary>
internal sealed class GatewayClient : ApiClient
{
    /// <summary>Creates a client for a gateway.</summary>
    /// <param name="url">The gateway's base URL.</param>
    /// <param name="user">Credentials as user:password, or null.</param>
    /// <param name="authorities">A PEM file with the trusted CA certificates; null for the system trust store.</param>
    public GatewayClient(Uri url, string? user, string? authorities = null)
        : base(url, HandlerFor(authorities))
    {
        Authorities = authorities;
        if (user is not null)
        {
            Headers.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(user)));
        }
    }

    /// <summary>The file of the trusted certificates; null for the system trust store.</summary>
    public string? Authorities { get; }

    /// <summary>Whether requests carry credentials.</summary>
    public bool HasUser => Headers.Authorization is not null;

    /// <summary>Whether each request has a ticket from the user's Kerberos cache instead.</summary>
    public bool UsesKerberos { get; init; }

    /// <inheritdoc/>
    protected override async Task<HttpResponseMessage> AskAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (UsesKerberos)
        {
            request.Headers.Authorization = Negotiate();
        }
        try
        {
            return await base.AskAsync(request, cancellationToken);
        }
        catch (HttpRequestException failure) when (failure.GetBaseException() is AuthenticationException untrusted)
        {
            throw new CliException(
                ExitCodes.Unreachable,
                $"{Address} has a certificate that cannot be trusted: "
                    + $"{CliException.SentenceOf(untrusted)} Specify its CA file with --cacert or STREAMCOORD_CACERT. "
                    + "If the silo does not send its intermediate certificates, that file must have them too. "
                    + "If a name is missing, use one of the certificate's in --url, or in the silo's Http:AdvertisedEndpoint."
            );
        }
        catch (HttpRequestException failure)
            when (request.Content is LineContent or ZNodeContent
                && failure.HttpRequestError != HttpRequestError.ConnectionError
                && failure.GetBaseException() is SocketException or IOException
            )
        {
            throw new CliException(
                ExitCodes.Unreachable,
                $"{Address} closed the connection during the upload: "
                    + $"{CliException.SentenceOf(failure)} "
                    + (request.Content is LineContent ? "Some records may have been stored." : "Either all znodes were imported or none.")
                    + " See the silo's log for details."
            );
        }
        catch (HttpRequestException failure)
        {
            throw new CliException(
                ExitCodes.Unreachable,
                $"No response from {Address}: "
                    + $"{CliException.SentenceOf(failure)} Is a silo running there? Set the address with --url or STREAMCOORD_URL."
                    + (
                        failure.HttpRequestError == HttpRequestError.ResponseEnded && Address.Scheme == Uri.UriSchemeHttp
                            ? " A secure silo needs https, or --profile with the profile.json in its data directory."
                            : ""
                    )
            );
        }
    }

    /// <summary>Creates a handler that trusts the CAs in a PEM file, or those of the system.</summary>
    public static SocketsHttpHandler HandlerFor(string? authorities) =>
        new() { SslOptions = TrustOf(authorities, "--cacert").Apply(new()) };

    /// <summary>Trusts only the CAs in the PEM file that an option names, or those of the system.</summary>
    public static CertificateTrust TrustOf(string? authorities, string option)
    {
        try
        {
            return CertificateTrust.Load(authorities);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new CliException(ExitCodes.Usage, $"The certificates of {option}, '{authorities}', cannot be read: {failure.Message}");
        }
    }

    /// <inheritdoc/>
    protected override Exception Refusal(HttpStatusCode status, string message, JsonNode? problem) =>
        new CliException(
            ExitCodes.Refused,
            status == HttpStatusCode.Unauthorized && !HasUser && !UsesKerberos
                ? $"{message} The tool logs in with --profile, --user or STREAMCOORD_USER."
                : message
        )
        {
            Status = status,
            FailedOperation = FailedOperationOf(problem),
            Imported = (long?)problem?["imported"],
            Resume = TextOf(problem, "resume"),
        };

    // Sent without waiting for a 401, because a list shows an anonymous caller less instead of refusing it.
    private AuthenticationHeaderValue Negotiate()
    {
        string service = $"HTTP/{Address.IdnHost}";
        using var login = new NegotiateAuthentication(
            new NegotiateAuthenticationClientOptions { Package = "Kerberos", TargetName = service }
        );
        return login.GetOutgoingBlob((string?)null, out NegotiateAuthenticationStatusCode status) is { Length: > 0 } token
            ? new("Negotiate", token)
            : throw new CliException(
                ExitCodes.Refused,
                $"There is no Kerberos ticket for {service} ({status}). Run kinit, and give --url the host name of that service."
            );
    }

    // In a multi, all operations before the failed one report Ok.
    private static int? FailedOperationOf(JsonNode? error) =>
        (error?["results"] as JsonArray)?.ToList().FindIndex(result => result?.ToString() != "Ok") is >= 0 and var failed ? failed : null;
}

using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http;

/// <summary>
/// Rejects mutating browser requests from other sites (cross-site request forgery) and all requests for a host name that is not this silo's
/// (DNS rebinding). Non-browser clients send neither Origin nor Sec-Fetch-Site, so they pass the cross-site check. Thread-safe.
/// </summary>
internal sealed class RequestSource(IOptions<HttpGatewayOptions> options)
{
    private readonly Lazy<StringSegment[]?> _hosts = new(() => ReadHosts(options.Value));

    /// <summary>The other sites whose pages may call the API, as browsers name them.</summary>
    public string[] Origins => field ??= [.. Split(options.Value.AllowedOrigins).Select(OriginOf).OfType<string>()];

    /// <summary>Validates the host and origin of a request.</summary>
    /// <exception cref="RequestException">The request is cross-site or names an unknown host.</exception>
    public void Admit(HttpContext context)
    {
        string host = context.Request.Headers.Host.ToString();
        if (_hosts.Value is { } hosts && host.Length > 0 && !HostString.MatchesAny(host, hosts))
        {
            RequestException.Throw(
                GatewayErrors.InvalidRequest(
                    $"Host '{host}' is not allowed. If clients reach this silo by that name, "
                        + $"add it to {HttpGatewayOptions.Section}:{nameof(HttpGatewayOptions.AllowedHosts)}."
                )
            );
        }
        if (options.Value.ReadOnly && IsChange(context) && context.GetEndpoint()?.Metadata.GetMetadata<ChangesNothing>() is null)
        {
            RequestException.Throw(GatewayErrors.ReadOnly());
        }
        if (IsChange(context) && IsFromAnotherSite(context.Request, host) && !Origins.Contains(context.Request.Headers.Origin.ToString()))
        {
            RequestException.Throw(
                GatewayErrors.CrossSite(
                    "Cross-site requests cannot make changes. "
                        + "Send the request from a non-browser client, or add the page's origin to "
                        + $"{HttpGatewayOptions.Section}:{nameof(HttpGatewayOptions.AllowedOrigins)}."
                )
            );
        }
    }

    public static bool IsChange(HttpContext context) =>
        !(
            HttpMethods.IsGet(context.Request.Method)
            || HttpMethods.IsHead(context.Request.Method)
            || HttpMethods.IsOptions(context.Request.Method)
        ) || context.GetEndpoint()?.Metadata.GetMetadata<ClusterNeeds>() is { Operation: AclOperation.Alter };

    public static string[] Split(string? list) =>
        list?.Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];

    /// <summary>Returns an origin in a browser's spelling, or null if the text is not one.</summary>
    public static string? OriginOf(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out Uri? site)
        && site is { Scheme: "http" or "https", PathAndQuery: "/", UserInfo: "", Fragment: "" }
            ? site.GetLeftPart(UriPartial.Authority)
            : null;

    // Current browsers send Sec-Fetch-Site; older ones send only Origin.
    private static bool IsFromAnotherSite(HttpRequest request, string host) =>
        request.Headers["Sec-Fetch-Site"].ToString() switch
        {
            "same-origin" or "none" => false,
            { Length: > 0 } => true,
            _ => request.Headers.Origin.ToString() is { Length: > 0 } origin
                && !(
                    Uri.TryCreate(origin, UriKind.Absolute, out Uri? page)
                    && page.Authority.Equals(host, StringComparison.OrdinalIgnoreCase)
                ),
        };

    private static StringSegment[]? ReadHosts(HttpGatewayOptions options)
    {
        if (options.AllowedHosts is not { } hosts)
        {
            return null;
        }
        string[] names = Split(hosts);
        string[] own = options.AdvertisedEndpoint is { } advertised ? [new HostString(advertised).Host] : [];
        return [.. names.Concat(own).Select(name => new StringSegment(name))];
    }
}

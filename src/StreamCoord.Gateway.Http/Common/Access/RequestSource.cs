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
        if (IsChange(context) && IsFromAnotherSite(context.Request, host))
        {
            RequestException.Throw(
                GatewayErrors.CrossSite(
                    "Cross-site requests cannot make changes. "
                        + "Send the request from a non-browser client, or from a page with the same host name and port."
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
        string[] names = hosts.Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        string[] own = options.AdvertisedEndpoint is { } advertised ? [new HostString(advertised).Host] : [];
        return [.. names.Concat(own).Select(name => new StringSegment(name))];
    }
}

using System.Web;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;

namespace StreamCoord.Gateway.Http;

/// <summary>
/// The path of a request as the client sent it. The web server decodes everything in a path except <c>%2F</c>, so <c>a%2Fb</c> and
/// <c>a%252Fb</c> look the same there, and it removes dot segments.
/// </summary>
internal static class RequestTarget
{
    /// <summary>The path, still percent-encoded, of a target that may be a whole URL.</summary>
    public static ReadOnlySpan<char> Path(HttpContext context)
    {
        ReadOnlySpan<char> path = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        int query = path.IndexOf('?');
        path = query < 0 ? path : path[..query];
        int scheme = path.IndexOf("://", StringComparison.Ordinal);
        if (path.StartsWith('/') || scheme < 0)
        {
            return path;
        }
        path = path[(scheme + 3)..];
        int slash = path.IndexOf('/');
        return slash < 0 ? "/" : path[slash..];
    }

    /// <summary>The value of a route parameter, decoded once.</summary>
    /// <exception cref="RequestException">The path has dot segments, so it is not clear which segment is meant.</exception>
    public static string Segment(HttpContext context, string parameter) => Uri.UnescapeDataString(EncodedSegment(context, parameter));

    /// <summary>Like <see cref="Segment"/>, for a value that need not be UTF-8.</summary>
    public static byte[] SegmentBytes(HttpContext context, string parameter) =>
        HttpUtility.UrlDecodeToBytes(EncodedSegment(context, parameter).Replace("+", "%2B", StringComparison.Ordinal));

    private static string EncodedSegment(HttpContext context, string parameter)
    {
        string[] segments = Path(context).ToString().Split('/');
        int count = CountSegments(context.Request.PathBase) + CountSegments(context.Request.Path);
        if (segments.Length - 1 != count)
        {
            RequestException.Throw(
                GatewayErrors.InvalidRequest(
                    "The path has '.' or '..' segments and a percent-encoded name. Send it without these segments."
                )
            );
        }
        RoutePattern pattern = ((RouteEndpoint)context.GetEndpoint()!).RoutePattern;
        int at = pattern
            .PathSegments.TakeWhile(segment => !segment.Parts.OfType<RoutePatternParameterPart>().Any(part => part.Name == parameter))
            .Count();
        return segments[1 + CountSegments(context.Request.PathBase) + at];
    }

    private static int CountSegments(PathString path) => path.Value?.AsSpan().Count('/') ?? 0;
}

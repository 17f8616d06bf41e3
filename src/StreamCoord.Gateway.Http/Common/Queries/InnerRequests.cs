using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Template;
using StreamCoord.Api;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http;

/// <summary>A GET request that another request has named, with its route.</summary>
internal sealed record InnerRequest(string Target, PathString Path, string Query, Endpoint Endpoint, RouteValueDictionary Values);

/// <summary>
/// Runs GET requests on behalf of another request's caller. Each passes through the gateway's middleware, so rights and quotas apply as
/// they do to any request. Thread-safe.
/// </summary>
internal sealed class InnerRequests(EndpointDataSource routes)
{
    // These describe the outer request's body, response or conditions.
    private static readonly string[] OwnHeaders = ["Accept", "Content-", "Transfer-", "If-", ApiClient.ConditionHeader];

    /// <summary>The middleware after routing. Set once, when the pipeline is built.</summary>
    public RequestDelegate? Pipeline { get; set; }

    /// <summary>Finds the route of a path and query among those with a mark. Returns null if there is none.</summary>
    public InnerRequest? Find<TMark>(string target)
        where TMark : Comparable
    {
        string encoded = target.Split('?')[0];
        PathString path = encoded.StartsWith('/') ? PathString.FromUriComponent(encoded) : PathString.Empty;
        foreach (
            RouteEndpoint endpoint in routes
                .Endpoints.OfType<RouteEndpoint>()
                .Where(route => route.Metadata.GetMetadata<TMark>() is not null)
        )
        {
            RouteValueDictionary values = [];
            if (new TemplateMatcher(new RouteTemplate(endpoint.RoutePattern), []).TryMatch(path, values))
            {
                return new(target, path, target[encoded.Length..], endpoint, values);
            }
        }
        return null;
    }

    /// <summary>Copies what the request needs of the outer one, whose context serves another client once it has ended.</summary>
    public static HttpContext Prepare(HttpContext outer, InnerRequest request, CancellationToken stop)
    {
        var context = new DefaultHttpContext { RequestServices = outer.RequestServices, RequestAborted = stop };
        context.Features.Set<IHttpRequestFeature>(
            new HttpRequestFeature
            {
                Method = HttpMethods.Get,
                Scheme = outer.Request.Scheme,
                RawTarget = request.Target,
                Path = request.Path.Value!,
                QueryString = request.Query,
                Headers = new HeaderDictionary(
                    outer
                        .Request.Headers.Where(header =>
                            !OwnHeaders.Any(own => header.Key.StartsWith(own, StringComparison.OrdinalIgnoreCase))
                        )
                        .ToDictionary(StringComparer.OrdinalIgnoreCase)
                ),
            }
        );
        context.Features.Set(outer.Features.Get<TokenUser>());
        context.Connection.RemoteIpAddress = outer.Connection.RemoteIpAddress;
        context.Request.RouteValues = request.Values;
        context.SetEndpoint(request.Endpoint);
        return context;
    }

    /// <summary>Replaces the content of <paramref name="body"/> with the response, and returns its status.</summary>
    public async Task<int> RunAsync(HttpContext context, MemoryStream body)
    {
        body.SetLength(0);
        context.Response.Body = body;
        await Pipeline!(context);
        await context.Response.CompleteAsync();
        return context.Response.StatusCode;
    }
}

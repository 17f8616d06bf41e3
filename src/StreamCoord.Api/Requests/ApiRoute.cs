using StreamCoord.Api.Models;

namespace StreamCoord.Api;

/// <summary>A request's method and escaped URL. The classes in the folder Routes declare each route once. Immutable.</summary>
internal record ApiRoute
{
    public ApiRoute(HttpMethod method, RoutePath path, params QueryParameter[] query) =>
        (Method, Url) = (method, QueryParameter.Append(path.ToString(), query));

    public HttpMethod Method { get; }

    public string Url { get; }

    /// <summary>The value of the header <see cref="ApiClient.ConditionHeader"/>, or null.</summary>
    public string? Condition { get; init; }

    public HttpRequestMessage ToRequest(HttpContent? body = null)
    {
        var request = new HttpRequestMessage(Method, Url) { Content = body };
        if (Condition is not null)
        {
            request.Headers.Add(ApiClient.ConditionHeader, Condition);
        }
        return request;
    }
}

/// <summary>A route that responds with a model of <see cref="ApiJson"/>.</summary>
internal record ApiRoute<T> : ApiRoute
{
    public ApiRoute(HttpMethod method, RoutePath path, params QueryParameter[] query)
        : base(method, path, query) { }
}

/// <summary>A list that the server filters, sorts and pages.</summary>
internal sealed record PagedRoute<T> : ApiRoute<Page<T>>
{
    public PagedRoute(HttpMethod method, RoutePath path, params QueryParameter[] query)
        : base(method, path, query) { }

    /// <summary>Restores a list from its <see cref="ApiRoute.Url"/>.</summary>
    public PagedRoute(string url)
        : base(HttpMethod.Get, url) { }

    public PagedRoute<T> With(string? filter = null, string? sort = null, long? offset = null, int? limit = null) =>
        new(Method, Url, ("filter", filter), ("sort", sort), ("offset", offset), ("limit", limit));
}

using System.Text.Json.Nodes;

namespace StreamCoord.Api;

/// <summary>Sends the request of a route.</summary>
internal static class RouteCalls
{
    /// <summary>Makes a change depend on what a person has seen. A null stands for something that was not shown.</summary>
    public static TRoute If<TRoute>(this TRoute route, params Seen?[] seen)
        where TRoute : ApiRoute =>
        new JsonObject(seen.OfType<Seen>().Select(each => KeyValuePair.Create(each.Source.Url, (JsonNode?)each.Members.DeepClone())))
            is { Count: > 0 } all
            ? route with
            {
                Condition = all.ToJsonString(),
            }
            : route;

    public static Task<T> SendAsync<T>(this ApiClient api, ApiRoute<T> route, CancellationToken stop) => api.SendAsync(route, null, stop);

    public static Task<T> SendAsync<T>(this ApiClient api, ApiRoute<T> route, HttpContent? body, CancellationToken stop) =>
        api.SendAsync<T>(route.ToRequest(body), stop);

    public static Task<JsonNode> SendAsync(this ApiClient api, ApiRoute route, CancellationToken stop) => api.SendAsync(route, null, stop);

    /// <summary>Returns an empty object for a response without a body.</summary>
    public static async Task<JsonNode> SendAsync(this ApiClient api, ApiRoute route, HttpContent? body, CancellationToken stop) =>
        await api.SendAsync(route.ToRequest(body), stop) ?? new JsonObject();

    /// <summary>Gets a resource, or null if it does not exist.</summary>
    public static Task<T?> FindAsync<T>(this ApiClient api, ApiRoute<T> route, CancellationToken stop)
        where T : class => api.FindAsync<T>(route.Url, stop);

    /// <inheritdoc cref="FindAsync{T}"/>
    public static Task<JsonNode?> FindAsync(this ApiClient api, ApiRoute route, CancellationToken stop) => api.FindAsync(route.Url, stop);

    /// <summary>Opens a streamed response. The caller must dispose it.</summary>
    public static Task<HttpResponseMessage> OpenAsync(this ApiClient api, ApiRoute route, CancellationToken stop) =>
        api.OpenAsync(route.ToRequest(), stop);
}

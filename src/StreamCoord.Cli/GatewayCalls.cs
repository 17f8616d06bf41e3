using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.Cli;

/// <summary>Calls routes for a command, until it is stopped. A v3 route needs the cluster's id, which the first call looks up.</summary>
internal static class GatewayCalls
{
    public static Task<V3Api> FindClusterAsync(this Invocation call) => call.Gateway.FindClusterAsync(call.Stop);

    public static Task<T> SendAsync<T>(this Invocation call, ApiRoute<T> route, HttpContent? body = null) =>
        call.Gateway.SendAsync(route, body, call.Stop);

    public static Task<JsonNode> SendAsync(this Invocation call, ApiRoute route, HttpContent? body = null) =>
        call.Gateway.SendAsync(route, body, call.Stop);

    public static async Task<T> SendAsync<T>(this Invocation call, Func<V3Api, ApiRoute<T>> route, HttpContent? body = null) =>
        await call.SendAsync(route(await call.FindClusterAsync()), body);

    public static async Task SendAsync(this Invocation call, Func<V3Api, ApiRoute> route, HttpContent? body = null) =>
        await call.SendAsync(route(await call.FindClusterAsync()), body);

    /// <summary>Gets a resource, or null if it does not exist.</summary>
    public static Task<T?> FindAsync<T>(this Invocation call, ApiRoute<T> route)
        where T : class => call.Gateway.FindAsync(route, call.Stop);

    public static Task<JsonNode?> FindAsync(this Invocation call, ApiRoute route) => call.Gateway.FindAsync(route, call.Stop);

    public static async Task<T?> FindAsync<T>(this Invocation call, Func<V3Api, ApiRoute<T>> route)
        where T : class => await call.FindAsync(route(await call.FindClusterAsync()));

    public static async Task<T[]> ListAsync<T>(this Invocation call, Func<V3Api, ApiRoute<V3List<T>>> route) =>
        [.. (await call.SendAsync(route)).Data];

    /// <summary>Gets all pages of a list.</summary>
    public static async Task<List<T>> ListAllAsync<T>(this Invocation call, PagedRoute<T> route)
    {
        List<T> all = [];
        Page<T> page;
        do
        {
            page = await call.SendAsync(route.With(offset: all.Count, limit: 1_000));
            all.AddRange(page.Items);
        } while (page.Items.Count > 0 && all.Count < page.Total);
        return all;
    }
}

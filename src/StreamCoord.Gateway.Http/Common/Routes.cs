using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api;

namespace StreamCoord.Gateway.Http;

/// <summary>What the features map their routes with.</summary>
internal static class Routes
{
    /// <summary>The path prefix of ZooKeeper's AdminServer commands.</summary>
    public const string Commands = "/commands";

    /// <summary>The route that writes records and changes znodes atomically.</summary>
    public const string Transactions = "/v1/tx";

    public static readonly ApiAnswer Ok = new(StatusCodes.Status200OK, "application/json", "The resource.");

    /// <summary>Maps one method and path. The metadata must declare its response, its query parameters and its body.</summary>
    public static void Map(
        this IEndpointRouteBuilder routes,
        string method,
        string pattern,
        RequestDelegate handler,
        string tag,
        string summary,
        params object[] metadata
    ) =>
        routes
            .MapMethods(pattern, [method], UnknownNames.Guard(handler, metadata))
            .WithTags(tag)
            .WithSummary(summary)
            .WithMetadata([.. metadata, handler.Method]);

    /// <summary>Maps a route that returns a model of <see cref="ApiJson"/>. The handler may set a status other than 200.</summary>
    public static void MapModel<T>(
        this IEndpointRouteBuilder routes,
        string method,
        string pattern,
        Func<HttpContext, Task<T>> handler,
        string tag,
        string summary,
        params object[] metadata
    ) =>
        routes.Map(
            method,
            pattern,
            async context => await JsonReply.WriteModelAsync(context, await handler(context)),
            tag,
            summary,
            [.. metadata.Where(each => each is not ApiAnswer), (metadata.OfType<ApiAnswer>().LastOrDefault() ?? Ok).Of<T>()]
        );

    /// <summary>
    /// Maps a route that identifies its caller and can be part of <c>/v1/live</c>. The query must be cheap enough
    /// to run every second, and must check the rights that its metadata does not declare.
    /// </summary>
    public static void MapQuery<T>(
        this IEndpointRouteBuilder routes,
        string pattern,
        Func<HttpContext, Task<T>> query,
        string tag,
        string summary,
        params object[] metadata
    ) => routes.MapModel("GET", pattern, query, tag, summary, [.. metadata, new CallerNeeded(), new LivePart()]);

    public static void MapLive(this IEndpointRouteBuilder routes) =>
        routes.Map(
            "GET",
            "/v1/live",
            routes.ServiceProvider.GetRequiredService<LiveResource>().GetAsync,
            "Live updates",
            "Follow several routes in one event stream",
            new CallerNeeded(),
            new ApiParameter("part", ParameterKind.Texts, "Path and query of a GET route with figures or a list. Repeat up to 32 times."),
            new ApiAnswer(
                StatusCodes.Status200OK,
                "text/event-stream",
                "Every second: a 'part' or 'problem' event for each changed response, with its index as id; a 'tick' if all answered. "
                    + "A response above 64 KiB that keeps changing is sent every two or three seconds."
            )
        );
}

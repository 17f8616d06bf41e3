using System.Text.Json;
using Microsoft.AspNetCore.Routing;
using StreamCoord.Api;
using StreamCoord.Gateway.Http.Access;
using StreamCoord.Gateway.Http.Description;
using StreamCoord.Gateway.Http.Json;

namespace StreamCoord.Gateway.Http.Queries;

/// <summary>Maps the GET routes that return a model of <see cref="ApiJson"/>.</summary>
internal static class QueryRoutes
{
    /// <summary>
    /// Maps a route that identifies its caller, has a schema in OpenAPI and can be part of <c>/v1/live</c>. The query must be cheap enough
    /// to run every second, and must check the rights that its metadata does not declare.
    /// </summary>
    public static void MapQuery<T>(
        this IEndpointRouteBuilder routes,
        string pattern,
        Func<HttpContext, Task<T>> query,
        string tag,
        string summary,
        params object[] metadata
    ) =>
        routes.Map(
            "GET",
            pattern,
            async context => await WriteAsync(context, await query(context)),
            tag,
            summary,
            [
                .. metadata,
                new CallerNeeded(),
                new LivePart(),
                new ApiAnswer(StatusCodes.Status200OK, "application/json", "The resource.") { Model = typeof(T) },
            ]
        );

    public static Task WriteAsync<T>(HttpContext context, T model) =>
        JsonReply.WriteAsync(context, StatusCodes.Status200OK, writer => JsonSerializer.Serialize(writer, model, ApiJson.Of<T>()));
}

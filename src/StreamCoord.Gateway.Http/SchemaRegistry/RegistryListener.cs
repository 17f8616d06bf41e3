using Microsoft.AspNetCore.Connections;
using StreamCoord.Gateway.Http.Errors;

namespace StreamCoord.Gateway.Http.SchemaRegistry;

/// <summary>Marks the connections of a listener that serves only the schema registry.</summary>
internal sealed class RegistryListener
{
    public static void Mark(IConnectionBuilder listener) =>
        listener.Use(next =>
            connection =>
            {
                connection.Features.Set(new RegistryListener());
                return next(connection);
            }
        );

    /// <summary>Runs before all other middleware, so that the listener exposes nothing else.</summary>
    public static Task RestrictAsync(HttpContext context, RequestDelegate next) =>
        context.Features.Get<RegistryListener>() is null || RegistryRoutes.IsRoute(context) ? next(context)
        : context.Request.Path == "/" ? RegistryReplies.WriteAsync(context, json => json.WriteRawValue("{}"))
        : ErrorResponse.WriteAsync(context, GatewayErrors.OfStatus(StatusCodes.Status404NotFound));
}

using Microsoft.AspNetCore.Connections;

namespace StreamCoord.Gateway.Http.Schemas;

/// <summary>Marks the connections of a listener that serves only the schema registry.</summary>
internal static class RegistryListener
{
    public static void Mark(IConnectionBuilder listener) =>
        listener.Use(next =>
            connection =>
            {
                connection.Features.Set(new RegistryFormat());
                return next(connection);
            }
        );

    /// <summary>Runs before all other middleware, so that the listener exposes nothing else.</summary>
    public static Task RestrictAsync(HttpContext context, RequestDelegate next) =>
        context.Features.Get<RegistryFormat>() is null || RegistryFormat.IsRoute(context) ? next(context)
        : context.Request.Path == "/" ? RegistryReplies.WriteAsync(context, json => json.WriteRawValue("{}"))
        : ErrorResponse.WriteAsync(context, GatewayErrors.OfStatus(StatusCodes.Status404NotFound));
}

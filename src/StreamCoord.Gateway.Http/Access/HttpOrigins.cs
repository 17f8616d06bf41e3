using StreamCoord.Api;
using StreamCoord.Events;

namespace StreamCoord.Gateway.Http.Access;

/// <summary>Names the client of a request for the audit.</summary>
internal static class HttpOrigins
{
    public static Origin Of(HttpContext context) =>
        new(context.Caller()?.Name ?? Origin.Anonymous, HttpAuthentication.AddressOf(context), ListenerOf(context));

    public static string ListenerOf(HttpContext context) =>
        context.Request.Headers.UserAgent == ApiClient.ConsoleAgent ? "console" : "http";
}

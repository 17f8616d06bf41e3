using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Events;

namespace StreamCoord.Gateway.Http;

/// <summary>Names the client of a request for the audit, and as the writer of a topic.</summary>
internal static class HttpOrigins
{
    public static Origin Of(HttpContext context) =>
        new(context.Caller()?.Name ?? Origin.Anonymous, HttpAuthentication.AddressOf(context), ListenerOf(context));

    public static string ListenerOf(HttpContext context) =>
        context.Request.Headers.UserAgent == ApiClient.ConsoleAgent ? "console" : "http";

    public static Actor ToActor(Origin origin) => new(origin.User, origin.Address, origin.Listener);
}

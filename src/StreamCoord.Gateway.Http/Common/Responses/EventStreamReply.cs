using Microsoft.AspNetCore.Http.Features;

namespace StreamCoord.Gateway.Http;

/// <summary>Sets the response headers of an event stream.</summary>
internal static class EventStreamReply
{
    public static void Begin(HttpContext context)
    {
        context.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        context.Response.ContentType = "text/event-stream";
        context.Response.Headers.CacheControl = "no-cache";
    }
}

using Microsoft.AspNetCore.Http.Features;
using StreamCoord.Memory;

namespace StreamCoord.Gateway.Http;

/// <summary>Reserves request memory for bodies that are fully buffered. Streaming endpoints reserve their own. Thread-safe.</summary>
internal sealed class BodyMemory(RequestMemory memory)
{
    /// <summary>A body is held three times: as bytes, as a JSON document and as records.</summary>
    private const int FormsOfABody = 3;

    /// <summary>Serves a request once there is memory for its body.</summary>
    public Task ServeAsync(HttpContext context, RequestDelegate next)
    {
        if (context.GetEndpoint()?.Metadata.GetMetadata<RequestLimits.StreamedBody>() is not null)
        {
            return next(context);
        }
        return context.Request.ContentLength switch
        {
            > RequestMemory.UncountedBytes and var bodyBytes => ServeLargeAsync(context, FormsOfABody * bodyBytes, next),
            null when context.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: true } => ServeUnknownAsync(context, next),
            _ => next(context),
        };
    }

    private async Task ServeUnknownAsync(HttpContext context, RequestDelegate next)
    {
        await using var body = new MeteredBody(context.Request.Body, memory, FormsOfABody);
        context.Request.Body = body;
        try
        {
            await next(context);
        }
        finally
        {
            body.Release();
        }
    }

    private async Task ServeLargeAsync(HttpContext context, long neededBytes, RequestDelegate next)
    {
        await memory.TakeOrRefuseAsync(neededBytes, context.RequestAborted);
        try
        {
            await next(context);
        }
        finally
        {
            memory.Return(neededBytes);
        }
    }
}

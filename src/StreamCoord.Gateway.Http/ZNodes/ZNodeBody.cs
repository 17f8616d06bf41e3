using Microsoft.AspNetCore.Http.Features;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>Reads request bodies with an endpoint-specific size limit.</summary>
internal static class ZNodeBody
{
    /// <summary>Reads the whole body. An oversized body is rejected before it is read.</summary>
    /// <param name="context">The request.</param>
    /// <param name="bytesMax">The size limit.</param>
    /// <param name="tooLarge">The error message for an oversized body.</param>
    public static async Task<byte[]> ReadAsync(HttpContext context, long bytesMax, string tooLarge)
    {
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } size)
        {
            size.MaxRequestBodySize = bytesMax;
        }
        using var body = new PooledBuffer();
        try
        {
            int count;
            do
            {
                count = await context.Request.Body.ReadAsync(body.GetMemory(), context.RequestAborted);
                body.Advance(count);
            } while (count > 0);
        }
        catch (BadHttpRequestException exception) when (exception.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            RequestException.Throw(ZNodeErrors.TooLarge(tooLarge));
        }
        return body.WrittenSpan.ToArray();
    }
}

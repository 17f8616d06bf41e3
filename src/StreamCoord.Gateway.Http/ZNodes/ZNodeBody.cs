using Microsoft.AspNetCore.Http.Features;
using StreamCoord.Records;
using StreamCoord.ZNodes;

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
            await JsonBody.CopyAsync(context, body);
        }
        catch (BadHttpRequestException exception) when (exception.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            RequestException.Throw(ZNodeErrors.TooLarge(tooLarge));
        }
        return body.WrittenSpan.ToArray();
    }

    /// <summary>Parses a JSON body. An error has ZooKeeper's code, like the others of these routes.</summary>
    public static T? Parse<T>(byte[] body, int itemsMax = 0)
        where T : class
    {
        try
        {
            return body.Length == 0 ? null : RequestModels.Parse<T>(body, itemsMax);
        }
        catch (RequestException refusal) when (refusal.Error.Status != StatusCodes.Status413PayloadTooLarge)
        {
            throw new RequestException(
                refusal.Error with
                {
                    Status = StatusCodes.Status400BadRequest,
                    Code = nameof(ZNodeError.MarshallingError),
                }
            );
        }
    }
}

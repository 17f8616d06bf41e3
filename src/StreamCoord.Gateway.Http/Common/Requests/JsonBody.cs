using Microsoft.Net.Http.Headers;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http;

/// <summary>Reads JSON requests. The web server bounds their size.</summary>
internal static class JsonBody
{
    /// <summary>Reads a required body.</summary>
    /// <exception cref="RequestException">The body is missing, its content type is not JSON, or it does not match the model.</exception>
    public static async Task<T> ReadAsync<T>(HttpContext context, int itemsMax = 0)
        where T : class
    {
        RequireJson(context.Request);
        return Require(await TryReadAsync<T>(context, itemsMax));
    }

    /// <summary>Reads a body of any content type. Returns null if there is none.</summary>
    /// <exception cref="RequestException">The body does not match the model.</exception>
    public static async Task<T?> TryReadAsync<T>(HttpContext context, int itemsMax = 0)
        where T : class
    {
        using var body = new PooledBuffer();
        await CopyAsync(context, body);
        return body.WrittenBytes == 0 ? null : RequestModels.Parse<T>(body.WrittenSpan, itemsMax);
    }

    public static async ValueTask CopyAsync(HttpContext context, PooledBuffer body)
    {
        while (await context.Request.Body.ReadAsync(body.GetMemory(), context.RequestAborted) is > 0 and var count)
        {
            body.Advance(count);
        }
    }

    public static T Require<T>(T? body)
        where T : class =>
        body ?? throw new RequestException(GatewayErrors.Unprocessable("Payload error. Request body is empty or null. Data is required."));

    /// <summary>Rejects a content type other than JSON. A missing content type is accepted.</summary>
    public static void RequireJson(HttpRequest request)
    {
        if (request.ContentType is { Length: > 0 } text && !IsJson(text))
        {
            RequestException.Throw(
                GatewayErrors.UnsupportedMediaType($"The content type is '{text}'; this path requires application/json.")
            );
        }
    }

    private static bool IsJson(string contentType) =>
        MediaTypeHeaderValue.TryParse(contentType, out MediaTypeHeaderValue? type)
        && (
            type.SubType.Equals("json", StringComparison.OrdinalIgnoreCase)
            || type.Suffix.Equals("json", StringComparison.OrdinalIgnoreCase)
        );
}

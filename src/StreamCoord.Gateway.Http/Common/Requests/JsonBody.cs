using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Net.Http.Headers;

namespace StreamCoord.Gateway.Http;

/// <summary>Reads JSON requests. The web server bounds their size.</summary>
internal static class JsonBody
{
    /// <summary>Deserializes the body.</summary>
    /// <exception cref="RequestException">The body is missing or its content type is not JSON.</exception>
    /// <exception cref="JsonException">The body is not valid JSON or does not match the type.</exception>
    public static async Task<T> ReadAsync<T>(HttpContext context, JsonTypeInfo<T> type)
        where T : class
    {
        RequireJson(context.Request);
        if (context.Request.ContentLength == 0)
        {
            RequestException.Throw(GatewayErrors.Unprocessable("Payload error. The request's body is empty; expected a JSON object."));
        }
        T? value = await JsonSerializer.DeserializeAsync(context.Request.Body, type, context.RequestAborted);
        return value
            ?? throw new RequestException(
                GatewayErrors.Unprocessable("Payload error. The request's body is null; expected a JSON object.")
            );
    }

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

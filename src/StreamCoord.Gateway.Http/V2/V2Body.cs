using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>Reads v2 JSON bodies that contain no records. The web server limits their size.</summary>
internal static class V2Body
{
    /// <summary>The body, or null when there is none.</summary>
    /// <exception cref="RequestException">The content type is not supported.</exception>
    /// <exception cref="JsonException">The body is not valid JSON for the type.</exception>
    public static async Task<T?> TryReadAsync<T>(HttpContext context, JsonTypeInfo<T> type)
        where T : class
    {
        MediaTypes.RequirePlain(context.Request);
        using var bytes = new MemoryStream();
        await context.Request.Body.CopyToAsync(bytes, context.RequestAborted);
        return bytes.Length == 0 ? null : JsonSerializer.Deserialize(bytes.GetBuffer().AsSpan(0, (int)bytes.Length), type);
    }

    /// <summary>Reads a required body.</summary>
    /// <exception cref="RequestException">The body is missing or its content type is not supported.</exception>
    /// <exception cref="JsonException">The body is not valid JSON for the type.</exception>
    public static async Task<T> ReadAsync<T>(HttpContext context, JsonTypeInfo<T> type)
        where T : class =>
        await TryReadAsync(context, type)
        ?? throw new RequestException(GatewayErrors.Unprocessable("Payload error. Request body is empty. Data is required."));
}

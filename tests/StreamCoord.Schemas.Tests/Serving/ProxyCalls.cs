using System.Text.Json;

namespace StreamCoord.Schemas.Tests.Serving;

internal static class ProxyCalls
{
    /// <summary>Posts a body, or gets the path if there is none. Returns the response's text, with single quotes for double.</summary>
    public static async Task<string> SendAsync(this RegistryServer registry, string path, string? mediaType = null, object? body = null)
    {
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, path);
        request.Content = body is null ? null : new StringContent(body as string ?? JsonSerializer.Serialize(body), null, mediaType);
        using HttpResponseMessage response = await registry.Http.SendAsync(request);
        return (await response.Content.ReadAsStringAsync()).Replace('"', '\'');
    }
}

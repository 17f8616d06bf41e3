namespace StreamCoord.Gateway.Http.V2;

/// <summary>Reads v2 JSON bodies that contain no records. The web server limits their size.</summary>
internal static class V2Body
{
    /// <summary>The body, or null when there is none.</summary>
    /// <exception cref="RequestException">The content type is not supported, or the body does not match the model.</exception>
    public static Task<T?> TryReadAsync<T>(HttpContext context, int itemsMax = 0)
        where T : class
    {
        MediaTypes.RequirePlain(context.Request);
        return JsonBody.TryReadAsync<T>(context, itemsMax);
    }

    /// <summary>Like <see cref="TryReadAsync"/>, but refuses a missing body.</summary>
    public static async Task<T> ReadAsync<T>(HttpContext context, int itemsMax = 0)
        where T : class => JsonBody.Require(await TryReadAsync<T>(context, itemsMax));
}

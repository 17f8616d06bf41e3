namespace StreamCoord.Gateway.Http.V2;

/// <summary>Writes v2 responses.</summary>
internal static class V2Json
{
    /// <summary>Sends a model with the negotiated content type.</summary>
    public static Task AnswerAsync<T>(HttpContext context, T model) =>
        JsonReply.WriteModelAsync(context, model, MediaTypes.AnswerTo(context.Request));
}

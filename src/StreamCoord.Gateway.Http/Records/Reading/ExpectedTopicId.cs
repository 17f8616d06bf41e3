namespace StreamCoord.Gateway.Http.Records;

/// <summary>Keeps a request, such as a read at an offset, from reaching another topic of the same name.</summary>
internal static class ExpectedTopicId
{
    public const string Name = "topic_id";

    public static ApiParameter Parameter { get; } =
        new(Name, ParameterKind.Text, "The topic_id of an earlier response. 404 if the topic was deleted and created again.");

    /// <summary>Refuses the request if it names another id.</summary>
    public static void Require(HttpContext context, string topic, TopicId? actual)
    {
        if ((RequestParameters.Query(context, Name) ?? HeldState.Find(context, Name)) is not { } text)
        {
            return;
        }
        if (!Guid.TryParse(text, out Guid expected))
        {
            RequestException.Throw(GatewayErrors.InvalidRequest($"The parameter {Name} is '{text}': expected 32 hexadecimal digits."));
        }
        if (actual is { } id && id.Value != expected)
        {
            RequestException.Throw(
                GatewayErrors.Of(
                    ErrorCode.UnknownTopicId,
                    $"Topic '{topic}' was deleted and created again. "
                        + (HttpMethods.IsGet(context.Request.Method) ? "Read it from the beginning." : "The new topic was not changed.")
                )
            );
        }
    }
}

namespace StreamCoord.Gateway.Http;

/// <summary>An endpoint's request body, for the OpenAPI document.</summary>
/// <param name="ContentTypes">The accepted content types.</param>
/// <param name="Description">The description of the body.</param>
internal sealed record ApiBody(string[] ContentTypes, string Description);

/// <summary>An endpoint's response, for the OpenAPI document.</summary>
/// <param name="Status">The HTTP status of success.</param>
/// <param name="ContentType">The content type, or null for no body.</param>
/// <param name="Description">The description of the response.</param>
internal sealed record ApiAnswer(int Status, string? ContentType, string Description)
{
    /// <summary>The model from which the schema is generated, if the route has one.</summary>
    public Type? Model { get; init; }
}

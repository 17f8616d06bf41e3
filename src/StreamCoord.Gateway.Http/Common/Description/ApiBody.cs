namespace StreamCoord.Gateway.Http;

/// <summary>A route's request body. A route without one refuses a body.</summary>
/// <param name="ContentTypes">The accepted content types.</param>
/// <param name="Description">What the names of its members do not say. May be empty.</param>
internal sealed record ApiBody(string[] ContentTypes, string Description)
{
    /// <summary>The model from which the schema is generated; null for bytes.</summary>
    public Type? Model { get; init; }

    public bool IsOptional { get; init; }

    public static ApiBody Of<T>(string description = "", params string[] contentTypes) =>
        new(contentTypes is [] ? ["application/json"] : contentTypes, description) { Model = typeof(T) };
}

/// <summary>A route's response, for the OpenAPI document.</summary>
/// <param name="Status">The HTTP status of success.</param>
/// <param name="ContentType">The content type, or null for no body.</param>
/// <param name="Description">The description of the response.</param>
internal sealed record ApiAnswer(int Status, string? ContentType, string Description)
{
    /// <summary>The model from which the schema is generated; null for bytes or a stream.</summary>
    public Type? Model { get; init; }

    /// <summary>The other models that a parameter can select. The schema has their members as optional ones.</summary>
    public IReadOnlyList<Type> Views { get; init; } = [];

    public ApiAnswer Of<T>() => this with { Model = typeof(T) };
}

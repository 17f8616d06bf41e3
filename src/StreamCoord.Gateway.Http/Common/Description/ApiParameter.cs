namespace StreamCoord.Gateway.Http;

/// <summary>A parameter of an endpoint, for the OpenAPI document.</summary>
/// <param name="Name">Its name.</param>
/// <param name="In">The location: <c>query</c> or <c>header</c>. Path parameters are detected automatically.</param>
/// <param name="Description">What it does, its default and range.</param>
internal sealed record ApiParameter(string Name, string In, string Description);

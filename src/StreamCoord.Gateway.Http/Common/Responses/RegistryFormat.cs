namespace StreamCoord.Gateway.Http;

/// <summary>Marks a route or connection whose responses, errors included, have the schema registry's format.</summary>
internal sealed class RegistryFormat
{
    /// <summary>In order of preference.</summary>
    public static readonly string[] Types =
    [
        "application/vnd.schemaregistry.v1+json",
        "application/vnd.schemaregistry+json",
        "application/json",
    ];

    /// <summary>Never refuses: Java's default Accept header is not even well formed.</summary>
    public static string TypeFor(HttpRequest request) =>
        request.Headers.Accept.ToString() is var accept && (accept == "*/*" || accept == Types[0])
            ? Types[0]
            : MediaTypes.Choose(request, Types) ?? Types[0];

    public static bool AppliesTo(HttpContext context) => IsRoute(context) || context.Features.Get<RegistryFormat>() is not null;

    public static bool IsRoute(HttpContext context) => context.GetEndpoint()?.Metadata.GetMetadata<RegistryFormat>() is not null;
}

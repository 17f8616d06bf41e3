namespace StreamCoord.Gateway.Http;

/// <summary>Determines which Confluent REST Proxy API version a path belongs to.</summary>
internal static class ApiVersions
{
    private static readonly string[] V2Roots = ["/topics", "/brokers", "/consumers"];

    /// <summary>Whether the path belongs to v3.</summary>
    public static bool IsV3(PathString path) => path.StartsWithSegments("/v3", StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether the path belongs to v2, which has no version prefix.</summary>
    public static bool IsV2(PathString path) =>
        path == "/" || V2Roots.Any(root => path.StartsWithSegments(root, StringComparison.OrdinalIgnoreCase));
}

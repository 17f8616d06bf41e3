using static System.Net.Http.HttpMethod;

namespace StreamCoord.Api;

/// <summary>The probes and metrics, which a silo serves beside the gateway's routes.</summary>
internal static class HealthApi
{
    public static ApiRoute Live() => new(Get, "/health/live");

    public static ApiRoute Ready() => new(Get, "/health/ready");

    public static ApiRoute Problems(string? scope = null) => new(Get, "/health/problems", ("scope", scope));

    public static ApiRoute Metrics() => new(Get, "/metrics");
}

using Microsoft.Extensions.Diagnostics.HealthChecks;
using StreamCoord.Aspire.Client;
using StreamCoord.Client;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds the StreamCoord client to the health checks of any host, with or without Aspire.</summary>
public static class StreamCoordHealthCheckExtensions
{
    /// <summary>Adds a check that fails while no silo responds, and is degraded while a hosted worker or consumer is held up.</summary>
    public static IHealthChecksBuilder AddStreamCoord(
        this IHealthChecksBuilder checks,
        string name = "StreamCoord.Client",
        HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null
    )
    {
        checks.Services.RequireClientAtStart(nameof(AddStreamCoord));
        return checks.AddCheck<ClusterHealthCheck>(name, failureStatus, tags ?? []);
    }
}

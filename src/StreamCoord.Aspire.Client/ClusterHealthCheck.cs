using Microsoft.Extensions.Diagnostics.HealthChecks;
using StreamCoord.Client;

namespace StreamCoord.Aspire.Client;

/// <summary>Checks that a silo responds and that a broker is registered. Writes nothing.</summary>
internal sealed class ClusterHealthCheck(StreamCoordClient client) : IHealthCheck
{
    /// <inheritdoc/>
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        ClusterDescription cluster = await client.Cluster.DescribeAsync(cancellationToken).ConfigureAwait(false);
        return cluster.Brokers.Count > 0
            ? HealthCheckResult.Healthy()
            : new HealthCheckResult(context.Registration.FailureStatus, "The cluster has no live broker.");
    }
}

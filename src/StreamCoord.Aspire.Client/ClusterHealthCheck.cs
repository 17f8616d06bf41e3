using Microsoft.Extensions.Diagnostics.HealthChecks;
using StreamCoord.Client;

namespace StreamCoord.Aspire.Client;

/// <summary>Reports <see cref="StreamCoordClient.CheckHealthAsync"/> to the host's health checks.</summary>
internal sealed class ClusterHealthCheck(StreamCoordClient client) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        await client.CheckHealthAsync(cancellationToken).ConfigureAwait(false) switch
        {
            { IsAvailable: false, Problem: var problem } => new(context.Registration.FailureStatus, problem),
            { Problem: { } problem } => HealthCheckResult.Degraded(problem),
            _ => HealthCheckResult.Healthy(),
        };
}

using Microsoft.Extensions.Diagnostics.HealthChecks;
using StreamCoord.Client.Handling;

namespace StreamCoord.Client.Diagnostics;

/// <summary>Checks that a silo responds, that a broker is registered, and that no worker or consumer is held up. Writes nothing.</summary>
internal sealed class ClusterHealthCheck(StreamCoordClient client, HandlerProblems? problems = null) : IHealthCheck
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(3);

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        using var limit = new CancellationTokenSource(Limit, client.Time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        try
        {
            ClusterDescription cluster = await client.Cluster.DescribeAsync(stop.Token).ConfigureAwait(false);
            return cluster.Brokers.Count == 0 ? new(context.Registration.FailureStatus, "The cluster has no live broker.")
                : problems?.Describe() is { } problem ? HealthCheckResult.Degraded(problem)
                : HealthCheckResult.Healthy();
        }
        catch (OperationCanceledException) when (limit.IsCancellationRequested)
        {
            return new(context.Registration.FailureStatus, $"No StreamCoord silo has responded within {Limit.TotalSeconds} s.");
        }
    }
}

using Microsoft.Extensions.Hosting;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Hands over leadership as soon as the host begins to stop, while the listeners can still direct clients to the new leaders. The silo
/// lifecycle stops later, after the connections are closed.
/// </summary>
internal sealed class EarlyHandOver(ReplicaRegistry replicas) : IHostedLifecycleService
{
    /// <inheritdoc/>
    public Task StoppingAsync(CancellationToken cancellationToken) => replicas.HandOverAsync();

    /// <inheritdoc/>
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}

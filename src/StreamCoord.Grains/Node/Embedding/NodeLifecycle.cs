using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Startup;

namespace StreamCoord.Grains.Embedding;

/// <summary>Runs an embedded node's lifecycle participants through a silo's stages. Their failures do not reach the app's silo.</summary>
internal sealed class NodeLifecycle(
    IServiceProvider services,
    IEnumerable<ILifecycleParticipant<ISiloLifecycle>> participants,
    EmbeddedNode node,
    NodeGrains grains,
    ILogger<SiloLifecycleSubject> logger
) : IHostedService, IAsyncDisposable
{
    private readonly SiloLifecycleSubject _stages = new(logger);
    private Task? _stopped;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (ILifecycleParticipant<ISiloLifecycle> participant in participants)
        {
            participant.Participate(_stages);
        }
        _stages.Subscribe(
            nameof(NodeLifecycle),
            StartupStage.Grains,
            _ =>
            {
                node.Attach(services);
                return Task.CompletedTask;
            },
            _ =>
            {
                node.Detach();
                return grains.DeactivateAllAsync();
            }
        );
        return _stages.OnStart(cancellationToken);
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => _stopped ??= _stages.OnStop(cancellationToken);

    /// <summary>A host whose startup failed is disposed without being stopped.</summary>
    public ValueTask DisposeAsync() => new(StopAsync(CancellationToken.None));
}

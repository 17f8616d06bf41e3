using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace StreamCoord.Client.Calls;

/// <summary>
/// A host's connection to a cluster. The Orleans client has its own service provider, so it does not conflict with a silo or another client
/// in the host. It connects before any hosted service starts and disconnects after the last one has stopped.
/// </summary>
internal sealed class ClusterConnection : IHostedLifecycleService, IAsyncDisposable
{
    private readonly ServiceProvider _services;
    private readonly ClusterLink _link;

    /// <summary>Creates the connection without opening it.</summary>
    public ClusterConnection(StreamCoordClientOptions options, TimeProvider time, ILoggerFactory logging)
    {
        var services = new ServiceCollection();
        services.AddSingleton(time);
        services.AddSingleton<ILoggerFactory>(provider => new QuietOrleans(logging, provider.GetRequiredService<OutageLog>()));
        services.AddOrleansClient(client => ClusterLink.Register(client, options, time, _ => logging));
        _services = services.BuildServiceProvider();
        _link = _services.GetRequiredService<ClusterLink>();
    }

    /// <inheritdoc cref="ClusterLink.Refusal"/>
    public string? Refusal => _link.Refusal;

    /// <summary>The cluster's grain factory.</summary>
    public IGrainFactory Grains => _services.GetRequiredService<IGrainFactory>();

    /// <inheritdoc/>
    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        CallContext.RemoveAppEntries();
        try
        {
            foreach (IHostedService service in _services.GetServices<IHostedService>())
            {
                await service.StartAsync(cancellationToken).ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (_link.Explain(failure) is { } explained)
        {
            throw explained;
        }
    }

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        foreach (IHostedService service in _services.GetServices<IHostedService>().Reverse())
        {
            await service.StopAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _link.Close();
        return _services.DisposeAsync();
    }
}

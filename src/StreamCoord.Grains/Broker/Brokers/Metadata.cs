using StreamCoord.Grains.Migrations;
using StreamCoord.Grains.Security;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>Starts the Kafka metadata services with the silo, and stops them before the grains are deactivated. One per silo.</summary>
internal sealed class Metadata(
    ICoordination tree,
    ServiceRootCheck root,
    BaseNodes nodes,
    MetadataStart start,
    MetadataWatch watch,
    BrokerRegistration registration,
    ClusterVersion version,
    MetadataServices parts,
    MigrationTable migrations
) : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private Task _starting = Task.CompletedTask;

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle)
    {
        parts.Deleted.ExpectLoad();
        lifecycle.Subscribe(
            nameof(Metadata),
            StartupStage.Services,
            _ =>
            {
                // Silo startup does not wait for the tree. Components that need the tree wait for it and report any failure.
                _starting = Task.Run(StartAsync, CancellationToken.None);
                return Task.CompletedTask;
            },
            _ => StopAsync()
        );
    }

    /// <inheritdoc/>
    public void Dispose() => _stopping.Dispose();

    private async Task StartAsync()
    {
        start.ReportAsync(_stopping.Token).Ignore();
        try
        {
            await start.RetryAsync(EnsureNodesAsync, _stopping.Token);
            await start.RetryAsync(watch.StartAsync, _stopping.Token);
            await start.RetryAsync(CheckVersionAsync, _stopping.Token);
            await start.RetryAsync(parts.Security.LoadAsync, _stopping.Token);
            await start.RetryAsync(parts.Deleted.LoadAsync, _stopping.Token);
            start.Complete();
        }
#pragma warning disable CA1031 // Every failure must reach the waiters.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            start.Fail(failure);
        }
    }

    private async Task EnsureNodesAsync()
    {
        await tree.ReadyAsync(_stopping.Token);
        await root.EnsureAsync();
        await nodes.CreateMissingAsync();
        await migrations.RunAsync();
        if (!await nodes.AreCompleteAsync())
        {
            await nodes.CompleteAsync();
        }
        await nodes.CorrectClusterIdAsync();
    }

    // After this sync, the configurations that the silo reads are also at least as new as its start.
    private async Task CheckVersionAsync()
    {
        await tree.SyncAsync().WaitAsync(_stopping.Token);
        await version.JoinAsync();
    }

    private async Task StopAsync()
    {
        await _stopping.CancelAsync();
        await _starting;
        parts.Dispose();
        await registration.DisposeAsync();
        watch.Dispose();
    }
}

/// <summary>The subscribers to the metadata watch. They must exist before its first event.</summary>
internal sealed class MetadataServices(ConfigFollower configs, SecurityFollower security, Controller controller, DeletedTopicCache deleted)
    : IDisposable
{
    public SecurityFollower Security => security;

    public DeletedTopicCache Deleted => deleted;

    /// <inheritdoc/>
    public void Dispose()
    {
        configs.Dispose();
        security.Dispose();
        controller.Dispose();
        deleted.Dispose();
    }
}

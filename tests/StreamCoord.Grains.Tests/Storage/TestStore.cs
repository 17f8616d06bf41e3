using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Configuration;
using Orleans.Storage;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Quorum.State;
using StreamCoord.Quorum.Tests;

namespace StreamCoord.Grains.Tests.Storage;

/// <summary>A cluster store for contract tests: the given database, or a follower in a quorum of three if there is none.</summary>
internal sealed class TestStore(IDatabaseSource? source, StoreState? state = null) : IAsyncDisposable
{
    private readonly TestQuorum _quorum = new(state);
    private ServiceProvider? _services;

    public IClusterStore Store { get; private set; } = null!;

    public Database? Database => (Store as SqlClusterStore)?.Database;

    /// <summary>Opens the store, after closing it if it is open.</summary>
    public async Task<IClusterStore> OpenAsync()
    {
        await CloseAsync();
        return Store = source is null
            ? new QuorumClusterStore(_quorum.Members[(await _quorum.StartAsync() + 1) % 3])
            : new SqlClusterStore(await source.OpenAsync());
    }

    /// <summary>Starts the store's grain storage without a silo.</summary>
    public async Task<IGrainStorage> StartGrainStorageAsync()
    {
        _services = new ServiceCollection()
            .AddLogging()
            .AddOrleans(Store.AddProviders)
            .Configure<ClusterOptions>(cluster => cluster.ServiceId = "streamcoord")
            .BuildServiceProvider();
        if (Database is not null)
        {
            var lifecycle = new SiloLifecycleSubject(NullLogger<SiloLifecycleSubject>.Instance);
            ((AdoNetGrainStorage)_services.GetRequiredKeyedService<IGrainStorage>("PubSubStore-database")).Participate(lifecycle);
            await lifecycle.OnStart();
        }
        return _services.GetRequiredKeyedService<IGrainStorage>(StorageHosting.Subscriptions);
    }

    public async Task<long> CountGrainsAsync() =>
        Store is QuorumClusterStore quorum
            ? QuorumGrainStorage.All(await quorum.Member.ReadAsync()).Count()
            : (
                await Database!.RunAsync(connection => connection.QueryAsync("SELECT COUNT(*) FROM OrleansStorage", row => row.GetInt64(0)))
            )[0];

    public async ValueTask DisposeAsync()
    {
        await CloseAsync();
        await (source?.DisposeAsync() ?? default);
    }

    private async Task CloseAsync()
    {
        await (_services?.DisposeAsync() ?? default);
        await (Database?.DisposeAsync() ?? default);
        await _quorum.DisposeAsync();
    }
}

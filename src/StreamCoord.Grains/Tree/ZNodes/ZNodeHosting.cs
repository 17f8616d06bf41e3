using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.ZNodes.Copies;
using StreamCoord.Grains.ZNodes.Streams;
using StreamCoord.Log;
using StreamCoord.Log.Storage;
using StreamCoord.Security;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Grains.ZNodes;

/// <summary>Adds the znode tree to a silo.</summary>
internal static class ZNodeHosting
{
    /// <summary>
    /// Registers this silo's replica of the tree. Call it before adding Orleans, so that the tree stays current throughout silo startup and
    /// shutdown. Reads the log that <c>AddPartitions</c> registers.
    /// </summary>
    /// <param name="services">The silo's services.</param>
    /// <param name="dataDirectory">The silo's data directory.</param>
    /// <param name="options">The tree's options.</param>
    /// <param name="preload">An optional checkpoint preload for that directory.</param>
    public static IServiceCollection AddZNodes(
        this IServiceCollection services,
        string dataDirectory,
        ZNodeOptions options,
        TreePreload? preload = null
    )
    {
        services.AddSingleton(options);
        services.AddSingleton(ZNodePlace.In(dataDirectory));
        services.AddSingleton(preload ?? TreePreload.None);
        services.AddSingleton<TreeLog>();
        services.AddSingleton(provider => new RecordLookup(provider.GetRequiredService<TreeLog>().ReadAsync));
        services.AddSingleton(provider => new CheckpointFiles(
            provider.GetRequiredService<LogManager>().Scheduler.Schedule(provider.GetRequiredService<ILogDisk>()),
            provider.GetRequiredService<ZNodePlace>()
        ));
        services.AddSingleton<TreeCheckpoints>();
        services.AddSingleton<TreeMetrics>();
        services.AddSingleton<TreeFeed>();
        services.AddSingleton<TreeHistory>();
        services.AddSingleton<ZNodeGrains>();
        services.AddSingleton<ColdReads>().AddSingleton<ClientReads>();
        services.AddSingleton<WriteBatcher>();
        services.AddTransient<SequencerHost>();
        services.AddSingleton<CopyCalls>();
        services.AddSingleton<TreeImporter>();
        services.AddSingleton<ITreeImporter>(provider => provider.GetRequiredService<TreeImporter>());
        services.AddSingleton<TreeMirrors>();
        services.AddSingleton<TreeLease>();
        services.AddSingleton<SessionHeartbeats>();
        services.TryAddSingleton(new AuthorizationOptions());
        // ACLs are stored in the tree itself, so resolve their store lazily, on the first change.
        services.AddSingleton(provider => new Lazy<ISecurityStore>(provider.GetRequiredService<ISecurityStore>));
        services.AddSingleton<ServiceZNodeGuard>();
        services.AddSingleton<CoordinationService>();
        services.AddSingleton<ConnectionEventCalls>();
        services.AddSingleton<ICoordination>(provider => provider.GetRequiredService<CoordinationService>());
        services.AddHostedService<OpenDirectoryReport>();
        services.AddSingleton<IHostedService>(provider => provider.GetRequiredService<TreeFeed>());
        services.AddSingleton<IHostedService>(provider => provider.GetRequiredService<SessionHeartbeats>());
        services.AddHostedService<UnwatchedZNodes>();
        return services;
    }

    /// <summary>Registers the placement of the tree's grains and the change stream (<see cref="ZNodeChanges"/>).</summary>
    public static ISiloBuilder AddZNodes(this ISiloBuilder silo)
    {
        silo.Services.AddPlacementDirector<SiloLocalPlacement, SiloLocalPlacementDirector>();
        return silo.AddZNodeStream();
    }
}

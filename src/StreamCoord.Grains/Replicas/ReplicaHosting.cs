using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using StreamCoord.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Embedding;
using StreamCoord.Grains.Events;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Topics;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Replicas;

/// <summary>Registers the replication and cluster membership services.</summary>
internal static class ReplicaHosting
{
    /// <summary>
    /// Requires the leadership table and the logs. A silo with a shared database joins a cluster; one with an embedded database is
    /// standalone.
    /// </summary>
    public static ISiloBuilder AddReplicas(this ISiloBuilder silo, IClusterStore store)
    {
        IServiceCollection services = silo.Services;
        services.AddSingleton<LeadershipCache>();
        services.AddSingleton<ClaimBatcher>();
        services.AddSingleton<InSyncChanges>();
        services.AddSingleton<Peers>();
        services.AddSingleton<IPeers>(provider => provider.GetRequiredService<Peers>());
        services.AddSingleton<IUncleanElection, UncleanElection>();
        services.AddSingleton<MonotonicClock>();
        services.AddSingleton(provider => new CatchUpLimit(
            provider.GetRequiredService<TimeProvider>(),
            provider.GetRequiredService<TopicOptions>().CatchUpBytesPerSecond
        ));
        services.AddSingleton<ReplicaMetrics>();
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<DatabaseOutage>(provider, store.Name));
        services.AddSingleton(provider => new ReplicaContext(
            provider.GetRequiredService<ClusterIdentity>().Replica,
            provider.GetRequiredService<IClusterNodes>(),
            provider.GetRequiredService<LeadershipCache>(),
            provider.GetRequiredService<ILeadershipTable>(),
            provider.GetRequiredService<InSyncChanges>(),
            provider.GetRequiredService<ClaimBatcher>(),
            provider.GetRequiredService<IPeers>(),
            provider.GetRequiredService<MonotonicClock>(),
            provider.GetRequiredService<CatchUpLimit>(),
            provider.GetRequiredService<ReplicaMetrics>(),
            provider.GetRequiredService<ILogger<PartitionReplica>>()
        )
        {
            Topics = provider.GetRequiredService<TopicLabels>(),
            FinalLogs = new FinalLogs(store.IsShared ? store.FinalLogs : null),
            Events = provider.GetService<PartitionEvents>(),
            Callbacks = provider.GetService<CallbackGuard>() ?? CallbackGuard.None,
        });
        services.AddSingleton<DiskWatch>();
        services.AddSingleton<IReadinessCheck>(provider => provider.GetRequiredService<DiskWatch>());
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<DiskWatch>());
        services.AddSingleton<LeadershipMoves>();
        services.AddSingleton<PreferredLeaderElection>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<PreferredLeaderElection>());
        services.AddSingleton<CoordinatorLocator>();
        services.AddSingleton<ICoordinators>(provider => provider.GetRequiredService<CoordinatorLocator>());
        services.AddSingleton<ILocalReplicas, LocalReplicas>();
        services.AddSingleton<ReplicaRegistry>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<ReplicaRegistry>());
        services.AddSingleton<IHostedService, EarlyHandOver>();
        services.AddPlacementDirector<NodePlacement, NodePlacementDirector>();
        silo.AddGrainService<ReplicaService>();
        PooledPushCodec.Register(services);
        if (store.IsShared)
        {
            services.AddSingleton<ReplicaProblems>();
            services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<ReplicaProblems>());
            services.AddSingleton<ClusterNodes>();
            services.AddSingleton<IClusterNodes>(provider => provider.GetRequiredService<ClusterNodes>());
            services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<ClusterNodes>());
        }
        else
        {
            services.AddSingleton<IClusterNodes, LoneNode>();
        }
        return silo;
    }
}

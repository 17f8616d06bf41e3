using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using StreamCoord.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Embedding;
using StreamCoord.Grains.Events;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Startup;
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
        IServiceCollection services = silo.Services.AddReplication(store);
        services.AddSingleton<Func<SiloAddress, IReplicaService>>(provider =>
        {
            // Created lazily, because it needs silo services that do not exist yet.
            var client = new Lazy<ReplicaClient>(() => ActivatorUtilities.GetServiceOrCreateInstance<ReplicaClient>(provider));
            return address => client.Value.Of(address);
        });
        services.AddSingleton<IHostedService, EarlyHandOver>();
        services.AddPlacementDirector<NodePlacement, NodePlacementDirector>();
        EmptyGrainDirectory.AddTo(services);
        ReadyPlacementResolver.Register(services);
        silo.AddGrainService<ReplicaService>();
        PooledPushCodec.Register(services);
        services.AddReportingParticipant<UnopenedLogs>();
        if (store.IsShared)
        {
            services.AddParticipant<ReplicaProblems>();
            services.AddSingleton<IClusterNodes>(provider => provider.GetRequiredService<ClusterNodes>());
            services.AddParticipant<ClusterNodes>();
        }
        else
        {
            services.AddSingleton<IClusterNodes, LoneNode>();
        }
        return silo;
    }

    /// <summary>Registers the part that needs no Orleans runtime, which the simulator runs too.</summary>
    public static IServiceCollection AddReplication(this IServiceCollection services, IClusterStore store)
    {
        services.AddSingleton(provider => new LeadershipCache
        {
            Roles = new(provider.GetRequiredService<TopicOptions>().InternalReplicationFactor),
        });
        services.AddSingleton<ClaimBatcher>();
        services.AddSingleton<InSyncChanges>();
        services.AddSingleton<Peers>();
        services.AddSingleton<IPeers>(provider => provider.GetRequiredService<Peers>());
        services.AddSingleton<IUncleanElection, UncleanElection>();
        services.AddSingleton<MonotonicClock>();
        services.AddSingleton<WorkingNodes>();
        services.AddSingleton(provider => new CatchUpLimit(
            provider.GetRequiredService<TimeProvider>(),
            provider.GetRequiredService<ClusterIdentity>().NodeId,
            provider.GetRequiredService<LeadershipCache>(),
            provider.GetRequiredService<TopicOptions>().CatchUpBytesPerSecond
        ));
        services.AddSingleton<ReplicaMetrics>();
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<DatabaseOutage>(provider, store.Name));
        services.AddSingleton(provider => new ReplicaContext(
            provider.GetRequiredService<ClusterIdentity>().Replica,
            provider.GetRequiredService<WorkingNodes>(),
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
            MayHaveForked = () => store.MayHaveForked,
            Events = provider.GetService<PartitionEvents>(),
            Callbacks = provider.GetService<CallbackGuard>() ?? CallbackGuard.None,
        });
        services.AddSingleton<IReadinessCheck>(provider => provider.GetRequiredService<DiskWatch>());
        services.AddParticipant<DiskWatch>();
        services.AddSingleton<LeadershipMoves>();
        services.AddSingleton<CoordinatorLocator>();
        services.AddSingleton<ICoordinators>(provider => provider.GetRequiredService<CoordinatorLocator>());
        services.AddSingleton<ILocalReplicas, LocalReplicas>();
        services.AddSingleton<Attempts>().AddParticipant<ReplicaRegistry>();
        return services;
    }
}

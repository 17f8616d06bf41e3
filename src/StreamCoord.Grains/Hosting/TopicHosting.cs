using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Clocks;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Health;
using StreamCoord.Grains.Hosting;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Migrations;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Storage;
using StreamCoord.Log;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Topics;

/// <summary>Registers the topic and partition leadership services.</summary>
internal static class TopicHosting
{
    /// <summary>
    /// Registers the services that topic and partition grains need. They store state in the znode tree and in <paramref name="database"/>,
    /// which the caller closes after the silo stops. The caller must also register a <see cref="ClusterIdentity"/>, the partition and znode
    /// services and, for a shared database, a <see cref="KnownLeadership"/>.
    /// </summary>
    public static ISiloBuilder AddTopics(this ISiloBuilder silo, Database database, TopicOptions options) =>
        silo.AddStreamCoordStorage(database).AddTopicServices(new SqlClusterStore(database), options);

    /// <summary>Adds topics without the storage for stream subscriptions.</summary>
    internal static ISiloBuilder AddTopicServices(this ISiloBuilder silo, IClusterStore store, TopicOptions options)
    {
        silo.Services.AddSingleton(store);
        if (store is SqlClusterStore sql)
        {
            silo.Services.TryAddSingleton(sql.Database);
            silo.Services.AddSingleton<TopicMigration>();
        }
        else if (store is QuorumClusterStore quorum)
        {
            silo.Services.AddSingleton(quorum);
            silo.Services.AddSingleton(provider => ActivatorUtilities.CreateInstance<QuorumAdministration>(provider, quorum.Member));
            silo.Services.AddSingleton(provider => ActivatorUtilities.CreateInstance<QuorumHealth>(provider, quorum.Member));
            silo.Services.AddHostedService(provider => provider.GetRequiredService<QuorumHealth>());
        }
        silo.Services.AddSingleton(options);
        silo.Services.AddSingleton<IdSource>(Guid.NewGuid);
        silo.Services.AddSingleton<PauseWatch>();
        silo.Services.AddSingleton<BrokerSettingsInForce>();
        silo.Services.AddSingleton<ILeadershipTable>(provider =>
        {
            // Resolved late, because the logs need the tier, which needs the table.
            var logs = new Lazy<LogManager>(provider.GetRequiredService<LogManager>);
            return provider.GetService<KnownLeadership>() is { } known
                ? new GuardedLeadershipTable(store.Leadership, known)
                {
                    Stalled = () => logs.Value.Stalls.Abandoned,
                    Written = provider.GetRequiredService<DatabaseOutage>().Written,
                    Self = provider.GetRequiredService<ClusterIdentity>().NodeId,
                }
                : store.Leadership;
        });
        silo.Services.TryAddSingleton(new ZNodeOptions());
        silo.Services.AddParticipant<InternalTopics>();
        silo.AddReplicas(store);
        silo.Services.AddSingleton<TopicPlaces>();
        silo.Services.AddSingleton<RemoteReplicaConfigs>().AddSingleton<NodeTopicImages>();
        silo.Services.AddSingleton<ITopicRule, SchemaTopicRules>();
        silo.Services.AddSingleton<ITopicRule, GuardTopicRule>();
        silo.Services.AddSingleton<DeletedTopicStore>().AddSingleton<DeletedTopicCache>().AddSingleton<DeletionSteps>();
        silo.Services.AddSingleton<TopicRemoval>().AddSingleton<TopicReturn>();
        silo.Services.AddSingleton<TopicViews>().AddSingleton<TopicLoader>().AddSingleton<TopicChecks>().AddSingleton<ConfigNotifier>();
        silo.Services.AddSingleton<TopicCreation>().AddSingleton<TopicGrowth>().AddSingleton<TopicConfiguration>();
        silo.Services.AddSingleton<TopicReassignment>().AddSingleton<TopicDeletion>().AddSingleton<TopicUndeletion>();
        silo.Services.AddSingleton<ReplicaMoves>();
        silo.Services.AddSingleton<PinnedPartitions>().AddSingleton<FactorOrigins>();
        foreach (IFeature feature in BrokerFeatures.All)
        {
            feature.AddToEveryHost(silo.Services);
        }
        silo.Services.AddMetadata();
        return silo;
    }
}

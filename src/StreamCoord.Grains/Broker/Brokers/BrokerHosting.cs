using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Brokers;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Migrations;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Security;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Teams;
using StreamCoord.Grains.Topics;
using StreamCoord.Grains.ZNodes.Changes;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>Registers the services that store Kafka metadata in the znode tree.</summary>
internal static class BrokerHosting
{
    /// <summary>
    /// Stores Kafka metadata in the tree. Without this, a silo serves only the tree and the internal topics, and requests for other topics
    /// wait. Requires the topic and znode services.
    /// </summary>
    public static ISiloBuilder AddBrokers(this ISiloBuilder silo)
    {
        silo.Services.AddParticipant<Metadata>();
        silo.Services.AddReportingParticipant<Partitions.StartupRecovery>();
        silo.Services.AddParticipant<ScrubRounds>();
        silo.Services.AddSingleton<IProblemSource>(provider => provider.GetRequiredService<ScrubRounds>());
        silo.Services.AddSingleton<IProblemSource, Partitions.KeyIndexProblems>().AddSingleton<IProblemSource, ZNodes.HistoryProblems>();
        silo.Services.AddSingleton<IProblemSource, ZNodes.SequenceProblems>();
        silo.Services.AddSingleton<IProblemSource, SiloProblems>().AddSingleton<IProblemSource, PartitionProblems>();
        silo.Services.AddParticipant<ReplicaConfigs>();
        silo.Services.AddParticipant<UnnamedTopics>();
        silo.Services.AddSingleton<IBrokerSettings>(provider => provider.GetRequiredService<BrokerSettingsStore>());
        silo.Services.AddParticipant<BrokerSettingsStore>();
        silo.Services.AddParticipant<InternalTopicConfigs>();
        silo.Services.AddParticipant<ChangeFeeds>();
        return silo;
    }

    /// <summary>
    /// Waits until topics can be served, then registers the silo in the tree and keeps it registered until shutdown. Call after the
    /// listeners have started. Also completes if the tree keeps refusing the registration.
    /// </summary>
    /// <exception cref="CoordinationUnavailableException">The base znodes cannot be created.</exception>
    public static async Task RegisterBrokerAsync(this IServiceProvider services, BrokerEndpoints endpoints)
    {
        try
        {
            await services.GetRequiredService<MetadataStart>().Done;
        }
        catch (TreeRefusedException failure)
        {
            throw new CoordinationUnavailableException(failure.Message);
        }
        await services.GetRequiredService<BrokerRegistration>().StartAsync(endpoints);
    }

    /// <summary>Returns one sentence for each reason why the silo or the cluster is not fully available.</summary>
    public static IEnumerable<string> FindProblems(this IServiceProvider services) =>
        ActivatorUtilities.CreateInstance<SiloProblems>(services).Problems.Select(problem => problem.Message);

    internal static void AddMetadata(this IServiceCollection services)
    {
        services.AddSingleton<ServiceTree>();
        services.AddSingleton<ServiceRootCheck>();
        services.AddSingleton<BaseNodes>().AddSingleton<MigrationTable>();
        services.AddSingleton<MetadataStart>();
        services.AddSingleton<MetadataWatch>();
        services.AddSingleton<ConfigProblems>().AddSingleton<IProblemSource>(provider => provider.GetRequiredService<ConfigProblems>());
        services.AddSingleton<ClusterVersion>().AddSingleton<IProblemSource>(provider => provider.GetRequiredService<ClusterVersion>());
        services.AddSingleton<TreeFollowing>();
        services.AddSingleton<InternalTopicConfigs>();
        services.AddSingleton<ConfigFollower>();
        services.AddSingleton(provider => new ChangeReaders(
            provider.GetRequiredService<ZNodes.TreeFeed>(),
            provider.GetRequiredService<ZNodes.ServiceZNodeGuard>(),
            topicId => provider.GetRequiredService<TopicImages>().FindName(topicId)
        ));
        services.AddSingleton<ChangeFeeds>().AddSingleton<IProblemSource>(provider => provider.GetRequiredService<ChangeFeeds>());
        services.AddSingleton<ReplicaConfigs>();
        services.AddSingleton<OwnedRoots>();
        services.AddSingleton<SecurityFollower>();
        services.AddSingleton<ISecurityStore, SecurityStore>();
        services.AddSingleton<ReturningAcls>();
        services.AddSingleton<IProblemSource, AclProblems>();
        services.AddSingleton<Controller>();
        services.AddSingleton<ControllerElection>();
        services.AddSingleton<BrokerRegistration>();
        // Resolved lazily, because the gateway that implements IBroker depends on other silo services.
        services.AddSingleton(provider => new Lazy<IEnumerable<IBroker>>(provider.GetServices<IBroker>));
        services.AddSingleton<IRemoteConfigs, RemoteConfigs>();
        services.AddSingleton<IBrokers>(provider => provider.GetRequiredService<BrokerDirectory>());
        services.AddParticipant<BrokerDirectory>();
        services.AddSingleton<TeamReader>().AddSingleton<TeamPartitions>();
        services.AddSingleton<TopicStore>();
        services.AddSingleton<MetadataServices>();
        services.AddSingleton<Metadata>();
    }
}

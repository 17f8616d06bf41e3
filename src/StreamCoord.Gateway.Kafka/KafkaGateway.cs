using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using StreamCoord.Brokers;
using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Configs;
using StreamCoord.Gateway.Kafka.Connections;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Gateway.Kafka.Fetching;
using StreamCoord.Gateway.Kafka.Handlers;
using StreamCoord.Gateway.Kafka.Leading;
using StreamCoord.Gateway.Kafka.Shares;
using StreamCoord.Memory;
using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Kafka;

/// <summary>Sets up the gateway that serves unmodified Apache Kafka clients.</summary>
public static class KafkaGateway
{
    /// <summary>
    /// Registers the gateway. The host must provide <see cref="IGrainFactory"/>, <see cref="ClusterIdentity"/>, <see cref="TimeProvider"/>,
    /// <see cref="UserDirectory"/>, <see cref="AuthorizationOptions"/> and the silo's shared services.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="options">The gateway options.</param>
    /// <param name="listener">The broker id and addresses to advertise.</param>
    /// <param name="topics">The topic defaults reported to admin clients.</param>
    public static IServiceCollection AddKafkaGateway(
        this IServiceCollection services,
        KafkaGatewayOptions options,
        KafkaListener listener,
        KafkaTopicDefaults topics
    )
    {
        services.AddSingleton(options);
        services.AddSingleton(listener);
        services.AddSingleton(topics);
        services.TryAddSingleton<ClientQuotas>();
        services.AddSingleton<ConnectionCounts>();
        services.AddSingleton<ConnectionGate>();
        services.AddSingleton<KafkaSecurity>();
        services.TryAddSingleton(_ => new RequestMemory(RequestMemory.DefaultBytesMax, RequestMemory.DefaultPatience));
        services.AddSingleton<BrokerConfigs>();
        services.AddSingleton<ConfigAlteration>();
        services.AddSingleton<BrokerLoggers>();
        services.AddSingleton<IBroker, Broker>();
        services.AddSingleton<TopicIdLookup>().AddSingleton<TopicChanges>();
        services.AddSingleton<PartitionLookup>();
        services.AddSingleton<FetchSessions>();
        services.AddSingleton<ShareSessions>();
        services.AddSingleton<ShareTargets>();
        services.AddSingleton<FetchPlanner>().AddSingleton<ReaderNotes>();
        services.AddSingleton<FetchLimits>();
        services.AddSingleton<FetchReader>();
        services.AddSingleton<PreferredReplicas>();
        services.AddSingleton<PartitionLeaders>();
        services.AddSingleton<LeaderHints>();
        services.AddSingleton<HeardTopics>();
        services.AddSingleton<ApiTable>();
        services.AddSingleton<IApiHandler>(provider => new ApiVersionsHandler(
            provider.GetRequiredService<ApiTable>,
            provider.GetRequiredService<ClusterIdentity>()
        ));
        services.AddSingleton<IApiHandler, SaslHandshakeHandler>();
        services.AddSingleton<IApiHandler, SaslAuthenticateHandler>();
        services.AddSingleton<IApiHandler, ProduceHandler>();
        services.AddSingleton<IApiHandler, FetchHandler>();
        services.AddSingleton<IApiHandler, ListOffsetsHandler>();
        services.AddSingleton<IApiHandler, MetadataHandler>();
        services.AddSingleton<IApiHandler, FindCoordinatorHandler>();
        services.AddSingleton<IApiHandler, JoinGroupHandler>();
        services.AddSingleton<IApiHandler, SyncGroupHandler>();
        services.AddSingleton<IApiHandler, HeartbeatHandler>();
        services.AddSingleton<IApiHandler, LeaveGroupHandler>();
        services.AddSingleton<IApiHandler, ConsumerGroupHeartbeatHandler>();
        services.AddSingleton<IApiHandler, ConsumerGroupDescribeHandler>();
        services.AddSingleton<IApiHandler, StreamsGroupHeartbeatHandler>();
        services.AddSingleton<IApiHandler, StreamsGroupDescribeHandler>();
        services.AddSingleton<IApiHandler, ShareGroupHeartbeatHandler>();
        services.AddSingleton<IApiHandler, ShareGroupDescribeHandler>();
        services.AddSingleton<IApiHandler, ShareFetchHandler>();
        services.AddSingleton<IApiHandler, ShareAcknowledgeHandler>();
        services.AddSingleton<IApiHandler, DescribeShareGroupOffsetsHandler>();
        services.AddSingleton<IApiHandler, AlterShareGroupOffsetsHandler>();
        services.AddSingleton<IApiHandler, DeleteShareGroupOffsetsHandler>();
        services.AddSingleton<IApiHandler, OffsetCommitHandler>();
        services.AddSingleton<IApiHandler, OffsetFetchHandler>();
        services.AddSingleton<IApiHandler, OffsetDeleteHandler>();
        services.AddSingleton<IApiHandler, DescribeGroupsHandler>();
        services.AddSingleton<IApiHandler, ListGroupsHandler>();
        services.AddSingleton<IApiHandler, DeleteGroupsHandler>();
        services.AddSingleton<IApiHandler, CreateTopicsHandler>();
        services.AddSingleton<IApiHandler, DeleteTopicsHandler>();
        services.AddSingleton<IApiHandler, InitProducerIdHandler>();
        services.AddSingleton<IApiHandler, AddPartitionsToTxnHandler>();
        services.AddSingleton<IApiHandler, AddOffsetsToTxnHandler>();
        services.AddSingleton<IApiHandler, EndTxnHandler>();
        services.AddSingleton<IApiHandler, TxnOffsetCommitHandler>();
        services.AddSingleton<IApiHandler, WriteTxnMarkersHandler>();
        services.AddSingleton<IApiHandler, DescribeTransactionsHandler>();
        services.AddSingleton<IApiHandler, ListTransactionsHandler>();
        services.AddSingleton<IApiHandler, DescribeClusterHandler>();
        services.AddSingleton<IApiHandler, DescribeConfigsHandler>();
        services.AddSingleton<IApiHandler, AlterConfigsHandler>();
        services.AddSingleton<IApiHandler, IncrementalAlterConfigsHandler>();
        services.AddSingleton<IApiHandler, ListConfigResourcesHandler>();
        services.AddSingleton<IApiHandler, CreatePartitionsHandler>();
        services.AddSingleton<IApiHandler, DeleteRecordsHandler>();
        services.AddSingleton<IApiHandler, OffsetForLeaderEpochHandler>();
        services.AddSingleton<IApiHandler, DescribeProducersHandler>();
        services.AddSingleton<IApiHandler, DescribeLogDirsHandler>();
        services.AddSingleton<IApiHandler, AlterReplicaLogDirsHandler>();
        services.AddSingleton<IApiHandler, DescribeTopicPartitionsHandler>();
        services.AddSingleton<IApiHandler, ElectLeadersHandler>();
        services.AddSingleton<IApiHandler, DescribeQuorumHandler>();
        services.AddSingleton<IApiHandler, UpdateFeaturesHandler>();
        services.AddSingleton<IApiHandler, AlterPartitionReassignmentsHandler>();
        services.AddSingleton<IApiHandler, ListPartitionReassignmentsHandler>();
        services.AddSingleton<IApiHandler, DescribeAclsHandler>();
        services.AddSingleton<IApiHandler, CreateAclsHandler>();
        services.AddSingleton<IApiHandler, DeleteAclsHandler>();
        services.AddSingleton<IApiHandler, DescribeUserScramCredentialsHandler>();
        services.AddSingleton<IApiHandler, AlterUserScramCredentialsHandler>();
        services.AddSingleton<IApiHandler, DescribeClientQuotasHandler>();
        services.AddSingleton<IApiHandler, AlterClientQuotasHandler>();
        services.AddSingleton<IApiHandler, UnregisterBrokerHandler>();
        services.AddSingleton<IApiHandler, CreateDelegationTokenHandler>();
        services.AddSingleton<IApiHandler, RenewDelegationTokenHandler>();
        services.AddSingleton<IApiHandler, ExpireDelegationTokenHandler>();
        services.AddSingleton<IApiHandler, DescribeDelegationTokenHandler>();
        services.AddSingleton<IApiHandler, GetTelemetrySubscriptionsHandler>();
        services.AddSingleton<IApiHandler, PushTelemetryHandler>();
        return services;
    }

    /// <summary>Configures a Kestrel listener to serve the Kafka protocol.</summary>
    /// <param name="listen">The listener.</param>
    /// <param name="encrypt">Adds TLS to the listener; a no-op for plaintext.</param>
    public static ListenOptions UseKafka(this ListenOptions listen, Action<ListenOptions> encrypt) => listen.UseKafka(null, encrypt);

    /// <summary>Configures a Kestrel listener to serve the Kafka protocol.</summary>
    /// <param name="listen">The listener.</param>
    /// <param name="endpoint">
    /// The advertised endpoint; null for a single listener that uses <see cref="KafkaGatewayOptions.Security"/>.
    /// </param>
    /// <param name="encrypt">Adds TLS to the listener; a no-op for plaintext.</param>
    public static ListenOptions UseKafka(this ListenOptions listen, KafkaEndpoint? endpoint, Action<ListenOptions> encrypt)
    {
        // These are not HTTP connections, so a client may offer any ALPN protocol.
        listen.Protocols = HttpProtocols.None;
        IServiceProvider services = listen.ApplicationServices;

        ConnectionGate gate = services.GetRequiredService<ConnectionGate>();
        listen.Use(next => connection => gate.PassAsync(connection, next));
        encrypt(listen);
        listen.Use(next =>
            connection =>
            {
                connection.Features.Set(endpoint);
                return next(connection);
            }
        );
        listen.UseConnectionHandler<KafkaConnectionHandler>();
        return listen;
    }
}

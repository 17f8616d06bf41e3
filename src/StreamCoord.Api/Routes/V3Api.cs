using StreamCoord.Api.Models;
using static System.Net.Http.HttpMethod;

namespace StreamCoord.Api;

/// <summary>Version 3 of Confluent's REST Proxy, for one cluster.</summary>
internal sealed class V3Api(string cluster)
{
    public RoutePath Root => $"/v3/clusters/{cluster}";

    public V3ConfigApi TopicConfigs(string topic) => new($"{Root}/topics/{topic}/configs");

    public V3ConfigApi BrokerConfigs(string broker) => new($"{Root}/brokers/{broker}/configs");

    public V3ConfigApi BrokerDefaults() => new($"{Root}/broker-configs");

    public ApiRoute<V3List<KafkaTopic>> Topics() => new(Get, $"{Root}/topics");

    public ApiRoute<KafkaTopic> CreateTopic() => new(Post, $"{Root}/topics");

    public ApiRoute<KafkaTopic> Topic(string topic) => new(Get, $"{Root}/topics/{topic}");

    public ApiRoute<KafkaTopic> GrowTopic(string topic, string? id = null) => new(Patch, $"{Root}/topics/{topic}", ("topic_id", id));

    public ApiRoute RemoveTopic(string topic, string? id = null) => new(Delete, $"{Root}/topics/{topic}", ("topic_id", id));

    public ApiRoute<V3List<KafkaPartition>> Partitions(string topic) => new(Get, $"{Root}/topics/{topic}/partitions");

    public ApiRoute<V3List<KafkaReplica>> Replicas(string topic, int partition) =>
        new(Get, $"{Root}/topics/{topic}/partitions/{partition}/replicas");

    public ApiRoute<V3List<KafkaReassignment>> Reassignments() => new(Get, $"{Root}/topics/-/partitions/-/reassignment");

    public ApiRoute AlterTopicConfigs(string topic) => new(Post, $"{Root}/topics/{topic}/configs:alter");

    public ApiRoute<V3List<KafkaBroker>> Brokers() => new(Get, $"{Root}/brokers");

    public ApiRoute<V3List<KafkaConsumerGroup>> Groups() => new(Get, $"{Root}/consumer-groups");

    public ApiRoute<KafkaConsumerGroup> Group(string group) => new(Get, $"{Root}/consumer-groups/{group}");

    public ApiRoute<V3List<KafkaConsumerLag>> Lags(string group) => new(Get, $"{Root}/consumer-groups/{group}/lags");

    public ApiRoute<V3List<KafkaConsumer>> Consumers(string group) => new(Get, $"{Root}/consumer-groups/{group}/consumers");

    public ApiRoute<V3List<KafkaConsumerAssignment>> Assignments(string group, string consumer) =>
        new(Get, $"{Root}/consumer-groups/{group}/consumers/{consumer}/assignments");

    public ApiRoute<V3List<KafkaAcl>> Acls(
        string? resourceType = null,
        string? resourceName = null,
        string? patternType = null,
        string? principal = null
    ) =>
        new(
            Get,
            $"{Root}/acls",
            ("resource_type", resourceType),
            QueryParameter.EvenIfEmpty("resource_name", resourceName),
            ("pattern_type", patternType),
            ("principal", principal)
        );

    public ApiRoute CreateAcl() => new(Post, $"{Root}/acls");

    public ApiRoute CreateAcls() => new(Post, $"{Root}/acls:batch");

    public ApiRoute<DeletedAcls> RemoveAcl(KafkaAcl acl) => new(Delete, $"{Root}/acls", acl.ToParameters());
}

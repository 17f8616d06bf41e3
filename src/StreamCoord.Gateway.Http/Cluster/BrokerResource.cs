using StreamCoord.Api.Models;
using StreamCoord.Brokers;
using StreamCoord.Gateway.Http.Topics;
using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Cluster;

/// <summary>Handles /v3/clusters/{cluster_id}/brokers, which lists live brokers. Thread-safe.</summary>
internal sealed class BrokerResource(IGrainFactory grains, ClusterIdentity cluster, IBrokers brokers)
{
    public Task<V3List<KafkaBroker>> ListAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        var links = new V3Links(context.Request, cluster);
        return Task.FromResult(links.List("KafkaBrokerList", "/brokers", brokers.Alive.Select(broker => ModelOf(links, broker))));
    }

    public Task<KafkaBroker> GetAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        LiveBroker broker = RequireBroker(context, brokers);
        return Task.FromResult(ModelOf(new V3Links(context.Request, cluster), broker));
    }

    public async Task<V3List<KafkaReplica>> ListReplicasAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        LiveBroker broker = RequireBroker(context, brokers);
        TopicDescription[] topics =
        [
            .. (await TopicCatalogue.ListAsync(grains)).Where(topic => context.AllowsTopic(AclOperation.Describe, topic.Name)),
        ];
        var links = new V3Links(context.Request, cluster);
        return links.List(
            "KafkaReplicaList",
            $"/brokers/{broker.NodeId}/partition-replicas",
            from topic in topics
            from partition in topic.Partitions
            where partition.Replicas.Contains(broker.NodeId)
            select links.ReplicaOf(topic.Name, partition, broker.NodeId)
        );
    }

    /// <summary>The broker that the path names.</summary>
    /// <exception cref="RequestException">The broker is unknown or down.</exception>
    public static LiveBroker RequireBroker(HttpContext context, IBrokers brokers)
    {
        string id = RequestParameters.Route(context, "broker");
        return brokers.Alive.FirstOrDefault(broker => broker.NodeId.ToString() == id)
            ?? throw new RequestException(
                GatewayErrors.NotFound(
                    $"Broker {id} not found. Live brokers: {string.Join(", ", brokers.Alive.Select(broker => broker.NodeId))}."
                )
            );
    }

    private static KafkaBroker ModelOf(V3Links links, LiveBroker broker)
    {
        string path = $"/brokers/{broker.NodeId}";
        var model = new KafkaBroker(
            broker.NodeId.Value,
            broker.Host,
            broker.Port,
            broker.Rack,
            links.To($"{path}/configs"),
            links.To($"{path}/partition-replicas")
        );
        return links.Resource("KafkaBroker", path, $"/broker={broker.NodeId}", model);
    }
}

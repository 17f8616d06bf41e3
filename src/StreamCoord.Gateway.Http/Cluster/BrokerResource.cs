using StreamCoord.Brokers;
using StreamCoord.Gateway.Http.Topics;
using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Cluster;

/// <summary>Handles /v3/clusters/{cluster_id}/brokers, which lists live brokers. Thread-safe.</summary>
internal sealed class BrokerResource(IGrainFactory grains, ClusterIdentity cluster, IBrokers brokers)
{
    public async Task ListAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        await JsonReply.WriteAsync(context, StatusCodes.Status200OK, writer => JsonOf(context).WriteBrokers(writer, brokers.Alive));
    }

    public async Task GetAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        LiveBroker broker = RequireBroker(context, brokers);
        await JsonReply.WriteAsync(context, StatusCodes.Status200OK, writer => JsonOf(context).WriteBroker(writer, broker));
    }

    public async Task ListReplicasAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        LiveBroker broker = RequireBroker(context, brokers);
        TopicDescription[] topics =
        [
            .. (await TopicCatalogue.ListAsync(grains)).Where(topic => context.AllowsTopic(AclOperation.Describe, topic.Name)),
        ];
        var json = new ReplicaJson(new ConfluentJson(context.Request, cluster));
        await JsonReply.WriteAsync(context, StatusCodes.Status200OK, writer => json.WriteReplicasOf(writer, broker.NodeId, topics));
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

    private BrokerJson JsonOf(HttpContext context) => new(new ConfluentJson(context.Request, cluster));
}

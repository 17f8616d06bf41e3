using StreamCoord.Api.Models;
using StreamCoord.Brokers;

namespace StreamCoord.Gateway.Http.Cluster;

/// <summary>GET /v3/clusters and /v3/clusters/{cluster_id}. Thread-safe.</summary>
internal sealed class ClusterResource(ClusterIdentity cluster, IBrokers brokers)
{
    // Any broker can serve controller requests.
    private NodeId Controller => brokers.Controller ?? cluster.NodeId;

    public Task<V3List<KafkaCluster>> ListAsync(HttpContext context)
    {
        var links = new V3Links(context.Request, cluster);
        return Task.FromResult(new V3List<KafkaCluster>("KafkaClusterList", new(links.Clusters, Next: null), [ModelOf(links)]));
    }

    public Task<KafkaCluster> GetAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        return Task.FromResult(ModelOf(new V3Links(context.Request, cluster)));
    }

    private KafkaCluster ModelOf(V3Links links)
    {
        var model = new KafkaCluster(
            links.To($"/brokers/{Controller}"),
            links.To("/acls"),
            links.To("/brokers"),
            links.To("/broker-configs"),
            links.To("/consumer-groups"),
            links.To("/topics"),
            links.To("/topics/-/partitions/-/reassignment")
        );
        return links.Resource("KafkaCluster", path: "", name: "", model);
    }
}

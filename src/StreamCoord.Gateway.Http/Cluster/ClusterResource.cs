using StreamCoord.Brokers;

namespace StreamCoord.Gateway.Http.Cluster;

/// <summary>GET /v3/clusters and /v3/clusters/{cluster_id}. Thread-safe.</summary>
internal sealed class ClusterResource(ClusterIdentity cluster, IBrokers brokers)
{
    // Any broker can serve controller requests.
    private NodeId Controller => brokers.Controller ?? cluster.NodeId;

    public Task ListAsync(HttpContext context) =>
        JsonReply.WriteAsync(context, StatusCodes.Status200OK, writer =>
            new ConfluentJson(context.Request, cluster).WriteClusters(writer, Controller)
        );

    public Task GetAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        return JsonReply.WriteAsync(context, StatusCodes.Status200OK, writer =>
            new ConfluentJson(context.Request, cluster).WriteCluster(writer, Controller)
        );
    }
}

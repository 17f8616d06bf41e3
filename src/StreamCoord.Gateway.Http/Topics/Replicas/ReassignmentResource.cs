using StreamCoord.Api.Models;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Topics;

/// <summary>Lists partition reassignments in progress (KIP-455) under /v3/clusters/{cluster_id}/topics. Thread-safe.</summary>
internal sealed class ReassignmentResource(IGrainFactory grains, ClusterIdentity cluster)
{
    public async Task<V3List<KafkaReassignment>> ListAllAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        var links = new V3Links(context.Request, cluster);
        return links.ReassignmentsOf("/topics/-/partitions/-/reassignment", await TopicCatalogue.ListAsync(grains));
    }

    public async Task<V3List<KafkaReassignment>> ListAsync(HttpContext context)
    {
        TopicDescription topic = await FindAsync(context);
        return new V3Links(context.Request, cluster).ReassignmentsOf($"/topics/{topic.Name}/partitions/-/reassignment", [topic]);
    }

    public async Task<KafkaReassignment> GetAsync(HttpContext context)
    {
        int partition = RequestParameters.Partition(context);
        TopicDescription topic = await FindAsync(context);
        TopicLookup.RequirePartition(topic, partition);
        if (!topic.Partitions[partition].IsMoving)
        {
            throw new RequestException(GatewayErrors.NotFound($"Partition {partition} of topic '{topic.Name}' is not being reassigned."));
        }
        return new V3Links(context.Request, cluster).ReassignmentOf(topic.Name, topic.Partitions[partition]);
    }

    private Task<TopicDescription> FindAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        return TopicLookup.DescribeAsync(grains, RequestParameters.Topic(context));
    }
}

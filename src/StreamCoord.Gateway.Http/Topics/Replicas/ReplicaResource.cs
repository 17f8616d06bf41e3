using StreamCoord.Api.Models;
using StreamCoord.Partitions;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Topics;

/// <summary>
/// Replicas and offsets of a partition under /v3/clusters/{cluster_id}/topics/{topic}/partitions/{partition}. Thread-safe.
/// </summary>
internal sealed class ReplicaResource(IGrainFactory grains, PartitionReads reads, ClusterIdentity cluster)
{
    public async Task<V3List<KafkaReplica>> ListAsync(HttpContext context)
    {
        (TopicDescription topic, PartitionAssignment partition) = await FindAsync(context);
        return new V3Links(context.Request, cluster).ReplicasOf(topic.Name, partition);
    }

    public async Task<KafkaReplica> GetAsync(HttpContext context)
    {
        string broker = RequestParameters.Route(context, "broker");
        (TopicDescription topic, PartitionAssignment partition) = await FindAsync(context);
        int index = partition.Replicas.ToList().FindIndex(replica => replica.ToString() == broker);
        if (index < 0)
        {
            RequestException.Throw(
                GatewayErrors.NotFound(
                    $"Replica {broker} could not be found. The partition's replicas are {string.Join(", ", partition.Replicas)}."
                )
            );
        }
        return new V3Links(context.Request, cluster).ReplicaOf(topic.Name, partition, partition.Replicas[index]);
    }

    public async Task<KafkaPartitionWithOffsets> GetOffsetAsync(HttpContext context)
    {
        RequestParameters.Choice(context, "offset_type", "earliest_and_latest", "earliest", "latest");
        (TopicDescription topic, PartitionAssignment partition) = await FindAsync(context);
        var wanted = new TopicPartition(topic.Name, partition.Partition);
        Offset beginning = await reads.RequireOffsetAsync(wanted, OffsetTimestamps.Earliest, context.RequestAborted);
        Offset end = await reads.RequireOffsetAsync(wanted, OffsetTimestamps.Latest, context.RequestAborted);
        return new V3Links(context.Request, cluster).OffsetsOf(topic.Name, partition, beginning, end);
    }

    private async Task<(TopicDescription Topic, PartitionAssignment Partition)> FindAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        int partition = RequestParameters.Partition(context);
        TopicDescription topic = await TopicLookup.DescribeAsync(grains, RequestParameters.Topic(context));
        TopicLookup.RequirePartition(topic, partition);
        return (topic, topic.Partitions[partition]);
    }
}

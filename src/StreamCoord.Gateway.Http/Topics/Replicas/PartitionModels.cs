using StreamCoord.Api.Models;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Topics;

/// <summary>Builds the v3 models of partitions, replicas, offsets and reassignments.</summary>
internal static class PartitionModels
{
    public static KafkaPartition PartitionOf(this V3Links links, string topic, PartitionAssignment partition)
    {
        (string path, string name) = Locate(topic, partition);
        var model = new KafkaPartition(
            topic,
            partition.Partition,
            links.To($"{path}/replicas/{partition.Leader}"),
            links.To($"{path}/replicas"),
            links.To($"{path}/reassignment")
        );
        return links.Resource("KafkaPartition", path, name, model);
    }

    public static V3List<KafkaReplica> ReplicasOf(this V3Links links, string topic, PartitionAssignment partition) =>
        links.List(
            "KafkaReplicaList",
            $"{Locate(topic, partition).Path}/replicas",
            partition.Replicas.Select(node => links.ReplicaOf(topic, partition, node))
        );

    public static KafkaReplica ReplicaOf(this V3Links links, string topic, PartitionAssignment partition, NodeId node)
    {
        (string path, string name) = Locate(topic, partition);
        var model = new KafkaReplica(
            topic,
            partition.Partition,
            node.Value,
            IsLeader: partition.Leader == node,
            IsInSync: partition.InSyncReplicas.Contains(node),
            links.To($"/brokers/{node}")
        );
        return links.Resource("KafkaReplica", $"{path}/replicas/{node}", $"{name}/replica={node}", model);
    }

    public static KafkaPartitionWithOffsets OffsetsOf(
        this V3Links links,
        string topic,
        PartitionAssignment partition,
        Offset start,
        Offset end
    )
    {
        (string path, string name) = Locate(topic, partition);
        KafkaPartitionWithOffsets model = new(topic, partition.Partition, start.Value, end.Value, start.Value, end.Value, links.To(path));
        return links.Resource("KafkaPartitionWithOffsets", $"{path}/offset", $"{name}/offset", model);
    }

    public static V3List<KafkaReassignment> ReassignmentsOf(this V3Links links, string path, IReadOnlyList<TopicDescription> topics) =>
        links.List(
            "KafkaReassignmentList",
            path,
            from topic in topics
            from partition in topic.Partitions
            where partition.IsMoving
            select links.ReassignmentOf(topic.Name, partition)
        );

    public static KafkaReassignment ReassignmentOf(this V3Links links, string topic, PartitionAssignment partition)
    {
        (string path, string name) = Locate(topic, partition);
        var model = new KafkaReassignment(
            topic,
            partition.Partition,
            [.. partition.Adding.Select(node => node.Value)],
            [.. partition.Removing.Select(node => node.Value)],
            links.To($"{path}/replicas")
        );
        return links.Resource("KafkaReassignment", $"{path}/reassignment", $"{name}/reassignment", model);
    }

    private static (string Path, string Name) Locate(string topic, PartitionAssignment partition) =>
        ($"/topics/{topic}/partitions/{partition.Partition}", $"/topic={topic}/partition={partition.Partition}");
}

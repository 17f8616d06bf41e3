using Partition = StreamCoord.Protocol.Kafka.Messages.MetadataResponse.MetadataResponsePartition;

namespace StreamCoord.Benchmarks.Cluster;

/// <summary>Three servers of the Kafka protocol, with the node ids 1 to 3.</summary>
internal interface IBrokerCluster
{
    string EndpointOf(int node);

    /// <summary>Creates a topic with three replicas unless it exists, and waits until they are in sync.</summary>
    Task CreateTopicAsync(string name, int partitions);

    IReadOnlyList<Partition> Describe(string topic);

    bool IsInSync(string topic);
}

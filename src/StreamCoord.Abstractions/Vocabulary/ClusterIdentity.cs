using StreamCoord.Replication;

namespace StreamCoord;

/// <summary>This silo's identity. Registered as a singleton.</summary>
/// <param name="ClusterId">The cluster's id: 22 characters of URL-safe base64, as Kafka's.</param>
/// <param name="NodeId">This silo's node id.</param>
/// <param name="Incarnation">Its data directory.</param>
internal sealed record ClusterIdentity(string ClusterId, NodeId NodeId, Incarnation Incarnation)
{
    /// <summary>The replica id of all partitions on this silo.</summary>
    public ReplicaId Replica => new(NodeId, Incarnation);
}

using System.Text.Json.Serialization;
using StreamCoord.Replication;

namespace StreamCoord.Silo.Data;

/// <summary>The cluster and node that a data directory belongs to. Immutable.</summary>
/// <param name="ClusterId">The cluster's id.</param>
/// <param name="NodeId">The silo's node id.</param>
/// <param name="Incarnation">Unique to each data directory. Distinguishes a node whose disk was wiped from one that kept its data.</param>
internal sealed record DirectoryIdentity(string ClusterId, int NodeId, Guid Incarnation)
{
    /// <summary>The replica id of all partitions in this directory.</summary>
    [JsonIgnore]
    public ReplicaId Replica => new(new NodeId(NodeId), new Incarnation(Incarnation));
}

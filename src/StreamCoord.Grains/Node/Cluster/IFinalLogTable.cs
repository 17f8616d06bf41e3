using StreamCoord.Replication;

namespace StreamCoord.Grains.Cluster;

/// <summary>Where stopped silos leave the ends of their logs, at most once per node. Thread-safe; a completed call is durable.</summary>
internal interface IFinalLogTable
{
    /// <summary>Reads what all nodes have left.</summary>
    Task<IReadOnlyList<(ReplicaId Replica, byte[] Ends)>> ReadAsync();

    /// <summary>Replaces what a node has left or, with null, deletes it.</summary>
    Task WriteAsync(ReplicaId replica, byte[]? ends);
}

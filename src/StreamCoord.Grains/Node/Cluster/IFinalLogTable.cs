using StreamCoord.Replication;

namespace StreamCoord.Grains.Cluster;

/// <summary>Where stopped silos leave the ends of their logs, at most once per node. Thread-safe; a completed call is durable.</summary>
internal interface IFinalLogTable
{
    /// <summary>Reads what all nodes have left.</summary>
    Task<IReadOnlyList<(ReplicaId Replica, byte[] Ends)>> ReadAsync();

    /// <summary>Replaces what a node has left with nothing. From then on, only this instance can write for the node.</summary>
    /// <remarks>A write that had timed out when its process ended can still arrive, and would vouch for a log that is too short.</remarks>
    Task ClaimAsync(ReplicaId replica);

    /// <summary>Stores a node's ends, unless another instance has claimed the node since this one.</summary>
    Task WriteAsync(ReplicaId replica, byte[] ends);
}

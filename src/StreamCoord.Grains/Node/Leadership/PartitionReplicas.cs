using StreamCoord.Replication;

namespace StreamCoord.Grains.Leadership;

/// <summary>The initial replicas of a new partition. Immutable.</summary>
/// <param name="Replicas">The distinct assigned nodes, preferred leader first.</param>
/// <param name="InSync">The initial in-sync replicas; at least one.</param>
internal sealed record PartitionReplicas(IReadOnlyList<NodeId> Replicas, IReadOnlyList<ReplicaId> InSync);

namespace StreamCoord.Partitions;

/// <summary>A partition's leader.</summary>
/// <param name="Node">The leader's node, which may be down.</param>
/// <param name="Epoch">The leader epoch; <see cref="LeaderEpoch.Unknown"/> until the node starts leading.</param>
internal readonly record struct PartitionLeader(NodeId Node, LeaderEpoch Epoch);

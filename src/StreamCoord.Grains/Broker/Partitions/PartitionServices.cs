using StreamCoord.Events;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Partitions.Checks;
using StreamCoord.Grains.Replicas;

namespace StreamCoord.Grains.Partitions;

/// <summary>The silo services that partition grains use. Immutable.</summary>
/// <param name="Replicas">The replicas on this silo.</param>
/// <param name="Topics">Finds and configures their topics.</param>
/// <param name="Locals">The local leader replicas, by topic name.</param>
/// <param name="Appends">Appends to the leader replicas.</param>
/// <param name="Checks">The checks of those appends.</param>
/// <param name="Nodes">The live nodes.</param>
/// <param name="Time">The clock.</param>
/// <param name="Events">The audit, if the silo has one.</param>
internal sealed record PartitionServices(
    ReplicaRegistry Replicas,
    IPartitionTopics Topics,
    LocalPartitions Locals,
    LeaderAppends Appends,
    AppendChecks Checks,
    IClusterNodes Nodes,
    TimeProvider Time,
    IEventLog? Events = null
);

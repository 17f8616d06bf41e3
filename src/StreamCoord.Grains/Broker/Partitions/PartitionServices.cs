using StreamCoord.Events;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Partitions;

/// <summary>The silo services that partition grains use. Immutable.</summary>
/// <param name="Replicas">The replicas on this silo.</param>
/// <param name="InternalTopics">The topics that are not stored in the tree.</param>
/// <param name="Lookups">Describes the other topics.</param>
/// <param name="Topics">Reads their znodes.</param>
/// <param name="Locals">The local leader replicas, by topic name.</param>
/// <param name="Names">This silo's topic name cache; null if none is registered.</param>
/// <param name="Appends">Appends to the leader replicas.</param>
/// <param name="Configs">Configures the replicas.</param>
/// <param name="Time">The clock.</param>
/// <param name="Events">The audit, if the silo has one.</param>
internal sealed record PartitionServices(
    ReplicaRegistry Replicas,
    InternalTopics InternalTopics,
    TopicLookups<TopicReply> Lookups,
    TopicStore Topics,
    LocalPartitions Locals,
    Lazy<ITopicNames?> Names,
    LeaderAppends Appends,
    ReplicaConfigs Configs,
    TimeProvider Time,
    IEventLog? Events = null
);

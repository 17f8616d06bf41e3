using StreamCoord.Replication;

namespace StreamCoord.Grains.Leadership;

/// <summary>A leader's request to change a partition's in-sync set. Immutable.</summary>
/// <param name="TopicId">The topic id.</param>
/// <param name="Partition">The partition index.</param>
/// <param name="Change">The new set, and the expected epoch and version.</param>
internal readonly record struct MemberChange(TopicId TopicId, int Partition, InSyncChange Change);

using StreamCoord.Grains.Topics;
using StreamCoord.Memory;
using StreamCoord.Undo;

namespace StreamCoord.Grains.Undo;

/// <inheritdoc cref="IUndoRoom"/>
internal sealed class UndoRoom(DeletedTopicCache cache, ClientLimits limits) : IUndoRoom
{
    // A silo has at most one replica of each partition, so this holds wherever the replicas are.
    public (int Topics, long Partitions) Measure() =>
        (
            Math.Max(0, PurgeRules.KeptMax - cache.Kept.Count()),
            Math.Max(0, PurgeRules.PartitionsKept(limits.Partitions.Max) - cache.Kept.Sum(topic => (long)topic.PartitionCount))
        );
}

using StreamCoord.Groups;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Groups;

/// <inheritdoc cref="IResetPlanner"/>
internal sealed class ResetPlanner(IGrainFactory grains, TimeProvider time) : IResetPlanner
{
    private readonly PartitionReads _reads = new(grains, time);

    public async Task<(Offset Next, Offset End)> PlanAsync(TopicPartition partition, ResetTarget target, CancellationToken stop)
    {
        (Offset from, Offset end) = await _reads.FindRangeAsync(partition, target.TimestampMs, stop);
        return (new(Math.Clamp(target.OffsetMin, from.Value, end.Value)), end);
    }
}

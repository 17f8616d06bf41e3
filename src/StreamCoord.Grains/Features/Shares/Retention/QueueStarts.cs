using StreamCoord.Log;

namespace StreamCoord.Grains.Shares;

/// <summary>Where a share group that delays retention stands. Immutable.</summary>
/// <param name="GroupId">The group.</param>
/// <param name="BytesMax">Its <c>share.retention.wait.max.bytes</c>.</param>
/// <param name="Topics">Its first unfinished offsets; null while even its topics are unknown.</param>
internal sealed record QueueStarts(string GroupId, long BytesMax, Dictionary<TopicId, Dictionary<int, long>>? Topics)
{
    /// <summary>Returns null if the group does not read the topic. A partition that was added later starts at 0.</summary>
    public RecordHold? Find(TopicId topicId, int partition) =>
        Topics is null ? new(Offset.Zero, BytesMax)
        : Topics.TryGetValue(topicId, out Dictionary<int, long>? starts) ? new(new Offset(starts.GetValueOrDefault(partition)), BytesMax)
        : null;
}

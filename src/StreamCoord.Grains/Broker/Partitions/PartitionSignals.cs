using StreamCoord.Partitions;

namespace StreamCoord.Grains.Partitions;

/// <inheritdoc cref="IPartitionSignals"/>
internal sealed class PartitionSignals(LocalPartitions leaders, LocalFollowers followers) : IPartitionSignals
{
    public PartitionSignal? Find(TopicPartition partition) => (leaders.Find(partition) ?? followers.Find(partition))?.Log.Reads.Signal;

    public TopicId? FindTopicId(TopicPartition partition) => (leaders.Find(partition) ?? followers.Find(partition))?.TopicId;

    public bool StaysReadable(TopicPartition partition, int durationMs) =>
        leaders.Find(partition)?.Admission.KeepsLease(durationMs) ?? followers.Find(partition) is not null;
}

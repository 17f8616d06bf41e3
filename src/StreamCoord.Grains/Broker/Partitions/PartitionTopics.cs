using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Partitions;

/// <inheritdoc cref="IPartitionTopics"/>
internal sealed class PartitionTopics(
    IGrainFactory grains,
    ReplicaRegistry replicas,
    InternalTopics internalTopics,
    TopicLookups<TopicReply> lookups,
    TopicStore store,
    LocalPartitions locals,
    Lazy<ITopicNames?> names,
    ReplicaConfigs configs,
    TimeProvider time
) : IPartitionTopics
{
    public async Task<(TopicId TopicId, bool IsTreeUp)?> FindAsync(TopicPartition partition)
    {
        // The topic's grain may be on a silo of a version that does not have this internal topic.
        Task<TopicReply> asked = internalTopics.Describe(partition.Topic) is { } own
            ? Task.FromResult(TopicReply.Done(own))
            : lookups.CallAsync(partition.Topic, grains.GetGrain<ITopicGrain>(partition.Topic).Describe);
        if (await FindCachedAsync(partition, asked) is { } heard)
        {
            locals.Learn(partition.Topic, heard);
            return (heard, IsTreeUp: false);
        }
        TopicDescription? topic = (await asked).Topic;
        locals.Learn(partition.Topic, topic?.TopicId);
        return topic is not null && partition.Partition >= 0 && partition.Partition < topic.Partitions.Count
            ? (topic.TopicId, IsTreeUp: true)
            : null;
    }

    public Task ConfigureAsync(string name, PartitionReplica replica, bool isTreeUp) => configs.EnsureAsync(name, replica, isTreeUp);

    public int? FindPartitionCount(string name) => names.Value?.Describe(name)?.Partitions.Count;

    public Task<bool> HoldsSchemasAsync(string name, TopicId topicId) => store.HoldsSchemasAsync(name, topicId);

    // Falls back to the cached topic id if the topic grain is unreachable (its silo failed, or the tree has no leader), so that leadership
    // does not depend on the tree. This is safe: the replica picks up its config separately, and a deleted topic has no row.
    private async Task<TopicId?> FindCachedAsync(TopicPartition partition, Task<TopicReply> asked)
    {
        try
        {
            await asked.WaitAsync(HeardTopics.Patience, time);
            return null;
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            return
                names.Value?.FindId(partition.Topic) is { } topicId && await replicas.FindRowAsync(topicId, partition.Partition) is not null
                ? topicId
                : null;
        }
    }
}

using StreamCoord.Grains.Replicas;

namespace StreamCoord.Grains.Partitions;

/// <summary>What a partition's grain needs to know of its topic. Thread-safe.</summary>
internal interface IPartitionTopics
{
    /// <summary>Returns null if there is no such partition. <c>IsTreeUp</c> is false if the id is from this silo's cache.</summary>
    Task<(TopicId TopicId, bool IsTreeUp)?> FindAsync(TopicPartition partition);

    /// <inheritdoc cref="Topics.ReplicaConfigs.EnsureAsync"/>
    Task ConfigureAsync(string name, PartitionReplica replica, bool isTreeUp);

    /// <summary>The topic's partition count in this silo's cache, or null.</summary>
    int? FindPartitionCount(string name);

    Task<bool> HoldsSchemasAsync(string name, TopicId topicId);
}

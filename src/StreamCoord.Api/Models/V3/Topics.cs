namespace StreamCoord.Api.Models;

/// <summary>A topic. The caller's authorized operations are empty unless requested.</summary>
public sealed record KafkaTopic(
    string TopicName,
    bool IsInternal,
    int ReplicationFactor,
    int PartitionsCount,
    V3Link Partitions,
    V3Link Configs,
    V3Link PartitionReassignments,
    IReadOnlyList<string> AuthorizedOperations
) : V3Resource;

/// <summary>A partition.</summary>
public sealed record KafkaPartition(string TopicName, int PartitionId, V3Link Leader, V3Link Replicas, V3Link Reassignment) : V3Resource;

/// <summary>A replica.</summary>
public sealed record KafkaReplica(string TopicName, int PartitionId, int BrokerId, bool IsLeader, bool IsInSync, V3Link Broker)
    : V3Resource;

/// <summary>A partition's start and end offsets, each under two names.</summary>
public sealed record KafkaPartitionWithOffsets(
    string TopicName,
    int PartitionId,
    long EarliestOffset,
    long LatestOffset,
    long BeginningOffset,
    long EndOffset,
    V3Link Partition
) : V3Resource;

/// <summary>A reassignment in progress.</summary>
public sealed record KafkaReassignment(
    string TopicName,
    int PartitionId,
    IReadOnlyList<int> AddingReplicas,
    IReadOnlyList<int> RemovingReplicas,
    V3Link Replicas
) : V3Resource;

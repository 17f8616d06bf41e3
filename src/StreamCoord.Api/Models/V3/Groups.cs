namespace StreamCoord.Api.Models;

/// <summary>A group of either protocol.</summary>
public sealed record KafkaConsumerGroup(
    string ConsumerGroupId,
    bool IsSimple,
    string PartitionAssignor,
    string State,
    string Type,
    bool IsMixedConsumerGroup,
    V3Link Coordinator,
    V3Link Consumers,
    V3Link LagSummary
) : V3Resource;

/// <summary>A member of a group.</summary>
public sealed record KafkaConsumer(string ConsumerGroupId, string ConsumerId, string? InstanceId, string ClientId, V3Link Assignments)
    : V3Resource;

/// <summary>A partition that a member reads.</summary>
public sealed record KafkaConsumerAssignment(
    string ConsumerGroupId,
    string ConsumerId,
    string TopicName,
    int PartitionId,
    V3Link Partition,
    V3Link Lag
) : V3Resource;

/// <summary>A group's lag on one partition. The consumer and client ids are empty if no member reads it.</summary>
public sealed record KafkaConsumerLag(
    string ConsumerGroupId,
    string TopicName,
    int PartitionId,
    string ConsumerId,
    string? InstanceId,
    string ClientId,
    long CurrentOffset,
    long LogEndOffset,
    long Lag
) : V3Resource;

/// <summary>A group's total and maximum lag.</summary>
public sealed record KafkaConsumerGroupLagSummary(
    string ConsumerGroupId,
    string MaxLagConsumerId,
    string? MaxLagInstanceId,
    string MaxLagClientId,
    string MaxLagTopicName,
    int MaxLagPartitionId,
    long MaxLag,
    long TotalLag,
    V3Link MaxLagConsumer,
    V3Link MaxLagPartition
) : V3Resource;

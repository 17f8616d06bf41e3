namespace StreamCoord.Api.Models;

/// <summary>A topic with its current figures.</summary>
/// <param name="Records">The sum of end offset minus start offset.</param>
/// <param name="LagRecords">The lag of the slowest group on this topic.</param>
public sealed record TopicSummary(
    string Name,
    bool IsInternal,
    int Partitions,
    int ReplicationFactor,
    int UnderReplicated,
    int Offline,
    long Records,
    long SizeBytes,
    Rates Rates,
    int Groups,
    long LagRecords,
    double LagSeconds
);

/// <summary>A partition and its replicas. The offsets and the size are null while it is offline.</summary>
public sealed record PartitionSummary(
    int Partition,
    int? Leader,
    IReadOnlyList<int> Replicas,
    IReadOnlyList<int> InSync,
    long? StartOffset,
    long? EndOffset,
    long? SizeBytes
);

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
)
{
    /// <summary>How many in-sync replicas a write does not wait for, because a majority commits it.</summary>
    public int LaggingMax { get; init; }
}

/// <summary>An offset in a partition.</summary>
public sealed record PartitionOffset(string Topic, int Partition, long Offset);

/// <summary>Where a partition starts after its oldest records were deleted.</summary>
public sealed record PartitionStart(string Topic, int Partition, long LogStartOffset);

/// <summary>The progress of raising the replication factor.</summary>
public sealed record ReplicationProgress(int PartitionsLeft);

/// <summary>The replica that an unclean election chose, or would choose.</summary>
public sealed record UncleanElectionResult(bool Elected, int BrokerId, long EndOffset, string Message);

/// <summary>A partition that needs an unclean election. It is refused if none of its replicas runs.</summary>
public sealed record PartitionElection(string Topic, int Partition, bool IsRefused, string Message);

/// <summary>The outcome of checking a partition's entire log.</summary>
public sealed record VerificationResult(long Batches, long SizeBytes, IReadOnlyList<DamagedOffsets> Damage);

/// <summary>A corrupt part of a log.</summary>
public sealed record DamagedOffsets(long FromOffset, long ToOffset, string File, long PositionBytes, string Reason);

/// <summary>What a change of configuration would delete.</summary>
/// <param name="Records">About how many records retention, or the end of tiering, would delete.</param>
/// <param name="Warning">Says that in words, and what else is at stake; null if the change deletes nothing.</param>
public sealed record RecordLoss(long Records, string? Warning);

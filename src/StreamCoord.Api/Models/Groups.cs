namespace StreamCoord.Api.Models;

/// <summary>A consumer group with its current lag.</summary>
/// <param name="LagSeconds">The age of the oldest record that the group has not committed.</param>
public sealed record GroupSummary(string Name, string State, int Members, IReadOnlyList<string> Topics, long LagRecords, double LagSeconds);

/// <summary>A member of a group.</summary>
public sealed record MemberSummary(string Id, string ClientId, string Address, int Partitions);

/// <summary>A group's position in a partition.</summary>
/// <param name="ClientId">The member that the partition is assigned to.</param>
public sealed record PartitionLag(
    string Topic,
    int Partition,
    long? CommittedOffset,
    long? EndOffset,
    long LagRecords,
    double LagSeconds,
    string? ClientId
);

/// <summary>Where an offset reset would move a group in one partition.</summary>
/// <param name="Next">The record that the group would read next; null at the end, or if the caller may not read it.</param>
public sealed record PlannedOffset(string Topic, int Partition, long? CommittedOffset, long Offset, RecordPreview? Next);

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
) : ILag
{
    /// <inheritdoc/>
    public long UncommittedRecords { get; init; }

    /// <inheritdoc/>
    public bool IsLagIncomplete { get; init; }

    /// <summary>The partitions whose leader has not reported its log. The records and the size leave them out.</summary>
    public int Unmeasured { get; init; }

    /// <summary>True while a coordinator is unavailable, so that the counts of groups and queues may be too low.</summary>
    public bool AreGroupsIncomplete { get; init; }

    /// <summary>The share groups that read it.</summary>
    public int Queues { get; init; }

    /// <summary>Which of compacted, tiered, mirrored, znode-changes, dead-letters, key-index and schema apply. Null if unknown.</summary>
    public IReadOnlyList<string>? Traits { get; init; }

    /// <summary>The team that owns its name, or null.</summary>
    public string? Team { get; init; }
}

/// <summary>What it takes to create a topic again, and its id.</summary>
/// <param name="Configs">Those that the topic sets itself.</param>
public sealed record TopicDefinition(
    string Name,
    string TopicId,
    int Partitions,
    int ReplicationFactor,
    IReadOnlyDictionary<string, string> Configs
);

/// <summary>
/// Who writes and reads a topic, where its records are, and what deletes them. It leaves out what the caller may not see.
/// </summary>
/// <param name="IsReadOnly">Whether producers are refused, because the service writes the topic.</param>
/// <param name="LocalBytes">The size on the leaders' disks; null if it is unknown.</param>
/// <param name="RemoteBytes">The size in the tier; null unless the topic is tiered.</param>
/// <param name="Policy">Its retention and compaction, in words.</param>
public sealed record TopicUsage(
    string Name,
    bool IsReadOnly,
    IReadOnlyList<TopicUser> Writers,
    IReadOnlyList<TopicUser> Readers,
    IReadOnlyList<string> Subjects,
    long? Records,
    long? LocalBytes,
    long? RemoteBytes,
    string Policy
)
{
    /// <summary>Tells it from an earlier or a later topic of its name.</summary>
    public string? TopicId { get; init; }

    /// <summary>The rows and bad records in its table, which outlast its records. 0 without a table; null if unknown.</summary>
    public long? TableRows { get; init; }

    /// <summary>What adding partitions would break for its key index or upsert table, or null.</summary>
    public string? GrowthWarning { get; init; }

    /// <summary>For how many milliseconds a deletion could be undone; 0 if it would be permanent.</summary>
    public long UndoMs { get; init; }

    /// <summary>Says what deleting the topic destroys, and whom it affects.</summary>
    public IEnumerable<string> DescribeDeletion() =>
        [
            $"This {(UndoMs > 0 ? "" : "permanently ")}deletes "
                + $"{(Records is null ? "all records" : Counted.Of(Records, "record"))} ({DescribeSize()}).",
            .. DescribeTableDeletion(),
            .. UndoMs > 0
                ? [$"That can be undone for {Amounts.Duration(UndoMs / 1_000.0)}, unless a disk runs short."]
                : Array.Empty<string>(),
            .. Readers.Select(reader => $"It is read by {reader.Description}."),
            .. Writers.Select(writer => $"It is written by {writer.Description}."),
        ];

    /// <summary>Says where its bytes are.</summary>
    public string DescribeSize() =>
        (LocalBytes is { } local ? $"{Amounts.Size(local)} on disk" : "size on disk unknown")
        + (RemoteBytes is { } remote ? $", {Amounts.Size(remote)} in the tier" : "");

    private string[] DescribeTableDeletion() =>
        TableRows switch
        {
            0 => [],
            null => ["It also deletes the topic's table, if there is one."],
            _ => [$"It also deletes the topic's table, with {Counted.Of(TableRows, "row")}."],
        };
}

/// <summary>A writer or reader of a topic.</summary>
/// <param name="Subject">Null for producers, which have no page of their own.</param>
/// <param name="Description">What it is and how far it has come, such as: queue 'mailers', with 255 unfinished jobs.</param>
public sealed record TopicUser(Subject? Subject, string Description);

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

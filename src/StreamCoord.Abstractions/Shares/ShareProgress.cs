namespace StreamCoord.Shares;

/// <summary>How far a share group is in a partition.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.ShareProgress")]
public sealed record ShareProgress([property: Id(0)] SharePartitionId Partition, [property: Id(1)] ErrorCode Error = ErrorCode.None)
{
    /// <summary>The first unfinished offset; -1 before the first request.</summary>
    [Id(2)]
    public long Start { get; init; } = -1;

    /// <summary>The unfinished records, including unread ones. Unread gaps and transaction markers count too.</summary>
    [Id(3)]
    public long Depth { get; init; }

    /// <summary>The records that workers hold.</summary>
    [Id(4)]
    public int InFlight { get; init; }

    /// <summary>The records that wait for their time.</summary>
    [Id(5)]
    public int Waiting { get; init; }

    /// <summary>The records that wait for an earlier one with their key.</summary>
    [Id(6)]
    public int Withheld { get; init; }

    /// <summary>The records whose dead letter is not yet written.</summary>
    [Id(7)]
    public int Archiving { get; init; }

    /// <summary>The failed deliveries after which a record was kept.</summary>
    [Id(8)]
    public long Retries { get; init; }

    /// <summary>The records that were rejected or ran out of deliveries.</summary>
    [Id(9)]
    public long Failures { get; init; }

    /// <summary>The age of the first unfinished record.</summary>
    [Id(10)]
    public long OldestAgeMs { get; init; }

    /// <summary>What holds the partition up, or null.</summary>
    [Id(11)]
    public string? Problem { get; init; }

    /// <summary>The epoch of the partition's leader.</summary>
    [Id(12)]
    public LeaderEpoch LeaderEpoch { get; init; } = LeaderEpoch.Unknown;

    /// <summary>The records that a group with <c>read_committed</c> cannot read, because a transaction is open.</summary>
    [Id(13)]
    public long Blocked { get; init; }

    /// <summary>The waiting records whose <see cref="QueueHeaders.NotBefore"/> is not a time. They wait for an operator.</summary>
    [Id(14)]
    public int Undated { get; init; }

    /// <summary>The records that workers have completed.</summary>
    [Id(15)]
    public long Completed { get; init; }

    /// <summary>The records that an operator has removed. Unread gaps and transaction markers count too.</summary>
    [Id(16)]
    public long Purged { get; init; }

    /// <summary>The <see cref="Failures"/> that got no dead letter.</summary>
    [Id(17)]
    public long Dropped { get; init; }

    /// <summary>The records that were deleted from the topic unfinished. Unread gaps and transaction markers count too.</summary>
    [Id(18)]
    public long Deleted { get; init; }

    /// <summary>The records that more workers could take now, as far as is known without reading them.</summary>
    public long Ready => Depth - InFlight - Waiting - Withheld - Archiving - Blocked;
}

/// <summary>How far a share group is in all partitions of the topics that it has read.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.ShareProgressReply")]
public sealed record ShareProgressReply(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] IReadOnlyList<ShareProgress> Partitions
)
{
    /// <summary>The deleted topics that the queue reads from their start once they exist again.</summary>
    [Id(3)]
    public IReadOnlyList<string>? AwaitedTopics { get; init; }

    /// <summary>Creates an error response.</summary>
    public static ShareProgressReply Refused(ErrorCode error, string message) => new(error, message, []);
}

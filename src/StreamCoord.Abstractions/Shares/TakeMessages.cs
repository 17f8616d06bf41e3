using StreamCoord.Partitions;

namespace StreamCoord.Shares;

/// <summary>A request to lock records for a member. The first batch may exceed BytesMax.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.TakeRequest")]
internal sealed record TakeRequest(
    [property: Id(0)] string MemberId,
    [property: Id(1)] int RecordsMax,
    [property: Id(2)] int BytesMax,
    [property: Id(3)] int WaitMs
)
{
    /// <summary>Whether to go beyond <see cref="RecordsMax"/> to the end of a batch (Kafka's <c>batch_optimized</c>).</summary>
    [Id(4)]
    public bool RoundsUp { get; init; }

    /// <summary>Where a new group starts if it does not set <c>share.auto.offset.reset</c>.</summary>
    [Id(5)]
    public bool StartsAtEarliest { get; init; }

    /// <summary>An acquired range of at least this many records ends with its batch.</summary>
    [Id(6)]
    public int RangeRecords { get; init; }

    /// <summary>Whether the response already has records of another partition.</summary>
    [Id(7)]
    public bool HasRecords { get; init; }

    /// <summary>Whether the locks and their renewals must be durable before the response, so that the next leader respects them.</summary>
    [Id(8)]
    internal bool StoresLocks { get; init; }
}

/// <summary>Consecutive records that are now locked. The delivery count includes this delivery.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.AcquiredRange")]
public readonly record struct AcquiredRange([property: Id(0)] long First, [property: Id(1)] long Last, [property: Id(2)] int DeliveryCount);

/// <summary>The records locked in one partition. The batches can also hold others. The receiver disposes the data.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.TakenRecords")]
public sealed record TakenRecords(
    [property: Id(0)] SharePartitionId Partition,
    [property: Id(1)] ErrorCode Error,
    [property: Id(2)] string? Message,
    [property: Id(3)] RecordData Data,
    [property: Id(4)] IReadOnlyList<AcquiredRange> Acquired
)
{
    /// <summary>True for a record that has failed often, and must not be delivered with others.</summary>
    [Id(5)]
    public bool IsAlone { get; init; }

    /// <summary>True if this was the group's first request to the partition.</summary>
    [Id(6)]
    public bool IsFirst { get; init; }

    /// <summary>True if this is the first take since the leader loaded the group's state.</summary>
    [Id(7)]
    public bool HasLoaded { get; init; }

    /// <summary>The number of locked records.</summary>
    public int Count => Acquired.Sum(range => (int)(range.Last - range.First + 1));

    /// <summary>Creates an error response.</summary>
    public static TakenRecords Refused(SharePartitionId partition, ErrorCode error, string message) =>
        new(partition, error, message, RecordData.Empty, []);
}

/// <summary>The records locked in a topic, and the duration of their locks. It has an error only if it has no records.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.TakeReply")]
public sealed record TakeReply(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] IReadOnlyList<TakenRecords> Partitions,
    [property: Id(3)] int LockMs
)
{
    /// <summary>Creates an error response.</summary>
    public static TakeReply Refused(ErrorCode error, string message) => new(error, message, [], 0);
}

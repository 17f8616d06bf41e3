using StreamCoord.Mirrors;

namespace StreamCoord.Grains.Mirrors;

/// <summary>Does a mirror's work for the partitions that one node leads. Key: the node and the mirror's name.</summary>
[Alias("StreamCoord.IMirrorTaskGrain")]
internal interface IMirrorTaskGrain : IGrainWithStringKey
{
    /// <summary>Replaces the orders, and reports on the partitions. Copying continues between calls.</summary>
    [Alias("Follow")]
    Task<MirrorReport> Follow(MirrorOrders orders);
}

/// <summary>The source is null if the task must not contact it. The zxid is that of the mirror's state.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.MirrorOrders")]
internal sealed record MirrorOrders(
    [property: Id(0)] MirrorSource? Source,
    [property: Id(1)] long BytesPerSecond,
    [property: Id(2)] MirrorTopicOrder[] Topics,
    [property: Id(3)] long Zxid
);

[GenerateSerializer, Immutable, Alias("StreamCoord.MirrorTopicOrder")]
internal sealed record MirrorTopicOrder(
    [property: Id(0)] string Name,
    [property: Id(1)] TopicId TopicId,
    [property: Id(2)] Guid SourceId,
    [property: Id(3)] MirrorStep Step,
    [property: Id(4)] long CaughtUpMs,
    [property: Id(5)] MirrorSourceLeader[] Leaders
);

[GenerateSerializer, Immutable, Alias("StreamCoord.MirrorSourceLeader")]
internal readonly record struct MirrorSourceLeader([property: Id(0)] string? Address, [property: Id(1)] int Epoch);

/// <summary>Each warning is reported once.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.MirrorReport")]
internal sealed record MirrorReport([property: Id(0)] MirrorPartitionReport[] Partitions, [property: Id(1)] MirrorWarning[] Warnings);

[GenerateSerializer, Immutable, Alias("StreamCoord.MirrorWarning")]
internal sealed record MirrorWarning([property: Id(0)] TopicPartition Partition, [property: Id(1)] string Text);

/// <summary>
/// A partition's progress in a step. While it is copied, it is done if it is known to continue the source's log. End is the high watermark
/// here.
/// </summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.MirrorPartitionReport")]
internal sealed record MirrorPartitionReport(
    [property: Id(0)] TopicPartition Partition,
    [property: Id(1)] TopicId TopicId,
    [property: Id(2)] MirrorStep Step,
    [property: Id(3)] bool IsDone,
    [property: Id(4)] Offset End,
    [property: Id(5)] string? Problem,
    [property: Id(6)] Offset? SourceEnd = null,
    [property: Id(7)] bool HasDiverged = false,
    [property: Id(8)] long CaughtUpMs = 0
)
{
    /// <summary>After a truncation: the log has no records.</summary>
    [Id(9)]
    public bool IsEmpty { get; init; }

    /// <summary>After a truncation: the log has nothing in common with its source, and begins after the source's start.</summary>
    [Id(10)]
    public bool BeginsTooLate { get; init; }
}

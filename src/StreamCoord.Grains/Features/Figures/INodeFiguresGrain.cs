using StreamCoord.Figures;
using StreamCoord.Groups;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Figures;

/// <summary>Reports on the partitions that a node leads and the groups that it coordinates. Key: the node.</summary>
[Alias("StreamCoord.INodeFiguresGrain")]
internal interface INodeFiguresGrain : IGrainWithStringKey
{
    /// <summary>Ends the sampling step, and returns the topics that were used in it.</summary>
    [Alias("EndStep")]
    Task<Dictionary<TopicId, Throughput>> EndStep();

    /// <summary>Returns the node's health, rates and groups.</summary>
    [Alias("Describe")]
    Task<NodeReport> Describe();

    /// <summary>Measures the logs of some topics, or of all, and finds the timestamps at the positions in them.</summary>
    [Alias("Measure")]
    Task<LogReport> Measure([Immutable] TopicId[]? topics, [Immutable] LogPosition[] positions);
}

/// <summary>The state of a node. It lacks groups while one of its coordinators is unavailable.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.NodeReport")]
internal sealed record NodeReport(
    [property: Id(0)] NodeHealth Health,
    [property: Id(1)] Dictionary<TopicId, Throughput> Rates,
    [property: Id(2)] List<GroupReport> Groups,
    [property: Id(3)] bool HasAllGroups
)
{
    /// <summary>The share groups.</summary>
    [Id(4)]
    public List<QueueReport> Queues { get; init; } = [];

    /// <summary>The partitions of <c>__consumer_offsets</c> that the node leads.</summary>
    [Id(5)]
    public IReadOnlyList<int> Partitions { get; init; } = [];
}

/// <summary>A share group and the stored summaries of its partitions.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.QueueReport")]
internal sealed record QueueReport(
    [property: Id(0)] string GroupId,
    [property: Id(1)] (TopicId TopicId, int Partition, ShareHead Head)[] Heads
);

/// <summary>A group and its committed offsets.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.GroupReport")]
internal sealed record GroupReport(
    [property: Id(0)] GroupListing Listing,
    [property: Id(1)] int Members,
    [property: Id(2)] (TopicPartition Partition, Offset Offset)[] Offsets
)
{
    /// <summary>The assigned partitions without an offset.</summary>
    [Id(3)]
    public TopicPartition[]? Uncommitted { get; init; }

    /// <inheritdoc cref="GroupFigures.UncommittedMs"/>
    [Id(4)]
    public long UncommittedMs { get; init; }

    /// <inheritdoc cref="GroupFigures.NotReadyMs"/>
    [Id(5)]
    public long NotReadyMs { get; init; }

    /// <summary>The records at which its hosted consumers wait; null if it has no such consumers.</summary>
    [Id(6)]
    public StuckRecord[]? Stuck { get; init; }

    /// <summary>The marks of its offsets.</summary>
    [Id(7)]
    public (TopicPartition Partition, KeyedReading Reading)[]? Readings { get; init; }
}

/// <summary>An offset in a log.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.LogPosition")]
internal readonly record struct LogPosition(
    [property: Id(0)] TopicId TopicId,
    [property: Id(1)] int Partition,
    [property: Id(2)] Offset Offset
);

/// <summary>The logs and timestamps that a node could determine promptly.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.LogReport")]
internal sealed record LogReport(
    [property: Id(0)] List<LogFigures> Logs,
    [property: Id(1)] Dictionary<LogPosition, long> TimestampsMs,
    [property: Id(2)] bool IsComplete
);

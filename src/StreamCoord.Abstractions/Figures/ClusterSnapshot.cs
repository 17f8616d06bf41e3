using StreamCoord.Groups;
using StreamCoord.Topics;

namespace StreamCoord.Figures;

/// <summary>The cluster's topics and groups by name, and the nodes that responded, at one time. Immutable.</summary>
internal sealed record ClusterSnapshot(
    long TimestampMs,
    IReadOnlyDictionary<string, TopicFigures> Topics,
    IReadOnlyDictionary<string, GroupFigures> Groups,
    IReadOnlyDictionary<NodeId, NodeHealth> Nodes
)
{
    /// <summary>The positions of all groups, by topic name.</summary>
    public ILookup<string, CommittedLag> LagsByTopic { get; } =
        Groups.Values.SelectMany(group => group.Lags).ToLookup(lag => lag.Partition.Topic);

    /// <summary>The nodes that are alive, but did not respond.</summary>
    public IReadOnlyList<NodeId> Silent { get; init; } = [];

    /// <summary>True while a coordinator is unavailable, so that some groups and queues may be missing.</summary>
    public bool AreGroupsIncomplete { get; init; }

    /// <summary>The share groups, by name.</summary>
    public IReadOnlyDictionary<string, QueueLevels> Queues { get; init; } = new Dictionary<string, QueueLevels>();

    /// <summary>Like <see cref="LagsByTopic"/>, for <see cref="GroupFigures.Uncommitted"/>.</summary>
    public ILookup<string, CommittedLag> UncommittedByTopic { get; } =
        Groups.Values.SelectMany(group => group.Uncommitted).ToLookup(lag => lag.Partition.Topic);

    /// <summary>The age of a record in whole seconds; 0 if there is none or its timestamp is in the future.</summary>
    public long AgeSeconds(long? timestampMs) => Math.Max(0, TimestampMs - (timestampMs ?? TimestampMs)) / 1_000;
}

/// <summary>A topic with the log of each partition, which is null if its leader has not reported it.</summary>
internal sealed record TopicFigures(TopicDescription Topic, IReadOnlyList<LogFigures?> Logs, Throughput Rates)
{
    /// <summary>The size of the leaders' logs.</summary>
    public long SizeBytes { get; } = Logs.Sum(log => log?.SizeBytes ?? 0);
}

/// <summary>A group with its committed offsets.</summary>
internal sealed record GroupFigures(string Name, GroupState State, int Members, IReadOnlyList<CommittedLag> Lags)
{
    /// <summary>The partitions that its members are assigned, but have committed no offset in. Each is given as if it were at 0.</summary>
    public IReadOnlyList<CommittedLag> Uncommitted { get; init; } = [];

    /// <summary>What its lag consists of: <see cref="Lags"/> and <see cref="Uncommitted"/>.</summary>
    public IReadOnlyList<CommittedLag> Positions => [.. Lags, .. Uncommitted];

    /// <summary>How long it has had members without any offset, as far as its coordinator knows; otherwise 0.</summary>
    public long UncommittedMs { get; init; }

    /// <summary>Its rebalance protocol.</summary>
    public GroupType Type { get; init; }

    /// <summary>How long it has been <see cref="GroupState.NotReady"/>, as far as its coordinator knows; otherwise 0.</summary>
    public long NotReadyMs { get; init; }

    /// <summary>The records at which its hosted consumers wait, the oldest first.</summary>
    internal IReadOnlyList<StuckRecord> Stuck { get; init; } = [];

    /// <summary>The marks of its offsets, if it belongs to a processor or a stream provider.</summary>
    internal IReadOnlyList<(TopicPartition Partition, KeyedReading Reading)> Readings { get; init; } = [];
}

/// <summary>A share group as its coordinator has stored it.</summary>
/// <param name="Starts">Its first unfinished offset in each partition.</param>
/// <param name="Depth">Its unfinished records; null if a leader has not reported its log.</param>
/// <param name="Completed">The records that it has completed.</param>
/// <param name="Retries">Its failed deliveries after which a record was kept.</param>
/// <param name="Failures">The records that it has given up on.</param>
internal sealed record QueueLevels(IReadOnlyList<CommittedLag> Starts, long? Depth, long Completed, long Retries, long Failures)
{
    /// <summary>The parts of <see cref="Depth"/>, by topic.</summary>
    public IReadOnlyDictionary<string, long?> DepthByTopic { get; init; } = new Dictionary<string, long?>();
}

/// <summary>A group's position in a partition.</summary>
/// <param name="Group">The group.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Committed">The committed offset.</param>
/// <param name="Log">Null if the leader has not reported it.</param>
/// <param name="OldestMs">The timestamp of the next record to read; null if there is none or it is unknown.</param>
internal sealed record CommittedLag(string Group, TopicPartition Partition, Offset Committed, LogFigures? Log, long? OldestMs)
{
    /// <summary>The retained offsets from the committed one to the high watermark.</summary>
    public long Records => Log is null ? 0 : Count(Committed, Log.Start, Log.End);

    // A committed offset can be past the end of a recreated topic.
    internal static long Count(Offset committed, Offset start, Offset end) => Math.Max(0, end - Offset.Max(committed, start));
}

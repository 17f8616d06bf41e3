namespace StreamCoord.Mirrors;

/// <summary>Copies a topic's committed records to another Kafka cluster, where they get new offsets. Thread-safe.</summary>
internal interface ITopicPusher
{
    /// <summary>Copies for about a second. Repeat it with the returned offsets until all are at their ends.</summary>
    /// <exception cref="MirrorException">The request is refused, and nothing was copied.</exception>
    Task<PushProgress> PushAsync(PushRequest request, CancellationToken cancellationToken);
}

/// <summary>What to copy. Each record keeps its partition.</summary>
/// <param name="Topic">The topic here.</param>
/// <param name="Target">How to reach the other cluster.</param>
/// <param name="TargetTopic">An existing topic there, with at least as many partitions.</param>
/// <param name="From">The first offset of each partition. Those beyond the list begin at their start.</param>
/// <param name="To">The end of each partition. Those beyond the list end at their high watermark.</param>
internal sealed record PushRequest(string Topic, MirrorSource Target, string TargetTopic, IReadOnlyList<long> From, IReadOnlyList<long> To)
{
    /// <summary>The topic that the offsets belong to, or null for the one that has the name now.</summary>
    public TopicId? TopicId { get; init; }
}

/// <summary>The outcome of a step. The target's in-sync replicas have all records before the next offsets.</summary>
/// <param name="Records">The number of records that this step has copied.</param>
/// <param name="Next">The offset at which each partition continues.</param>
/// <param name="To">The offset at which each partition ends.</param>
/// <param name="Problem">Why the copy cannot continue, or null.</param>
/// <param name="Warnings">What was lost or changed.</param>
internal sealed record PushProgress(long Records, long[] Next, long[] To, string? Problem, string[] Warnings)
{
    /// <summary>The topic that the offsets belong to. Pass it to the next step.</summary>
    public TopicId TopicId { get; init; }
}

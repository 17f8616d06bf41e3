using StreamCoord.Configuration;
using StreamCoord.Grains.Leadership;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>Defaults for topics. Immutable; changes require a restart.</summary>
internal sealed class TopicOptions
{
    /// <summary>
    /// The default partition count, 1 to <see cref="CreateTopicRequest.PartitionCountMax"/>. Default 1, as Kafka's
    /// <c>num.partitions</c>.
    /// </summary>
    [Option("Topics:DefaultPartitions", min: 1, max: CreateTopicRequest.PartitionCountMax)]
    public int DefaultPartitions { get; init; } = 1;

    /// <summary>
    /// The default replication factor, 1 to the number of nodes. Unless it is set, a cluster uses three, or one for each silo while it has
    /// fewer. Default 1, as Kafka's <c>default.replication.factor</c>.
    /// </summary>
    [Option("Topics:DefaultReplicationFactor", min: 1)]
    public short DefaultReplicationFactor { get; init; } = 1;

    /// <summary>True if no operator has set <see cref="DefaultReplicationFactor"/>.</summary>
    internal bool HasBuiltInFactor { get; set; }

    /// <summary>
    /// The replicas of the znode tree and the other internal topics; five survive two failures. Default 3, as Kafka's
    /// <c>offsets.topic.replication.factor</c>.
    /// </summary>
    [Option("Topics:InternalReplicationFactor", min: 3, max: 7)]
    public int InternalReplicationFactor { get; init; } = ReplicaRoles.Default.InternalFactor;

    /// <summary>Whether a producer's first record creates its topic. Default true, as Kafka's <c>auto.create.topics.enable</c>.</summary>
    [Option("Topics:AutoCreate")]
    public bool AutoCreate { get; init; } = true;

    /// <summary>
    /// <c>Topics:Defaults</c>: default topic configs, as semicolon-separated Kafka broker configs, such as <c>log.retention.hours=24;
    /// min.insync.replicas=2</c>. Dynamic broker configs take precedence.
    /// </summary>
    public IReadOnlyDictionary<string, string> Defaults { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// How often leadership returns to in-sync nodes that lead under 90% of their preferred partitions; 0 disables it. Default 300,000, as
    /// Kafka's <c>leader.imbalance.check.interval.seconds</c>.
    /// </summary>
    [Option("Topics:LeaderBalanceIntervalMs", min: 0)]
    public int LeaderBalanceIntervalMs { get; init; } = 300_000;

    /// <summary>
    /// A silo's total rate limit for sending to out-of-sync replicas, like Kafka's <c>leader.replication.throttled.rate</c>. Default 0 (no
    /// limit).
    /// </summary>
    [Option("Topics:CatchUpBytesPerSecond", min: 0)]
    public long CatchUpBytesPerSecond { get; init; }
}

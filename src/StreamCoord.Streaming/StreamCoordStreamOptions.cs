using System.Globalization;

namespace StreamCoord.Streaming;

/// <summary>
/// Options for a topic stream provider, read once at registration. The options and the provider name must match on all silos and clients.
/// </summary>
public sealed class StreamCoordStreamOptions
{
    /// <summary>
    /// The topics to serve and their partition counts. A stream's namespace is its topic name. A missing topic is created; an existing one
    /// must have this count, which determines each stream's partition.
    /// </summary>
    public IDictionary<string, int> Topics { get; } = new Dictionary<string, int>(StringComparer.Ordinal);

    /// <summary>The consumer group that stores checkpoints; null for the provider name. No other consumer may join it.</summary>
    public string? GroupId { get; set; }

    /// <summary>
    /// Where to start if the <see cref="GroupId">group</see> has no committed offset. <see cref="OffsetReset.Earliest"/> (the default)
    /// delivers everything; <see cref="OffsetReset.Latest"/> skips events written before the first silo started reading.
    /// </summary>
    public OffsetReset Start { get; set; } = OffsetReset.Earliest;

    /// <summary>
    /// Selects the partition of a stream's events. Default <see cref="KeyPartitioners.Murmur2"/>, as in the Java client. Subscribers also
    /// get the key's records in other partitions, but only those of one partition are ordered.
    /// </summary>
    public IKeyPartitioner Partitioner { get; set; } = KeyPartitioners.Murmur2;

    /// <summary>The maximum events per subscriber call, 1 to 10,000. If one fails, all are redelivered. Default 1.</summary>
    public int EventsPerCall { get; set; } = 1;

    /// <summary>
    /// The checkpoint interval, at least 1. Events from the last two intervals may be redelivered after a silo fails. Default 1 s.
    /// </summary>
    public int CheckpointIntervalMs { get; set; } = 1_000;

    /// <summary>
    /// The buffer for undelivered events per partition, at least 1. Exceeded by at most one fetch. Default 8 MiB, a brief burst at peak
    /// throughput.
    /// </summary>
    public long BacklogBytes { get; set; } = 8 * 1024 * 1024;

    /// <summary>
    /// How long a slow subscriber may block its partition once <see cref="BacklogBytes"/> is reached, at least 0. It then reads from the
    /// log instead. Default 1 s.
    /// </summary>
    public int HoldUpMs { get; set; } = 1_000;

    /// <summary>Validates the options. Returns an error message or null.</summary>
    internal string? Check() =>
        Topics.Count == 0 ? $"{nameof(Topics)} is empty. Name the topics that the provider serves, each with its number of partitions."
        : Topics.Keys.Select(TopicName.Check).FirstOrDefault(problem => problem is not null) is { } topicProblem
            ? $"{nameof(Topics)}: {topicProblem}"
        : Topics.Where(topic => topic.Value < 1).Take(1).ToArray() is [var empty]
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"{nameof(Topics)} has {empty.Value} partitions for '{empty.Key}'. The count must be at least 1."
            )
        : GroupId is { Length: 0 } ? $"{nameof(GroupId)} is empty. Name the group, or leave it null for the provider's name."
        : Start is not (OffsetReset.Earliest or OffsetReset.Latest)
            ? $"{nameof(Start)} is {Start}. It must be {OffsetReset.Earliest} or {OffsetReset.Latest}."
        : Partitioner is null ? $"{nameof(Partitioner)} is null. Use one of {nameof(KeyPartitioners)}."
        : CheckRange(nameof(EventsPerCall), EventsPerCall, 1, 10_000)
            ?? CheckRange(nameof(CheckpointIntervalMs), CheckpointIntervalMs, 1, int.MaxValue)
            ?? CheckRange(nameof(BacklogBytes), BacklogBytes, 1, long.MaxValue)
            ?? CheckRange(nameof(HoldUpMs), HoldUpMs, 0, int.MaxValue);

    private static string? CheckRange(string name, long value, long min, long max) =>
        value >= min && value <= max
            ? null
            : string.Create(CultureInfo.InvariantCulture, $"{name} is {value}. It must be from {min} to {max}.");
}

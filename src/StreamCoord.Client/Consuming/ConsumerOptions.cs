using StreamCoord.Client.Consuming;
using StreamCoord.Partitions;

namespace StreamCoord.Client;

/// <summary>Options for a <see cref="Consumer"/>. Do not change them after the consumer is created.</summary>
public sealed class ConsumerOptions
{
    /// <summary>The consumer group that assigns partitions and stores offsets; null for manual assignment without commits.</summary>
    public string? GroupId { get; set; }

    /// <summary>
    /// The instance id for static membership (KIP-345), or null. A member that restarts in time with the same id keeps its partitions
    /// without a rebalance.
    /// </summary>
    public string? InstanceId { get; set; }

    /// <summary>The topics to subscribe to.</summary>
    public IReadOnlyList<string> Topics { get; set; } = [];

    /// <summary>
    /// A regular expression in RE2's syntax for additional topics, or null. It must match the whole name, and also applies to topics
    /// created later. Topics that the app may not describe are left out.
    /// </summary>
    public string? TopicPattern { get; set; }

    /// <summary>
    /// Manually assigned partitions, as an alternative to <see cref="Topics"/>. If <see cref="GroupId"/> is set, offsets are committed to
    /// that group, which must have no members.
    /// </summary>
    public IReadOnlyList<TopicPartition> Partitions { get; set; } = [];

    /// <summary>
    /// Start offsets for some of the <see cref="Partitions"/>, overriding committed offsets. Other partitions start at the committed offset
    /// or according to <see cref="OffsetReset"/>. The reset policy also applies to a start offset that is out of range.
    /// </summary>
    public IReadOnlyDictionary<TopicPartition, Offset> Starts { get; set; } = new Dictionary<TopicPartition, Offset>();

    /// <summary>The server-side assignor: <c>uniform</c> or <c>range</c>; null for the server's default.</summary>
    public string? Assignor { get; set; }

    /// <summary>
    /// Where to start if there is no committed offset, or the partition does not have that offset any more. If it is not set, a consumer
    /// starts at <see cref="OffsetReset.Latest"/>, as in Kafka, but continues after a lost offset at the oldest record, to skip none.
    /// </summary>
    public OffsetReset OffsetReset
    {
        get => ChosenReset ?? OffsetReset.Latest;
        set => ChosenReset = value;
    }

    internal OffsetReset? ChosenReset { get; private set; }

    /// <summary>
    /// The isolation level. Default <see cref="IsolationLevel.ReadCommitted"/>. The other also returns the records of aborted and open
    /// transactions, marked by <see cref="ConsumedRecord.Transaction"/>.
    /// </summary>
    public IsolationLevel Isolation { get; set; } = IsolationLevel.ReadCommitted;

    /// <summary>
    /// Enables auto-commit: processed offsets are committed periodically, before partitions are revoked and when the consumer closes. A
    /// record counts as processed when the next one is requested. Default true. Ignored without a group.
    /// </summary>
    public bool CommitsItself { get; set; } = true;

    /// <summary>The auto-commit interval in milliseconds, at least 1. Default 5 s, as in Kafka.</summary>
    public int CommitIntervalMs { get; set; } = 5_000;

    /// <summary>
    /// The time allowed for revoking partitions, in milliseconds, at least 1. The consumer waits up to half of it for the record or batch
    /// being processed, then releases the partition. Default 5 min, like Kafka's <c>max.poll.interval.ms</c>.
    /// </summary>
    public int RebalanceTimeoutMs { get; set; } = 300_000;

    /// <summary>
    /// The fetch size per partition, from 1 byte to 16 MiB. A larger batch is still returned whole. Default 1 MiB, as in Kafka.
    /// </summary>
    public int FetchBytes { get; set; } = 1024 * 1024;

    /// <summary>
    /// The prefetch limit in bytes, at least <see cref="FetchBytes"/>. It can be exceeded by one <see cref="FetchBytes"/> per partition.
    /// Default 32 MiB.
    /// </summary>
    public long PrefetchBytes { get; set; } = 32 * 1024 * 1024;

    /// <summary>
    /// How long a fetch waits for new records, in milliseconds, 1 to <see cref="FetchRequest.MaxWaitMsLimit"/>. Available records are
    /// always returned immediately. Default 1 s, because an abandoned fetch stays pending this long and delays silo shutdown.
    /// </summary>
    public int FetchWaitMs { get; set; } = 1_000;

    /// <summary>
    /// Called before partitions are revoked, after the reader has stopped processing them. The next owner resumes from offsets committed in
    /// this callback.
    /// </summary>
    public Func<IReadOnlyList<TopicPartition>, CancellationToken, ValueTask>? Revoking { get; set; }

    /// <summary>Called when partitions are assigned, before their first record is returned.</summary>
    public Func<IReadOnlyList<TopicPartition>, CancellationToken, ValueTask>? Assigned { get; set; }

    /// <summary>Called when partitions are lost. Other members may already be reading them.</summary>
    public Action<IReadOnlyList<TopicPartition>>? Lost { get; set; }

    /// <summary>Set for the member of a hosted consumer.</summary>
    internal HandlerLink? Handler { get; init; }

    internal bool IsMember => Partitions.Count == 0;

    /// <summary>Returns an error message if the options are invalid, otherwise null.</summary>
    internal string? Check() =>
        GroupId is { Length: 0 } ? $"{nameof(GroupId)} is empty. Name the group, or leave it null to read without one."
        : InstanceId is { Length: 0 } ? $"{nameof(InstanceId)} is empty. Leave it null, or give the member a unique id."
        : Partitions.Count > 0 && (Topics.Count > 0 || TopicPattern is not null)
            ? $"{nameof(Partitions)} and {nameof(Topics)} are both given. Subscribe to topics or assign partitions, but not both."
        : Partitions.Count == 0 && Topics.Count == 0 && string.IsNullOrEmpty(TopicPattern)
            ? $"There is nothing to read. Set {nameof(Topics)} or {nameof(TopicPattern)} with a {nameof(GroupId)}, or {nameof(Partitions)}."
        : Partitions.Count == 0 && GroupId is null
            ? $"{nameof(Topics)} requires a group: set {nameof(GroupId)}, or set {nameof(Partitions)} to read without one."
        : Topics.Select(TopicName.Check).FirstOrDefault(problem => problem is not null) is { } topicProblem
            ? $"{nameof(Topics)}: {topicProblem}"
        : Partitions.FirstOrDefault(one => TopicName.Check(one.Topic) is not null || one.Partition < 0) is { Topic: not null } wrong
            ? $"{nameof(Partitions)}: there is no partition {wrong}."
        : Partitions.Distinct().Count() < Partitions.Count ? $"{nameof(Partitions)} names a partition twice."
        : Starts.Keys.Except(Partitions).Take(1).ToArray() is [var stranger]
            ? $"{nameof(Starts)} has {stranger}, which is not in {nameof(Partitions)}. Add it there."
        : Starts.Where(start => start.Value < Offset.Zero).Take(1).ToArray() is [var negative]
            ? $"{nameof(Starts)} has offset {negative.Value} for {negative.Key}. "
                + $"Use 0 or more, or omit the partition to apply {nameof(OffsetReset)}."
        : !Enum.IsDefined(OffsetReset) || !Enum.IsDefined(Isolation)
            ? $"{nameof(OffsetReset)} or {nameof(Isolation)} is a value that does not exist."
        : CheckRange(nameof(CommitIntervalMs), CommitIntervalMs, 1, int.MaxValue)
            ?? CheckRange(nameof(RebalanceTimeoutMs), RebalanceTimeoutMs, 1, int.MaxValue)
            ?? CheckRange(nameof(FetchBytes), FetchBytes, 1, 16 * 1024 * 1024)
            ?? CheckRange(nameof(PrefetchBytes), PrefetchBytes, FetchBytes, long.MaxValue)
            ?? CheckRange(nameof(FetchWaitMs), FetchWaitMs, 1, FetchRequest.MaxWaitMsLimit);

    private static string? CheckRange(string name, long value, long min, long max) =>
        value >= min && value <= max ? null : $"{name} is {value}. It must be from {min} to {max}.";
}

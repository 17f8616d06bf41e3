using System.Globalization;
using System.Text.RegularExpressions;
using System.Xml;
using StreamCoord.Partitions;
using StreamCoord.Topics;

namespace StreamCoord.Shares;

/// <summary>The group configurations of share groups. Immutable.</summary>
public sealed partial class ShareConfigs(ShareOptions options)
{
#pragma warning disable CS1591 // Each constant is documented in its definition below.
    public const string LockDurationMs = "share.record.lock.duration.ms";
    public const string DeliveryLimit = "share.delivery.count.limit";
    public const string RecordLocks = "share.partition.max.record.locks";
    public const string SessionTimeoutMs = "share.session.timeout.ms";
    public const string HeartbeatIntervalMs = "share.heartbeat.interval.ms";
    public const string OffsetReset = "share.auto.offset.reset";
    public const string Isolation = "share.isolation.level";
    public const string Renewal = "share.renew.acknowledge.enable";
    public const string BackoffMode = "share.release.backoff.mode";
    public const string BackoffMs = "share.release.backoff.ms";
    public const string BackoffMsMax = "share.release.backoff.max.ms";
    public const string DeadLetterTopic = "errors.deadletterqueue.topic.name";
    public const string CopiesRecords = "errors.deadletterqueue.copy.record.enable";
    public const string KeyOrder = "share.key.order.enable";
    public const string WaitingMax = "share.partition.max.waiting.records";
    public const string RetentionWaits = "share.retention.wait.enable";
    public const string RetainedBytesMax = "share.retention.wait.max.bytes";
    public const string Overflow = "share.retention.wait.overflow";
#pragma warning restore CS1591

    private const string AssignsAtOnce = "No effect: the coordinator computes each assignment at once.";

    /// <summary>Every configuration.</summary>
    public IReadOnlyList<TopicConfigDefinition> All { get; } =
    [
        Int(
            LockDurationMs,
            options.LockDurationMs,
            options.LockDurationMsMin,
            options.LockDurationMsMax,
            "How long a worker holds a record before it is delivered again."
        ),
        Int(
            DeliveryLimit,
            options.DeliveryLimit,
            options.DeliveryLimitMin,
            options.DeliveryLimitMax,
            "How often a record is delivered before the group gives up on it."
        ),
        Int(
            RecordLocks,
            options.RecordLocks,
            options.RecordLocksMin,
            options.RecordLocksMax,
            "How many records of a partition the workers can hold."
        ),
        Int(
            SessionTimeoutMs,
            options.SessionTimeoutMs,
            options.SessionTimeoutMsMin,
            options.SessionTimeoutMsMax,
            "The session timeout of share group members."
        ),
        Int(
            HeartbeatIntervalMs,
            options.HeartbeatIntervalMs,
            options.HeartbeatIntervalMsMin,
            options.HeartbeatIntervalMsMax,
            "The heartbeat interval of share group members."
        ),
        Word(OffsetReset, ["latest"], "Where the group starts in a topic.") with
        {
            Form = ("earliest, latest or a duration in days or less, such as by_duration:PT1H", text =>
                text is "earliest" or "latest" || (AgeOf(text) is not null && !MonthsOrYears.IsMatch(text))
            ),
        },
        Word(Isolation, ["read_committed", "read_uncommitted"], "Whether records of open and aborted transactions are delivered."),
        Flag(Renewal, "true", "Whether workers can renew their locks."),
        Word(BackoffMode, ["off", "fixed", "exponential"], "Whether a record waits after a failed delivery."),
        Int(BackoffMs, 2_000, 0, int.MaxValue, "The wait after the first failed delivery."),
        Int(BackoffMsMax, 60_000, 0, int.MaxValue, "The longest exponential wait."),
        Word(
            DeadLetterTopic,
            [""],
            "The topic for records that the group gives up on. Unset, the first failure sets it. Empty drops them."
        ) with
        {
            Form = ("a topic name that does not begin with __, or empty", text =>
                text is "" || (text is not ['_', '_', ..] && TopicName.Check(text) is null)
            ),
        },
        Flag(CopiesRecords, "false", "Whether a dead letter has the key, value and headers of its record."),
        Flag(KeyOrder, "false", "Whether a record waits until earlier ones with its key are finished."),
        Int(WaitingMax, 2_000_000, 100, 2_000_000, "How many records of a partition can wait before no new ones are delivered."),
        Flag(RetentionWaits, "false", "Whether retention and compaction wait for unfinished records."),
        new(
            RetainedBytesMax,
            TopicConfigType.Long,
            options.RetainedBytes.ToString(CultureInfo.InvariantCulture),
            0,
            options.RetainedBytesMax,
            [],
            "How many bytes of a partition they keep for this group."
        ),
        Word(Overflow, ["refuse", "delete"], "What happens at that limit: producers are refused, or the oldest records are deleted."),
        Int("share.assignment.interval.ms", 0, 0, 15_000, AssignsAtOnce) with
        {
            Acts = false,
        },
        Flag("share.assignor.offload.enable", "false", AssignsAtOnce) with
        {
            Acts = false,
        },
    ];

    // They have no fixed length, so Kafka refuses them.
    [GeneratedRegex(":P[^T]*[YM]", RegexOptions.IgnoreCase)]
    private static partial Regex MonthsOrYears { get; }

    /// <summary>The duration in a value such as by_duration:PT1H; null for any other value.</summary>
    public static TimeSpan? AgeOf(string? offsetReset)
    {
        try
        {
            return offsetReset?.Split(':') is ["by_duration", ['P' or 'p', ..] duration]
                ? XmlConvert.ToTimeSpan(duration.ToUpperInvariant())
                : null;
        }
        catch (Exception invalid) when (invalid is FormatException or OverflowException)
        {
            return null;
        }
    }

    /// <summary>Reads a group's configuration. Numbers are clamped, because the bounds may have moved since they were set.</summary>
    public ShareSettings Read(IReadOnlyDictionary<string, string> configs)
    {
        return new()
        {
            LockDurationMs = Number(LockDurationMs),
            DeliveryLimit = Number(DeliveryLimit),
            RecordLocks = Number(RecordLocks),
            SessionTimeoutMs = Number(SessionTimeoutMs),
            HeartbeatIntervalMs = Number(HeartbeatIntervalMs),
            WaitingMax = Number(WaitingMax),
            OffsetReset = configs.GetValueOrDefault(OffsetReset)?.Trim(),
            Isolation = Text(Isolation) == "read_committed" ? IsolationLevel.ReadCommitted : IsolationLevel.ReadUncommitted,
            AllowsRenewal = Text(Renewal) == "true",
            OrdersByKey = Text(KeyOrder) == "true",
            BackoffMs = Text(BackoffMode) == "off" ? 0 : Number(BackoffMs),
            BackoffMsMax = Math.Max(Number(BackoffMs), Number(BackoffMsMax)),
            DoublesBackoff = Text(BackoffMode) == "exponential",
            DeadLetterTopic = Text(DeadLetterTopic) is { Length: > 0 } topic ? topic : null,
            DropsFailed = configs.ContainsKey(DeadLetterTopic) && Text(DeadLetterTopic) is "",
            CopiesRecords = Text(CopiesRecords) == "true",
            DelaysRetention = Text(RetentionWaits) == "true",
            RetainedBytesMax = Math.Min(long.Parse(Text(RetainedBytesMax), CultureInfo.InvariantCulture), options.RetainedBytesMax),
            RefusesOverflow = Text(Overflow) == "refuse",
        };

        TopicConfigDefinition Find(string name) => All.First(definition => definition.Name == name);
        string Text(string name) => Find(name).Clean(configs.GetValueOrDefault(name, Find(name).Default));
        int Number(string name) => (int)Math.Clamp(int.Parse(Text(name), CultureInfo.InvariantCulture), Find(name).Min, Find(name).Max);
    }

    private static TopicConfigDefinition Int(string name, int value, int min, int max, string documentation) =>
        new(name, TopicConfigType.Int, value.ToString(CultureInfo.InvariantCulture), min, max, [], documentation);

    private static TopicConfigDefinition Flag(string name, string value, string documentation) =>
        new(name, TopicConfigType.Boolean, value, 0, 0, [], documentation);

    private static TopicConfigDefinition Word(string name, string[] words, string documentation) =>
        new(name, TopicConfigType.Word, words[0], 0, 0, words, documentation);
}

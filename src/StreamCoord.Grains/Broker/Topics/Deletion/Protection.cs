using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>The rules of <see cref="TopicConfigs.Protected"/>. Pure.</summary>
internal static class Protection
{
    /// <summary>Limits that delete more when they are lower. A negative one is no limit.</summary>
    private static readonly string[] Limits =
    [
        TopicConfigs.RetentionMs,
        TopicConfigs.RetentionBytes,
        TopicConfigs.MinCompactionLagMs,
        TopicConfigs.DeleteRetentionMs,
        TopicConfigs.TableRetentionMs,
    ];

    /// <summary>The configs that a protected topic always sets itself.</summary>
    public static readonly IReadOnlyList<string> Pinned =
    [
        TopicConfigs.CleanupPolicy,
        TopicConfigs.DeleteRetentionMs,
        TopicConfigs.MinCompactionLagMs,
        TopicConfigs.RetentionMs,
        TopicConfigs.RetentionBytes,
    ];

    public static bool IsOn(IReadOnlyDictionary<string, string>? configs) => configs?.GetValueOrDefault(TopicConfigs.Protected) == "true";

    public static string Refuse(string topic, string action) =>
        $"Topic '{topic}' is protected. To {action}, first set {TopicConfigs.Protected}=false on it.";

    /// <summary>Makes a protected topic's retention its own, so that no change of the cluster's defaults can shorten it.</summary>
    public static Dictionary<string, string> Pin(Dictionary<string, string> own, IReadOnlyDictionary<string, string> effective) =>
        IsOn(own)
            ? own.UnionBy(Pinned.Select(name => KeyValuePair.Create(name, TopicConfigs.Value(effective, name))), config => config.Key)
                .ToDictionary()
            : own;

    /// <summary>Returns why one effective configuration cannot replace another, or null.</summary>
    public static string? Check(string topic, IReadOnlyDictionary<string, string> present, IReadOnlyDictionary<string, string> wanted) =>
        IsOn(present) && FindLoss(present, wanted) is { } action ? Refuse(topic, action) : null;

    /// <summary>True if both configurations have the same protection, and if it is on, the same retention.</summary>
    public static bool IsUnchanged(IReadOnlyDictionary<string, string> present, IReadOnlyDictionary<string, string> wanted) =>
        IsOn(present) == IsOn(wanted)
        && (!IsOn(present) || Pinned.All(name => present.GetValueOrDefault(name) == wanted.GetValueOrDefault(name)));

    private static string? FindLoss(IReadOnlyDictionary<string, string> present, IReadOnlyDictionary<string, string> wanted) =>
        // Kafka's older AlterConfigs drops every config that a tool does not repeat.
        !wanted.ContainsKey(TopicConfigs.Protected) ? $"remove {TopicConfigs.Protected}"
        : Array.Find(Limits, name => LimitOf(wanted, name) < LimitOf(present, name)) is { } limit ? $"lower {limit}"
        : PoliciesOf(wanted).Except(PoliciesOf(present)).FirstOrDefault() is { } policy ? $"add '{policy}' to {TopicConfigs.CleanupPolicy}"
        : DeletesFinished(wanted) && !DeletesFinished(present) ? $"turn on {TopicConfigs.DeletesFinished}"
        : TierConfigs.IsEnabled(present) && !TierConfigs.IsEnabled(wanted) ? $"turn off {TopicConfigs.RemoteStorageEnable}"
        // A change feed writes a tombstone for every key that is not a znode of its subtree.
        : FeedOf(wanted) is not "" and var path && path != FeedOf(present) ? $"set {TopicConfigs.ZNodesPath}"
        : null;

    private static string FeedOf(IReadOnlyDictionary<string, string> configs) => TopicConfigs.Value(configs, TopicConfigs.ZNodesPath);

    private static long LimitOf(IReadOnlyDictionary<string, string> configs, string name) =>
        TopicConfigs.Number(configs, name) is >= 0 and var limit ? limit : long.MaxValue;

    private static IReadOnlyList<string> PoliciesOf(IReadOnlyDictionary<string, string> configs) =>
        TopicConfigDefinition.SplitWords(TopicConfigs.Value(configs, TopicConfigs.CleanupPolicy));

    private static bool DeletesFinished(IReadOnlyDictionary<string, string> configs) =>
        TopicConfigs.Value(configs, TopicConfigs.DeletesFinished) == "true";
}

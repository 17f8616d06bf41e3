using StreamCoord.Mirrors;
using StreamCoord.Protocol.Kafka.Client;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Mirrors;

/// <summary>
/// Decides which topic settings follow the source. Those about replicas, flushes and throttles belong to each cluster. Pure.
/// </summary>
internal static class CopiedConfigs
{
    public static IReadOnlyList<string> Names { get; } =
    [
        TopicConfigs.CleanupPolicy,
        TopicConfigs.CompressionType,
        TopicConfigs.DeleteRetentionMs,
        TopicConfigs.AcceptsDeadLetters,
        TopicConfigs.MaxCompactionLagMs,
        TopicConfigs.MaxMessageBytes,
        TopicConfigs.MessageTimestampAfterMaxMs,
        TopicConfigs.MessageTimestampBeforeMaxMs,
        TopicConfigs.MessageTimestampType,
        TopicConfigs.MinCleanableDirtyRatio,
        TopicConfigs.MinCompactionLagMs,
        TopicConfigs.RetentionBytes,
        TopicConfigs.RetentionMs,
        TopicConfigs.SegmentBytes,
        TopicConfigs.SegmentMs,
        TopicConfigs.KeyIndex,
    ];

    /// <summary>For a topic whose settings the source does not show. This cluster's defaults might delete what the source keeps.</summary>
    public static IReadOnlyDictionary<string, string> KeepEverything { get; } =
        new Dictionary<string, string>
        {
            [TopicConfigs.CleanupPolicy] = "delete",
            [TopicConfigs.RetentionMs] = "-1",
            [TopicConfigs.RetentionBytes] = "-1",
        };

    // A key index is copied only where it is set, because false also means that conditions are ignored.
    public static bool IsCopied(RemoteConfig config) =>
        Names.Contains(config.Name)
        && (config.IsSet || config.Name != TopicConfigs.KeyIndex)
        && TopicConfigs.Find(config.Name)!.Check(config.Value) is null;

    public static Dictionary<string, string> Of(IEnumerable<RemoteConfig> configs) =>
        TopicConfigs.Clean(
            configs.Where(IsCopied).DistinctBy(config => config.Name).Select(config => KeyValuePair.Create(config.Name, config.Value))
        );

    /// <summary>Returns the source's values that were last applied, including those of a write that was interrupted.</summary>
    public static Dictionary<string, string> FindApplied(MirroredTopic topic, IReadOnlyDictionary<string, string> own) =>
        topic
            .PendingConfigs.Where(config => own.GetValueOrDefault(config.Key) == config.Value)
            .UnionBy(topic.Configs, config => config.Key)
            .ToDictionary();

    /// <summary>
    /// Returns the changes that give a topic the source's values, except those that a user has set on it. An inherited value is no such
    /// choice, even if this cluster's default has changed.
    /// </summary>
    /// <param name="applied">The source's values when they were last applied.</param>
    /// <param name="source">Its values now.</param>
    /// <param name="own">The values that are set on the topic here.</param>
    /// <param name="effective">The values here, including inherited ones.</param>
    public static IEnumerable<ConfigChange> Merge(
        IReadOnlyDictionary<string, string> applied,
        IReadOnlyDictionary<string, string> source,
        IReadOnlyDictionary<string, string> own,
        IReadOnlyDictionary<string, string> effective
    ) =>
        from config in source
        let present = TopicConfigs.Value(effective, config.Key)
        where present != config.Value && (!own.ContainsKey(config.Key) || present == applied.GetValueOrDefault(config.Key, present))
        select new ConfigChange(config.Key, config.Value);

    /// <summary>Makes the changes together, or else one by one. Returns why each of the others was refused.</summary>
    /// <exception cref="MirrorException">A change has failed for a reason that passes.</exception>
    public static async Task<Dictionary<string, string>> ApplyAsync(
        IReadOnlyList<ConfigChange> changes,
        Func<IReadOnlyList<ConfigChange>, Task<(ErrorCode Error, string? Message)>> apply
    )
    {
        Dictionary<string, string> refused = [];
        if (changes.Count == 0 || await TryAsync(changes) is null)
        {
            return refused;
        }
        foreach (ConfigChange change in changes.OrderBy(change => change.Name != TopicConfigs.CleanupPolicy))
        {
            // The source may not be using its retention, which would then delete here what it keeps.
            string? policy = change.Name is TopicConfigs.RetentionMs or TopicConfigs.RetentionBytes
                ? refused.GetValueOrDefault(TopicConfigs.CleanupPolicy)
                : null;
            if ((policy ?? await TryAsync([change])) is { } refusal)
            {
                refused[change.Name] = refusal;
            }
        }
        return refused;

        async Task<string?> TryAsync(IReadOnlyList<ConfigChange> some)
        {
            (ErrorCode error, string? message) = await apply(some);
            MirrorException.ThrowIfFailed(error.IsRetriable() ? error : ErrorCode.None, message);
            return error == ErrorCode.None ? null : message ?? error.WireName();
        }
    }

    public static bool AreSame(IReadOnlyDictionary<string, string> one, IReadOnlyDictionary<string, string> other) =>
        one.Count == other.Count && one.All(config => other.GetValueOrDefault(config.Key) == config.Value);
}

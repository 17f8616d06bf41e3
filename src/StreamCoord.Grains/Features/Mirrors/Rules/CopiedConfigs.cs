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
    ];

    /// <summary>For a topic whose settings the source does not show. This cluster's defaults might delete what the source keeps.</summary>
    public static IReadOnlyDictionary<string, string> KeepEverything { get; } =
        new Dictionary<string, string>
        {
            [TopicConfigs.CleanupPolicy] = "delete",
            [TopicConfigs.RetentionMs] = "-1",
            [TopicConfigs.RetentionBytes] = "-1",
        };

    public static bool IsCopied(RemoteConfig config) =>
        Names.Contains(config.Name) && TopicConfigs.Find(config.Name)!.Check(config.Value) is null;

    public static Dictionary<string, string> Of(IEnumerable<RemoteConfig> configs) =>
        TopicConfigs.Clean(
            configs.Where(IsCopied).DistinctBy(config => config.Name).Select(config => KeyValuePair.Create(config.Name, config.Value))
        );

    /// <summary>Returns the source's changes, except for the settings that were changed here.</summary>
    /// <param name="before">The source's values when they were last applied.</param>
    /// <param name="source">Its values now.</param>
    /// <param name="local">The values here, including inherited ones.</param>
    public static IEnumerable<ConfigChange> Merge(
        IReadOnlyDictionary<string, string> before,
        IReadOnlyDictionary<string, string> source,
        IReadOnlyDictionary<string, string> local
    ) =>
        from config in source
        let present = TopicConfigs.Value(local, config.Key)
        where present != config.Value && present == before.GetValueOrDefault(config.Key, present)
        select new ConfigChange(config.Key, config.Value);
}

using StreamCoord.Tables;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Topics;

/// <summary>The ways in which a topic's new configuration keeps less than its present one. Pure.</summary>
/// <param name="RetentionMs">The new age limit if it is stricter, or null.</param>
/// <param name="RetentionBytes">The new size limit if it is stricter, or null.</param>
/// <param name="LeavesTier">Whether tiering is turned off.</param>
/// <param name="CompactsMore">Whether compaction is turned on, or spares fewer of the newest records.</param>
/// <param name="DeletesFinished">Whether records begin to be deleted once their jobs are finished.</param>
internal sealed record RetentionChange(long? RetentionMs, long? RetentionBytes, bool LeavesTier, bool CompactsMore, bool DeletesFinished)
{
    /// <summary>Whether records go sooner, even if none is due yet.</summary>
    public bool Shortens => RetentionMs is not null || RetentionBytes is not null || DeletesFinished;

    public bool KeepsAll => !(Shortens || LeavesTier || CompactsMore);

    /// <summary>Compares two configurations, each with the values that it inherits.</summary>
    public static RetentionChange Between(IReadOnlyDictionary<string, string> present, IReadOnlyDictionary<string, string> wanted)
    {
        return new(
            Stricter(TopicConfigs.RetentionMs),
            Stricter(TopicConfigs.RetentionBytes),
            TierConfigs.IsEnabled(present) && !TierConfigs.IsEnabled(wanted),
            CompactionLagOf(wanted) < CompactionLagOf(present),
            DeletesFinishedIn(wanted) && !DeletesFinishedIn(present)
        );

        long? Stricter(string name) => LimitOf(wanted, name) is var limit && limit < LimitOf(present, name) ? limit : null;
    }

    /// <summary>Returns the new age limit of the table's rows if it is stricter, or null.</summary>
    public static long? OfTable(IReadOnlyDictionary<string, string> present, IReadOnlyDictionary<string, string> wanted) =>
        TableLimitOf(wanted) is var limit && limit < TableLimitOf(present) ? limit : null;

    // A table that is off removes nothing until it is turned on again.
    private static long TableLimitOf(IReadOnlyDictionary<string, string> configs) =>
        TopicConfigs.Value(configs, TopicConfigs.Table) != TableModes.Off
        && TopicConfigs.Number(configs, TopicConfigs.TableRetentionMs) is >= 0 and var limit
            ? limit
            : long.MaxValue;

    // A mirrored topic follows its source's retention.
    private static long LimitOf(IReadOnlyDictionary<string, string> configs, string name) =>
        HasPolicy(configs, "delete")
        && TopicConfigs.Value(configs, TopicConfigs.Mirror) is ""
        && TopicConfigs.Number(configs, name) is >= 0 and var limit
            ? limit
            : long.MaxValue;

    private static bool DeletesFinishedIn(IReadOnlyDictionary<string, string> configs) =>
        bool.TryParse(TopicConfigs.Value(configs, TopicConfigs.DeletesFinished), out bool isOn) && isOn;

    private static long CompactionLagOf(IReadOnlyDictionary<string, string> configs) =>
        HasPolicy(configs, "compact") ? TopicConfigs.Number(configs, TopicConfigs.MinCompactionLagMs) : long.MaxValue;

    private static bool HasPolicy(IReadOnlyDictionary<string, string> configs, string policy) =>
        TopicConfigDefinition.SplitWords(TopicConfigs.Value(configs, TopicConfigs.CleanupPolicy)).Contains(policy);
}

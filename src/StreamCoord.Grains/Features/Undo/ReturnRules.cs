using StreamCoord.Tables;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Undo;

/// <summary>Changes the configs that would harm a topic as soon as it returns. Pure.</summary>
internal static class ReturnRules
{
    /// <summary>Returns each config with its new value, and a sentence for the user.</summary>
    /// <param name="configs">The topic's effective configuration.</param>
    /// <param name="awayMs">How long it has been deleted.</param>
    /// <param name="missingSubject">The subject of its new name, if only that of its old name exists.</param>
    public static IEnumerable<(string Name, string Value, string Notice)> Adjust(
        IReadOnlyDictionary<string, string> configs,
        long awayMs,
        string? missingSubject
    )
    {
        long retentionMs = TopicConfigs.Number(configs, TopicConfigs.RetentionMs);
        bool expires =
            retentionMs >= 0 && TopicConfigs.Value(configs, TopicConfigs.CleanupPolicy).Contains("delete", StringComparison.Ordinal);
        if (expires && awayMs > retentionMs / 10)
        {
            yield return (
                TopicConfigs.RetentionMs,
                $"{retentionMs + awayMs}",
                $"So that its records do not expire at once, {TopicConfigs.RetentionMs} rises by the time since the deletion. "
                    + $"Set it back to {retentionMs} when they have been read."
            );
        }
        if (missingSubject is not null && TopicConfigs.Value(configs, TopicConfigs.Table) is not TableModes.Off and var mode)
        {
            yield return (
                TopicConfigs.Table,
                TableModes.Off,
                $"Its table is stopped, because it could not decode the records. Register their schemas as {missingSubject}, "
                    + $"and then set {TopicConfigs.Table}={mode}."
            );
        }
    }
}

using StreamCoord.Tables;

namespace StreamCoord.Topics;

/// <summary>What a topic loses when added partitions make producers send a key to another one. Pure.</summary>
internal static class MovedKeys
{
    private const string OfIndex = "A write without a condition can put an existing key into a second partition, so that reads fail.";
    private const string OfTable = "The upsert table gets a second row for such a key, and a tombstone does not delete the first.";

    /// <summary>Returns null if the topic has neither a key index nor an upsert table.</summary>
    public static string? Describe(IReadOnlyDictionary<string, string> configs) =>
        (TopicConfigs.HasKeyIndex(configs), TopicConfigs.Value(configs, TopicConfigs.Table) == TableModes.Upsert) switch
        {
            (true, true) => $"{OfIndex} {OfTable}",
            (true, false) => OfIndex,
            (false, true) => OfTable,
            _ => null,
        };

    /// <summary>Returns the question's text before partitions are added, or null if nothing relies on where a key is.</summary>
    /// <param name="configs">The topic's configs.</param>
    /// <param name="hasKeyedReader">Whether a processor or a stream provider reads the topic.</param>
    /// <param name="hasOrderedQueue">Whether a queue with order per key does.</param>
    /// <param name="hasUnknownReaders">Whether some groups could not be read.</param>
    public static string? Warn(
        IReadOnlyDictionary<string, string> configs,
        bool hasKeyedReader,
        bool hasOrderedQueue,
        bool hasUnknownReaders
    )
    {
        bool isCompacted = TopicConfigs.Value(configs, TopicConfigs.CleanupPolicy).Contains("compact", StringComparison.Ordinal);
        string?[] effects =
        [
            Describe(configs),
            isCompacted ? "Compaction keeps such a key's old value, and a tombstone does not delete it." : null,
            hasKeyedReader ? "A processor must start again under a new id, and an Orleans stream cannot replay its earlier events." : null,
            hasOrderedQueue ? "A queue can deliver a key's new jobs before its unfinished ones." : null,
            hasUnknownReaders ? "A coordinator is unavailable, so it is not known whether a processor or a queue relies on them." : null,
        ];
        string text = string.Join(' ', effects.OfType<string>());
        return text.Length == 0 ? null : $"With more partitions, most keys move to another one. {text}";
    }
}

using StreamCoord.Tables;

namespace StreamCoord.Topics;

/// <summary>What a topic loses when added partitions make producers send a key to another one. Pure.</summary>
internal static class MovedKeys
{
    private const string OfIndex = "A condition sees only its own partition, so an existing key can be created again.";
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
}

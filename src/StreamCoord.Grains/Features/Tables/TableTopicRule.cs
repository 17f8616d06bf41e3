using StreamCoord.Grains.Topics;
using StreamCoord.Partitions;
using StreamCoord.Tables;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Tables;

/// <summary>Checks the changes to a topic that concern its table, and deletes the table with the topic. Stateless.</summary>
/// <param name="nodes">The tables' states.</param>
/// <param name="stores">Null in a host without tables. Resolved lazily, because it reads topics.</param>
/// <param name="tiers">The same.</param>
internal sealed class TableTopicRule(TableNodes nodes, Lazy<TableStores?> stores, Lazy<ITiers?> tiers) : ITopicRule
{
    private static readonly string[] Names = [TopicConfigs.Table, TopicConfigs.TableRetentionMs, TopicConfigs.TablePartitioning];

    public static bool IsCompacted(IReadOnlyDictionary<string, string> configs) =>
        TopicConfigDefinition.SplitWords(TopicConfigs.Value(configs, TopicConfigs.CleanupPolicy)).Contains("compact");

    public async ValueTask<TopicReply?> CheckAsync(TopicChange change) =>
        change is TopicChange.Configure(var topic, var wanted, var effective, _)
        && Array.Exists(Names, name => wanted.TryGetValue(name, out string? value) && value != ValueIn(topic?.Configs, name))
        && await FindObstacleAsync(topic, effective) is { } obstacle
            ? TopicReply.Refused(ErrorCode.InvalidConfig, obstacle)
            : null;

    public ValueTask<StoredTopic> ProtectAsync(string name, StoredTopic stored) =>
        new(
            stored.Written.Configs is { } wanted && Names.Any(each => ValueIn(wanted, each) != ValueIn(stored.Configs, each))
                ? stored.IgnoreWritten("Change a topic's table with 'streamcoord topics alter' or a Kafka admin client.")
                : stored
        );

    public Task DeleteAsync(TopicId topicId) => nodes.DeleteAsync(topicId, isTopicDeleted: true);

    private static string? ValueIn(IReadOnlyDictionary<string, string>? configs, string name) => configs?.GetValueOrDefault(name);

    private async Task<string?> FindObstacleAsync(TopicDescription? topic, IReadOnlyDictionary<string, string> wanted)
    {
        string mode = TopicConfigs.Value(wanted, TopicConfigs.Table);
        if (
            mode == TableModes.Upsert
            && (
                TopicConfigs.Number(wanted, TopicConfigs.TableRetentionMs) >= 0
                || TopicConfigs.Value(wanted, TopicConfigs.TablePartitioning) is "day" or "hour"
            )
        )
        {
            return "An upsert table keeps each key's row until its tombstone, so it has no retention and no partitions by time. Remove "
                + $"{TopicConfigs.TableRetentionMs} and {TopicConfigs.TablePartitioning}, or use {TableModes.Append}.";
        }
        if (mode == TableModes.Off || mode == ValueIn(topic?.Configs, TopicConfigs.Table))
        {
            return null;
        }
        bool isUpsert = mode == TableModes.Upsert;
        if (isUpsert && !IsCompacted(wanted))
        {
            return $"{TopicConfigs.Table}={mode} needs a compacted topic. Set cleanup.policy=compact too, or use {TableModes.Append}.";
        }
        if (topic is not null && await nodes.ReadAsync(topic.TopicId) is ({ } state, _) && state.IsUpsert != isUpsert)
        {
            return $"Topic '{topic.Name}' has a table of the other mode. Set {TopicConfigs.Table}=off, run 'streamcoord tables delete "
                + $"{topic.Name}', and try again.";
        }
        return stores.Value switch
        {
            null => "This host has no tables.",
            { IsAvailable: false } => TableStores.NoTier,
            { HasTier: true } when await tiers.Value!.FindObstacleAsync() is { } obstacle => $"Tables are stored in the tier. {obstacle}",
            _ => TableLibraries.FindObstacle(),
        };
    }
}

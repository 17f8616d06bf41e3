using System.Collections.Concurrent;
using StreamCoord.Grains.Topics;
using StreamCoord.Tables;
using StreamCoord.Tables.Iceberg;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Tables;

/// <summary>What a topic's configuration says about its table. Immutable.</summary>
internal sealed record TableTopic(string Name, TopicId TopicId, string Mode, long RetentionMs, string SubjectStrategy)
{
    public bool IsOn => Mode != TableModes.Off;

    public required string KeyStrategy { get; init; }

    public bool Decodes { get; init; }

    /// <summary>Null for auto.</summary>
    public Partitioning? Partitioning { get; init; }

    public static TableTopic Of(string name, StoredTopic topic) =>
        new(
            name,
            topic.TopicId,
            TopicConfigs.Value(topic.Configs, TopicConfigs.Table),
            TopicConfigs.Number(topic.Configs, TopicConfigs.TableRetentionMs),
            TopicConfigs.Value(topic.Configs, TopicConfigs.ValueSubjectNameStrategy)
        )
        {
            KeyStrategy = TopicConfigs.Value(topic.Configs, TopicConfigs.KeySubjectNameStrategy),
            Decodes = TopicConfigs.Value(topic.Configs, TopicConfigs.TableDecode) == "true",
            Partitioning = Enum.TryParse(
                TopicConfigs.Value(topic.Configs, TopicConfigs.TablePartitioning),
                ignoreCase: true,
                out Partitioning unit
            )
                ? unit
                : null,
        };
}

/// <summary>The topics that ask for a table. It may briefly lag the tree. Thread-safe.</summary>
internal sealed class TableTopics
{
    private readonly ConcurrentDictionary<string, TableTopic> _byName = new();

    public TableTopics(TopicImages images) => images.Refreshed += See;

    /// <summary>A topic that asks for a table was created or changed.</summary>
    public event Action? Found;

    public IEnumerable<TableTopic> All => _byName.Select(each => each.Value);

    public TableTopic? Find(string name) => _byName.GetValueOrDefault(name);

    private void See(string name, StoredTopic? stored)
    {
        if (stored is { IsBeingDeleted: false } && TableTopic.Of(name, stored) is { IsOn: true } topic)
        {
            _byName[name] = topic;
            Found?.Invoke();
        }
        else
        {
            _byName.TryRemove(name, out _);
        }
    }
}

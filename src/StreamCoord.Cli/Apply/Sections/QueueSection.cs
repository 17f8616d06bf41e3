using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Commands;
using StreamCoord.Shares;
using StreamCoord.Topics;

namespace StreamCoord.Cli.Apply;

/// <summary>Queues. A config that an entry's configs leave out gets the value of a new queue, but the dead letter topic stays.</summary>
internal sealed class QueueSection(Target target) : Section<QueueCreation, QueueSummary>(target, "queues", "queue")
{
    // For the names and types only. The ranges depend on the silo's options, so the silo checks the values.
    private static readonly Dictionary<string, TopicConfigDefinition> Known = new ShareConfigs(new ShareOptions())
        .All.Where(config => config.Acts)
        .ToDictionary(config => config.Name);

    public override void Read(YamlValue content)
    {
        foreach (YamlValue queue in content.Entries())
        {
            queue.Require(ShareIds.Check(queue.Key));
            YamlFields fields = queue.Fields("topic", "configs");
            YamlValue topic = fields.Required("topic");
            topic.Require(TopicName.Check(topic.Text()));
            fields["configs"]?.Fields([.. Known.Keys]);
            Dictionary<string, string>? configs = fields["configs"]
                ?.Entries()
                .ToDictionary(config => config.Key, config => Known[config.Key].Clean(Settings.Read(config)));
            Add(queue.Key, new QueueCreation(queue.Key, topic.Text(), Configs: configs), queue);
        }
    }

    /// <summary>Returns a listed queue that has its jobs in a topic, or null.</summary>
    public string? FindReader(string topic) => Listed.FirstOrDefault(queue => queue.Value.Topic == topic).Key;

    /// <summary>Returns the listed queues that do not exist.</summary>
    public async Task<IReadOnlyList<QueueDefinition>> ListNewAsync()
    {
        IReadOnlyDictionary<string, QueueSummary> present = await FindAsync([.. Listed.Select(queue => queue.Key)]);
        return [.. Listed.Where(queue => !present.ContainsKey(queue.Key)).Select(queue => DefinitionOf(queue.Value))];
    }

    public override async Task<JsonNode> ExportAsync()
    {
        JsonObject queues = [];
        foreach (QueueSummary queue in (await Call.ListAllAsync(QueueApi.List())).OrderBy(each => each.Name, StringComparer.Ordinal))
        {
            if (TopicsOf(queue) is not [var topic])
            {
                Call.Terminal.Note($"The share group '{queue.Name}' is left out, because a queue reads exactly one topic.");
                continue;
            }
            Dictionary<string, string> ofNew = new(QueueSetup.Safe)
            {
                [ShareConfigs.DeadLetterTopic] = new QueueDefinition(queue.Name, topic).DeadLetterTopic,
            };
            Dictionary<string, string> configs = await ReadConfigsAsync(queue.Name);
            queues[queue.Name] = new JsonObject { ["topic"] = topic, ["configs"] = Settings.Export(configs.Except(ofNew)) };
        }
        return queues;
    }

    protected override async Task<IReadOnlyDictionary<string, QueueSummary>> FindAsync(IReadOnlyList<string> names) =>
        await Target.FindEachAsync(names, async name =>
            await Call.FindAsync(QueueApi.Describe(name)) is { Queue: var queue } && TopicsOf(queue) is not [] ? queue : null
        );

    protected override string IdentityOf(QueueSummary present) => string.Join(',', TopicsOf(present));

    protected override async Task<Step> CreateAsync(string name, QueueCreation wanted)
    {
        QueueDefinition queue = DefinitionOf(wanted);
        await CheckAsync(name, queue.Configs.Select(config => KeyValuePair.Create(config.Key, (string?)config.Value)));
        await Target.RequireAsync("READ", group: name);
        await Target.RequireAsync("READ", topic: queue.Topic);
        await Target.RequireAsync("READ", topic: queue.DeadLetterTopic);
        if (await Call.FindAsync(v3 => v3.Group(name)) is not null)
        {
            throw Target.Obstacle("A consumer group has this name. Use another name for the queue.");
        }
        return new(StepKind.Create, [$"topic: {queue.Topic}", .. Settings.Describe(wanted.Configs)], async () =>
        {
            await Call.SendAsync(QueueApi.Create(), ApiClient.Json(wanted));
            return queue.Topic;
        }) { Remarks = [$"This also creates the topics '{queue.Topic}' and '{queue.DeadLetterTopic}' if they are missing."] };
    }

    protected override async Task<Step?> ChangeAsync(string name, QueueCreation wanted, QueueSummary present)
    {
        if (!TopicsOf(present).Contains(wanted.Topic))
        {
            throw Target.Obstacle($"It reads '{IdentityOf(present)}', and cannot move to another topic. Give the new queue another name.");
        }
        if (wanted.Configs is null)
        {
            return null;
        }
        Dictionary<string, string> configs = await ReadConfigsAsync(name);
        IEnumerable<KeyValuePair<string, string>> rest = QueueSetup.Safe.Concat(
            configs.Where(each => each.Key == ShareConfigs.DeadLetterTopic)
        );
        SortedDictionary<string, string?> changes = Settings.Compare(
            configs,
            wanted.Configs.UnionBy(rest, each => each.Key).ToDictionary()
        );
        if (changes.Count == 0)
        {
            return null;
        }
        await CheckAsync(name, changes);
        return new Step(StepKind.Change, [.. Settings.Describe(configs, changes)], () =>
            Call.SendAsync(QueueApi.Configure(name), ApiClient.Json(new QueueChanges(changes)))
        )
        {
            Loss =
                changes.Any(QueueCommands.EndsProtection) && present is not { Figures.Depth: 0 }
                    ? "This lets retention delete the queue's unfinished jobs."
                    : null,
        };
    }

    protected override async Task<Step> DeleteAsync(string name, QueueSummary present)
    {
        await Target.RequireAsync("DELETE", group: name);
        return present.Members > 0
            ? throw Target.Obstacle($"It has {Counted.Of(present.Members, "worker")}. Stop them first.")
            : new Step(StepKind.Delete, [], () => Call.SendAsync(QueueApi.Remove(name)))
            {
                Remarks = [$"Unfinished jobs: {present.Figures?.Depth.ToString(provider: null) ?? "unknown"}. Its topics stay."],
            };
    }

    private static QueueDefinition DefinitionOf(QueueCreation wanted) =>
        new(wanted.Name!, wanted.Topic!) { Configs = wanted.Configs ?? new Dictionary<string, string>() };

    private static string[] TopicsOf(QueueSummary queue) =>
        [.. queue.Topics.Union(queue.AwaitedTopics ?? []).Order(StringComparer.Ordinal)];

    // A plain share group does not set the configs of a queue, so its defaults for those count as its own.
    private async Task<Dictionary<string, string>> ReadConfigsAsync(string name) =>
        (await Call.SendAsync(QueueApi.Configs(name)))
            .Items.Where(config => !config.IsDefault || QueueSetup.Safe.ContainsKey(config.Name))
            .ToDictionary(config => config.Name, config => config.Value);

    // The silo accepts only a dead letter topic that exists, and an earlier step may create it.
    private Task<JsonNode> CheckAsync(string name, IEnumerable<KeyValuePair<string, string?>> changes) =>
        Call.SendAsync(
            QueueApi.CheckConfigs(name),
            ApiClient.Json(new QueueChanges(changes.Where(each => each.Key != ShareConfigs.DeadLetterTopic).ToDictionary()))
        );
}

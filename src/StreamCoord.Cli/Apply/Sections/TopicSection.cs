using System.Collections.Concurrent;
using System.Net;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Commands;
using StreamCoord.Configuration;
using StreamCoord.Grains.Topics;
using StreamCoord.Security;
using StreamCoord.Shares;
using StreamCoord.Topics;
using TopicCreation = StreamCoord.Api.Models.TopicCreation;

namespace StreamCoord.Cli.Apply;

/// <summary>Topics. What an entry leaves out stays as it is, but its configs are all that the topic sets.</summary>
internal sealed class TopicSection(Target target, TeamSection teams, QueueSection queues)
    : Section<TopicCreation, TopicDefinition>(target, "topics", "topic")
{
    // For the comparison in progress: each topic's partitions today, and those that its step adds.
    private readonly ConcurrentDictionary<string, (long Present, long Added)> _partitions = new();

    public override void Read(YamlValue content)
    {
        foreach (YamlValue topic in content.Entries())
        {
            topic.Require(TopicName.Check(topic.Key));
            topic.Require(TopicName.IsInternal(topic.Key) ? $"The topic '{topic.Key}' belongs to the service. Remove it." : null);
            YamlFields fields = topic.Fields("partitions", "replication_factor", "configs");
            var wanted = new TopicCreation(
                topic.Key,
                (int?)fields["partitions"]?.Number(int.MaxValue),
                (short?)fields["replication_factor"]?.Number(short.MaxValue),
                fields["configs"]?.Entries().ToDictionary(config => config.Key, ReadConfig)
            );
            Add(topic.Key, wanted, topic);
        }
    }

    // The silo checks each step against a team's limit, but only the plan knows their sum.
    public override async Task<IReadOnlyList<Finding>> CompareAsync(Ownership ownership, bool prunes)
    {
        _partitions.Clear();
        List<Finding> findings = [.. await base.CompareAsync(ownership, prunes)];
        findings.AddRange(await CheckUndoRoomAsync());
        findings.AddRange(await CheckQueueTopicsAsync());
        foreach (
            (string name, TeamDefinition team) in _partitions.Any(each => each.Value.Added > 0) ? await teams.ListAfterwardsAsync() : []
        )
        {
            var owner = new TeamSet([new Team(name, team.Prefix!)]);
            (long Present, long Added)[] own =
            [
                .. _partitions.Where(each => owner.OfTopic(each.Key) is not null).Select(each => each.Value),
            ];
            if (own.Any(each => each.Added > 0) && own.Sum(each => each.Present + each.Added) is var total && total > team.MaxPartitions)
            {
                findings.Add(
                    new(Obstacle: $"team {name}: Its topics would have {total} partitions, and its limit is {team.MaxPartitions}.")
                );
            }
        }
        return findings;
    }

    public override async Task<JsonNode> ExportAsync()
    {
        JsonObject topics = [];
        foreach (TopicDefinition topic in (await Call.SendAsync(TopicApi.Definitions())).Items)
        {
            // A mirror and the schema registry create their topics themselves.
            if (topic.Configs.GetValueOrDefault(TopicConfigs.Mirror, "") == "" && topic.Name != "_schemas")
            {
                topics[topic.Name] = new JsonObject
                {
                    ["partitions"] = topic.Partitions,
                    ["replication_factor"] = topic.ReplicationFactor,
                    ["configs"] = Settings.Export(topic.Configs.Where(config => config.Key != TopicConfigs.Mirror)),
                };
            }
        }
        return topics;
    }

    protected override async Task<IReadOnlyDictionary<string, TopicDefinition>> FindAsync(IReadOnlyList<string> names)
    {
        IReadOnlyList<TopicDefinition> topics = (await Call.SendAsync(TopicApi.Definitions())).Items;
        topics.ToList().ForEach(topic => _partitions[topic.Name] = (topic.Partitions, 0));
        return topics.ToDictionary(topic => topic.Name);
    }

    protected override string IdentityOf(TopicDefinition present) => present.TopicId;

    protected override async Task<Step> CreateAsync(string name, TopicCreation wanted)
    {
        ConfigBody[] configs = [.. wanted.Configs?.Select(config => new ConfigBody(config.Key, config.Value)) ?? []];
        var check = new CreateTopicBody(name, wanted.Partitions, wanted.ReplicationFactor, Configs: configs, ValidateOnly: true);
        KafkaTopic topic = await Call.SendAsync(v3 => v3.CreateTopic(), ApiClient.Json(check));
        _partitions[name] = (0, topic.PartitionsCount);
        // A factor that is left out must stay so, because only then does it grow with the cluster.
        wanted = wanted with { Partitions = topic.PartitionsCount };
        return new(
            StepKind.Create,
            [
                $"partitions: {topic.PartitionsCount}",
                $"replication_factor: {topic.ReplicationFactor}",
                .. Settings.Describe(wanted.Configs),
            ],
            async () => (await Call.SendAsync(TopicApi.Create(), ApiClient.Json(wanted))).TopicId
        );
    }

    protected override async Task<Step?> ChangeAsync(string name, TopicCreation wanted, TopicDefinition present)
    {
        if (wanted.Partitions < present.Partitions)
        {
            throw Target.Obstacle(
                $"It has {present.Partitions} partitions, and cannot have fewer. Write {present.Partitions} in the file."
            );
        }
        if (wanted.ReplicationFactor is { } factor && factor != present.ReplicationFactor)
        {
            throw Target.Obstacle(
                $"Its replication factor is {present.ReplicationFactor}, and only a reassignment changes that. "
                    + $"Write {present.ReplicationFactor} in the file, or leave the factor out."
            );
        }
        SortedDictionary<string, string?> changes = Settings.Compare(present.Configs, ConfigsFor(wanted, present));
        bool grows = wanted.Partitions > present.Partitions;
        _partitions[name] = (present.Partitions, wanted.Partitions - present.Partitions ?? 0);
        if (changes.Count == 0 && !grows)
        {
            return null;
        }
        var body = new AlterConfigsBody([.. changes.Select(change => LossConfirmation.Change(change.Key, change.Value))]);
        await (grows ? Target.RequireAsync("ALTER", topic: name) : Task.CompletedTask);
        string?[] losses =
        [
            changes.Count > 0 ? (await Call.SendAsync(TopicApi.PreviewConfigs(name), ApiClient.Json(body))).Warning : null,
            grows ? (await Call.SendAsync(TopicApi.Usage(name))).GrowthWarning : null,
        ];
        string[] growth = grows ? [$"partitions: {present.Partitions} -> {wanted.Partitions}"] : [];
        return new Step(StepKind.Change, [.. growth, .. Settings.Describe(present.Configs, changes)], ChangeAsync)
        {
            Loss = string.Join(' ', losses.OfType<string>()) is { Length: > 0 } loss ? loss : null,
        };

        async Task ChangeAsync()
        {
            if (changes.Count > 0)
            {
                await Call.SendAsync(v3 => v3.AlterTopicConfigs(name), ApiClient.Json(body));
            }
            if (grows)
            {
                await Call.SendAsync(
                    v3 => v3.GrowTopic(name, present.TopicId),
                    ApiClient.Json(new PartitionCountBody(wanted.Partitions!.Value))
                );
            }
        }
    }

    protected override async Task<Step> DeleteAsync(string name, TopicDefinition present)
    {
        await Target.RequireAsync("DELETE", topic: name);
        if (queues.FindReader(name) is { } queue)
        {
            throw Target.Obstacle($"The files still list the queue '{queue}', which reads it. List the topic again, or remove the queue.");
        }
        if (Protection.IsOn(present.Configs))
        {
            throw Target.Obstacle(Protection.Refuse(name, "delete it"));
        }
        TopicUsage usage = await Call.SendAsync(TopicApi.Usage(name));
        return usage.UndoMs == 0
            ? throw Target.Obstacle("Its deletion could not be undone. List it again, or delete it with 'streamcoord topics delete'.")
            : new Step(StepKind.Delete, [], () => Call.SendAsync(v3 => v3.RemoveTopic(name, present.TopicId)))
            {
                Remarks = [.. usage.DescribeDeletion()],
            };
    }

    // The cluster always keeps the latest deletion, so a single one can be undone.
    private async Task<Finding[]> CheckUndoRoomAsync()
    {
        long partitions = Pruned.Sum(name => _partitions[name].Present);
        return
            Pruned.Count > 1
            && (await Call.SendAsync(UndoApi.List(kind: "topic"))).Room is { } room
            && (Pruned.Count > room.Topics || partitions > room.Partitions)
            ?
            [
                new(
                    Obstacle: $"topics: The plan deletes {Pruned.Count} with {partitions} partitions, and the cluster can keep only "
                        + $"{room.Topics} more with {room.Partitions} partitions for an undo. "
                        + "Prune fewer, or use 'streamcoord topics delete'."
                ),
            ]
            : [];
    }

    // A new queue creates its missing topics, and they count for a team's limits too.
    private async Task<List<Finding>> CheckQueueTopicsAsync()
    {
        List<Finding> findings = [];
        IReadOnlyList<QueueDefinition> created = await queues.ListNewAsync();
        await (created.Count > 0 && _partitions.IsEmpty ? FindAsync([]) : Task.CompletedTask);
        foreach (QueueDefinition queue in created)
        {
            if (!Lists(queue.DeadLetterTopic))
            {
                _partitions.TryAdd(queue.DeadLetterTopic, (0, 1));
            }
            try
            {
                await (
                    Lists(queue.Topic) || _partitions.ContainsKey(queue.Topic)
                        ? Task.CompletedTask
                        : CreateAsync(queue.Topic, new(queue.Topic))
                );
            }
            catch (CliException refusal) when (refusal.Status is >= HttpStatusCode.BadRequest and < HttpStatusCode.InternalServerError)
            {
                findings.Add(
                    new(
                        Obstacle: $"queue {queue.Name}: Its topic cannot be created. {refusal.Message} "
                            + "To set configs, list it under 'topics'."
                    )
                );
            }
        }
        return findings;
    }

    private static string ReadConfig(YamlValue config)
    {
        string value = Settings.Read(config);
        config.Require(config.Key == TopicConfigs.Mirror ? $"Only the service sets {TopicConfigs.Mirror}. Remove it." : null);
        config.Require(TopicConfigs.Check([new(config.Key, value)]) is { } problem ? problem + Units.DescribeFor(config.Key) : null);
        return TopicConfigs.Find(config.Key)!.Clean(value);
    }

    // The service sets some configs itself, and would set them again if they were removed.
    private static IReadOnlyDictionary<string, string> ConfigsFor(TopicCreation wanted, TopicDefinition present) =>
        wanted
            .Configs?.UnionBy(
                present.Configs.Where(config =>
                    config.Key == TopicConfigs.Mirror || (Protection.IsOn(wanted.Configs) && Protection.Pinned.Contains(config.Key))
                ),
                config => config.Key
            )
            .ToDictionary()
        ?? present.Configs;
}

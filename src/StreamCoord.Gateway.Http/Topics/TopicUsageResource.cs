using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Backups;
using StreamCoord.Events;
using StreamCoord.Figures;
using StreamCoord.Gateway.Http.Schemas;
using StreamCoord.Partitions;
using StreamCoord.Schemas;
using StreamCoord.Security;
using StreamCoord.Shares;
using StreamCoord.Tables;
using StreamCoord.Topics;
using StreamCoord.Undo;

namespace StreamCoord.Gateway.Http.Topics;

/// <summary>Joins what the capabilities know about a topic into one picture.</summary>
internal sealed class TopicUsageResource(
    IGrainFactory grains,
    TimeProvider time,
    ISchemaRegistry? registry = null,
    ITables? tables = null,
    IUndoPeriod? undo = null,
    ISharePartitions? shares = null,
    ISecurityStore? security = null
)
{
    // The picture is still useful while a leader is down.
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan CountPatience = TimeSpan.FromSeconds(5);

    public async Task<TopicUsage> GetAsync(HttpContext context)
    {
        string name = RequestParameters.Topic(context);
        TopicReply described = await grains.GetGrain<ITopicGrain>(name).Describe();
        TopicDescription topic = TopicLookup.Unwrap(described);
        FigureView view = await FigureView.OfAsync(context);
        TopicFigures? figures = view.Snapshot.Topics.GetValueOrDefault(name) is { } known && !known.Logs.Contains(null) ? known : null;
        TopicUser[] owners = [.. OwnersOf(context, topic)];
        long? tableRows = await CountTableRowsAsync(name);
        return new(
            name,
            owners.Length > 0 || TopicName.IsInternal(name),
            // The producers in a mirrored topic's records are those of the source.
            [.. owners, .. WritersOf(view, name), .. owners.Length > 0 ? [] : await FindProducersAsync(context, view, topic)],
            [
                .. ReadersOf(view, name),
                .. HiddenReadersOf(context, view.Snapshot, name),
                .. LoneReadersOf(context, view.Snapshot, topic),
                .. UnknownReadersOf(view.Snapshot),
            ],
            [.. SubjectsOf(name).Where(context.MayRead)],
            figures?.Logs.Sum(log => log!.End - log.Start) is var records && records == 0 ? await CountRecordsAsync(topic) : records,
            figures?.SizeBytes,
            TierConfigs.IsEnabled(topic.Configs) ? (await TierRoutes.ListAsync(context, topic)).Sum(each => each.RemoteBytes) : null,
            context.AllowsTopic(AclOperation.DescribeConfigs, name) ? PolicyOf(described.EffectiveConfigs ?? topic.Configs) : "Unknown."
        )
        {
            TopicId = $"{topic.TopicId}",
            TableRows = tableRows,
            UndoMs = undo is null ? 0 : await undo.FindMsAsync(topic.TopicId, topic.Configs),
            GrowthWarning = MovedKeys.Warn(
                described.EffectiveConfigs ?? topic.Configs,
                view.Snapshot.Groups.Values.Any(group => group.Readings.Any(each => each.Partition.Topic == name)),
                view.Snapshot.Queues.Any(queue =>
                    queue.Value.DepthByTopic.ContainsKey(name) && shares?.SettingsOf(queue.Key).OrdersByKey == true
                ),
                view.Snapshot.AreGroupsIncomplete
            ),
        };
    }

    public async Task<TopicSummary> AddTraitsAsync(TopicSummary summary)
    {
        summary = summary with { Team = security?.Current.Acls.Teams.OfTopic(summary.Name)?.Name };
        TopicReply? reply = await TryAsync(grains.GetGrain<ITopicGrain>(summary.Name).Describe());
        if ((reply?.EffectiveConfigs ?? reply?.Topic?.Configs) is not { } configs)
        {
            return summary;
        }
        (string Name, bool Applies)[] traits =
        [
            ("compacted", Has(configs, "compact")),
            ("tiered", TierConfigs.IsEnabled(configs)),
            ("mirrored", TopicConfigs.Value(configs, TopicConfigs.Mirror) != ""),
            ("znode-changes", TopicConfigs.Value(configs, TopicConfigs.ZNodesPath) != ""),
            ("dead-letters", TopicConfigs.Value(configs, TopicConfigs.AcceptsDeadLetters) == "true"),
            ("key-index", TopicConfigs.HasKeyIndex(configs)),
            ("protected", TopicConfigs.Value(configs, TopicConfigs.Protected) == "true"),
            ("schema", SubjectsOf(summary.Name).Any()),
        ];
        return summary with { Traits = [.. traits.Where(trait => trait.Applies).Select(trait => trait.Name)] };
    }

    private static bool Has(IReadOnlyDictionary<string, string> configs, string policy) =>
        TopicConfigs.Value(configs, TopicConfigs.CleanupPolicy).Contains(policy, StringComparison.Ordinal);

    private static IEnumerable<TopicUser> OwnersOf(HttpContext context, TopicDescription topic)
    {
        IReadOnlyDictionary<string, string> configs = topic.Configs;
        bool maySee = context.AllowsCluster(AclOperation.Describe) || context.AllowsTopic(AclOperation.DescribeConfigs, topic.Name);
        if (RestoreMark.IdOf(configs) is not null)
        {
            yield return new(null, "a restore from a backup");
        }
        else if (configs.GetValueOrDefault(TopicConfigs.Mirror) is { Length: > 0 } mirror)
        {
            yield return maySee ? new(new(SubjectKinds.Mirror, mirror), $"mirror '{mirror}'") : new(null, "a mirror");
        }
        if (configs.GetValueOrDefault(TopicConfigs.ZNodesPath) is { Length: > 0 } path)
        {
            yield return maySee
                ? new(new(SubjectKinds.ZNode, path), $"the changes of the znodes under {path}")
                : new(null, "changes of znodes");
        }
    }

    private static IEnumerable<TopicUser> WritersOf(FigureView view, string topic) =>
        from reader in view.QueuesOf(topic)
        let queue = ShareIds.QueueOf(reader.Name)
        where queue is not null
        let kind = view.Snapshot.Groups.ContainsKey(queue) ? SubjectKinds.Group : SubjectKinds.Queue
        select new TopicUser(new(kind, queue), $"{kind} '{queue}', with {Count(reader.Depth, "dead letter")}");

    private static IEnumerable<TopicUser> ReadersOf(FigureView view, string topic) =>
        [
            .. from queue in view.QueuesOf(topic)
            where ShareIds.QueueOf(queue.Name) is null
            orderby queue.Name
            select new TopicUser(new(SubjectKinds.Queue, queue.Name), $"queue '{queue.Name}', with {Count(queue.Depth, "unfinished job")}"),
            .. from reader in view.Groups
            let uncommitted = reader.Uncommitted.Where(lag => lag.Partition.Topic == topic).ToArray()
            let all = reader.Lags.Where(lag => lag.Partition.Topic == topic).Concat(uncommitted).ToArray()
            where all.Length > 0
            let tasks = TasksOf(view).Count(task => task.Application == reader.Name)
            let who = tasks > 0 && reader.Members == 0
                ? $"processor '{reader.Name}', with {Counted.Of(tasks, "task")}"
                : $"group '{reader.Name}', with {Counted.Of(reader.Members, "member")}"
            orderby reader.Name
            let unread = Count(all.Any(lag => lag.Log is null) ? null : all.Sum(lag => lag.Records), "unread record")
            select new TopicUser(
                new(SubjectKinds.Group, reader.Name),
                $"{who} and {(uncommitted.Any(lag => lag.Records > 0) ? "up to " : "")}{unread}"
            ),
        ];

    private static TopicUser[] HiddenReadersOf(HttpContext context, ClusterSnapshot snapshot, string topic)
    {
        int count = snapshot
            .LagsByTopic[topic]
            .Concat(snapshot.UncommittedByTopic[topic])
            .Select(lag => lag.Group)
            .Union(snapshot.Queues.Where(queue => queue.Value.DepthByTopic.ContainsKey(topic)).Select(queue => queue.Key))
            .Count(group => !context.AllowsGroup(AclOperation.Describe, group));
        return count == 0 ? [] : [new(null, $"{Counted.Of(count, "group")} that your permissions hide")];
    }

    // Clients with the same user, address and id cannot be told apart, so one of them in a group hides the others.
    private static IEnumerable<TopicUser> LoneReadersOf(HttpContext context, ClusterSnapshot snapshot, TopicDescription topic)
    {
        string[] clients = [.. ClientsOf(topic.TopicId).Except(ClientsOf(RecentReaders.InGroups)).Order(StringComparer.Ordinal)];
        return context.AllowsCluster(AclOperation.Describe) ? clients.Select(client => new TopicUser(null, $"{client}, without a group"))
            : clients is [] ? []
            : [new(null, $"at least {Counted.Of(clients.Length, "client")} without a group")];

        IEnumerable<string> ClientsOf(TopicId id) => snapshot.Nodes.Values.SelectMany(node => node.Readers?.GetValueOrDefault(id) ?? []);
    }

    // As a reader, this is shown wherever the tool or the console asks before it deletes records.
    private static TopicUser[] UnknownReadersOf(ClusterSnapshot snapshot) =>
        snapshot.AreGroupsIncomplete ? [new(null, "an unknown number of groups and queues whose coordinator is unavailable")] : [];

    private static IEnumerable<ProcessorTask> TasksOf(FigureView view) => view.Snapshot.Nodes.Values.SelectMany(node => node.Tasks ?? []);

    private static string Count(long? count, string noun) => count is null ? $"an unknown number of {noun}s" : Counted.Of(count, noun);

    private static string PolicyOf(IReadOnlyDictionary<string, string> configs)
    {
        (long ms, long bytes) = (
            TopicConfigs.Number(configs, TopicConfigs.RetentionMs),
            TopicConfigs.Number(configs, TopicConfigs.RetentionBytes)
        );
        string?[] rules =
        [
            Has(configs, "delete") && ms >= 0 ? $"after {Amounts.Duration(ms / 1_000.0)}" : null,
            Has(configs, "delete") && bytes >= 0 ? $"beyond {Amounts.Size(bytes)} in a partition" : null,
            Has(configs, "compact") ? "once their key has a newer one" : null,
            TopicConfigs.Value(configs, TopicConfigs.DeletesFinished) == "true"
            && TopicConfigs.Value(configs, TopicConfigs.Protected) != "true"
                ? "once all queues have finished them"
                : null,
        ];
        return rules.Any(rule => rule is not null)
            ? $"Records are deleted {string.Join(", or ", rules.OfType<string>())}."
            : "Records are kept forever.";
    }

    // The figures can be a second old, and the tool deletes an empty topic without asking.
    private async Task<long?> CountRecordsAsync(TopicDescription topic)
    {
        PartitionDescription[]? logs = await TryAsync(
            topic.Partitions.SelectAsync(each => TopicLookup.Leader(grains, topic.Name, each.Partition).Describe()),
            CountPatience
        );
        return logs?.All(log => log.Error == ErrorCode.None) == true ? logs.Sum(log => log.HighWatermark - log.LogStartOffset) : null;
    }

    private async Task<long?> CountTableRowsAsync(string topic)
    {
        try
        {
            return tables is null ? 0 : await tables.CountRowsAsync(topic);
        }
        catch (IOException)
        {
            return null;
        }
    }

    private IEnumerable<string> SubjectsOf(string topic) =>
        new[] { $"{topic}-key", $"{topic}-value" }.Where(subject => registry?.Current.Subjects.ContainsKey(subject) == true);

    // A partition remembers only idempotent producers, which are the default in Java and in the C# client.
    private async Task<TopicUser[]> FindProducersAsync(HttpContext context, FigureView view, TopicDescription topic)
    {
        const int PartitionsMax = 16;
        long sinceMs = time.GetUtcNow().AddHours(-1).ToUnixTimeMilliseconds();
        ProducersReply?[] replies = await Task.WhenAll(
            topic
                .Partitions.Take(context.AllowsTopic(AclOperation.Read, topic.Name) ? PartitionsMax : 0)
                .Select(each => TryAsync(TopicLookup.Leader(grains, topic.Name, each.Partition).DescribeProducers()))
        );
        HashSet<long> recent =
        [
            .. replies
                .SelectMany(reply => reply?.Producers ?? [])
                .Where(each => each.LastTimestampMs >= sinceMs)
                .Select(each => each.ProducerId),
        ];
        HashSet<long> all = [.. replies.SelectMany(reply => reply?.Producers ?? []).Select(each => each.ProducerId)];

        // A processor's output has the timestamps of its input, so it counts however old they are.
        ProcessorTask[] tasks =
        [
            .. TasksOf(view)
                .Where(task =>
                    all.Contains(task.ProducerId)
                    && view.Snapshot.Groups.ContainsKey(task.Application)
                    && context.AllowsGroup(AclOperation.Describe, task.Application)
                ),
        ];
        recent.ExceptWith(tasks.Select(task => task.ProducerId));
        string[] clients = context.AllowsCluster(AclOperation.Describe)
            ?
            [
                .. view
                    .Snapshot.Nodes.Values.SelectMany(node => node.Writers?.GetValueOrDefault(topic.TopicId) ?? [])
                    .Distinct()
                    .Order(StringComparer.Ordinal),
            ]
            : [];
        string? others =
            recent.Count > clients.Length ? $"at least {Counted.Of(recent.Count, "producer")} in the last hour"
            : tasks.Length + clients.Length == 0 && view.Snapshot.Topics.GetValueOrDefault(topic.Name)?.Rates.RecordsIn > 0
                ? "at least 1 producer in the last seconds"
            : null;
        return
        [
            .. from name in tasks.Select(task => task.Application).Distinct().Order(StringComparer.Ordinal)
            select new TopicUser(new(SubjectKinds.Group, name), $"processor '{name}'"),
            .. clients.Select(client => new TopicUser(null, client)),
            .. others is null ? [] : new TopicUser[] { new(null, others) },
        ];
    }

    private async Task<T?> TryAsync<T>(Task<T> call, TimeSpan? patience = null)
        where T : class
    {
        call.Ignore();
        await ((Task)call).WaitAsync(patience ?? Patience, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return call.IsCompletedSuccessfully ? await call : null;
    }
}

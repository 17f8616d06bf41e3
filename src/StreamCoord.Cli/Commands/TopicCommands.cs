using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Grains.Topics;
using StreamCoord.Problems;
using StreamCoord.Topics;

namespace StreamCoord.Cli.Commands;

/// <summary>The equivalent of kafka-topics, kafka-configs (for topics) and kafka-get-offsets, plus log verification.</summary>
internal static class TopicCommands
{
    private static readonly Argument<string> Topic = new("topic") { Description = "The topic." };
    private static readonly Argument<string[]> Named = EachName.Argument("topics");
    private static readonly Argument<string[]> Topics = new("topics")
    {
        Description = "The topics. Default: all.",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private static readonly Option<int?> Partitions = new("--partitions", "-p") { Description = "Number of partitions." };
    private static readonly Option<int?> ReplicationFactor = new("--replication-factor", "-r", "--replicas")
    {
        Description = "Replicas per partition.",
    };
    private static readonly Option<string[]> Configs = new("--config", "-c", "--topic-config", "--set")
    {
        Description = "name=value. Repeatable.",
    };
    private static readonly Option<string[]> DeleteConfigs = new("--delete-config")
    {
        Description = "A config to reset to its default. Repeatable.",
    };
    private static readonly Option<bool> IfNotExists = new("--if-not-exists") { Description = "Succeed if the topic exists." };
    private static readonly Option<bool> IfExists = new("--if-exists") { Description = "Succeed if the topic does not exist." };
    private static readonly Option<string> Time = new("--time")
    {
        Description = "earliest, latest, milliseconds since 1970 or a time such as 2026-01-31T12:00:00Z.",
        DefaultValueFactory = _ => "latest",
    };

    private static readonly Option<int?> Partition = new("--partition", "-p") { Description = "One partition only." };
    private static readonly Option<string> Before = new("--before")
    {
        Description =
            "Delete records before this point: latest for all, a time such as 2026-01-31T12:00:00Z, or with --partition an offset.",
        Required = true,
    };

    public static CommandGroup All() =>
        new(
            "topics",
            "Topics, their configurations and offsets.",
            [
                TopicListCommands.List(),
                (
                    new Command("describe", "Describe topics, their partitions and configs.") { Topics, TopicListCommands.Long },
                    DescribeAsync
                ),
                (
                    new Command("create", "Create topics.") { Named, Partitions, ReplicationFactor, Configs, IfNotExists },
                    ForEachNamed(CreateAsync)
                ),
                (
                    new Command("alter", "Raise the number of partitions, or change configurations.")
                    {
                        Named,
                        Partitions,
                        Configs,
                        DeleteConfigs,
                        LossConfirmation.Yes,
                    },
                    ForEachNamed(AlterAsync)
                ),
                (
                    new Command("delete", "Delete topics and their records.") { Named, IfExists, LossConfirmation.Yes },
                    ForEachNamed(DeleteAsync)
                ),
                (
                    new Command("delete-records", "Delete the oldest records of a topic's partitions.")
                    {
                        Topic,
                        Partition,
                        Before,
                        LossConfirmation.Yes,
                    },
                    DeleteRecordsAsync
                ),
                (new Command("offsets", "Show the offsets of a topic's partitions at a time.") { Topic, Time }, ShowOffsetsAsync),
                (new Command("verify", "Verify all CRCs, offsets and epochs. Exits with 4 if data is damaged.") { Topics }, VerifyAsync),
                SearchCommands.Export(),
                SearchCommands.Copy(),
                PushCommand.Create(),
            ]
        );

    /// <summary>The numbers of a topic's partitions.</summary>
    public static async Task<IReadOnlyList<int>> ListPartitionsAsync(Invocation call, string topic) =>
        [.. (await call.ListAsync(v3 => v3.Partitions(topic))).Select(partition => partition.PartitionId)];

    /// <summary>Finds a partition's offset for a time.</summary>
    public static async Task<long> FindOffsetAsync(Invocation call, string topic, int partition, string at) =>
        (await call.SendAsync(TopicApi.FindOffset(topic, partition, at))).Offset;

    private static async Task<int> DescribeAsync(Invocation call) => await TopicListCommands.DescribeAsync(call, await TopicsOfAsync(call));

    // In 'create orders 6' and 'alter orders -c a=1 b=2', the last word is not meant as a topic.
    private static CommandLine.CommandAction ForEachNamed(Func<Invocation, string, Task> action) =>
        call =>
            call.Value(Named).Skip(1).FirstOrDefault(name => name.All(char.IsAsciiDigit) || name.Contains('=')) is { } stray
                ? throw CliException.Usage(
                    $"'{stray}' needs a flag before it, such as --partitions or --config. If it is a topic, name it first."
                )
                : EachName.Run(Named, action)(call);

    private static async Task CreateAsync(Invocation call, string topic)
    {
        if (call.Value(IfNotExists) && await ExistsAsync(call, topic))
        {
            return;
        }
        var body = new CreateTopicBody(
            topic,
            call.Value(Partitions),
            call.Value(ReplicationFactor),
            Configs: [.. ConfigsOf(call).Select(config => new ConfigBody(config.Key, config.Value))]
        );
        KafkaTopic created = await call.SendAsync(v3 => v3.CreateTopic(), ApiClient.Json(body));
        call.Print(created, $"Created topic {topic}.");
    }

    private static async Task AlterAsync(Invocation call, string topic)
    {
        ConfigOperationBody[] changes =
        [
            .. ConfigsOf(call).Select(config => LossConfirmation.Change(config.Key, config.Value)),
            .. (call.Value(DeleteConfigs) ?? []).Select(name => LossConfirmation.Change(name, null)),
        ];
        if (changes.Length == 0 && call.Value(Partitions) is null)
        {
            throw CliException.Usage("Nothing to change: give --partitions, --config or --delete-config.");
        }
        // The answers to the questions below hold only for this topic.
        TopicUsage? usage =
            call.Value(Partitions) is not null || LossConfirmation.WouldAsk(call)
                ? await TopicListCommands.FindUsageAsync(call, topic)
                : null;
        await (call.Value(Partitions) is null ? Task.CompletedTask : ConfirmGrowthAsync(call, topic, usage));
        if (changes.Length > 0)
        {
            var body = new AlterConfigsBody(changes);
            await LossConfirmation.RequireAsync(call, TopicApi.PreviewConfigs(topic), body);
            await call.SendAsync(v3 => v3.AlterTopicConfigs(topic).If(Seen.Topic(usage)), ApiClient.Json(body));
        }
        if (call.Value(Partitions) is { } partitions)
        {
            await call.SendAsync(
                v3 => v3.GrowTopic(topic).If(changes is [] ? Seen.TopicToGrow(usage) : Seen.Topic(usage)),
                ApiClient.Json(new PartitionCountBody(partitions))
            );
        }
        call.Print(await TopicListCommands.DescribeAsync(call, topic), $"Altered topic {topic}.");
        await ExplainProtectionAsync(call, topic, changes);
    }

    // Protection sets configs that the user has not typed, and sets them again when they are removed.
    private static async Task ExplainProtectionAsync(Invocation call, string topic, ConfigOperationBody[] changes)
    {
        bool isSwitched = changes.Any(change => change.Name == TopicConfigs.Protected);
        if (!isSwitched && !changes.Any(change => change.Value is null && Protection.Pinned.Contains(change.Name)))
        {
            return;
        }
        KafkaConfig[] configs = await call.ListAsync(v3 => v3.TopicConfigs(topic).List());
        string own = string.Join(
            ", ",
            Protection.Pinned.Where(name => configs.Any(each => each.Name == name && each.Source == "DYNAMIC_TOPIC_CONFIG"))
        );
        if (configs.Any(config => config is { Name: TopicConfigs.Protected, Value: "true" }))
        {
            call.Terminal.Note($"While the topic is protected, it sets these itself, so that no default can shorten them: {own}.");
        }
        else if (isSwitched && own != "")
        {
            call.Terminal.Note($"The topic still sets these itself: {own}. To follow a default again, use --delete-config.");
        }
    }

    private static async Task ConfirmGrowthAsync(Invocation call, string topic, TopicUsage? usage)
    {
        string? warning =
            usage is not null ? usage.GrowthWarning
            : await ExistsAsync(call, topic) ? "With more partitions, most keys move to another one. The topic's usage is unknown."
            : null;
        await (warning is null ? Task.CompletedTask : LossConfirmation.RequireAsync(call, warning));
    }

    private static async Task DeleteAsync(Invocation call, string topic)
    {
        if (call.Value(IfExists) && !await ExistsAsync(call, topic))
        {
            return;
        }
        TopicUsage? usage = call.Value(LossConfirmation.Yes) ? null : await TopicListCommands.FindUsageAsync(call, topic);
        await (call.Value(LossConfirmation.Yes) ? Task.CompletedTask : ConfirmDeletionAsync(call, topic, usage));
        string[]? earlier = await ListUndoIdsAsync(call, topic);
        await call.SendAsync(v3 => v3.RemoveTopic(topic).If(Seen.TopicToDelete(usage)));
        call.Print(new JsonObject { ["deleted"] = topic }, $"Deleted topic {topic}.");
        if (earlier is not null && await ListUndoIdsAsync(call, topic) is { } ids)
        {
            call.Terminal.Note(
                ids.Except(earlier).FirstOrDefault() is { } id ? $"To bring it back: streamcoord undo {id}" : "It was not kept for an undo."
            );
        }
    }

    // Null if the silo does not tell.
    private static async Task<string[]?> ListUndoIdsAsync(Invocation call, string topic)
    {
        try
        {
            return await call.SendAsync(UndoApi.List(kind: "topic")) is (var changes, [])
                ? [.. changes.Where(change => change.Subject.Name == topic).Select(change => change.Id)]
                : null;
        }
        catch (CliException)
        {
            return null;
        }
    }

    // Not every client is known, so records are reason enough to ask.
    private static async Task ConfirmDeletionAsync(Invocation call, string topic, TopicUsage? found) =>
        await (
            found switch
            {
                null => await ExistsAsync(call, topic)
                    ? LossConfirmation.RequireAsync(call, "This may permanently delete all records. The topic's usage is unknown.")
                    : Task.CompletedTask,
                { Records: 0, TableRows: 0, Readers: [], Writers: [] } => Task.CompletedTask,
                { UndoMs: 0 } and not { Records: 0, TableRows: 0 } and var usage => LossConfirmation.RequireAsync(
                    call,
                    WarningOf(call, usage)
                ),
                var usage => LossConfirmation.WouldAsk(call) ? LossConfirmation.AskAsync(call, WarningOf(call, usage)) : Task.CompletedTask,
            }
        );

    private static string WarningOf(Invocation call, TopicUsage usage) =>
        string.Join(
            call.Out.NewLine,
            usage
                .DescribeDeletion()
                .Prepend(call.Value(Named).Length > 1 ? $"Topic {usage.Name}:" : null)
                .OfType<string>()
                .Select(ForeignText.OneLine)
        );

    private static async Task<int> DeleteRecordsAsync(Invocation call)
    {
        string topic = call.Value(Topic);
        string before = call.Value(Before)!;
        bool isOffset = long.TryParse(before, NumberStyles.None, CultureInfo.InvariantCulture, out long offset);
        if (isOffset && call.Value(Partition) is null)
        {
            throw CliException.Usage("--before needs --partition for an offset, because offsets are per partition.");
        }
        string? time = isOffset ? null : call.TimeOf(before);
        TopicUsage? usage = await TopicListCommands.FindUsageAsync(call, topic);
        // Found before the question, so that records that arrive while a person thinks are not deleted.
        List<(int Partition, long End)> ends = [];
        foreach (int partition in call.Value(Partition) is { } one ? [one] : await ListPartitionsAsync(call, topic))
        {
            ends.Add((partition, time is null ? offset : await FindOffsetAsync(call, topic, partition, time)));
        }
        IReadOnlyList<TopicUser> readers = usage?.Readers ?? [];
        if (readers.Count > 0 || !call.Value(LossConfirmation.Yes))
        {
            await LossConfirmation.RequireAsync(
                call,
                string.Join(
                    call.Out.NewLine,
                    [
                        $"This permanently deletes the records before {before}, read or not."
                            + (IsInFuture(call, time) ? " That time is in the future." : ""),
                        .. readers.Select(reader => ForeignText.OneLine($"The topic is read by {reader.Description}.")),
                    ]
                )
            );
        }
        List<PartitionStart> starts = [];
        foreach ((int partition, long end) in ends)
        {
            starts.Add(await call.SendAsync(RecordApi.Trim(topic, partition, before: end).If(Seen.Topic(usage))));
        }
        call.Print(starts, () =>
            starts.ForEach(start => call.Out.WriteLine($"{topic}-{start.Partition} begins at offset {start.LogStartOffset}."))
        );
        return ExitCodes.Done;
    }

    private static bool IsInFuture(Invocation call, string? time) =>
        long.TryParse(time, CultureInfo.InvariantCulture, out long timeMs)
        && timeMs > call.Terminal.Time.GetUtcNow().ToUnixTimeMilliseconds();

    private static async Task<int> ShowOffsetsAsync(Invocation call)
    {
        string topic = call.Value(Topic);
        string at = call.TimeOf(call.Value(Time)!);
        List<PartitionOffset> offsets = [];
        foreach (int partition in await ListPartitionsAsync(call, topic))
        {
            offsets.Add(new PartitionOffset(topic, partition, await FindOffsetAsync(call, topic, partition, at)));
        }
        call.Print(offsets, () => offsets.ForEach(offset => call.Out.WriteLine($"{topic}:{offset.Partition}:{offset.Offset}")));
        return ExitCodes.Done;
    }

    private static async Task<int> VerifyAsync(Invocation call)
    {
        List<Check> checks = [];
        foreach (string topic in await TopicsOfAsync(call))
        {
            foreach (int partition in await ListPartitionsAsync(call, topic))
            {
                VerificationResult result = await call.SendAsync(TopicApi.Verify(topic, partition));
                checks.Add(new Check(result.Batches, result.SizeBytes, result.Damage, topic, partition));
            }
        }
        call.Print(checks, () => checks.ForEach(check => PrintCheck(call.Out, check)));
        bool isSound = checks.TrueForAll(check => check.Damage.Count == 0);
        foreach (string topic in checks.Select(check => check.Topic).Distinct())
        {
            if (await call.FindAsync(TierApi.Partitions(topic)) is { Items.Count: > 0 })
            {
                TierVerification tier = await call.SendAsync(TierApi.Verify(topic));
                isSound &= tier.Problems.Count == 0;
                foreach (string finding in tier.Problems.DefaultIfEmpty($"{Counted.Of(tier.Objects, "object")}, sound"))
                {
                    await call.Terminal.Error.WriteLineAsync($"{topic} in the tier: {finding}");
                }
            }
        }
        return isSound ? ExitCodes.Done : ExitCodes.Damaged;
    }

    private static void PrintCheck(TextWriter writer, Check check)
    {
        IReadOnlyList<DamagedOffsets> damage = check.Damage;
        writer.WriteLine(
            $"{check.Topic}-{check.Partition}: {Counted.Of(check.Batches, "batch", "batches")}, "
                + $"{check.SizeBytes} bytes, "
                + $"{(damage.Count == 0 ? "sound" : Counted.Of(damage.Count, "damaged range"))}"
        );
        foreach (DamagedOffsets range in damage)
        {
            writer.WriteLine(
                $"  offsets {range.FromOffset} up to {range.ToOffset}, {range.File} at byte {range.PositionBytes}: " + $"{range.Reason}"
            );
        }
    }

    private static async Task<IReadOnlyList<string>> TopicsOfAsync(Invocation call) =>
        call.Value(Topics) is { Length: > 0 } named ? named : await ListNamesAsync(call);

    /// <summary>The names of all topics but the internal ones.</summary>
    public static async Task<string[]> ListNamesAsync(Invocation call) =>
        [.. (await call.ListAsync(v3 => v3.Topics())).Select(topic => topic.TopicName).Order(StringComparer.Ordinal)];

    private static async Task<bool> ExistsAsync(Invocation call, string topic) => await call.FindAsync(v3 => v3.Topic(topic)) is not null;

    private static IEnumerable<KeyValuePair<string, string>> ConfigsOf(Invocation call) => Pairs.Parse(call.Value(Configs), "--config");

    private sealed record Check(long Batches, long SizeBytes, IReadOnlyList<DamagedOffsets> Damage, string Topic, int Partition);
}

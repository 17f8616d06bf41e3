using System.CommandLine;
using System.Net;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;
using StreamCoord.Groups;
using StreamCoord.Problems;

namespace StreamCoord.Cli.Commands;

/// <summary>The equivalent of kafka-consumer-groups.</summary>
internal static class GroupCommands
{
    private static readonly Argument<string[]> Names = EachName.Argument("groups");
    private static readonly Argument<string> Group = new("group") { Description = "The group." };
    private static readonly Option<bool> Members = new("--members") { Description = "Show members instead of offsets." };
    private static readonly Option<bool> Tasks = new("--tasks") { Description = "Show a streams group's tasks instead of offsets." };
    private static readonly Option<string[]> Topics = new("--topic")
    {
        Description = "topic, or topic:0,2 for specific partitions. Repeatable. Default: all with committed offsets.",
    };
    private static readonly Option<bool> ToEarliest = new("--to-earliest") { Description = "To the oldest record." };
    private static readonly Option<bool> ToLatest = new("--to-latest") { Description = "To the end of the log." };
    private static readonly Option<long?> ToOffset = new("--to-offset") { Description = "To this offset." };
    private static readonly Option<string?> ToDatetime = new("--to-datetime")
    {
        Description = "To the first record at or after this time, such as 2026-01-31T12:00:00Z.",
    };
    private static readonly Option<long?> ShiftBy = new("--shift-by") { Description = "Shift by this many offsets; negative moves back." };
    private static readonly Option<bool> Execute = new("--execute") { Description = "Apply the reset instead of showing a dry run." };

    public static CommandGroup All() =>
        new(
            "groups",
            "Consumer groups.",
            [
                (new Command("list", "List the groups."), ListAsync),
                (
                    new Command("describe", "Show a group's offsets and lag, its members or its tasks.") { Group, Members, Tasks },
                    DescribeAsync
                ),
                (
                    new Command("reset-offsets", "Reset the offsets of an empty group; a dry run without --execute.")
                    {
                        Group,
                        Topics,
                        ToEarliest,
                        ToLatest,
                        ToOffset,
                        ToDatetime,
                        ShiftBy,
                        Execute,
                    },
                    ResetAsync
                ),
                (new Command("delete", "Delete groups without members, and their offsets.") { Names }, EachName.Run(Names, DeleteAsync)),
                .. StuckCommands.All(),
                .. JobCommands.OfConsumerGroups(),
            ]
        );

    private static async Task<int> ListAsync(Invocation call)
    {
        KafkaConsumerGroup[] groups = await call.ListAsync(v3 => v3.Groups());
        var picked = groups.Select(group => new
        {
            group.ConsumerGroupId,
            group.State,
            group.Type,
            group.PartitionAssignor,
        });
        call.Print(picked, () => Array.ForEach(groups, group => call.Out.WriteLine(ForeignText.OneLine(group.ConsumerGroupId))));
        return ExitCodes.Done;
    }

    private static async Task<int> DescribeAsync(Invocation call)
    {
        string group = call.Value(Group);
        KafkaConsumerGroup described = await FindAsync(call, group);
        if (call.Value(Members) && call.Value(Tasks))
        {
            throw CliException.Usage("Specify only one of --members and --tasks.");
        }
        if (call.Value(Members) || call.Value(Tasks))
        {
            await (call.Value(Members) ? DescribeMembersAsync(call, group) : StreamsTasks.DescribeAsync(call, group));
            return ExitCodes.Done;
        }
        PartitionRow[] lags = await ListPartitionsAsync(call, group);
        var result = new
        {
            group,
            described.State,
            described.Type,
            Partitions = lags,
        };
        call.Print(result, () =>
        {
            if (described.State == "EMPTY")
            {
                call.Terminal.Note($"Consumer group '{group}' has no active members.");
            }
            if (described.State == "NOT_READY")
            {
                call.Terminal.Note($"Streams group '{group}' has no tasks. Add --tasks to see why.");
            }
            var columns = new Columns("GROUP", "TOPIC", "PARTITION", "CURRENT-OFFSET", "LOG-END-OFFSET", "LAG", "CONSUMER-ID", "CLIENT-ID");
            foreach (PartitionRow lag in lags)
            {
                columns.Add(
                    group,
                    lag.TopicName,
                    lag.PartitionId,
                    lag.CurrentOffset,
                    lag.LogEndOffset,
                    lag.Lag,
                    lag.ConsumerId,
                    lag.ClientId
                );
            }
            columns.WriteTo(call.Out);
        });
        if (described.Type == "CONSUMER")
        {
            await StuckCommands.NoteAsync(call, group);
        }
        return ExitCodes.Done;
    }

    private static async Task<KafkaConsumerGroup> FindAsync(Invocation call, string group)
    {
        try
        {
            return await call.SendAsync(v3 => v3.Group(group));
        }
        catch (CliException refusal) when (refusal.Status == HttpStatusCode.NotFound)
        {
            if (await call.FindAsync(QueueApi.Describe(group)) is null)
            {
                throw;
            }
            throw new CliException(
                ExitCodes.Refused,
                $"'{group}' is a queue, not a consumer group. Run 'streamcoord {ForeignText.Command("queues describe", group)}'."
            );
        }
    }

    /// <summary>Lists the partitions that have a committed offset or are assigned to a member, as kafka-consumer-groups does.</summary>
    private static async Task<PartitionRow[]> ListPartitionsAsync(Invocation call, string group)
    {
        KafkaConsumerLag[] lags = await call.ListAsync(v3 => v3.Lags(group));
        List<PartitionRow> rows =
        [
            .. from lag in lags
            select new PartitionRow(
                lag.TopicName,
                lag.PartitionId,
                lag.CurrentOffset,
                lag.LogEndOffset,
                lag.Lag,
                lag.ConsumerId,
                lag.ClientId
            ),
        ];
        HashSet<(string, int)> committed = [.. lags.Select(lag => (lag.TopicName, lag.PartitionId))];
        foreach (KafkaConsumer member in await call.ListAsync(v3 => v3.Consumers(group)))
        {
            foreach (KafkaConsumerAssignment assigned in await ListAssignmentsAsync(call, group, member))
            {
                (string topic, int partition) = (assigned.TopicName, assigned.PartitionId);
                if (!committed.Contains((topic, partition)))
                {
                    long? end = await FindEndAsync(call, topic, partition);
                    rows.Add(new PartitionRow(topic, partition, CurrentOffset: null, end, Lag: null, member.ConsumerId, member.ClientId));
                }
            }
        }
        return [.. rows.OrderBy(row => row.TopicName, StringComparer.Ordinal).ThenBy(row => row.PartitionId)];
    }

    // A member keeps a deleted partition until the next rebalance.
    private static async Task<long?> FindEndAsync(Invocation call, string topic, int partition)
    {
        try
        {
            return await TopicCommands.FindOffsetAsync(call, topic, partition, "latest");
        }
        catch (CliException refusal) when (refusal.Status == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    private static Task<KafkaConsumerAssignment[]> ListAssignmentsAsync(Invocation call, string group, KafkaConsumer member) =>
        call.ListAsync(v3 => v3.Assignments(group, member.ConsumerId));

    private static async Task DescribeMembersAsync(Invocation call, string group)
    {
        List<MemberRow> rows = [];
        var columns = new Columns("GROUP", "CONSUMER-ID", "INSTANCE-ID", "CLIENT-ID", "#PARTITIONS");
        foreach (KafkaConsumer member in await call.ListAsync(v3 => v3.Consumers(group)))
        {
            int count = (await ListAssignmentsAsync(call, group, member)).Length;
            rows.Add(new MemberRow(member.ConsumerId, member.InstanceId, member.ClientId, count));
            columns.Add(group, member.ConsumerId, member.InstanceId, member.ClientId, count);
        }
        call.Print(rows, () => columns.WriteTo(call.Out));
    }

    private static async Task<int> ResetAsync(Invocation call)
    {
        RequireOneTarget(call);
        string group = call.Value(Group);
        var committed = new Dictionary<(string Topic, int Partition), long>();
        foreach (KafkaConsumerLag lag in (await call.FindAsync(v3 => v3.Lags(group)))?.Data ?? [])
        {
            committed[(lag.TopicName, lag.PartitionId)] = lag.CurrentOffset;
        }
        List<PartitionOffset> offsets = [];
        foreach ((string topic, int partition) in await PartitionsOfAsync(call, committed.Keys))
        {
            long offset = await TargetOfAsync(
                call,
                topic,
                partition,
                committed.TryGetValue((topic, partition), out long current) ? current : null
            );
            offsets.Add(new PartitionOffset(topic, partition, offset));
        }
        if (offsets.Count == 0)
        {
            throw new CliException(ExitCodes.Refused, $"The group {group} has no offsets. Specify the topics with --topic.");
        }
        if (call.Value(Execute))
        {
            await call.SendAsync(GroupApi.SetOffsets(group), ApiClient.Json(new GroupOffsetsBody(offsets)));
        }
        call.Print(offsets, () => PrintTargets(call, group, offsets));
        return ExitCodes.Done;
    }

    private static void PrintTargets(Invocation call, string group, List<PartitionOffset> offsets)
    {
        if (!call.Value(Execute))
        {
            call.Terminal.Note("This is a dry run. Add --execute to apply it.");
        }
        var columns = new Columns("GROUP", "TOPIC", "PARTITION", "NEW-OFFSET");
        foreach (PartitionOffset offset in offsets)
        {
            columns.Add(group, offset.Topic, offset.Partition, offset.Offset);
        }
        columns.WriteTo(call.Out);
    }

    private static void RequireOneTarget(Invocation call)
    {
        bool[] given =
        [
            call.Value(ToEarliest),
            call.Value(ToLatest),
            call.Value(ToOffset) is not null,
            call.Value(ToDatetime) is not null,
            call.Value(ShiftBy) is not null,
        ];
        if (given.Count(isGiven => isGiven) != 1)
        {
            throw CliException.Usage("Specify exactly one of --to-earliest, --to-latest, --to-offset, --to-datetime and --shift-by.");
        }
    }

    private static async Task<long> TargetOfAsync(Invocation call, string topic, int partition, long? current)
    {
        if (call.Value(ToEarliest) || call.Value(ToLatest) || call.Value(ToDatetime) is not null)
        {
            return await TopicCommands.FindOffsetAsync(
                call,
                topic,
                partition,
                call.Value(ToEarliest) ? "earliest"
                    : call.Value(ToLatest) ? "latest"
                    : call.TimeOf(call.Value(ToDatetime)!)
            );
        }
        long wanted = call.Value(ToOffset)
            ?? (current + call.Value(ShiftBy))
            ?? throw new CliException(ExitCodes.Refused, $"The group has no offset for {topic}-{partition} that could be shifted.");
        // Clamp the offset to the log's range, as Kafka's tool does.
        long earliest = await TopicCommands.FindOffsetAsync(call, topic, partition, "earliest");
        long latest = await TopicCommands.FindOffsetAsync(call, topic, partition, "latest");
        return Math.Clamp(wanted, earliest, latest);
    }

    private static async Task<IReadOnlyList<(string Topic, int Partition)>> PartitionsOfAsync(
        Invocation call,
        IEnumerable<(string Topic, int Partition)> committed
    )
    {
        if (call.Value(Topics) is not { Length: > 0 } named)
        {
            HashSet<string> letters = LetterTopics.SelectRedriven(call.Value(Group), committed.Select(each => each.Topic));
            return [.. committed.Where(each => !letters.Contains(each.Topic)).Order()];
        }
        var partitions = new List<(string, int)>();
        foreach (string text in named)
        {
            string[] parts = text.Split(':', 2);
            partitions.AddRange(
                parts.Length == 1
                    ? (await TopicCommands.ListPartitionsAsync(call, text)).Select(partition => (text, partition))
                    : parts[1]
                        .Split(',')
                        .Select(number =>
                            int.TryParse(number, out int partition)
                                ? (parts[0], partition)
                                : throw CliException.Usage($"--topic takes topic or topic:0,2, not '{text}'.")
                        )
            );
        }
        return partitions;
    }

    private static async Task DeleteAsync(Invocation call, string name)
    {
        await call.SendAsync(GroupApi.Remove(name));
        call.Print(new JsonObject { ["deleted"] = name }, $"Deleted group {name}.");
    }

    private sealed record MemberRow(string ConsumerId, string? InstanceId, string ClientId, int PartitionCount);

    private sealed record PartitionRow(
        string TopicName,
        int PartitionId,
        long? CurrentOffset,
        long? LogEndOffset,
        long? Lag,
        string ConsumerId,
        string ClientId
    );
}

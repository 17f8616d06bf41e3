using System.CommandLine;
using System.Text.Json.Nodes;
using StreamCoord.Cli.Http;
using StreamCoord.Cli.Output;

namespace StreamCoord.Cli.Commands;

/// <summary>The equivalent of kafka-consumer-groups.</summary>
internal static class GroupCommands
{
    private static readonly Argument<string> Group = new("group") { Description = "The group." };
    private static readonly Option<bool> Members = new("--members") { Description = "Show members instead of offsets." };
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
                (new Command("describe", "Show a group's offsets and lag, or its members.") { Group, Members }, DescribeAsync),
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
                (new Command("delete", "Delete a group without members, and its offsets.") { Group }, DeleteAsync),
            ]
        );

    private static string PathOf(string group) => $"/consumer-groups/{GatewayClient.Escape(group)}";

    private static async Task<int> ListAsync(Invocation call)
    {
        JsonArray groups = await call.ListClusterAsync("/consumer-groups");
        call.Print(Pick(groups, "consumer_group_id", "state", "type", "partition_assignor"), () =>
            groups.ToList().ForEach(group => call.Out.WriteLine(group!["consumer_group_id"]))
        );
        return ExitCodes.Done;
    }

    private static async Task<int> DescribeAsync(Invocation call)
    {
        string group = call.Value(Group);
        JsonNode described = await call.GetClusterAsync(PathOf(group));
        if (call.Value(Members))
        {
            await DescribeMembersAsync(call, group);
            return ExitCodes.Done;
        }
        JsonArray lags = await ListPartitionsAsync(call, group);
        var result = new JsonObject
        {
            ["group"] = group,
            ["state"] = described["state"]?.DeepClone(),
            ["type"] = described["type"]?.DeepClone(),
            ["partitions"] = Pick(
                lags,
                "topic_name",
                "partition_id",
                "current_offset",
                "log_end_offset",
                "lag",
                "consumer_id",
                "client_id"
            ),
        };
        call.Print(result, () =>
        {
            if ((string?)described["state"] == "EMPTY")
            {
                call.Terminal.Error.WriteLine($"Consumer group '{group}' has no active members.");
            }
            var columns = new Columns("GROUP", "TOPIC", "PARTITION", "CURRENT-OFFSET", "LOG-END-OFFSET", "LAG", "CONSUMER-ID", "CLIENT-ID");
            foreach (JsonNode? lag in lags)
            {
                columns.Add(
                    group,
                    lag!["topic_name"],
                    lag["partition_id"],
                    lag["current_offset"],
                    lag["log_end_offset"],
                    lag["lag"],
                    lag["consumer_id"],
                    lag["client_id"]
                );
            }
            columns.WriteTo(call.Out);
        });
        return ExitCodes.Done;
    }

    /// <summary>Lists the partitions that have a committed offset or are assigned to a member, as kafka-consumer-groups does.</summary>
    private static async Task<JsonArray> ListPartitionsAsync(Invocation call, string group)
    {
        List<JsonNode> partitions = [.. (await call.ListClusterAsync($"{PathOf(group)}/lags")).Select(lag => lag!)];
        HashSet<(string, int)> committed = [.. partitions.Select(PlaceOf)];
        foreach (JsonNode? member in await call.ListClusterAsync($"{PathOf(group)}/consumers"))
        {
            foreach (
                JsonNode? assigned in await call.ListClusterAsync(
                    $"{PathOf(group)}/consumers/{GatewayClient.Escape((string)member!["consumer_id"]!)}/assignments"
                )
            )
            {
                (string topic, int partition) = PlaceOf(assigned!);
                if (!committed.Contains((topic, partition)))
                {
                    partitions.Add(
                        new JsonObject
                        {
                            ["topic_name"] = topic,
                            ["partition_id"] = partition,
                            ["log_end_offset"] = await TopicCommands.FindOffsetAsync(call, topic, partition, "latest"),
                            ["consumer_id"] = member["consumer_id"]!.DeepClone(),
                            ["client_id"] = member["client_id"]?.DeepClone(),
                        }
                    );
                }
            }
        }
        return new JsonArray([
            .. partitions
                .OrderBy(partition => PlaceOf(partition).Topic, StringComparer.Ordinal)
                .ThenBy(partition => PlaceOf(partition).Partition)
                .Select(partition => partition.DeepClone()),
        ]);
    }

    private static (string Topic, int Partition) PlaceOf(JsonNode partition) =>
        ((string)partition["topic_name"]!, (int)partition["partition_id"]!);

    private static async Task DescribeMembersAsync(Invocation call, string group)
    {
        JsonArray members = await call.ListClusterAsync($"{PathOf(group)}/consumers");
        var columns = new Columns("GROUP", "CONSUMER-ID", "INSTANCE-ID", "CLIENT-ID", "#PARTITIONS");
        foreach (JsonNode? member in members)
        {
            string id = (string)member!["consumer_id"]!;
            member["partition_count"] = (
                await call.ListClusterAsync($"{PathOf(group)}/consumers/{GatewayClient.Escape(id)}/assignments")
            ).Count;
            columns.Add(group, id, member["instance_id"], member["client_id"], member["partition_count"]);
        }
        call.Print(Pick(members, "consumer_id", "instance_id", "client_id", "partition_count"), () => columns.WriteTo(call.Out));
    }

    private static async Task<int> ResetAsync(Invocation call)
    {
        RequireOneTarget(call);
        string group = call.Value(Group);
        var committed = new Dictionary<(string Topic, int Partition), long>();
        if (await call.Gateway.FindAsync($"{await call.Gateway.ClusterPathAsync(call.Stop)}{PathOf(group)}/lags", call.Stop) is { } lags)
        {
            foreach (JsonNode? lag in lags["data"]!.AsArray())
            {
                committed[((string)lag!["topic_name"]!, (int)lag["partition_id"]!)] = (long)lag["current_offset"]!;
            }
        }
        var offsets = new JsonArray();
        foreach ((string topic, int partition) in await PartitionsOfAsync(call, committed.Keys))
        {
            long offset = await TargetOfAsync(
                call,
                topic,
                partition,
                committed.TryGetValue((topic, partition), out long current) ? current : null
            );
            offsets.Add(
                new JsonObject
                {
                    ["topic"] = topic,
                    ["partition"] = partition,
                    ["offset"] = offset,
                }
            );
        }
        if (offsets.Count == 0)
        {
            throw new CliException(ExitCodes.Refused, $"The group {group} has no offsets. Specify the topics with --topic.");
        }
        if (call.Value(Execute))
        {
            await call.Gateway.SendAsync(
                HttpMethod.Post,
                $"/v1/groups/{GatewayClient.Escape(group)}/offsets",
                GatewayClient.Json(new JsonObject { ["offsets"] = offsets.DeepClone() }),
                call.Stop
            );
        }
        call.Print(offsets, () => PrintTargets(call, group, offsets));
        return ExitCodes.Done;
    }

    private static void PrintTargets(Invocation call, string group, JsonArray offsets)
    {
        if (!call.Value(Execute))
        {
            call.Terminal.Error.WriteLine("This is a dry run. Add --execute to apply it.");
        }
        var columns = new Columns("GROUP", "TOPIC", "PARTITION", "NEW-OFFSET");
        foreach (JsonNode? offset in offsets)
        {
            columns.Add(group, offset!["topic"], offset["partition"], offset["offset"]);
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
                    : TopicCommands.TimeOf(call.Value(ToDatetime)!)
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
            return [.. committed.Order()];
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

    private static async Task<int> DeleteAsync(Invocation call)
    {
        string group = call.Value(Group);
        await call.Gateway.SendAsync(HttpMethod.Delete, $"/v1/groups/{GatewayClient.Escape(group)}", null, call.Stop);
        call.Print(new JsonObject { ["deleted"] = group }, $"Deleted group {group}.");
        return ExitCodes.Done;
    }

    private static JsonArray Pick(JsonArray elements, params string[] members) =>
        [
            .. elements.Select(element => new JsonObject(
                members.Select(member => KeyValuePair.Create(member, element![member]?.DeepClone()))
            )),
        ];
}

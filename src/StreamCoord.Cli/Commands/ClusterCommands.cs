using System.CommandLine;
using System.Text.Json.Nodes;
using StreamCoord.Cli.Http;
using StreamCoord.Cli.Output;

namespace StreamCoord.Cli.Commands;

/// <summary>Commands for the cluster and its brokers.</summary>
internal static class ClusterCommands
{
    private static readonly string[] BrokerMembers = ["broker_id", "host", "port", "rack", "leaders", "replicas"];
    private static readonly Argument<int> Broker = new("broker") { Description = "The broker id." };

    public static CommandGroup All() =>
        new(
            "cluster",
            "The cluster and its brokers.",
            [
                (
                    new Command(
                        "status",
                        "Show brokers and voters. Exits with 1 if a voter is down, or a partition is offline or under-replicated."
                    ),
                    ShowStatusAsync
                ),
                (
                    new Command("drain", "Reassign all replicas of a broker before removing it. Repeat to see progress.") { Broker },
                    DrainAsync
                ),
                .. ResizeCommands.All(),
                (UncleanElectionCommand.Create(), UncleanElectionCommand.RunAsync),
                (RecoverCommand.Create(), RecoverCommand.RunAsync),
                (BackupCommand.Create(), BackupCommand.RunAsync),
            ]
        );

    private static async Task<int> ShowStatusAsync(Invocation call)
    {
        // Check health first: a silo that is waiting for other silos serves no other request.
        if (await TryReadAsync(call, "/health/problems") is { Length: > 0 } problems)
        {
            await call.Terminal.Error.WriteLineAsync(problems);
            if (await TryReadAsync(call, "/health/ready") is null)
            {
                return ExitCodes.Refused;
            }
        }
        JsonArray brokers = await call.ListClusterAsync("/brokers");
        HashSet<int> alive = [.. brokers.Select(broker => (int)broker!["broker_id"]!)];
        List<PartitionPlacement> partitions = await ListPartitionsAsync(call);
        foreach (JsonNode? broker in brokers)
        {
            int id = (int)broker!["broker_id"]!;
            broker["leaders"] = partitions.Count(partition => partition.Leader == id);
            broker["replicas"] = partitions.Count(partition => partition.Brokers.Contains(id));
        }
        string[] offline = NamesOf(partitions.Where(partition => !alive.Contains(partition.Leader)));
        string[] underReplicated = NamesOf(partitions.Where(partition => partition.IsUnderReplicated(alive)));
        // Without a majority, the problems above say so, and the brokers are still worth showing.
        QuorumView? quorum = await TryReadAsync(call, "/v1/quorum") is { } json ? new QuorumView(JsonNode.Parse(json)!) : null;
        var status = new JsonObject
        {
            ["cluster_id"] = brokers.Count > 0 ? brokers[0]!["cluster_id"]?.DeepClone() : null,
            ["brokers"] = new JsonArray([
                .. brokers.Select(broker => new JsonObject(
                    BrokerMembers.Select(member => KeyValuePair.Create(member, broker![member]?.DeepClone()))
                )),
            ]),
            ["partition_count"] = partitions.Count,
            ["offline_partitions"] = ToArray(offline),
            ["under_replicated_partitions"] = ToArray(underReplicated),
            ["quorum"] = quorum?.Json,
        };
        call.Print(status, () => Print(call.Out, status, offline, underReplicated));
        return offline.Length + underReplicated.Length == 0 && quorum?.HasVoterDown != true ? ExitCodes.Done : ExitCodes.Refused;
    }

    private static async Task<string?> TryReadAsync(Invocation call, string path)
    {
        try
        {
            using HttpResponseMessage response = await call.Gateway.OpenAsync(HttpMethod.Get, path, call.Stop);
            return await response.Content.ReadAsStringAsync(call.Stop);
        }
        catch (CliException refusal) when (refusal.ExitCode == ExitCodes.Refused)
        {
            return null;
        }
    }

    // Query by topic instead of by broker: only topic metadata lists the replicas of a dead broker.
    private static async Task<List<PartitionPlacement>> ListPartitionsAsync(Invocation call)
    {
        var partitions = new List<PartitionPlacement>();
        foreach (JsonNode? name in (await call.Gateway.GetAsync("/topics", call.Stop)).AsArray())
        {
            if (await call.Gateway.FindAsync($"/topics/{GatewayClient.Escape((string)name!)}", call.Stop) is { } topic)
            {
                partitions.AddRange(topic["partitions"]!.AsArray().Select(partition => PartitionPlacement.Of((string)name!, partition!)));
            }
        }
        return partitions;
    }

    private static void Print(TextWriter writer, JsonNode status, string[] offline, string[] underReplicated)
    {
        writer.WriteLine(
            $"Cluster {status["cluster_id"]}: "
                + $"{Counted.Of((int)status["partition_count"]!, "partition")}, "
                + $"{offline.Length} without a leader, {underReplicated.Length} under-replicated"
        );
        var columns = new Columns("BROKER", "ADDRESS", "RACK", "LEADERS", "REPLICAS");
        foreach (JsonNode? broker in status["brokers"]!.AsArray())
        {
            columns.Add(broker!["broker_id"], $"{broker["host"]}:{broker["port"]}", broker["rack"], broker["leaders"], broker["replicas"]);
        }
        columns.WriteTo(writer);
        if (status["quorum"] is { } quorum)
        {
            writer.WriteLine(new QuorumView(quorum));
        }
        Array.ForEach(offline, name => writer.WriteLine($"without a leader: {name}"));
        Array.ForEach(underReplicated, name => writer.WriteLine($"under-replicated: {name}"));
    }

    private static async Task<int> DrainAsync(Invocation call)
    {
        JsonNode reply = (await call.Gateway.SendAsync(HttpMethod.Post, $"/v1/brokers/{call.Value(Broker)}/drain", null, call.Stop))!;
        call.Print(reply, $"Broker {reply["broker_id"]} still hosts {Counted.Of((int)reply["partitions_left"]!, "partition")}.");
        return ExitCodes.Done;
    }

    private static string[] NamesOf(IEnumerable<PartitionPlacement> partitions) =>
        [
            .. partitions
                .OrderBy(partition => (partition.Topic, partition.Partition))
                .Select(partition => $"{partition.Topic}-{partition.Partition}"),
        ];

    private static JsonArray ToArray(IEnumerable<string> names) => [.. names.Select(name => JsonValue.Create(name))];
}

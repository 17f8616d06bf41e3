using System.CommandLine;
using System.Net;
using System.Text.Json;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;
using StreamCoord.Events;
using StreamCoord.Problems;

namespace StreamCoord.Cli.Commands;

/// <summary>Commands for the cluster and its brokers.</summary>
internal static class ClusterCommands
{
    private static readonly Argument<int> Broker = new("broker") { Description = "The broker id." };

    private static readonly TimeSpan ListingGrace = TimeSpan.FromSeconds(2);

    public static CommandGroup All() =>
        new(
            "cluster",
            "The cluster and its brokers.",
            [
                (
                    new Command(
                        "status",
                        "Show brokers and voters. Exits with 1 unless all are known to work, and every partition is in sync."
                    ),
                    ShowStatusAsync
                ),
                (
                    new Command("drain", "Reassign all replicas of a broker before removing it. Repeat to see progress.") { Broker },
                    DrainAsync
                ),
                (LogLevelCommand.Create(), LogLevelCommand.RunAsync),
                (ConfirmClockCommand.Create(), ConfirmClockCommand.RunAsync),
                (SafeToStopCommand.Create(Broker), call => SafeToStopCommand.RunAsync(call, call.Value(Broker))),
                .. BrokerCommands.All(),
                .. ResizeCommands.All(),
                (ScaleCommand.Create(), ScaleCommand.RunAsync),
                (UpdaterCommand.Create(), UpdaterCommand.RunAsync),
                (UncleanElectionCommand.Create(), UncleanElectionCommand.RunAsync),
                (RecoverCommand.Create(), RecoverCommand.RunAsync),
                (BackupCommand.Create(), BackupCommand.RunAsync),
            ]
        );

    private static async Task<int> ShowStatusAsync(Invocation call)
    {
        // Check health first: a silo that is waiting for other silos serves no other request. That route ignores the caller's login, so
        // its list is shown only if the cluster's own cannot be read.
        string? health = await TryReadAsync(call, HealthApi.Problems(scope: "silo"));
        if (health is { Length: > 0 } && await TryReadAsync(call, HealthApi.Ready()) is null)
        {
            await call.Terminal.Error.WriteLineAsync(health);
            call.Print(new Status(null, [], null, [], [], null) { Problems = health.TrimEnd().Split('\n') }, () => { });
            return ExitCodes.Refused;
        }
        KafkaBroker[] brokers = await call.ListAsync(v3 => v3.Brokers());
        HashSet<int> alive = [.. brokers.Select(broker => broker.BrokerId)];
        List<string> doubts = [];
        (QuorumSummary? quorum, List<PartitionPlacement>? listed) = await ReadPlacementAsync(call, doubts);
        List<PartitionPlacement> partitions = listed ?? [];
        // These come after the quorum: by the time that it has failed, the silo has noticed which others are silent.
        Task<Overview?> surveying = FindAsync(call, ClusterApi.Overview(), "The list of problems", doubts);
        IReadOnlyList<BrokerSummary> figures = (
            await FindAsync(call, BrokerApi.List().With(limit: 1000), "The state of the brokers", doubts)
        )?.Items
            ?? [];
        int[] silent = [.. figures.Where(broker => broker.IsSilent || !broker.IsAlive).Select(broker => broker.Id).Intersect(alive)];
        BrokerLoad[] loads =
        [
            .. brokers.Select(broker => new BrokerLoad(
                broker.BrokerId,
                broker.Host,
                broker.Port,
                broker.Rack,
                listed?.Count(partition => partition.Leader == broker.BrokerId),
                listed?.Count(partition => partition.Brokers.Contains(broker.BrokerId)),
                figures.FirstOrDefault(each => each.Id == broker.BrokerId)?.Leaders,
                figures.FirstOrDefault(each => each.Id == broker.BrokerId)?.Replicas,
                figures.FirstOrDefault(each => each.Id == broker.BrokerId)?.Version
            )),
        ];
        string[] offline = NamesOf(partitions.Where(partition => !alive.Contains(partition.Leader)));
        string[] underReplicated = NamesOf(partitions.Where(partition => partition.IsUnderReplicated(alive)));
        string[] unknown = NamesOf(partitions.Where(partition => silent.Contains(partition.Leader)));
        bool seesAll = await SeesAllTopicsAsync(call);
        if (await surveying is null && health is { Length: > 0 })
        {
            await call.Terminal.Error.WriteLineAsync(health);
        }
        IReadOnlyList<Problem> reported = (await surveying)?.Problems ?? [];
        doubts.AddRange(silent.Select(broker => $"Broker {broker} does not respond."));
        doubts.AddRange(
            reported
                .Where(problem => IsFault(problem) || (problem.Kind is null && !seesAll) || (problem.Kind == "silo-silent" && silent is []))
                .Select(problem => problem.Message)
        );
        var status = new Status(brokers.FirstOrDefault()?.ClusterId, loads, listed?.Count, offline, underReplicated, quorum)
        {
            UnknownPartitions = unknown,
            SilentBrokers = silent,
            Problems = [.. doubts],
        };
        call.Print(status, () => Print(call.Out, status));
        if (brokers.Length > 1 && partitions.Count(partition => !partition.Brokers.Skip(1).Any()) is > 0 and var single)
        {
            await call.Terminal.Error.WriteLineAsync($"Partitions with one replica, whose broker must not fail: {single}.");
        }
        Problem[] further = [.. reported.Where(problem => !doubts.Contains(problem.Message))];
        foreach (Problem problem in further.Where(IsOfSilos))
        {
            await call.Terminal.Error.WriteLineAsync(ForeignText.OneLine(problem.Message));
        }
        if (!further.All(IsOfSilos))
        {
            call.Terminal.Note("The cluster lists further problems. See 'streamcoord problems'.");
        }
        if (!seesAll)
        {
            await call.Terminal.Error.WriteLineAsync("The partitions are only those of the topics that you may describe.");
        }
        bool hasVoterDown = QuorumOf(status) is { HasVoterDown: true };
        return offline.Length + underReplicated.Length + doubts.Count == 0 && !hasVoterDown ? ExitCodes.Done : ExitCodes.Refused;
    }

    // A topic's grain may be on a silo that hangs. Without a majority, no silo can declare that one dead, so the list of partitions would
    // wait for the whole timeout of a call. It is therefore given up when the quorum has failed.
    private static async Task<(QuorumSummary?, List<PartitionPlacement>?)> ReadPlacementAsync(Invocation call, List<string> doubts)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(call.Stop);
        Task<List<PartitionPlacement>> listing = ListPartitionsAsync(call with { Stop = patience.Token });
        QuorumSummary? quorum = null;
        try
        {
            quorum = await call.FindAsync(ClusterApi.Quorum());
        }
        catch (CliException refusal) when (refusal.ExitCode == ExitCodes.Refused)
        {
            doubts.Add($"The quorum could not be read: {refusal.Message}");
            patience.CancelAfter(refusal.Status == HttpStatusCode.ServiceUnavailable ? ListingGrace : Timeout.InfiniteTimeSpan);
        }
        try
        {
            return (quorum, await listing);
        }
        catch (OperationCanceledException) when (!call.Stop.IsCancellationRequested)
        {
            doubts.Add("The partitions could not be read in time.");
        }
        catch (CliException refusal) when (refusal.ExitCode == ExitCodes.Refused)
        {
            doubts.Add($"The partitions could not be read: {refusal.Message}");
        }
        return (quorum, null);
    }

    private static QuorumView? QuorumOf(Status status)
    {
        if (status.Quorum is not { } quorum)
        {
            return null;
        }
        // A killed silo can leave the list of brokers before the quorum counts it as down.
        IEnumerable<int> unlisted = quorum.Members.Select(member => member.BrokerId).Except(status.Brokers.Select(each => each.BrokerId));
        return new QuorumView(quorum) { Silent = [.. status.SilentBrokers, .. unlisted] };
    }

    private static bool IsOfSilos(Problem problem) =>
        problem is { Kind: not null, Subject.Kind: SubjectKinds.Broker or SubjectKinds.Cluster };

    // The other problems are those of clients, or do not keep the silos from serving.
    private static bool IsFault(Problem problem) =>
        problem.Kind
            is "silo-not-ready"
                or "broker-down"
                or "store-unreachable"
                or "tree-unavailable"
                or "disk-refuses-writes"
                or "replica-waits"
                or "log-unreadable"
                or "topic-offline"
                or "topic-under-min-isr";

    private static async Task<bool> SeesAllTopicsAsync(Invocation call) =>
        await TryReadAsync(call, AccessApi.Me(topic: "*")) is { } me
        && JsonSerializer.Deserialize(me, ApiJson.Default.Identity) is { } caller
        && (!caller.IsAuthorizationEnabled || caller.Operations.Contains("DESCRIBE"));

    // The rest is still worth showing if one part cannot be read. Only "not found" means that the cluster has no such part.
    private static async Task<T?> FindAsync<T>(Invocation call, ApiRoute<T> route, string part, List<string> doubts)
        where T : class
    {
        try
        {
            return await call.FindAsync(route);
        }
        catch (CliException refusal) when (refusal.ExitCode == ExitCodes.Refused)
        {
            lock (doubts)
            {
                doubts.Add($"{part} could not be read: {refusal.Message}");
            }
            return null;
        }
    }

    private static async Task<string?> TryReadAsync(Invocation call, ApiRoute route)
    {
        try
        {
            using HttpResponseMessage response = await call.Gateway.OpenAsync(route, call.Stop);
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
        foreach (string name in await call.SendAsync(V2Api.TopicNames()))
        {
            if (await call.FindAsync(V2Api.Topic(name)) is { } topic)
            {
                partitions.AddRange(topic.Partitions.Select(partition => PartitionPlacement.Of(name, partition)));
            }
        }
        return partitions;
    }

    private static void Print(TextWriter writer, Status status)
    {
        (string[] offline, string[] underReplicated) = (status.OfflinePartitions, status.UnderReplicatedPartitions);
        writer.WriteLine(
            status.PartitionCount is not { } count
                ? $"Cluster {status.ClusterId}: the partitions are unknown"
                : $"Cluster {status.ClusterId}: {Counted.Of(count, "partition")}, "
                    + $"{offline.Length} without a leader, {underReplicated.Length} under-replicated"
                    + (status.UnknownPartitions.Length > 0 ? $", {status.UnknownPartitions.Length} unknown" : "")
        );
        var columns = new Columns("BROKER", "ADDRESS", "RACK", "LEADERS", "REPLICAS", "VERSION");
        foreach (BrokerLoad broker in status.Brokers)
        {
            columns.Add(
                broker.BrokerId,
                $"{broker.Host}:{broker.Port}",
                broker.Rack,
                broker.AllLeaders ?? broker.Leaders,
                broker.AllReplicas ?? broker.Replicas,
                broker.Version
            );
        }
        columns.WriteTo(writer);
        if (QuorumOf(status) is { } quorum)
        {
            writer.WriteLine(quorum);
        }
        Array.ForEach(status.Problems, problem => writer.WriteLine(ForeignText.OneLine(problem)));
        Array.ForEach(status.UnknownPartitions, name => writer.WriteLine($"unknown: {name}"));
        Array.ForEach(offline, name => writer.WriteLine($"without a leader: {name}"));
        Array.ForEach(underReplicated, name => writer.WriteLine($"under-replicated: {name}"));
    }

    private static async Task<int> DrainAsync(Invocation call)
    {
        DrainProgress reply = await call.SendAsync(BrokerApi.Drain(call.Value(Broker)));
        call.Print(reply, $"Broker {reply.BrokerId} still hosts {Counted.Of(reply.PartitionsLeft, "partition")}.");
        return ExitCodes.Done;
    }

    private static string[] NamesOf(IEnumerable<PartitionPlacement> partitions) =>
        [
            .. partitions
                .OrderBy(partition => (partition.Topic, partition.Partition))
                .Select(partition => $"{partition.Topic}-{partition.Partition}"),
        ];

    // Only AllLeaders and AllReplicas include the internal topics. Scripts read the others from the JSON.
    private sealed record BrokerLoad(
        int BrokerId,
        string Host,
        int Port,
        string? Rack,
        int? Leaders,
        int? Replicas,
        int? AllLeaders,
        int? AllReplicas,
        string? Version
    );

    private sealed record Status(
        string? ClusterId,
        BrokerLoad[] Brokers,
        int? PartitionCount,
        string[] OfflinePartitions,
        string[] UnderReplicatedPartitions,
        QuorumSummary? Quorum
    )
    {
        /// <summary>The partitions whose leader is listed as alive, but does not respond.</summary>
        public string[] UnknownPartitions { get; init; } = [];

        public int[] SilentBrokers { get; init; } = [];

        /// <summary>What else keeps the cluster from counting as healthy, including the parts that could not be read.</summary>
        public string[] Problems { get; init; } = [];
    }
}

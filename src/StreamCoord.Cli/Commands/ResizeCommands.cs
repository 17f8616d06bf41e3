using System.CommandLine;
using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.Cli.Commands;

/// <summary>Commands that grow or shrink a cluster. Each can be interrupted and repeated.</summary>
internal static class ResizeCommands
{
    private const int SuccessorPollsMax = 7;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly Argument<int> Node = new("node") { Description = "The node id." };
    private static readonly Argument<int> Successor = new("new") { Description = "The id of the running node that replaces it." };
    private static readonly Argument<short> Factor = new("factor")
    {
        Description = "The minimum number of replicas.",
        DefaultValueFactory = _ => 3,
    };
    private static readonly Option<bool> LowerReplication = new("--lower-replication")
    {
        Description = "Drop the replicas that no other silo can take, without asking.",
    };

    public static IEnumerable<(Command, CommandLine.CommandAction)> All() =>
        [
            (new Command("add", "Make a running silo a voter of the quorum.") { Node }, AddAsync),
            (
                new Command("remove", "Move all replicas off a running or dead silo, and pass on its vote.") { Node, LowerReplication },
                RemoveAsync
            ),
            (new Command("replace", "Give a silo's vote to another silo, and remove it.") { Node, Successor }, ReplaceAsync),
            (
                new Command("replicate", "Add replicas to all topics that have fewer, and wait for them.")
                {
                    Arguments = { Factor },
                    Aliases = { "grow" },
                },
                ReplicateAsync
            ),
        ];

    private static async Task<int> AddAsync(Invocation call)
    {
        QuorumView quorum = await ChangeVoteAsync(call, ClusterApi.AddVoter(call.Value(Node)));
        call.Print(quorum.Summary, quorum.ToString().Split('\n'));
        return ExitCodes.Done;
    }

    private static async Task<int> ReplaceAsync(Invocation call)
    {
        (int node, int successor) = (call.Value(Node), call.Value(Successor));
        if (node == successor)
        {
            throw CliException.Usage("Name two different nodes. To replace only a disk, start the node with an empty data directory.");
        }
        for (int poll = 1; !await IsRunningAsync(call, successor); poll++)
        {
            if (poll == SuccessorPollsMax)
            {
                throw new CliException(ExitCodes.Refused, $"Node {successor} is not running in this cluster. Start it, and retry.");
            }
            // The other silos list a new one a moment after it is ready.
            await Task.Delay(PollInterval, TimeProvider.System, call.Stop);
        }
        if ((await QuorumView.FindAsync(call))?.HasVoter(node) == true)
        {
            await ChangeVoteAsync(call, ClusterApi.AddVoter(successor));
        }
        return await RemoveAsync(call);
    }

    private static async Task<int> RemoveAsync(Invocation call)
    {
        int node = call.Value(Node);
        QuorumView? quorum = await QuorumView.FindAsync(call);
        if (quorum?.HasMember(node) == false)
        {
            throw new CliException(ExitCodes.Refused, $"Node {node} is not a member. {quorum} If it has replicas, use 'cluster drain'.");
        }
        foreach (BrokerSummary other in (await call.SendAsync(BrokerApi.List())).Items)
        {
            if (!other.IsAlive && other.Id != node)
            {
                await call.Terminal.Error.WriteLineAsync(
                    $"Node {other.Id} is down. Partitions that it shares with node {node} wait until you start or drain it."
                );
            }
        }
        bool isRunning;
        while (true)
        {
            isRunning = await IsRunningAsync(call, node);
            await DrainAsync(call, node);
            quorum = quorum is null ? null : await ChangeVoteAsync(call, ClusterApi.RemoveVoter(node));
            if (isRunning || quorum?.HasMember(node) != true)
            {
                break;
            }
            // The quorum takes a few seconds to notice that a silo has stopped.
            await Task.Delay(PollInterval, TimeProvider.System, call.Stop);
        }
        string outcome = isRunning ? $"drained. Stop it, then run 'streamcoord cluster remove {node}' on another silo" : "removed";
        call.Print(
            new
            {
                BrokerId = node,
                Removed = !isRunning,
                Quorum = quorum?.Summary,
            },
            $"Node {node} is {outcome}.\n{quorum}".TrimEnd().Split('\n')
        );
        return ExitCodes.Done;
    }

    private static async Task DrainAsync(Invocation call, int node)
    {
        try
        {
            await ReassignAsync(call, BrokerApi.Drain(node), progress => progress.PartitionsLeft);
        }
        catch (CliException refusal)
            when (refusal.Message.StartsWith(ErrorCode.InvalidReplicationFactor.WireName(), StringComparison.Ordinal)
                && (call.Value(LowerReplication) || call.Terminal.ReadKey is not null)
            )
        {
            const string Effect =
                "Partitions that no other silo can take lose a replica, so one more failure can stop their writes. "
                + "After you add a silo, 'streamcoord cluster replicate 3' gives every topic its replicas again.";
            if (call.Value(LowerReplication))
            {
                await call.Terminal.Error.WriteLineAsync(Effect);
            }
            else if (!await call.Terminal.ConfirmAsync($"{refusal.Message}{call.Out.NewLine}{Effect}", call.Stop))
            {
                throw new CliException(ExitCodes.Refused, "Nothing was changed.");
            }
            await ReassignAsync(call, BrokerApi.Drain(node, lowerReplication: true), progress => progress.PartitionsLeft);
        }
    }

    private static async Task<int> ReplicateAsync(Invocation call)
    {
        short factor = call.Value(Factor);
        await ReassignAsync(call, TopicApi.Replicate(factor), progress => progress.PartitionsLeft);
        call.Print(new { factor }, $"Every topic has at least {Counted.Of(factor, "replica")}.");
        return ExitCodes.Done;
    }

    private static async Task ReassignAsync<T>(Invocation call, ApiRoute<T> route, Func<T, int> partitionsLeft)
    {
        int printed = 0;
        while (partitionsLeft(await call.SendAsync(route)) is > 0 and var left)
        {
            if (left != printed)
            {
                printed = left;
                await call.Terminal.Error.WriteLineAsync($"Waiting for {Counted.Of(left, "partition")}.");
            }
            await Task.Delay(PollInterval, TimeProvider.System, call.Stop);
        }
    }

    private static async Task<bool> IsRunningAsync(Invocation call, int node) =>
        (await call.ListAsync(v3 => v3.Brokers())).Any(broker => broker.BrokerId == node);

    private static async Task<QuorumView> ChangeVoteAsync(Invocation call, ApiRoute<QuorumSummary> route) =>
        new(await call.SendAsync(route));
}

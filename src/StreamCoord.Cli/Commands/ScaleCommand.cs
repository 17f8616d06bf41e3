using System.CommandLine;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.ZNodes;

namespace StreamCoord.Cli.Commands;

/// <summary>Prepares a cluster whose node ids start at 0, as in a StatefulSet, for a new number of silos. It can be repeated.</summary>
internal static class ScaleCommand
{
    private const int PollsPerDrain = 5;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private static readonly Argument<int> Count = new("count") { Description = "The lowest node id that leaves." };

    public static Command Create() => new("scale", "Move all replicas and votes to the silos with ids below a number, and wait.") { Count };

    public static async Task<int> RunAsync(Invocation call)
    {
        int count = call.Value(Count);
        BalanceSummary status = await call.SendAsync(BalanceApi.Status());
        IReadOnlyList<BrokerSummary> brokers = (await call.SendAsync(BrokerApi.List())).Items;
        int[] leaving = [.. brokers.Where(broker => broker.Id >= count).Select(broker => broker.Id)];
        int[] staying = [.. brokers.Where(broker => broker.Id < count && broker.IsAlive).Select(broker => broker.Id)];
        if (leaving.Length > 0)
        {
            Require(status is { Mode: not "off", IsPaused: false }, "The balancer is off or paused, so silos cannot leave. Turn it on.");
            int hosts = staying.Except(status.Drained).Except(status.Maintenance).Count();
            Require(hosts >= 3, $"Fewer than three silos with ids below {count} are in service. Start them, or keep more silos.");
            KafkaTopic? wide = Array.Find(await call.ListAsync(v3 => v3.Topics()), topic =>
                !topic.IsInternal && topic.ReplicationFactor > hosts
            );
            Require(wide is null, $"Topic '{wide?.TopicName}' has more replicas than there would be silos. Reassign it first.");
            await EmptyAsync(call, leaving);
            await MoveVotesAsync(call, count);
        }
        // These have left recently, and are about to return.
        foreach (int broker in status.Drained.Where(broker => broker < count).Except(staying))
        {
            await call.SendAsync(BalanceApi.EndMaintenance(broker));
        }
        call.Print(new { leaving }, leaving is [] ? "No silo has to leave." : $"These silos can be stopped: {string.Join(", ", leaving)}.");
        return ExitCodes.Done;
    }

    private static async Task EmptyAsync(Invocation call, int[] leaving)
    {
        int left = await DrainAsync(call, leaving);
        string? printed = null;
        for (int polls = 1; (left > 0 ? $"Waiting for {Counted.Of(left, "replica")}." : await FindTreeWaitAsync(call)) is { } wait; polls++)
        {
            if (wait != printed)
            {
                call.Terminal.Note(printed = wait);
            }
            await Task.Delay(PollInterval, TimeProvider.System, call.Stop);
            await RequireDrainedAsync(call, leaving);
            left = left > 0 && polls % PollsPerDrain == 0 ? await DrainAsync(call, leaving) : left;
        }
    }

    // Also the only request that counts what is left, and that removes a dead silo once it is empty.
    private static async Task<int> DrainAsync(Invocation call, int[] leaving)
    {
        int left = 0;
        foreach (int broker in leaving)
        {
            left += (await call.SendAsync(BrokerApi.Drain(broker))).PartitionsLeft;
        }
        return left;
    }

    // Otherwise the next request would overrule an operator who has decided to keep a silo.
    private static async Task RequireDrainedAsync(Invocation call, int[] leaving)
    {
        BalanceSummary status = await call.SendAsync(BalanceApi.Status());
        Page<BrokerSummary> brokers = await call.SendAsync(BrokerApi.List());
        int[] ended =
        [
            .. brokers.Items.Where(broker => broker.IsAlive).Select(broker => broker.Id).Intersect(leaving).Except(status.Drained),
        ];
        Require(
            ended is [],
            $"The drain of silo {string.Join(", ", ended)} was ended, so no silo may be stopped. To continue, repeat this."
        );
    }

    // A drain leaves the tree to the balancer. If two of its replicas stopped together, it would take no writes.
    private static async Task<string?> FindTreeWaitAsync(Invocation call)
    {
        BalanceWork plan = await call.SendAsync(BalanceApi.Plan());
        return plan.Moves.Any(move => move.Topic == IZNodeTreeGrain.TreeName) ? "Waiting for the znode tree to move." : plan.Waiting;
    }

    private static async Task MoveVotesAsync(Invocation call, int count)
    {
        foreach (QuorumMemberSummary member in (await QuorumView.FindAsync(call))?.Summary.Members ?? [])
        {
            if (member.IsVoter && member.BrokerId >= count)
            {
                await call.SendAsync(ClusterApi.RemoveVoter(member.BrokerId));
            }
        }
    }

    private static void Require(bool condition, string message)
    {
        if (!condition)
        {
            throw new CliException(ExitCodes.Refused, message);
        }
    }
}

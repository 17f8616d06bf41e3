using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Simulator.Checks;
using StreamCoord.Simulator.Kafka;
using StreamCoord.Simulator.Workloads;

namespace StreamCoord.Simulator.Schedules;

/// <summary>Faults that hit a healthy cluster of whole silos, and outlast every timeout. The caller ends them.</summary>
internal sealed class LongFaults(Cluster cluster, ProblemCheck problems, Workload[] clients)
{
    private const int LongFaultMs = 50_000;

    /// <summary>Enough for every silo to notice a fault, and for the rounds that were running to end.</summary>
    private const int NoticeMs = 15_000;

    private readonly World _world = cluster.World;

    public int Count { get; private set; }

    public int ExplainedCount { get; private set; }

    public int HealedCount { get; private set; }

    public async Task RunAnyAsync()
    {
        await _world.DelayAsync(5_000);
        await _world.UntilAsync(problems.FindUnhealthy);
        await _world.Pick(BreakLinkAsync, LoseOneMachineAsync, LoseOneMachineAsync, LoseSeveralMachinesAsync)();
        _world.Note("the long fault ends");
        cluster.AllMachines.ToList().ForEach(machine => machine.IsAway = false);
        Count++;
    }

    // Nothing relays the link, as in an embedded cluster. Each silo must still tell new clients of all brokers (ADR 0054).
    private async Task BreakLinkAsync()
    {
        Machine leader = cluster.MachineOf(cluster.Tree.Row.LeaderNode!.Value);
        Machine other = _world.Pick([.. cluster.Machines.Where(machine => machine != leader)]);
        _world.Note($"the link between {leader} and {other} breaks");
        cluster.Network.Isolate(leader.Number, [other]);
        for (double endMs = _world.NowMs + LongFaultMs; _world.NowMs < endMs; await _world.DelayAsync(1_000))
        {
            (var client, var silo) = (new KafkaClient(cluster, "a new client"), new Route.Broker(_world.Pick(cluster.Machines).Number));
            int? count = (await client.TryAskAsync<MetadataResponse>(silo, new MetadataRequest { Topics = [] }, 12))?.Brokers.Count;
            client.Require(count == cluster.Machines.Count, $"Node {silo.Node} lists only {count ?? 0} brokers.");
        }
    }

    // Clients must go on, and if there is a spare machine, the balancer must rebuild the replicas of one that is down.
    private async Task LoseOneMachineAsync()
    {
        Machine machine = _world.Pick(cluster.Machines);
        bool hasSpare = cluster.Machines.Count > cluster.Setup.ReplicationFactor;
        Harm(machine);
        await _world.DelayAsync(LongFaultMs);
        await _world.AwaitProgressAsync(clients.Where(client => hasSpare || !client.CreatesTopics));
        if (hasSpare && (machine.Silo is null || cluster.Members.IsDead(machine.Silo)))
        {
            await _world.UntilAsync(problems.FindUnhealthy);
            HealedCount++;
        }
    }

    // This exceeds the guarantees, so clients may be stuck, but not without a word.
    private async Task LoseSeveralMachinesAsync()
    {
        Machine[] machines = [.. cluster.AllMachines];
        _world.Random.Shuffle(machines);
        Array.ForEach(machines[..2], Harm);
        await _world.DelayAsync(NoticeMs);
        Dictionary<Workload, int> before = clients.ToDictionary(client => client, client => client.RoundCount);
        await _world.DelayAsync(LongFaultMs - NoticeMs);
        // Not at the end: a full disk can free itself, and the problem is then gone before the client has finished its round.
        string? unexplained = await problems.FindUnexplainedAsync();
        await _world.DelayAsync(NoticeMs);
        if (Array.Find(clients, client => client.RoundCount == before[client] && !client.CreatesTopics) is { } stuck)
        {
            stuck.Client.Require(unexplained is null, $"It is stuck at {stuck.Client.LastAttempt}, but {unexplained}");
            ExplainedCount++;
        }
    }

    private void Harm(Machine machine) => LastingHarm.Cause(cluster, machine);
}

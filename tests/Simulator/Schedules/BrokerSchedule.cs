using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Simulator.Checks;
using StreamCoord.Simulator.Kafka;
using StreamCoord.Simulator.Workloads;

namespace StreamCoord.Simulator.Schedules;

/// <summary>Whole silos serve Kafka clients through random faults, and sometimes through one that outlasts every timeout.</summary>
internal sealed class BrokerSchedule : ISchedule
{
    private const int FaultyMs = 30_000;
    private const int LongFaultMs = 50_000;
    private const int RecoveryMsMax = 120_000;

    private readonly World _world;
    private readonly RandomFaults _faults;
    private readonly CoordinatorCheck _coordinators;
    private readonly Workload[] _workloads;
    private int _longFaultCount;

    public BrokerSchedule(World world)
    {
        _world = world;
        Cluster = new Cluster(world, Setup.DrawWithBrokers(world));
        (_faults, _coordinators) = (new RandomFaults(Cluster), new CoordinatorCheck(Cluster));
        Workload[] all =
        [
            new TransactionalProducer(Cluster, "old-flow", raisesEpochs: false),
            new TransactionalProducer(Cluster, "new-flow", raisesEpochs: true),
            new IdempotentProducer(Cluster),
            new OffsetCommitter(Cluster),
            new RecreatedTopic(Cluster),
            new CompactedTopic(Cluster),
            new ConsumerGroup(Cluster),
            new QueueWorker(Cluster),
        ];
        _workloads = [.. all.Where(_ => world.Chance(35)).DefaultIfEmpty(all[0]), new Operator(Cluster)];
    }

    public Cluster Cluster { get; }

    public bool IsOver { get; private set; }

    public IEnumerable<(string Name, int Count)> Activity =>
        [
            .. _workloads.SelectMany(workload => workload.Activity),
            ("duplicate activations", Cluster.Directory.DuplicateCount),
            ("reloaded coordinators", _coordinators.Count),
            ("long faults", _longFaultCount),
        ];

    public async Task RunAsync()
    {
        _world.Note($"{Cluster.Setup}");
        _faults.End();
        Array.ForEach(_workloads, workload => _world.Spawn(workload.RunAsync));
        await (_world.Chance(85) ? AwaitProgressAsync() : Task.CompletedTask);

        // Without faults, far more of the operator's changes meet a request.
        if (_world.Chance(80))
        {
            _faults.Start();
        }
        await _world.DelayAsync(FaultyMs);
        _world.Note("all faults end");
        _faults.End();
        await AwaitProgressAsync();
        await _coordinators.RunAsync();
        await (_world.Chance(15) ? BreakLinkAsync() : Task.CompletedTask);

        Array.ForEach(_workloads, workload => workload.IsEnding = true);
        await UntilAsync(workload => workload.HasEnded, "cannot finish its checks");
        await _coordinators.RunAsync();
        IsOver = true;
    }

    // Nothing relays the link, as in an embedded cluster. Each silo must still tell new clients of all brokers (ADR 0054).
    private async Task BreakLinkAsync()
    {
        await UntilAsync(
            _ => Cluster.Machines.All(machine => machine.Silo is { IsStopping: false, Process.HasStarted: true }),
            "waits for a silo"
        );
        await _world.DelayAsync(5_000);
        Machine leader = Cluster.MachineOf(Cluster.Tree.Row.LeaderNode!.Value);
        Machine other = _world.Pick([.. Cluster.Machines.Where(machine => machine != leader)]);
        _world.Note($"the link between {leader} and {other} breaks");
        Cluster.Network.Isolate(leader.Number, [other]);
        for (double endMs = _world.NowMs + LongFaultMs; _world.NowMs < endMs; await _world.DelayAsync(1_000))
        {
            (var client, var silo) = (new KafkaClient(Cluster, "a new client"), new Route.Broker(_world.Pick(Cluster.Machines).Number));
            int? count = (await client.TryAskAsync<MetadataResponse>(silo, new MetadataRequest { Topics = [] }, 12))?.Brokers.Count;
            client.Require(count == Cluster.Machines.Count, $"Node {silo.Node} lists only {count ?? 0} brokers.");
        }
        _world.Note("the link returns");
        _faults.End();
        _longFaultCount++;
    }

    // The round that is under way may have begun earlier, so each must finish two.
    private Task AwaitProgressAsync()
    {
        Dictionary<Workload, int> before = _workloads.ToDictionary(workload => workload, workload => workload.RoundCount);
        return UntilAsync(workload => workload.RoundCount > before[workload] + 1, "makes no progress");
    }

    private async Task UntilAsync(Func<Workload, bool> holds, string failure)
    {
        for (double endMs = _world.NowMs + RecoveryMsMax; Array.Find(_workloads, workload => !holds(workload)) is { } late; )
        {
            late.Client.Require(_world.NowMs < endMs, $"It {failure} after {RecoveryMsMax} ms. Last: {late.Client.LastAttempt}");
            await _world.DelayAsync(100);
        }
    }
}

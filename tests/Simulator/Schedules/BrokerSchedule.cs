using StreamCoord.Simulator.Checks;
using StreamCoord.Simulator.Features;
using StreamCoord.Simulator.Workloads;

namespace StreamCoord.Simulator.Schedules;

/// <summary>Whole silos serve Kafka clients through random faults. One of the <see cref="LongFaults"/> and a restore may follow.</summary>
internal sealed class BrokerSchedule : ISchedule
{
    private const int FaultyMs = 30_000;

    private readonly World _world;
    private readonly RandomFaults _faults;
    private readonly LongFaults _longFaults;
    private readonly CoordinatorCheck _coordinators;
    private readonly ProblemCheck _problems;
    private readonly Workload[] _clients;
    private readonly Workload _operator;

    public BrokerSchedule(World world, bool undoes)
    {
        _world = world;
        Cluster = new Cluster(world, Setup.DrawWithBrokers(world));
        (_faults, _coordinators, _problems) = (new RandomFaults(Cluster), new CoordinatorCheck(Cluster), new ProblemCheck(Cluster));
        (Workload Workload, int Percent)[] all =
        [
            (new TransactionalProducer(Cluster, "old-flow", raisesEpochs: false), 25),
            (new TransactionalProducer(Cluster, "new-flow", raisesEpochs: true), 25),
            (new IdempotentProducer(Cluster), 25),
            (new OffsetCommitter(Cluster), 25),
            (new RecreatedTopic(Cluster), 20),
            (new CompactedTopic(Cluster), 20),
            (new ClassicGroup(Cluster), 15),
            (new ConsumerGroup(Cluster), 15),
            (new StreamsGroup(Cluster), 15),
            (new QueueWorker(Cluster), 20),
            (new TransactionalWorker(Cluster), 15),
            (new TableReader(Cluster), Cluster.Setup.Feature == FeatureKind.Tier ? 50 : 0),
            (new OrderedWriter(Cluster), Cluster.Setup.HasBackups ? 70 : 0),
        ];
        // All clients have one address, so the others would share the leak's refusals.
        _clients =
            undoes ? [new UndoneTopic(Cluster)]
            : Cluster.Setup.HasFewGroups ? [new GroupLeak(Cluster)]
            : [.. all.Where(each => world.Chance(each.Percent)).DefaultIfEmpty(all[0]).Select(each => each.Workload)];
        _operator =
            world.Chance(70) ? new Operator(Cluster)
            : world.Chance(60) ? new Maintainer(Cluster)
            : new Downgrader(Cluster);
        _longFaults = new LongFaults(Cluster, _problems, _clients);
    }

    public Cluster Cluster { get; }

    public bool IsOver { get; private set; }

    public IEnumerable<(string Name, int Count)> Activity =>
        [
            .. _clients.Append(_operator).SelectMany(workload => workload.Activity),
            ("duplicate activations", Cluster.Directory.DuplicateCount),
            ("reloaded coordinators", _coordinators.Count),
            ("uploads", Cluster.Bucket.UploadCount),
            ("long faults", _longFaults.Count),
            ("healed clusters", _longFaults.HealedCount),
            ("explained outages", _longFaults.ExplainedCount),
        ];

    public async Task RunAsync()
    {
        _world.Note($"{Cluster.Setup}");
        _faults.End();
        Array.ForEach(_clients, client => _world.Spawn(client.RunAsync));
        await (_world.Chance(85) ? _world.AwaitProgressAsync(_clients) : Task.CompletedTask);
        _world.Spawn(_operator.RunAsync);
        // Without faults, far more of the operator's changes meet a request.
        if (_world.Chance(80))
        {
            _faults.Start();
        }
        Cluster.Network.LateCallPercent = _world.Pick(0, 0, 5);
        Array.ForEach(_clients, client => client.MayMove = _operator is Operator);
        await _world.DelayAsync(FaultyMs);
        Array.ForEach(_clients, client => client.MayMove = false);
        Cluster.Network.LateCallPercent = 0;
        _world.Note("all faults end");
        _faults.End();
        await Task.WhenAll(_world.EndAsync(_operator), _world.AwaitProgressAsync(_clients));
        await _coordinators.RunAsync();
        await (_world.Chance(15) ? _longFaults.RunAnyAsync() : Task.CompletedTask);
        _faults.End();
        await _world.EndAsync(_clients);
        await _world.UntilAsync(_problems.FindUnhealthy);
        await _coordinators.RunAsync();
        await (Cluster.Setup.HasBackups ? new Restore(Cluster, _clients).RunAsync() : Task.CompletedTask);
        IsOver = true;
    }
}

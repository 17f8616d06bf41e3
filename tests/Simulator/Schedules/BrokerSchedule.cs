using StreamCoord.Simulator.Checks;
using StreamCoord.Simulator.Workloads;

namespace StreamCoord.Simulator.Schedules;

/// <summary>Whole silos serve clients through random faults. One of the <see cref="LongFaults"/> and a restore may follow.</summary>
internal sealed class BrokerSchedule : ISchedule
{
    private const int FaultyMs = 30_000;

    private readonly World _world;
    private readonly Focus _focus;
    private readonly RandomFaults _faults;
    private readonly LongFaults _longFaults;
    private readonly CoordinatorCheck _coordinators;
    private readonly ProblemCheck _problems;
    private readonly Workload[] _clients;
    private readonly Workload _operator;
    private readonly Workload[] _auditors;

    public BrokerSchedule(World world, Focus focus, string? onlyClient = null)
    {
        (_world, _focus) = (world, focus);
        Setup setup = Setup.DrawWithBrokers(world);
        Cluster = new Cluster(
            world,
            setup with
            {
                HasZooKeeper = setup.HasZooKeeper || focus is Focus.ZooKeeper or Focus.Apps or Focus.Echoes,
                HasFewGroups = setup.HasFewGroups && onlyClient is null,
            }
        );
        (_faults, _coordinators, _problems) = (new RandomFaults(Cluster), new CoordinatorCheck(Cluster), new ProblemCheck(Cluster));
        (_clients, _auditors) = onlyClient is null ? WorkloadMix.Draw(Cluster, focus) : WorkloadMix.Of(Cluster, focus, onlyClient);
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
            .. _clients.Append(_operator).Concat(_auditors).SelectMany(workload => workload.Activity),
            ("duplicate activations", Cluster.Directory.DuplicateCount),
            ("reloaded coordinators", _coordinators.Count),
            ("uploads", Cluster.Bucket.UploadCount),
            ("lost disks", _faults.LostDiskCount),
            ("long faults", _longFaults.Count),
            ("healed clusters", _longFaults.HealedCount),
            ("explained outages", _longFaults.ExplainedCount),
            .. Cluster.Echoes.Activity,
        ];

    public async Task RunAsync()
    {
        _world.Note($"{Cluster.Setup}");
        // The silo that is ready first becomes the controller.
        await Task.WhenAll(Cluster.AllMachines.Select(StartSoonAsync));
        _faults.End();
        Array.ForEach(_clients, client => _world.Spawn(client.RunAsync));
        await (_world.Chance(85) ? _world.AwaitProgressAsync(_clients) : Task.CompletedTask);
        _world.Spawn(_operator.RunAsync);
        // Without faults, far more of the operator's changes meet a request.
        if (_world.Chance(80))
        {
            _faults.Start();
        }
        Cluster.Network.LateCallPercent = _world.Pick(0, 4, 12);
        if (_focus == Focus.Echoes)
        {
            Cluster.Echoes.Start();
        }
        Array.ForEach(_clients, client => (client.MayMove, client.MayFail) = (_operator is Operator, true));
        await _world.DelayAsync(FaultyMs);
        Array.ForEach(_clients, client => (client.MayMove, client.MayFail) = (false, false));
        Cluster.Network.LateCallPercent = 0;
        Cluster.Echoes.End();
        _world.Note("all faults end");
        _faults.End();
        await Task.WhenAll(_world.EndAsync(_operator), _world.AwaitProgressAsync(_clients));
        await _coordinators.RunAsync();
        await (_world.Chance(15) ? _longFaults.RunAnyAsync() : Task.CompletedTask);
        _faults.End();
        await _world.EndAsync(_clients);
        if (_focus == Focus.Undo && _world.Chance(20))
        {
            await _world.UntilAsync(_problems.FindUnhealthy);
            await new StrandedTopic(Cluster).RunAsync();
            _faults.End();
        }
        Array.ForEach(_auditors, auditor => _world.Spawn(auditor.RunAsync));
        await _world.EndAsync(_auditors);
        await _world.UntilAsync(_problems.FindUnhealthy);
        await _coordinators.RunAsync();
        await (Cluster.Setup.HasBackups ? new Restore(Cluster, _clients).RunAsync() : Task.CompletedTask);
        IsOver = true;
    }

    private async Task StartSoonAsync(Machine machine)
    {
        await _world.DelayAsync(_world.Between(0, _world.Pick(1, 1_500)));
        machine.Start();
    }
}

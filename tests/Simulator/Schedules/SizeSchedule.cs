using StreamCoord.Simulator.Checks;
using StreamCoord.Simulator.Features;
using StreamCoord.Simulator.Workloads;

namespace StreamCoord.Simulator.Schedules;

/// <summary>A <see cref="Resizer"/> changes a cluster that serves clients. After each change, any one silo may fail.</summary>
internal sealed class SizeSchedule : ISchedule
{
    private const int Changes = 6;
    private const int ChangeMsMax = 180_000;

    private readonly World _world;
    private readonly SpareCheck _spares;
    private readonly ProblemCheck _problems;
    private readonly Resizer _resizer;
    private readonly Workload[] _clients;
    private int _lossCount;

    public SizeSchedule(World world)
    {
        _world = world;
        Cluster = new Cluster(
            world,
            Setup.DrawWithBrokers(world) with
            {
                NodeCount = 5,
                VoterCount = world.Pick(1, 3, 3, 3),
                RestartWaitMs = 10_000,
                InSyncMin = 2,
                FragileNode = 0,
                Feature = FeatureKind.None,
                HasBackups = false,
                HasFewGroups = false,
            }
        );
        (_spares, _problems) = (new SpareCheck(Cluster), new ProblemCheck(Cluster));
        _resizer = new Resizer(Cluster, _spares, _problems);
        _clients = [new IdempotentProducer(Cluster), new OffsetCommitter(Cluster)];
    }

    public Cluster Cluster { get; }

    public bool IsOver { get; private set; }

    public IEnumerable<(string Name, int Count)> Activity =>
        [.. _clients.SelectMany(client => client.Activity), .. _resizer.Activity, ("survived losses", _lossCount)];

    public async Task RunAsync()
    {
        _world.Note($"{Cluster.Setup}");
        Cluster.AllMachines.ToList().ForEach(machine => machine.Start());
        Array.ForEach(_clients, client => _world.Spawn(client.RunAsync));
        await _world.AwaitProgressAsync(_clients);
        for (int count = 0; count < Changes; count++)
        {
            await _world.UntilAsync(() => _problems.FindUnhealthy() ?? _spares.FindWeakness());
            Task change = _resizer.ChangeAsync();
            bool isDone = await Task.WhenAny(change, _world.DelayAsync(ChangeMsMax)) == change;
            _resizer.Client.Require(isDone, $"The change does not end. Last: {_resizer.Client.LastAttempt}");
            await change;
            string? weakness = _spares.FindWeakness();
            _resizer.Client.Require(weakness is null, $"After the change, {weakness}");
            await (_world.Chance(50) ? LoseOneAsync() : Task.CompletedTask);
        }
        await _world.EndAsync(_clients);
        await _world.UntilAsync(_problems.FindUnhealthy);
        IsOver = true;
    }

    private async Task LoseOneAsync()
    {
        Machine machine = _world.Pick(_resizer.Members);
        machine.CutPower();
        await _world.DelayAsync(5_000);
        await _world.AwaitProgressAsync(_clients);
        machine.Start();
        _lossCount++;
    }
}

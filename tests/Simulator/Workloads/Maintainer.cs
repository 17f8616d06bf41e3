using StreamCoord.Brokers;
using StreamCoord.Simulator.Kafka;

namespace StreamCoord.Simulator.Workloads;

/// <summary>Restarts the silos in turn, each when the cluster calls that safe, and drains some first. Every drain must finish.</summary>
internal sealed class Maintainer(Cluster cluster) : Workload(cluster, "maintainer", pauseMs: 1_000)
{
    private int _drainCount;

    public override IEnumerable<(string Name, int Count)> Activity => [("rolling restarts", RoundCount), ("drains", _drainCount)];

    protected override async Task RunRoundAsync()
    {
        IReadOnlyList<Machine> machines = Client.Cluster.Machines;
        Machine machine = machines[RoundCount % machines.Count];
        await Client.CallUntilAsync((IStopCheck check) => check.CheckAsync(machine.Node), verdict => verdict!.Obstacles is []);
        if (machines.Count > Client.Cluster.Setup.ReplicationFactor && World.Chance(50))
        {
            Client.Note($"drains {machine}");
            await Client.CallUntilAsync(
                (IBrokerDrain drain) => drain.DrainAsync(machine.Node),
                reply => reply is { Error: ErrorCode.None, PartitionsLeft: 0 }
            );
            _drainCount++;
        }
        await machine.StopAsync();
        await World.DelayAsync(World.Between(0, 2_000));
        machine.Start();
        // This ends the drain, so that the balancer fills the silo again.
        await Client.CallUntilAsync((IBalancer balancer) => balancer.SetMaintenanceAsync(machine.Node, false), isDone => isDone);
    }
}

using StreamCoord.Grains.Brokers;
using StreamCoord.Simulator.GrainRuntime;
using StreamCoord.Simulator.Kafka;

namespace StreamCoord.Simulator.Workloads;

/// <summary>
/// Replaces a silo with the oldest version, and back, while a feature tries to raise the cluster's version. One of the two must be refused:
/// the older silo may never serve once the version has risen.
/// </summary>
internal sealed class Downgrader(Cluster cluster) : Workload(cluster, "downgrader", pauseMs: 1_000)
{
    private bool _isInUse;
    private int _refusedUseCount;
    private int _refusedStartCount;

    public override IEnumerable<(string Name, int Count)> Activity =>
        [("refused features", _refusedUseCount), ("refused older silos", _refusedStartCount)];

    protected override Task PrepareAsync()
    {
        World.Every(100, () =>
            Client.Require(
                !_isInUse || !Client.Cluster.Machines.Any(ServesAsOlder),
                "An older silo serves in a cluster of a newer version."
            )
        );
        return Task.CompletedTask;
    }

    protected override async Task RunRoundAsync()
    {
        Machine machine = World.Pick(Client.Cluster.Machines);
        await machine.StopAsync();
        machine.Kill();
        Client.Note($"downgrades {machine}");
        machine.IsOlder = true;
        World.After(World.Between(0, 100), machine.Start);
        await World.DelayAsync(World.Between(0, World.Pick(1_000, 6_000)));
        ErrorCode? error = await Client.TryCallAsync<ClusterVersion, ErrorCode?>(UseAsync);
        Client.Note($"uses a new feature: {error}");
        _isInUse |= error == ErrorCode.None;
        _refusedUseCount += error == ErrorCode.UnsupportedVersion ? 1 : 0;
        await World.DelayAsync(3_000);
        _refusedStartCount += machine.IsOlder ? 0 : 1;
        if (machine.IsOlder)
        {
            machine.IsOlder = false;
            await machine.StopAsync();
            machine.Kill();
            machine.Start();
        }
    }

    private static async Task<ErrorCode?> UseAsync(ClusterVersion version)
    {
        try
        {
            await version.RequireAsync(ClusterVersion.Newest, "The feature");
            return ErrorCode.None;
        }
        catch (OperationRefusedException refusal)
        {
            return refusal.Error;
        }
    }

    private static bool ServesAsOlder(Machine machine) =>
        machine.Silo is BrokerSilo { Process.HasStarted: true, IsStopping: false } silo
        && silo.View.LocalGrainManifest == GrainClasses.OlderManifest;
}

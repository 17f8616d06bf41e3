using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Simulator.GrainRuntime;
using StreamCoord.Simulator.Kafka;
using StreamCoord.Topics;

namespace StreamCoord.Simulator.Workloads;

/// <summary>
/// Replaces a silo with a version that lacks the key index, and back, while a client tries to turn that on. One of the two must be refused:
/// the older silo may never serve once the setting is accepted.
/// </summary>
internal sealed class Downgrader(Cluster cluster) : Workload(cluster, "downgrader", pauseMs: 1_000)
{
    private bool _isInUse;
    private int _refusedUseCount;
    private int _refusedStartCount;

    public override IEnumerable<(string Name, int Count)> Activity =>
        [("refused capabilities", _refusedUseCount), ("refused older silos", _refusedStartCount)];

    protected override Task PrepareAsync()
    {
        World.Every(100, () =>
            Client.Require(!_isInUse || !Client.Cluster.Machines.Any(ServesAsOlder), "An older silo serves beside a key index.")
        );
        return Client.CreateTopicAsync(Name, partitionCount: 1);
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
        IncrementalAlterConfigsRequest use = Requests.Configure(Requests.TopicResource, Name, TopicConfigs.KeyIndex, "true");
        var error = (ErrorCode?)
            (await Client.TryAskAsync<IncrementalAlterConfigsResponse>(Route.AnyBroker, use, 1))?.Responses[0].ErrorCode;
        Client.Note($"turns the key index on: {error}");
        _isInUse |= error == ErrorCode.None;
        _refusedUseCount += error == ErrorCode.InvalidConfig ? 1 : 0;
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

    private static bool ServesAsOlder(Machine machine) =>
        machine.Silo is BrokerSilo { Process.HasStarted: true, IsStopping: false } silo
        && silo.View.LocalGrainManifest == GrainClasses.OlderManifest;
}

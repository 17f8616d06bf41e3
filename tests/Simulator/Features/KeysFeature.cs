using StreamCoord.Log;
using StreamCoord.Simulator.Checks;
using StreamCoord.Simulator.Clients;

namespace StreamCoord.Simulator.Features;

/// <summary>
/// Writers compete for keys with conditions, while each replica keeps a key index and may compact its log. No update may be lost, all
/// calls must be linearizable (<see cref="KeyCheck"/>), and in the end every replica's index must find every key.
/// </summary>
internal sealed class KeysFeature : Feature
{
    private const int WritersPerPartition = 4;
    private const int SettleMsMax = 90_000;

    private readonly Cluster _cluster;
    private readonly TopicClients _clients;
    private readonly World _world;
    private readonly KeyCheck[] _checks;
    private readonly KeyWriter[] _writers;
    private long _lastId;

    public KeysFeature(Cluster cluster, TopicClients clients)
    {
        (_cluster, _clients, _world) = (cluster, clients, cluster.World);
        _checks = [.. cluster.Topic.Select(partition => new KeyCheck(partition))];
        _writers =
        [
            .. _checks.SelectMany(check => Enumerable.Range(1, WritersPerPartition).Select(id => new KeyWriter(cluster, check, id))),
        ];
    }

    public override IEnumerable<(string Name, int Count)> Activity =>
        [
            ("conditional writes", _checks.Sum(check => check.WriteCount)),
            ("retried writes", _checks.Sum(check => check.RetriedCount)),
            ("conflicts", _checks.Sum(check => check.ConflictCount)),
            ("reads by key", _checks.Sum(check => check.ReadCount)),
        ];

    public override void Start()
    {
        foreach (KeyCheck check in _checks)
        {
            check.Partition.NeededFrom = check.End;
            _world.Every(300, () => _world.Spawn(() => ConsumeAsync(check)));
            _world.Every(200, () => _world.Spawn(() => CompeteAsync(check)));
        }
        _world.Every(300, () => _world.Spawn(_world.Pick(_writers).ReadHistoryAsync));
        _cluster.SiloStarted += silo =>
        {
            foreach (PartitionCheck partition in _cluster.Setup.Feature == FeatureKind.Tier ? [] : _cluster.Topic)
            {
                silo.Repeat(2_000, () => MaintainAsync(partition, silo.FindConfigured(partition)?.Log));
            }
        };
    }

    public override async Task CheckAsync()
    {
        foreach (KeyCheck check in _checks)
        {
            await UntilAsync(check, "A conditional write does not end.", () =>
                Task.FromResult(!WritersOf(check).Any(each => each.IsWriting))
            );
            foreach (Machine machine in _cluster.Machines.Where(machine => check.Partition.Row.Keeps(machine.Replica)))
            {
                await UntilAsync(check, $"The keys of {machine} cannot be read.", () => TryReadAllAsync(check, machine));
            }
            Offset end = check.Partition.CommittedEnd;
            await UntilAsync(check, "A consumer does not reach the end.", () => Task.FromResult(check.End >= end));
        }
    }

    private IEnumerable<KeyWriter> WritersOf(KeyCheck check) => _writers.Where(writer => writer.Check == check);

    // Several writers start at once, so that they read the same state, and their batches meet in one group.
    private Task CompeteAsync(KeyCheck check)
    {
        _lastId = Math.Max(_lastId, SimulatedProcess.Origin.ToUnixTimeMilliseconds() + (long)_world.NowMs);
        return Task.WhenAll(
            WritersOf(check)
                .Where(writer => !writer.IsBusy && _world.Chance(50))
                .Select(writer => writer.UpdateAsync(++_lastId, _clients.MayWrite(check.Partition)))
        );
    }

    private async Task ConsumeAsync(KeyCheck check)
    {
        if (_cluster.Serving is [_, ..] silos)
        {
            var calls = new PartitionClient(_world.Pick(silos), check.Partition);
            using RecordData data = (await calls.FetchAsync(new FetchRequest(check.End, 64 * 1024, MaxWaitMs: 0))).Data;
            check.Consume(data.Bytes.Span);
        }
    }

    private static async Task MaintainAsync(PartitionCheck partition, PartitionLog? log)
    {
        if (log is null)
        {
            return;
        }
        if (log.Config.Compacts)
        {
            log.Maintenance.CompactionLimit = partition.CompactedTo = partition.NeededFrom!.Value;
            partition.DispensableTo = Offset.Max(partition.DispensableTo, partition.CompactedTo);
        }
        await log.Maintenance.MaintainAsync();
    }

    private static async Task<bool> TryReadAllAsync(KeyCheck check, Machine machine)
    {
        var request = new KeysRequest([.. Enumerable.Range(0, KeyWriter.KeyCount).Select(key => KeyQuery.Latest(new[] { (byte)key }))]);
        foreach (KeysRequest part in request.Queries.Chunk(4).Select(queries => new KeysRequest(queries)))
        {
            (KeysReply reply, _) = await check.Partition.ReplicaOn(machine)!.Log.Keys.ReadAsync(part, CancellationToken.None);
            if (reply.Error != ErrorCode.None)
            {
                machine.Process!.World.Trace($"{machine} cannot read the keys of {check.Partition}: {reply.Message}");
                return false;
            }
            check.Read(part, seenEnd: null, reply);
        }
        return true;
    }

    private async Task UntilAsync(KeyCheck check, string failure, Func<Task<bool>> holds)
    {
        for (double untilMs = _world.NowMs + SettleMsMax; !await holds(); await _world.DelayAsync(200))
        {
            check.Partition.Require(_world.NowMs < untilMs, failure);
        }
    }
}

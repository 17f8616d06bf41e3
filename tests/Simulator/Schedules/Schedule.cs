using StreamCoord.Simulator.Checks;
using StreamCoord.Simulator.Clients;
using StreamCoord.Simulator.Features;

namespace StreamCoord.Simulator.Schedules;

/// <summary>
/// One seed's story: random faults, a recovery that one machine may miss, a full recovery, and one of the <see cref="Endings"/>.
/// </summary>
internal sealed class Schedule : ISchedule
{
    private const int FaultyMs = 30_000;
    private const int RecoveryMsMax = 120_000;

    private readonly World _world;
    private readonly TopicClients _topic;
    private readonly TreeClients _tree;
    private readonly RandomFaults _faults;
    private readonly Feature[] _features;

    public Schedule(World world, bool hasKeys)
    {
        _world = world;
        Cluster = new Cluster(world, hasKeys ? Setup.DrawWithKeys(world) : Setup.Draw(world));
        (_topic, _tree, _faults) = (new TopicClients(Cluster), new TreeClients(Cluster), new RandomFaults(Cluster));
        Feature? feature = Cluster.Setup.Feature switch
        {
            FeatureKind.Tier => new TierFeature(Cluster, _topic),
            FeatureKind.Queue => new QueueFeature(Cluster, _topic),
            FeatureKind.Mirror => new MirrorFeature(Cluster, _topic),
            _ => null,
        };
        _features = [.. new[] { feature, hasKeys ? new KeysFeature(Cluster, _topic) : null }.OfType<Feature>()];
    }

    public Cluster Cluster { get; }

    public bool IsOver { get; private set; }

    public IEnumerable<(string Name, int Count)> Activity =>
        [
            ("acknowledgements", Cluster.Partitions.Sum(partition => partition.AcknowledgedCount)),
            ("reads", Cluster.Partitions.Sum(partition => partition.ReadCount)),
            ("idle reads", Cluster.Partitions.Sum(partition => partition.IdleReadCount)),
            ("znode writes", _tree.WriteCount),
            ("terms", Cluster.Partitions.Sum(partition => partition.TermCount)),
            ("moves", Cluster.Partitions.Sum(partition => partition.MoveCount)),
            ("elections of eligible replicas", Cluster.Partitions.Sum(partition => partition.EligibleElectionCount)),
            ("withdrawals", Cluster.Partitions.Sum(partition => partition.WithdrawalCount)),
            ("commits without a follower", Cluster.Partitions.Sum(partition => partition.MajorityCommitCount)),
            ("takeovers by a longer log", Cluster.Partitions.Sum(partition => partition.PassCount)),
            ("rollbacks", _faults.RollBackCount),
            ("changed bits", _faults.RotCount),
            .. _features.SelectMany(feature => feature.Activity),
        ];

    public async Task RunAsync()
    {
        _world.Note($"{Cluster.Setup}");
        _faults.End();
        _topic.Start();
        _tree.Start();
        Array.ForEach(_features, feature => feature.Start());
        await _world.DelayAsync(_world.Pick(0, 4_000));

        _topic.AreVarying = true;
        _faults.Start();
        await _world.DelayAsync(FaultyMs);
        await _faults.Alone;
        _topic.AreVarying = false;

        await (_world.Chance(30) ? RecoverWithoutOneAsync() : Task.CompletedTask);
        _world.Note("all faults end");
        _faults.End();
        await RecoverAsync();
        await (Interruptions.Suit(Cluster.Setup) && _world.Chance(40) ? new Interruptions(this).RunAnyAsync() : Task.CompletedTask);
        await new Endings(this).RunAnyAsync();
        IsOver = true;
    }

    /// <summary>Waits until every replica is in sync, and then compares their files.</summary>
    public async Task RecoverAsync()
    {
        await AwaitWritesAsync(Cluster.Partitions, RecoveryMsMax);
        await UntilAsync(RecoveryMsMax, Cluster.Partitions, IsWhole, "is not fully replicated");
        // Nothing but scrubbing may find damage that clients have not read. A pass can just have begun, or wait for a lost call.
        await _world.DelayAsync(_faults.RotCount > 0 ? (2.5 * Setup.ScrubIntervalMs) + Cluster.CallTimeoutMs : 0);
        SetWriting(false);
        await UntilAsync(
            RecoveryMsMax,
            Cluster.Partitions,
            partition => IsWhole(partition) && HasSettled(partition),
            "has replicas that differ"
        );
        foreach (PartitionCheck partition in Cluster.Partitions)
        {
            await partition.CheckFilesAsync();
        }
        foreach (Feature feature in _features)
        {
            await feature.CheckAsync();
        }
        SetWriting(true);
    }

    /// <summary>Fails unless each partition acknowledges a write that is sent from now on.</summary>
    public Task AwaitWritesAsync(IEnumerable<PartitionCheck> partitions, int limitMs, Func<PartitionCheck, bool>? isExcused = null)
    {
        // Writes that are in flight may still complete.
        double fromMs = _world.NowMs + 500;
        return UntilAsync(
            limitMs,
            partitions,
            partition =>
                (partition == Cluster.Tree ? _tree.AcknowledgedMs : partition.AcknowledgedMs) > fromMs
                || isExcused?.Invoke(partition) == true,
            "has accepted no write"
        );
    }

    public void SetWriting(bool areWriting) => (_topic.AreWriting, _tree.AreWriting) = (areWriting, areWriting);

    /// <summary>Waits a moment, and fails unless the leader commits what it has written by then.</summary>
    public async Task AwaitCommitAsync(PartitionCheck partition, int limitMs)
    {
        await _world.DelayAsync(100);
        Offset end = partition.ReplicaOn(Cluster.MachineOf(partition.Row.LeaderNode!.Value))!.Log.EndOffset;
        await UntilAsync(limitMs, [partition], _ => partition.CommittedEnd >= end, $"has not committed offset {end}");
    }

    private async Task UntilAsync(int limitMs, IEnumerable<PartitionCheck> partitions, Func<PartitionCheck, bool> holds, string failure)
    {
        for (double untilMs = _world.NowMs + limitMs; partitions.FirstOrDefault(partition => !holds(partition)) is { } late; )
        {
            if (_world.NowMs > untilMs)
            {
                _world.Fail($"{late} {failure} after {limitMs} ms. It has {late.Describe()}");
            }
            await _world.DelayAsync(100);
        }
    }

    private async Task RecoverWithoutOneAsync()
    {
        Machine absent = _world.Pick(Cluster.Machines);
        // The store needs its majority, and a voter that has restarted may have to hear from all others.
        if (Cluster.Setup.HasDatabase || Cluster.Setup.FragileNode == 0)
        {
            _world.Note($"all faults end, but {absent} stays away");
            absent.IsAway = true;
            absent.Kill();
            _faults.End();
            await AwaitWritesAsync(Cluster.Partitions, RecoveryMsMax, partition => Needs(partition, absent));
            absent.IsAway = false;
        }
    }

    // True if the documented rules keep the partition offline until the machine returns.
    private bool Needs(PartitionCheck partition, Machine absent) =>
        (partition != Cluster.Tree && partition.Row.Replicas.Count(node => node != absent.Node) < Cluster.InSyncMin)
        || (partition == Cluster.Tree && Cluster.Setup.NodeCount < 3)
        || !partition.CanDoWithout(absent.Node)
        || Cluster.Machines.Any(machine => partition.ReplicaOn(machine)?.Leadership.FindAwaited().Contains(absent.Node) == true);

    private bool IsWhole(PartitionCheck partition) =>
        !partition.Row.Assignment.IsMoving
        && Cluster.Machines.All(machine => machine.Silo is { IsMember: true, IsStopping: false })
        && partition
            .Row.InSync.Members.ToHashSet()
            .SetEquals(
                partition.Row.Replicas.Take(partition == Cluster.Tree ? 3 : int.MaxValue).Select(node => Cluster.MachineOf(node).Replica)
            );

    private bool HasSettled(PartitionCheck partition) =>
        Cluster.Machines.All(machine =>
            partition.Row.Keeps(machine.Replica)
                ? partition.ReplicaOn(machine) is { IsVerified: true, Log.Health.DamagedFrom: null } replica
                    && replica.Log.HighWatermark == partition.CommittedEnd
                : partition.ReplicaOn(machine) is null
        );
}

using System.Data.Common;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Simulator.Checks;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Simulator.Schedules;

/// <summary>
/// Causes faults and an operator's changes at random. Each schedule uses only some kinds, so that rare combinations are not drowned by
/// the others. Only the fragile node loses data, and only while another node has it.
/// </summary>
internal sealed class RandomFaults(Cluster cluster)
{
    private readonly World _world = cluster.World;
    private readonly List<(SimulatedDisk Files, ReplicaId Replica, CommitMark[] Ends)> _copies = [];
    private bool _isOn;
    private bool _hasBeenWhole;

    /// <summary>Incomplete while one fault must stay the only one.</summary>
    public Task Alone { get; private set; } = Task.CompletedTask;

    public int RollBackCount { get; private set; }

    public int LostDiskCount { get; private set; }

    public int RotCount { get; private set; }

    private Machine AnyMachine =>
        _world.Chance(50) && _world.Pick(cluster.Partitions).Row.LeaderNode is { } leader
            ? cluster.MachineOf(leader)
            : _world.Pick(cluster.AllMachines);

    private Machine? Fragile => cluster.Setup.FragileNode == 0 ? null : cluster.Machines[cluster.Setup.FragileNode - 1];

    public void Start()
    {
        // With whole silos, an operator makes these changes through the gateway.
        Action[] changes = cluster.Setup.HasBrokers ? [] : [Reassign, MoveLeader, cluster.ChangeCommitRule];
        Action[] losses = cluster.Setup.HasBrokers ? [StopBucket, LoseDisk] : [LoseDisk, RollBack, RollBack, RollBack, Rot];
        Action[] kinds =
        [
            Crash,
            CrashAtAWrite,
            CrashAll,
            Stop,
            Pause,
            CutOneWay,
            Isolate,
            HangDisk,
            LimitDisk,
            FillDisk,
            FailFlush,
            MakeReadOnly,
            .. changes,
            Stutter,
            .. losses,
        ];
        Action[] chosen = [.. kinds.Where(_ => _world.Chance(45)).DefaultIfEmpty(Crash)];
        (_isOn, cluster.Network.FaultPercent, cluster.NoticePercent) = (true, _world.Pick(0, 0.3, 2), _world.Pick(3, 15, 60));
        _world.Every(_world.Pick(1_000, 2_000, 4_000), () => (_isOn && Alone.IsCompleted ? _world.Pick(chosen) : null)?.Invoke());
        if (!cluster.Setup.HasBrokers)
        {
            _world.Every(2_000, CopyDisk);
        }
    }

    /// <summary>Ends every fault, and starts the machines that are not away.</summary>
    public void End()
    {
        _isOn = false;
        Heal();
    }

    private void Heal()
    {
        (cluster.Network.FaultPercent, cluster.NoticePercent) = (0, 30);
        cluster.Network.Heal();
        cluster.Bucket.IsDown = false;
        foreach (Machine machine in cluster.AllMachines)
        {
            machine.Drive.Repair();
            machine.Process?.Resume();
            machine.Start();
        }
    }

    // Shorter than a lease, longer than a lease, or longer than a follower may lag.
    private void Later(Action action) =>
        _world.After(_world.Between(5, _world.Pick(1_000, 5_000, 16_000)), () => (_isOn ? action : null)?.Invoke());

    private void Crash() => Crash(AnyMachine);

    private void Crash(Machine machine)
    {
        (cluster.Setup.Flushes && _world.Chance(50) ? (Action)machine.CutPower : machine.Kill)();
        Later(machine.Start);
    }

    private void CrashAtAWrite()
    {
        (Machine machine, int left) = (AnyMachine, _world.Random.Next(30));
        machine.Drive.BeforeChange = () => (left-- == 0 ? (Action)(() => Crash(machine)) : null)?.Invoke();
    }

    private void CrashAll()
    {
        foreach (Machine machine in cluster.Machines.Where(_ => _world.Chance(70)))
        {
            Crash(machine);
        }
    }

    private void Stop() =>
        _world.Spawn(async () =>
        {
            Machine machine = AnyMachine;
            await machine.StopAsync();
            _world.After(_world.Between(5, 3_000), machine.Start);
        });

    private void Pause()
    {
        foreach (Machine machine in _world.Chance(70) ? [AnyMachine] : new[] { AnyMachine, cluster.AllMachines[0] })
        {
            Pause(machine);
        }
    }

    private void Pause(Machine machine)
    {
        if (machine.Process is { } process)
        {
            _world.Note($"{machine} is paused");
            process.Pause();
            Later(process.Resume);
        }
    }

    // Too short for anyone to notice, so the machine falls behind and stays in sync.
    private void Stutter()
    {
        if (_world.Pick(cluster.Machines) is { Process: { } process } machine)
        {
            _world.Note($"{machine} is paused briefly");
            process.Pause();
            _world.After(_world.Between(50, 900), () => (_isOn ? (Action)process.Resume : null)?.Invoke());
            // The leader often fails meanwhile, when its followers differ most.
            _world.After(_world.Between(50, 600), () => (_isOn && Alone.IsCompleted && _world.Chance(50) ? (Action)Crash : null)?.Invoke());
        }
    }

    private void CutOneWay()
    {
        (Machine one, Machine other) = (AnyMachine, _world.Pick(cluster.AllMachines));
        (Machine from, Machine to) = _world.Chance(50) ? (one, other) : (other, one);
        _world.Note($"{from} cannot reach {to}");
        cluster.Network.Cut(from.Number, to.Number);
        Later(cluster.Network.Heal);
    }

    private void Isolate()
    {
        Machine machine = AnyMachine;
        bool losesStore = _world.Chance(50);
        _world.Note($"{machine} is cut from {(losesStore ? "all machines" : "the other silos")}");
        cluster.Network.Isolate(machine.Number, losesStore ? cluster.AllMachines : cluster.Machines);
        Later(cluster.Network.Heal);
    }

    private void StopBucket()
    {
        _world.Note("the bucket is down");
        cluster.Bucket.IsDown = true;
        Later(() => cluster.Bucket.IsDown = false);
    }

    private void HangDisk() => HarmDisk("hangs", machine => machine.Drive.Hang());

    private void LimitDisk() =>
        HarmDisk("is at its limit", machine => machine.Drive.Budget = (_world.Pick(30, 300), _world.Pick(100_000, 1_000_000)));

    private void FillDisk() => HarmDisk("is full", machine => machine.Drive.Fill(freeBytes: _world.Random.Next(_world.Pick(300, 20_000))));

    // This and the next lose what is not flushed, which a topic without flushes would have acknowledged.
    private void MakeReadOnly() => HarmDisk("is read-only", machine => machine.Drive.IsReadOnly = cluster.Setup.Flushes);

    private void FailFlush() =>
        HarmDisk("fails to flush", machine => machine.Drive.Files.FlushFailures = cluster.Setup.Flushes ? _world.Random.Next(1, 4) : 0);

    private void HarmDisk(string state, Action<Machine> harm)
    {
        Machine machine = AnyMachine;
        _world.Note($"the disk of {machine} {state}");
        harm(machine);
        Later(machine.Drive.Repair);
    }

    private void Reassign() =>
        Operate(
            async (silo, partition) =>
            {
                NodeId[] nodes = [.. cluster.Machines.Select(machine => machine.Node)];
                _world.Random.Shuffle(nodes);
                Assignment present = partition.Row.Assignment;
                Assignment next = _world.Chance(20) ? present.CallOff() : present.MoveTo(nodes[..cluster.Setup.ReplicationFactor]);
                if (
                    await silo.Get<ILeadershipTable>()
                        .AssignAsync(partition.TopicId, partition.Partition, partition.Row.InSync.Version, next) is
                    { } row
                )
                {
                    await silo.Replicas.NotifyAsync([row]);
                }
            }
        );

    private void MoveLeader() =>
        Operate(
            (silo, partition) =>
                silo.Get<IPeers>()
                    .MoveLeadershipAsync(
                        partition.Row.LeaderNode ?? silo.Replica.Node,
                        partition.TopicId,
                        partition.Partition,
                        _world.Pick(partition.Row.Replicas)
                    )
        );

    private void Operate(Func<SimulatedSilo, PartitionCheck, Task> change) =>
        _world.Spawn(async () =>
        {
            try
            {
                await (cluster.Serving is [_, ..] silos ? change(_world.Pick(silos), _world.Pick(cluster.Topic)) : Task.CompletedTask);
            }
            catch (Exception failure) when (failure is DbException or TimeoutException)
            {
                // The operator gives up.
            }
        });

    private Machine? FindSpare() =>
        Fragile is { } machine && cluster.Partitions.All(partition => partition.CanDoWithout(machine.Node)) ? machine : null;

    private void LoseDisk()
    {
        // The first silo of a new cluster has the only copy of the internal topics, until the others have caught up.
        _hasBeenWhole |=
            !cluster.Setup.HasBrokers
            || cluster
                .StoreMembers.Select(store => LeadershipRows.All(store.Member!.Committed.State).ToArray())
                .Any(rows => rows.Length > 1 && rows.All(row => row.InSync.Members.Count > 1));
        if (_hasBeenWhole && FindSpare() is { } machine)
        {
            machine.ReplaceDisk();
            LostDiskCount++;
            Later(machine.Start);
        }
    }

    private void CopyDisk()
    {
        if (
            _isOn
            && Fragile is { } machine
            && cluster.Partitions.Select(partition => partition.ReplicaOn(machine)?.Log).ToArray() is var logs
            && machine.Silo is { IsMember: true }
            && logs.All(log => log is null or { Files.KnownSizeBytes: not null })
        )
        {
            CommitMark[] ends =
            [
                .. logs.Select(log => log is null ? CommitMark.None : new CommitMark(log.EndOffset, log.EpochBefore(log.EndOffset))),
            ];
            _copies.Add((machine.Drive.Copy(), machine.Replica, ends));
        }
    }

    private void RollBack()
    {
        if (FindSpare() is { } machine && cluster.Partitions.All(partition => partition.IsCoveredByAll(machine)))
        {
            RollBack(machine);
        }
        else if (Fragile is not null)
        {
            var alone = new TaskCompletionSource();
            Alone = alone.Task;
            _world.Spawn(async () =>
            {
                await RollBackAloneAsync(Fragile);
                alone.SetResult();
            });
        }
    }

    // Records that a majority has committed may have only one other copy, so no second machine may be away. One can lag, though.
    private async Task RollBackAloneAsync(Machine fragile)
    {
        (double faultPercent, double noticePercent) = (cluster.Network.FaultPercent, cluster.NoticePercent);
        _world.Note("other faults pause");
        Heal();
        await _world.DelayAsync(3_500);
        if (cluster.Serving.Count == cluster.Machines.Count && cluster.Serving.All(silo => !silo.IsStopping))
        {
            cluster.NoticePercent = 0;
            SimulatedProcess slow = _world.Pick(cluster.Machines).Process!;
            slow.Pause();
            _world.After(_world.Between(400, 1_500), slow.Resume);
            await _world.DelayAsync(_world.Between(50, 400));
            if (FindSpare() is not null)
            {
                RollBack(fragile);
                cluster.Machines.ToList().ForEach(machine => machine.Start());
            }
            await _world.DelayAsync(1_000);
            for (int i = 0; i < 600 && !cluster.Partitions.All(partition => partition.IsVerifiedOn(fragile)); i++)
            {
                await _world.DelayAsync(100);
            }
        }
        (cluster.Network.FaultPercent, cluster.NoticePercent) = (faultPercent, noticePercent);
    }

    // Often stops the others too, so that no replica remembers more than its disk does.
    private void RollBack(Machine machine)
    {
        // Two replicas cannot always tell which of their logs ends in replaced records (ADR 0031).
        SimulatedDisk[] usable =
        [
            .. _copies
                .Where(copy => copy.Replica == machine.Replica)
                .TakeLast(4)
                .Where(copy => !cluster.Partitions.Zip(copy.Ends).Any(each => each.First.MayBeAbandoned(each.Second)))
                .Select(copy => copy.Files),
        ];
        if (usable.Length > 0)
        {
            bool stopsAll = _world.Chance(50);
            cluster.Machines.Where(each => each == machine || stopsAll).ToList().ForEach(Crash);
            _world.Note($"the disk of {machine} is rolled back");
            machine.Drive.Replace(_world.Pick(usable).Crash(_world.Random));
            Damage(machine);
            RollBackCount++;
        }
    }

    private void Rot()
    {
        // Only committed records are sure to have another copy.
        if (
            FindSpare() is { Silo: not null } machine
            && cluster.Partitions.All(each =>
                each.ReplicaOn(machine)?.Log is { } log
                    ? log.Files.KnownSizeBytes is not null && log.EndOffset <= each.CommittedEnd && each.IsCoveredByAll(machine)
                    : !each.Row.Keeps(machine.Replica)
            )
            && machine.Drive.Rot(_world.Pick(".log", "")) is { } path
        )
        {
            _world.Note($"a bit changes in {path} of {machine}");
            RotCount++;
            Damage(machine);
        }
    }

    private void Damage(Machine machine)
    {
        foreach (PartitionCheck partition in cluster.Partitions)
        {
            partition.Damaged.Add(machine.Node);
        }
    }
}

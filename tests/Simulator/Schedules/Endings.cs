using StreamCoord.Grains.ZNodes;
using StreamCoord.Simulator.Checks;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Simulator.Schedules;

/// <summary>Faults that hit a healthy cluster and never end. The machines that are left must accept writes again, within a limit.</summary>
internal sealed class Endings(Schedule schedule)
{
    /// <summary>What docs/operating/faults.md promises for a disk that hangs.</summary>
    private const int HungDiskMsMax = 10_000;

    /// <summary>Enough for a call to time out, and for a follower to leave the in-sync set.</summary>
    private const int FailOverMsMax = 60_000;

    /// <summary>Far below a lease, and above what a few of the slowest flushes take.</summary>
    private const int MajorityCommitMsMax = 900;

    private readonly Cluster _cluster = schedule.Cluster;
    private readonly World _world = schedule.Cluster.World;

    public Task RunAnyAsync()
    {
        // In these endings more than a minority is down for a while, which only a store on another machine survives.
        bool isStoreSafe = _cluster.Setup.HasDatabase && _world.Chance(60);
        return (isStoreSafe, _cluster.Setup.ReplicationFactor, _cluster.InSyncMin) switch
        {
            (true, 3, _) when _cluster.CommitsOnMajority && _world.Chance(40) => LeaderIsRolledBackAsync(_world.Pick(_cluster.Topic)),
            (true, _, _)
                when _cluster.Partitions.All(each => each.Row.InSync.LaggingMax == 0) && !_cluster.CommitsOnMajority && _world.Chance(30) =>
                RestoredLeaderStartsFirstAsync(_world.Pick(_cluster.Topic)),
            (true, 3, 2) => FollowersFailTogetherAsync(_world.Pick(_cluster.Topic)),
            (true, 2, _) when _cluster.Setup.Flushes => DiskIsLostDuringRecoveryAsync(_world.Pick(_cluster.Topic)),
            (_, >= 3, _) when _cluster.CommitsOnMajority && _world.Chance(25) => FollowerIsPausedAsync(_world.Pick(_cluster.Partitions)),
            (_, 3, _) when _cluster.CommitsOnMajority && _cluster.Setup.HasDatabase && _world.Chance(50) => SuccessorLosesTheLeaderAsync(
                _world.Pick(_cluster.Topic)
            ),
            _ => OneMachineFailsAsync(_world.Pick(_cluster.Machines)),
        };
    }

    private async Task OneMachineFailsAsync(Machine machine)
    {
        LastingHarm.Cause(_cluster, machine);
        foreach (PartitionCheck partition in _cluster.Topic.Where(_ => machine.Drive.IsReadOnly && !_cluster.Setup.Flushes))
        {
            partition.Damaged.Add(machine.Node);
        }
        PartitionCheck[] writable =
        [
            .. _cluster.Topic.Where(each => each.Row.Replicas.Count(node => node != machine.Node) >= _cluster.InSyncMin),
        ];
        await schedule.AwaitWritesAsync(writable, machine.Drive.Hangs ? HungDiskMsMax : FailOverMsMax);
        await schedule.AwaitWritesAsync([_cluster.Tree], FailOverMsMax);
        if (machine is { Drive.Hangs: true, Silo: { } silo })
        {
            await AwaitZNodeDataAsync(silo);
        }
    }

    // Data that is not in memory comes from the tree's log.
    private Task AwaitZNodeDataAsync(SimulatedSilo silo)
    {
        TreeLog log = silo.Get<TreeLog>();
        Task? reading = null;
        return _world.UntilAsync(() =>
        {
            reading = reading is { Exception: null } ? reading : log.ReadAsync(log.StartOffset, maxBytes: 1);
            return reading.IsCompletedSuccessfully || !silo.Process.IsAlive ? null : $"{silo.Machine} cannot read the data of znodes";
        });
    }

    private async Task FollowerIsPausedAsync(PartitionCheck partition)
    {
        await schedule.AwaitWritesAsync([partition], FailOverMsMax);
        Machine follower = _world.Pick([
            .. partition
                .Row.InSync.Members.Where(member => member.Node != partition.Row.LeaderNode)
                .Select(member => _cluster.MachineOf(member.Node)),
        ]);
        _world.Note($"ending: {follower}, a follower of {partition}, is paused for good");
        (follower.IsAway, _cluster.NoticePercent) = (true, 0);
        follower.Process!.Pause();
        // Also while the follower leaves the in-sync set.
        for (double untilMs = _world.NowMs + 12_000; _world.NowMs < untilMs; )
        {
            await schedule.AwaitCommitAsync(partition, MajorityCommitMsMax);
        }
    }

    // The other follower keeps renewing the leader's lease, until the successor is announced.
    private async Task SuccessorLosesTheLeaderAsync(PartitionCheck partition)
    {
        await schedule.AwaitWritesAsync([partition], FailOverMsMax);
        Machine leader = _cluster.MachineOf(partition.Row.LeaderNode!.Value);
        Machine successor = partition.Row.Replicas.Select(_cluster.MachineOf).First(machine => machine != leader);
        _world.Note($"ending: {successor} loses the leader of {partition}, which is later isolated for good");
        _cluster.NoticePercent = 0;
        // With a shorter log, it would pass the leadership on.
        schedule.SetWriting(false);
        await _world.DelayAsync(1_000);
        _cluster.Network.Cut(leader.Number, successor.Number);
        await _world.DelayAsync(_world.Between(1_500, 2_500));
        _world.After(500, () => schedule.SetWriting(true));
        (leader.IsAway, _cluster.NoticePercent) = (true, 100);
        _cluster.Network.Isolate(leader.Number, _cluster.AllMachines);
        await schedule.AwaitWritesAsync([partition], FailOverMsMax);
    }

    // The newest records are then on one follower alone, which is the last to respond.
    private async Task LeaderIsRolledBackAsync(PartitionCheck partition)
    {
        await schedule.AwaitWritesAsync(_cluster.Partitions, FailOverMsMax);
        Machine leader = _cluster.MachineOf(partition.Row.LeaderNode!.Value);
        Machine[] followers = [.. partition.Row.Replicas.Select(_cluster.MachineOf).Where(machine => machine != leader)];
        _world.Note($"ending: the leader of {partition} is rolled back while a follower lags");
        SimulatedDisk copy = leader.Drive.Copy();
        _cluster.NoticePercent = 0;
        followers[0].Kill();
        await _world.DelayAsync(700);
        followers[1].Process!.Pause();
        _world.After(1_500, followers[1].Process!.Resume);
        Restore(leader, copy);
        followers[0].Start();
        await schedule.AwaitWritesAsync([partition], FailOverMsMax);
    }

    private async Task RestoredLeaderStartsFirstAsync(PartitionCheck partition)
    {
        Machine leader = _cluster.MachineOf(partition.Row.LeaderNode!.Value);
        _world.Note($"ending: all silos fail, and the leader of {partition} starts first, from an older copy");
        SimulatedDisk copy = leader.Drive.Copy();
        await schedule.AwaitWritesAsync([partition], FailOverMsMax);
        _cluster.Machines.ToList().ForEach(machine => machine.Kill());
        // The others stay listed as alive, so the leader asks them for their logs.
        _cluster.NoticePercent = 0;
        Restore(leader, copy);
        await _world.DelayAsync(8_000);
        _cluster.NoticePercent = 30;
        _cluster.Machines.ToList().ForEach(machine => machine.Start());
        await schedule.AwaitWritesAsync([partition], FailOverMsMax);
    }

    private void Restore(Machine machine, SimulatedDisk copy)
    {
        machine.Kill();
        machine.Drive.Replace(copy.Crash(_world.Random));
        _cluster.Partitions.ToList().ForEach(each => each.Damaged.Add(machine.Node));
        machine.Start();
    }

    // Nothing can be committed without the two, so they have every record, and need no third to take over.
    private async Task FollowersFailTogetherAsync(PartitionCheck partition)
    {
        if (_cluster.CommitsOnMajority && _cluster.Setup.InSyncMin == 2 && _world.Chance(80))
        {
            _cluster.ChangeCommitRule();
            await _world.DelayAsync(3_000);
        }
        Machine leader = _cluster.MachineOf(partition.Row.LeaderNode!.Value);
        Machine[] followers = [.. partition.Row.Replicas.Select(_cluster.MachineOf).Where(machine => machine != leader)];
        _world.Note($"ending: the followers of {partition} fail together, and then its leader for good");
        _cluster.NoticePercent = 0;
        followers[0].Kill();
        await _world.DelayAsync(_world.Between(0, 1_000));
        followers[1].Kill();
        // Orleans takes longer than a lease to declare a silo dead, and may take longer than a follower may lag.
        _world.After(2_100, () => _cluster.NoticePercent = _world.Pick(0, 10));
        await _world.DelayAsync(15_000);
        // The restart that follows an earlier, slow stop may have started one of them.
        partition.Require(
            followers.Any(each => each.Process is not null) || followers.All(each => partition.Row.InSync.MayLead(each.Replica)),
            "Only one of two followers stays eligible."
        );
        leader.IsAway = true;
        _world.Pick<Action>(leader.Kill, () => _cluster.Network.Isolate(leader.Number, _cluster.AllMachines))();
        _cluster.NoticePercent = 30;
        followers[0].Start();
        followers[1].Start();
        // If a majority went on without the first follower, its log can look like an older copy (ADR 0046).
        await schedule.AwaitWritesAsync([partition], FailOverMsMax, _ =>
            partition.ReplicaOn(followers[0])?.Log.EndOffset < partition.ReplicaOn(followers[1])?.Committed.Offset
            && followers.Any(follower => partition.ReplicaOn(follower)?.Leadership.FindAwaited().Contains(leader.Node) == true)
        );
    }

    // After a power failure, the replica with the shorter log yields. It still has every committed record when the other's disk is lost.
    private async Task DiskIsLostDuringRecoveryAsync(PartitionCheck partition)
    {
        Machine leader = _cluster.MachineOf(partition.Row.LeaderNode!.Value);
        Machine follower = partition.Row.Replicas.Select(_cluster.MachineOf).Single(machine => machine != leader);
        _world.Note($"ending: the replicas of {partition} lose power, and one loses its disk as they recover");
        while (partition.ReplicaOn(follower)!.Log.FlushedOffset <= partition.ReplicaOn(leader)!.Log.FlushedOffset)
        {
            await _world.DelayAsync(1);
        }
        int withdrawals = partition.WithdrawalCount;
        follower.CutPower();
        leader.CutPower();
        follower.Start();
        leader.Start();
        for (int waitedMs = 0; waitedMs < 5_000 && partition.WithdrawalCount == withdrawals; waitedMs++)
        {
            await _world.DelayAsync(1);
        }
        if (partition.WithdrawalCount > withdrawals && partition.Row.InSync.Members is [var better])
        {
            Machine lost = _cluster.MachineOf(better.Node);
            lost.ReplaceDisk();
            lost.Start();
        }
        await schedule.AwaitWritesAsync([partition], FailOverMsMax);
    }
}

using StreamCoord.Simulator.Checks;

namespace StreamCoord.Simulator.Schedules;

/// <summary>Operations that a fault interrupts halfway, which random faults rarely do. The cluster must finish them by itself.</summary>
internal sealed class Interruptions(Schedule schedule)
{
    private const int FaultMs = 3_000;

    private readonly Cluster _cluster = schedule.Cluster;
    private readonly World _world = schedule.Cluster.World;

    public static bool Suit(Setup setup) => setup is { HasDatabase: true, Flushes: true, ReplicationFactor: 3 };

    public async Task RunAnyAsync()
    {
        PartitionCheck partition = _world.Pick(_cluster.Topic);
        Machine leader = _cluster.MachineOf(partition.Row.LeaderNode!.Value);
        Machine follower = partition.Row.Replicas.Select(_cluster.MachineOf).First(machine => machine != leader);
        Machine? spare = _cluster.Machines.FirstOrDefault(machine => !partition.Row.Replicas.Contains(machine.Node));
        await (spare is null ? HandOverFailsAsync(partition, leader, follower) : DeletionFailsAsync(partition, follower, spare));
        await schedule.RecoverAsync();
    }

    // There are no writes, because one would begin the next epoch.
    private async Task HandOverFailsAsync(PartitionCheck partition, Machine leader, Machine successor)
    {
        _world.Note($"the database refuses writes while {leader} hands {partition} over to {successor}, which crashes");
        schedule.SetWriting(false);
        await _world.DelayAsync(1_000);
        _cluster.RefusesClaims = true;
        await leader.Silo!.Replicas.MoveLeadershipAsync(partition.TopicId, partition.Partition, successor.Node);
        successor.Kill();
        _cluster.RefusesClaims = false;
        successor.Start();
        await _world.UntilAsync(() =>
            _cluster.Machines.Any(machine => partition.ReplicaOn(machine) is { } replica && replica.Admission.CheckRead() is null)
                ? null
                : $"{partition} cannot be read."
        );
        schedule.SetWriting(true);
    }

    private async Task DeletionFailsAsync(PartitionCheck partition, Machine follower, Machine spare)
    {
        _world.Note($"{partition} moves away from {follower} and back, while that disk is read-only");
        IReadOnlyList<NodeId> before = partition.Row.Replicas;
        follower.Drive.IsReadOnly = true;
        await MoveAsync(partition, spare, [.. before.Where(node => node != follower.Node), spare.Node]);
        await _world.UntilAsync(() => partition.Row.Keeps(follower.Replica) ? $"{partition} has not moved." : null);
        await _world.DelayAsync(FaultMs);
        await MoveAsync(partition, spare, before);
        await _world.DelayAsync(FaultMs);
        follower.Drive.Repair();
    }

    private static async Task MoveAsync(PartitionCheck partition, Machine caller, IReadOnlyList<NodeId> target)
    {
        for (LeadershipRow row = partition.Row; !row.Assignment.Target.SequenceEqual(target); )
        {
            row = (
                await caller
                    .Silo!.Get<ILeadershipTable>()
                    .AssignAsync(row.TopicId, row.Partition, row.InSync.Version, row.Assignment.MoveTo(target))
            )!;
            await caller.Silo.Replicas.NotifyAsync([row]);
        }
    }
}

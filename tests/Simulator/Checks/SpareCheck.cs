using StreamCoord.Grains.QuorumStore;
using StreamCoord.Quorum.Raft;

namespace StreamCoord.Simulator.Checks;

/// <summary>Reads from the store whether the cluster can do without any one of its silos, and whether they share the leadership.</summary>
internal sealed class SpareCheck(Cluster cluster)
{
    public IEnumerable<Machine> Voters =>
        Newest.Members.Voters().Select(voter => cluster.AllMachines.First(each => each.Number == voter.Node));

    private Snapshot Newest => cluster.StoreMembers.Select(store => store.Member!.Committed).MaxBy(copy => copy.State.Index)!;

    /// <summary>Describes what one more failure would stop. Null if there is nothing.</summary>
    public string? FindWeakness()
    {
        Machine[] running = [.. cluster.Machines.Where(machine => machine.Process is not null)];
        if (!cluster.Setup.HasDatabase && 2 * (Voters.Intersect(running).Count() - 1) <= Voters.Count())
        {
            return $"the quorum needs each of its running voters. The voters are {string.Join(", ", Voters)}.";
        }
        return LeadershipRows
            .All(Newest.State)
            .Where(row => row.InSync.Members.Intersect(running.Select(machine => machine.Replica)).Count() <= cluster.Setup.InSyncMin)
            .Select(row => $"{Describe(row)} needs each of its running in-sync replicas.")
            .FirstOrDefault();
    }

    /// <summary>Describes a partition that another replica leads than the preferred one. Null if there is none.</summary>
    public string? FindDisplacedLeader() =>
        LeadershipRows
            .All(Newest.State)
            .Where(row => row.TopicId != TreePartition.TopicId && row.LeaderNode is { } leader && leader != row.Replicas[0])
            .Select(row => $"node {row.LeaderNode} still leads {Describe(row)}.")
            .FirstOrDefault();

    private static string Describe(LeadershipRow row) =>
        $"partition {row.Partition} of {row.TopicId}, with the replicas {string.Join(',', row.Replicas)} "
        + $"and {string.Join(',', row.InSync.Members.Select(member => member.Node))} in sync";
}

using StreamCoord.Events;
using StreamCoord.Figures;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Health;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.ZNodes;
using StreamCoord.Problems;

namespace StreamCoord.Grains.Brokers;

/// <summary>Reports what keeps this silo from serving, and the state of the disks, the quorum and the database. Thread-safe.</summary>
internal sealed class SiloProblems(
    IClusterNodes nodes,
    IEnumerable<IReadinessCheck> checks,
    MetadataStart start,
    DatabaseOutage outage,
    DiskWatch disk,
    SessionHeartbeats heartbeats,
    ReplicaProblems? replicas = null,
    QuorumHealth? quorum = null
) : IProblemSource
{
    private const int DiskFreePercentMin = 10;
    private const string Status = "cluster status";
    private const string NoSequencer = "This silo cannot reach a working leader of the znode tree. Check the other silos and the network.";

    private static readonly ProblemKind NotReady = new("silo-not-ready", SubjectKinds.Broker, "Clients must use other silos.", true);
    private static readonly ProblemKind Outage = new("store-unreachable", SubjectKinds.Cluster, "No leader can change meanwhile.", true);
    private static readonly ProblemKind Refusing = new(
        "disk-refuses-writes",
        SubjectKinds.Broker,
        "That silo stores no new records.",
        true
    );
    private static readonly ProblemKind Tree = new("tree-unavailable", SubjectKinds.Broker, "Znodes and topics cannot be changed.", true);
    private static readonly ProblemKind Disk = new("disk", SubjectKinds.Broker, "That disk needs attention.");
    private static readonly ProblemKind Filling = new("disk-filling", SubjectKinds.Broker, "A full disk refuses producers.");
    private static readonly ProblemKind Busy = new("disk-busy", SubjectKinds.Broker, "Heavy producers and backlogs are slowed.")
    {
        HasNames = true,
    };
    private static readonly ProblemKind Waiting = new("replica-waits", SubjectKinds.Broker, "Those partitions are not whole.", true);
    private static readonly ProblemKind Voter = new("voter-down", SubjectKinds.Cluster, "The quorum survives one failure less.");

    public IEnumerable<ClusterProblem> Problems =>
        [
            .. Refusing.OfEach(nodes.Self, [disk.Stall, disk.Failure, disk.Refusal], Status),
            .. NotReady.OfEach(nodes.Self, checks.Select(check => check.Problem).Append(start.Problem), Status),
            .. Outage.OfEach("", [quorum?.BlamesDisk == true ? null : outage.Describe()], Status),
            .. Tree.OfEach(nodes.Self, [heartbeats.IsOutage ? NoSequencer : null], Status),
            .. Disk.OfEach(nodes.Self, disk.Warnings, Status),
            .. Busy.OfEach(nodes.Self, [disk.Saturation], Status),
            .. Waiting.OfEach(nodes.Self, replicas?.Describe() ?? [], Status),
            .. Voter.OfEach("", quorum?.Problems ?? [], Status),
        ];

    public IEnumerable<ClusterProblem> FindProblems(ClusterSnapshot snapshot) =>
        from node in snapshot.Nodes
        where node.Value.DiskFreeBytes < node.Value.DiskTotalBytes / 100 * DiskFreePercentMin
        select Filling.Of(node.Key, $"Broker {node.Key} has less than {DiskFreePercentMin}% of its disk left.", "topics list --long");
}

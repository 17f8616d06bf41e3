using StreamCoord.Quorum.Raft;
using StreamCoord.Quorum.Storage;

namespace StreamCoord.Quorum.Discovery;

/// <summary>What a starting silo does next, given the silos that it found. Pure.</summary>
internal abstract record StartPlan
{
    private const string Recover = "stop all silos and run 'streamcoord cluster recover --data DIRECTORY' on one that has its data";

    /// <summary>Decides the next step.</summary>
    /// <param name="self">This silo.</param>
    /// <param name="members">The members in this silo's copy of the store.</param>
    /// <param name="survey">The other silos.</param>
    /// <param name="voters">How many silos a new store needs, and how many of them vote.</param>
    public static StartPlan Decide(Hello self, IReadOnlyList<Member> members, Survey survey, int voters)
    {
        survey = OutlivedRecoveries.Ignore(self, survey);
        Hello[] own = [.. survey.Peers.Where(peer => !peer.IsForeignTo(self))];
        if (
            (FindOtherCluster(self, members, survey) ?? FindDuplicate(self, own) ?? OutlivedRecoveries.FindRefusal(self, survey)) is
            { } conflict
        )
        {
            return new Refuse(conflict);
        }
        // A store without a leader may be one that the cluster has left, so no silo gives up its own for it.
        Hello? newest = own.Where(peer => peer.HasLeader)
            .Prepend(self)
            .Where(silo => silo.Store is not null)
            .MaxBy(silo => silo.Store!.Generation);
        if (newest is null)
        {
            return own.FirstOrDefault(peer => peer.Store is not null) is { } holder
                ? new Wait($"the quorum of {holder} to have a majority. If that is permanently lost, {Recover}")
                : PlanNewStore(self, survey, voters);
        }
        if (self.Store is null && self.Origin == Origin.Standalone)
        {
            return new Refuse(
                $"This data directory holds a standalone silo's data or a backup, but {newest} already has a cluster. "
                    + "Use an empty directory to join it."
            );
        }
        return newest == self && FindLostMajority(self, members, own) is { } loss ? new Refuse(loss) : new Join(newest.Store!);
    }

    // A member is not refused because of one stray silo at a listed address.
    private static string? FindOtherCluster(Hello self, IReadOnlyList<Member> members, Survey survey)
    {
        Hello[] named = [.. survey.Listed.Append(self).Where(silo => silo.ClusterId is not null).OrderBy(silo => silo.Node)];
        bool hasOwnCluster =
            survey.Listed.Any(peer => peer.Store is not null && peer.ClusterId == self.ClusterId)
            || (members.Count > 1 && survey.Listed.Count(self.IsForeignTo) == 1);
        return hasOwnCluster || named.DistinctBy(silo => silo.ClusterId).Count() < 2
            ? null
            : $"The silos belong to different clusters: {string.Join("; ", named.Select(silo => $"{silo} has cluster {silo.ClusterId}"))}. "
                + "A silo that was started alone is a cluster of its own, and clusters cannot be merged. "
                + "Correct StreamCoord:Cluster:Nodes, or keep one cluster's data and give the other silos empty directories.";
    }

    private static string? FindDuplicate(Hello self, Hello[] peers) =>
        peers.FirstOrDefault(peer => peer.Node == self.Node && (peer.Store is not null || self.Store is null)) is { } twin
            ? $"Another silo is running as {twin}. Stop it, or give this silo another StreamCoord:NodeId."
            : null;

    // A voter is lost if its node has started on an empty directory. A silent voter may still return.
    private static string? FindLostMajority(Hello self, IReadOnlyList<Member> members, Hello[] peers)
    {
        Member[] lost =
        [
            .. members
                .Voters()
                .Where(voter =>
                    peers.Any(peer =>
                        peer.Node == voter.Node && peer.MemberId != voter.Id && peer.Origin == Origin.Empty && !peer.IsRunning
                    )
                ),
        ];
        if (!self.HasLeader && peers.FirstOrDefault(peer => peer.HasLeader && peer.Store != self.Store) is { } other)
        {
            return $"This silo's {QuorumFile.Name} is from another quorum than that of {other}. "
                + "Stop the silos that missed a recovery or move, and take that file out of their data directories.";
        }
        return
            lost.Length == 0
            || peers.Append(self).Any(silo => silo.HasLeader)
            || members.HasMajority(id => lost.All(voter => voter.Id != id))
            ? null
            : $"The quorum has lost its majority: the data of node {string.Join(", ", lost.Select(voter => voter.Node))} is gone. "
                + $"Start those silos on their original directories, or {Recover}. "
                + $"Add '--without {string.Join(' ', lost.Select(voter => voter.Node))}' to it.";
    }

    // Every configured address must answer, because a silent one may belong to an existing cluster.
    private static StartPlan PlanNewStore(Hello self, Survey survey, int voters)
    {
        Hello[] all =
        [
            .. survey
                .Peers.Append(self)
                .OrderBy(silo => silo.Origin == Origin.Empty)
                .ThenBy(silo => silo.ClusterId is null)
                .ThenBy(silo => silo.Node),
        ];
        if (survey.Failures.Count > 0)
        {
            return new Wait($"{string.Join(", ", survey.Failures)}. A new cluster needs every address in StreamCoord:Cluster:Nodes");
        }
        if (all.Length < voters || all.DistinctBy(silo => silo.Node).Count() < all.Length)
        {
            return new Wait($"{voters} silos with different node ids (StreamCoord:Cluster:Voters); found {string.Join<Hello>(", ", all)}");
        }
        if (all.FirstOrDefault(silo => silo.Origin == Origin.Cluster) is { } orphan)
        {
            return new Refuse(
                $"The data directory of {orphan} belongs to a cluster, but no silo has a {QuorumFile.Name} that is intact. "
                    + "If the cluster uses PostgreSQL, "
                    + $"set StreamCoord:Cluster:ConnectionString, and StreamCoord:Cluster:MoveTo to leave it. Otherwise, {Recover}."
            );
        }
        if (all is [var first, { Origin: not Origin.Empty } second, ..] && all.Any(silo => silo.Origin == Origin.Standalone))
        {
            return new Refuse($"Both {first} and {second} have data of their own, which cannot be merged. Give one an empty directory.");
        }
        if (all[0] != self || survey.Peers.Any(peer => peer.Founder != self.Process))
        {
            return new Wait($"{all[0]} to create the cluster", all[0].Process);
        }
        return new Create([
            .. all.Take(voters)
                .Select(silo => new Member(silo.Node, silo.MemberId, silo.Address, silo == self ? MemberRole.Voter : MemberRole.Joining))
                .OrderBy(member => member.Node),
        ]);
    }

    internal sealed record Wait(string For, Guid? Founder = null) : StartPlan;

    internal sealed record Create(IReadOnlyList<Member> Members) : StartPlan;

    internal sealed record Join(StoreIdentity Store) : StartPlan;

    internal sealed record Refuse(string Reason) : StartPlan;
}

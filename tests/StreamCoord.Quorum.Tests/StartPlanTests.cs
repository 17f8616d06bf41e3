using StreamCoord.Quorum.Discovery;
using StreamCoord.Quorum.Raft;
using StreamCoord.Quorum.Storage;

namespace StreamCoord.Quorum.Tests;

public sealed class StartPlanTests
{
    private static readonly StoreIdentity Store = new("A", Guid.NewGuid(), 0);

    [Fact]
    public void SevenNewSilos_AgreeOnTheLowest_WhichCreatesThreeVoters()
    {
        Hello[] silos = [.. Enumerable.Range(1, 7).Select(Empty)];
        silos =
        [
            .. silos.Select(silo => silo with { Founder = Assert.IsType<StartPlan.Wait>(Decide(silo, [.. silos.Except([silo])])).Founder }),
        ];

        Assert.Equal([1, 2, 3], Assert.IsType<StartPlan.Create>(Decide(silos[0], silos[1..])).Members.Select(member => member.Node));
        Assert.IsType<StartPlan.Wait>(Decide(silos[^1], silos[..^1]));
    }

    [Fact]
    public void SiloWithData_CreatesTheStore()
    {
        Hello standalone = Alone(3, "A");

        Assert.Equal(standalone.Process, Assert.IsType<StartPlan.Wait>(Decide(Empty(1), Empty(2), standalone)).Founder);
    }

    [Fact]
    public void NewCluster_WaitsForEveryAddress_AndForEnoughSilos()
    {
        Hello[] peers = [Empty(2), Empty(3)];
        var wait = Assert.IsType<StartPlan.Wait>(StartPlan.Decide(Empty(1), [], new Survey(peers, peers, ["typo:11110"]), 3));

        Assert.StartsWith("typo:11110", wait.For, StringComparison.Ordinal);
        Assert.Null(wait.Founder);
        Assert.Null(Assert.IsType<StartPlan.Wait>(Decide(Empty(1), Empty(2))).Founder);
    }

    [Fact]
    public void Silo_JoinsTheNewestGeneration_DespiteAStraySilo()
    {
        StoreIdentity recovered = new("A", Guid.NewGuid(), 1);

        Assert.Equal(new StartPlan.Join(Store), Decide(Empty(1), Empty(2), Voter(3) with { HasLeader = true }));
        Assert.Null(Assert.IsType<StartPlan.Wait>(Decide(Empty(1), Empty(2), Voter(3))).Founder);
        Assert.Equal(new StartPlan.Join(Store), Decide(Voter(1), Alone(3, "B")));
        Assert.Equal(new StartPlan.Join(Store), Decide(Voter(1), Empty(2)));
        Assert.Equal(new StartPlan.Join(recovered), Decide(Voter(1), Voter(2) with { Store = recovered, HasLeader = true }));
        Assert.Equal(new StartPlan.Join(Store), Decide(Voter(1), Voter(2) with { Store = recovered }));
    }

    [Fact]
    public void Conflicts_AreRefusedWithTheCause()
    {
        AssertRefused("running as node 2 at host2", Empty(2), Voter(1), Voter(2));
        AssertRefused("node 3 at host3 has cluster B", Voter(3) with { ClusterId = "B" }, Voter(1), Voter(2));
        AssertRefused("started alone", Alone(1, "A"), Alone(2, "B"), Alone(3, "C"));
        AssertRefused("cannot be merged", Alone(1, "A"), Alone(2, "A"), Empty(3));
        AssertRefused("empty directory", Alone(1, "A"), Voter(2) with { HasLeader = true });
        AssertRefused("node 2, 3 is gone", Voter(1), Empty(2), Empty(3));
        AssertRefused("no silo has a quorum.log", Voter(1) with { Store = null }, Empty(2), Empty(3));
        AssertRefused("another quorum", Voter(1), Voter(2) with { Store = Store with { Id = Guid.NewGuid() }, HasLeader = true });
    }

    private static void AssertRefused(string cause, Hello self, params Hello[] peers) =>
        Assert.Contains(cause, Assert.IsType<StartPlan.Refuse>(Decide(self, peers)).Reason, StringComparison.Ordinal);

    private static Hello Empty(int node) => new(node, Guid.NewGuid(), Guid.NewGuid(), $"host{node}", Origin.Empty);

    private static Hello Alone(int node, string cluster) => Empty(node) with { Origin = Origin.Standalone, ClusterId = cluster };

    private static Hello Voter(int node) =>
        new(node, Guid.NewGuid(), new Guid(node, 0, 0, new byte[8]), $"host{node}", Origin.Cluster, "A", Store);

    private static StartPlan Decide(Hello self, params Hello[] peers)
    {
        Member[] voters = [.. Enumerable.Range(1, 3).Select(node => new Member(node, Voter(node).MemberId, "", MemberRole.Voter))];
        return StartPlan.Decide(self, self.Store is null ? [] : voters, new Survey(peers, peers, []), 3);
    }
}

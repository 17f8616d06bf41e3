using StreamCoord.Figures;
using StreamCoord.Grains.Figures;
using StreamCoord.Security;

namespace StreamCoord.Grains.Tests.Security;

/// <summary>Compares the authorization options of silos.</summary>
[RunsIn(TestTier.Fast)]
public sealed class OptionProblemsTests
{
    [Fact]
    public void EqualOptions_AndOptionsWithoutEffect_AreNoProblem()
    {
        Assert.Empty(Find(On("a", "b"), On("b", "a")));
        Assert.Empty(Find(new AuthorizationOptions(), new AuthorizationOptions { AllowIfNoAcl = true }));
    }

    [Fact]
    public void EachDifference_IsListed_WithoutTheNamesOfUsers() =>
        Assert.Equal(
            [
                "The silos disagree on Authorization:Enabled: true on brokers 1, 3; false on broker 2",
                "The silos disagree on Authorization:AllowIfNoAcl: false on broker 1; true on broker 3",
                "The silos disagree on Authorization:SuperUsers: one list on broker 1; another on broker 3",
            ],
            Find(On("a"), new AuthorizationOptions(), new AuthorizationOptions { Enabled = true, AllowIfNoAcl = true })
        );

    private static AuthorizationOptions On(params string[] superUsers) => new() { Enabled = true, SuperUsers = superUsers.ToHashSet() };

    private static IEnumerable<string> Find(params AuthorizationOptions[] silos)
    {
        Dictionary<NodeId, NodeHealth> nodes = silos
            .Index()
            .ToDictionary(
                silo => new NodeId(silo.Index + 1),
                silo => new NodeHealth(null, null, []) { SharedOptions = OptionProblems.Describe(silo.Item) }
            );
        var snapshot = new ClusterSnapshot(0, new Dictionary<string, TopicFigures>(), new Dictionary<string, GroupFigures>(), nodes);
        return new OptionProblems().FindProblems(snapshot).Select(problem => problem.Message.Split('.')[0]);
    }
}

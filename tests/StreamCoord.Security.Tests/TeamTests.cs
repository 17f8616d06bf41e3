using StreamCoord.Topics;

namespace StreamCoord.Security.Tests;

public sealed class TeamTests
{
    private static readonly Team Shop = new("shop", "shop.") { Subtree = "/shop" };
    private static readonly TeamSet Teams = new([Shop, new("bank", "bank-"), new("shopping", "shopping")]);

    [Theory]
    [InlineData("shop.", "shop")]
    [InlineData("shop.orders", "shop")]
    [InlineData("dlq.shop.billing", "shop")]
    [InlineData("redrive.bank-audit.x", "bank")]
    [InlineData("shopping", "shopping")]
    [InlineData("shop", null)]
    [InlineData("shop_orders", null)]
    [InlineData("Shop.orders", null)]
    [InlineData("dlq.shop", null)]
    [InlineData("a", null)]
    [InlineData("z", null)]
    public void ATopic_BelongsToTheTeamOfItsPrefix(string topic, string? team) => Assert.Equal(team, Teams.OfTopic(topic)?.Name);

    [Theory]
    [InlineData("new", "shop.eu.", null, "overlaps 'shop.' of the team 'shop'")]
    [InlineData("new", "ba", null, "overlaps 'bank-' of the team 'bank'")]
    [InlineData("new", "shop_", null, "overlaps 'shop.'")]
    [InlineData("new", "new.", "/shop", "belongs to the team 'shop'")]
    [InlineData("new", "new.", "/shop/new", "not a top-level znode")]
    [InlineData("new", "new.", "/", "not a top-level znode")]
    [InlineData("new", "d", null, "overlaps 'dlq.'")]
    [InlineData("new", "redrive.x", null, "overlaps 'redrive.'")]
    [InlineData("new", "", null, "1 to 100")]
    [InlineData("new", "__", null, "begins with a letter")]
    [InlineData("new", "a*", null, "1 to 100")]
    [InlineData("writer", "new.", null, "built-in role")]
    [InlineData("a,b", "new.", null, "without commas")]
    public void AnInvalidOrOverlappingTeam_IsRefused(string name, string prefix, string? subtree, string problem) =>
        Assert.Contains(problem, Teams.Check(new(name, prefix) { Subtree = subtree }), StringComparison.Ordinal);

    [Fact]
    public void ATeam_DoesNotOverlapItself_AndHasNoNegativeLimit()
    {
        Assert.Null(Teams.Check(Shop with { Prefix = "shop.eu.", MaxPartitions = 0 }));
        Assert.Contains("negative", Teams.Check(Shop with { MaxRetentionMs = -1 }), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(AclResourceType.Topic, "shop.orders", true)]
    [InlineData(AclResourceType.Topic, "dlq.shop.billing", true)]
    [InlineData(AclResourceType.Group, "shop.billing", true)]
    [InlineData(AclResourceType.TransactionalId, "shop.writer", true)]
    [InlineData(AclResourceType.Subject, "shop.orders-value", true)]
    [InlineData(AclResourceType.Subtree, "/shop", true)]
    [InlineData(AclResourceType.Subtree, "/shopping", false)]
    [InlineData(AclResourceType.Topic, "bank-accounts", false)]
    [InlineData(AclResourceType.Group, "dlq.shop.billing", false)]
    [InlineData(AclResourceType.Cluster, AclPattern.ClusterName, false)]
    public void AMember_HasWhatItsTeamOwns_AndNobodyElseHas(AclResourceType type, string name, bool isOwned)
    {
        var acls = new AclSet([], Teams);
        var member = new Requester("User:alice", "::1", Claimed: new HashSet<string> { "Role:shop" });

        Assert.Equal(isOwned, Authorizer.Allows(acls, new(), member, AclOperation.Write, type, name));
        Assert.False(isOwned && Authorizer.Allows(acls, new() { AllowIfNoAcl = true }, "User:bob", "::1", AclOperation.Read, type, name));
    }

    [Fact]
    public void StoredAcls_ApplyBesideATeams_AndAreTheOnlyOnesListed()
    {
        var denial = new AclBinding(
            new(AclResourceType.Topic, "shop.", AclPatternType.Prefixed),
            new("User:alice", AclRule.AnyHost, AclOperation.Delete, AclEffect.Deny)
        );
        var acls = new AclSet([new(denial.Pattern, [denial.Rule])], Teams)
        {
            Roles = new Dictionary<string, IReadOnlySet<string>> { ["User:alice"] = new HashSet<string> { "Role:shop" } },
        };
        var request = new AccessRequest(Principal.User("alice"), "::1", AclOperation.Read, AclResourceType.Topic, "shop.orders");
        var options = new AuthorizationOptions { Enabled = true };

        Assert.Equal([denial], acls.All);
        Assert.Equal("User:alice may Read Topic shop.orders, because it is a member of the team 'shop'.", request.Explain(acls, options));
        Assert.Contains(
            "may not Delete",
            (request with { Operation = AclOperation.Delete }).Explain(acls, options),
            StringComparison.Ordinal
        );
        Assert.True(Authorizer.AllowsSomewhere(acls, options, "User:alice", "::1", AclOperation.Write, AclResourceType.Topic));
    }

    [Theory]
    [InlineData("shop.a", null, "delete 1000", true)]
    [InlineData("shop.a", null, "delete 1001", false)]
    [InlineData("shop.a", null, "delete -1", false)]
    [InlineData("shop.a", null, "compact -1", true)]
    [InlineData("shop.a", null, "compact,delete 1001", false)]
    [InlineData("shop.a", null, " 1", false)]
    [InlineData("shop.a", "delete 5000", "delete 5000", true)]
    [InlineData("shop.a", "delete -1", "delete 5000", true)]
    [InlineData("shop.a", "delete 5000", "delete 5001", false)]
    [InlineData("shop.a", "compact 5000", "delete 5000", false)]
    [InlineData("dlq.shop.a", null, "delete -1", true)]
    public void ARetention_MayStayAboveTheLimit_ButNotRiseThere(string topic, string? present, string wanted, bool isAllowed)
    {
        Team team = Shop with { MaxRetentionMs = 1_000 };

        Assert.Equal(isAllowed, team.CheckRetention(topic, present is null ? null : ConfigsOf(present), ConfigsOf(wanted)) is null);

        static Dictionary<string, string> ConfigsOf(string text) =>
            new() { [TopicConfigs.CleanupPolicy] = text.Split(' ')[0], [TopicConfigs.RetentionMs] = text.Split(' ')[1] };
    }
}

namespace StreamCoord.Security.Tests.Acls;

public sealed class AclSetTests
{
    [Fact]
    public void ReplacingOnePattern_KeepsTheOthersTheRolesAndTheTeams_AndLeavesTheOldSetAlone()
    {
        var prefix = new AclPattern(AclResourceType.Topic, "shop.or", AclPatternType.Prefixed);
        var rule = new AclRule("User:bob", "*", AclOperation.Read, AclEffect.Deny);
        var before = new AclSet([], new TeamSet([new Team("shop", "shop.")]))
        {
            Roles = new Dictionary<string, IReadOnlySet<string>> { ["User:bob"] = new HashSet<string> { "Role:shop" } },
        };

        AclSet added = before.With(prefix, [rule]);
        AclSet removed = added.With(prefix, []);

        Assert.Equal([new AclBinding(prefix, rule)], added.All);
        Assert.Equal(["Role:shop", "User:bob"], PrincipalsOf(added));
        Assert.Equal(["Role:shop"], PrincipalsOf(before));
        Assert.Equal(["Role:shop"], PrincipalsOf(removed));
        Assert.Empty(removed.All);
        Assert.Same(before.Roles, removed.Roles);
    }

    private static IEnumerable<string> PrincipalsOf(AclSet acls) =>
        acls.For(AclResourceType.Topic, "shop.orders").SelectMany(rules => rules).Select(rule => rule.Principal).Distinct();
}

using System.Text.Json;

namespace StreamCoord.Security.Tests;

public sealed class RoleTests
{
    private static readonly AuthorizationOptions Closed = new() { Enabled = true, AllowIfNoAcl = false };

    [Theory]
    [InlineData("reader", AclOperation.Read, AclResourceType.Topic, "orders", true)]
    [InlineData("reader", AclOperation.Read, AclResourceType.Group, "any", true)]
    [InlineData("reader", AclOperation.Read, AclResourceType.Subject, "orders-value", true)]
    [InlineData("reader", AclOperation.Read, AclResourceType.Topic, "__znodes", false)]
    [InlineData("reader", AclOperation.Write, AclResourceType.Topic, "orders", false)]
    [InlineData("reader", AclOperation.Describe, AclResourceType.Cluster, AclPattern.ClusterName, false)]
    [InlineData("writer", AclOperation.Write, AclResourceType.Topic, "orders", true)]
    [InlineData("writer", AclOperation.Write, AclResourceType.TransactionalId, "any", true)]
    [InlineData("writer", AclOperation.Write, AclResourceType.Topic, "_schemas", false)]
    [InlineData("writer", AclOperation.Read, AclResourceType.Topic, "orders", false)]
    [InlineData("writer", AclOperation.Delete, AclResourceType.Topic, "orders", false)]
    [InlineData("operator", AclOperation.Alter, AclResourceType.Cluster, AclPattern.ClusterName, true)]
    [InlineData("operator", AclOperation.Delete, AclResourceType.Topic, "orders", true)]
    [InlineData("operator", AclOperation.Read, AclResourceType.Topic, "orders", false)]
    [InlineData("Reader", AclOperation.Read, AclResourceType.Topic, "orders", false)]
    public void AReadyRole_NeedsNoAcl(string role, AclOperation operation, AclResourceType type, string name, bool isAllowed)
    {
        AclSet acls = AclsOf(role);

        Assert.Equal(isAllowed, Authorizer.Allows(acls, Closed, "User:alice", "::1", operation, type, name));
        Assert.False(Authorizer.Allows(acls, Closed, "User:bob", "::1", operation, type, name));
    }

    /// <summary>The authorizer searches the rules or the roles, whichever are fewer.</summary>
    [Fact]
    public void AnyNumberOfRolesAndRules_DecidesAsTheRulesDoOneByOne()
    {
        var random = new Random(TestSupport.TestSeed.Next());
        string[] roles = [.. Enumerable.Range(0, 20).Select(number => $"Role:{number}")];
        string[] principals = ["User:alice", "User:bob", "User:*", .. roles];
        for (int run = 0; run < 2_000; run++)
        {
            AclRule[] rules =
            [
                .. random
                    .GetItems(principals, random.Next(30))
                    .Select(principal => new AclRule(
                        principal,
                        random.Next(2) == 0 ? "*" : "::2",
                        random.Next(2) == 0 ? AclOperation.Read : AclOperation.Write,
                        random.Next(3) == 0 ? AclEffect.Deny : AclEffect.Allow
                    )),
            ];
            var acls = new AclSet([new(new(AclResourceType.Topic, "orders", AclPatternType.Literal), rules)]);
            var requester = new Requester("User:alice", "::1", SomeRoles(), SomeRoles());
            AclEffect[] effects = [.. rules.Where(rule => rule.Covers(requester, AclOperation.Read)).Select(rule => rule.Permission)];

            Assert.Equal(
                effects.Contains(AclEffect.Allow) && !effects.Contains(AclEffect.Deny),
                Authorizer.Allows(acls, Closed, requester, AclOperation.Read, AclResourceType.Topic, "orders")
            );
        }

        HashSet<string>? SomeRoles() => random.Next(3) == 0 ? null : [.. random.GetItems(roles, random.Next(5))];
    }

    [Theory]
    [InlineData("support", null, "may Read Topic orders, because of the ACL 'Allow Role:support")]
    [InlineData("reader", null, "may Read Topic orders, because it has the ready role 'reader'")]
    [InlineData("other", "support", "may Read Topic orders, because of the ACL 'Allow Role:support")]
    [InlineData("support", "intern", "may not Read Topic orders, because of the ACL 'Deny Role:intern")]
    [InlineData("intern", "reader", "may not Read Topic orders, because of the ACL 'Deny Role:intern")]
    [InlineData("other", null, "may not Read Topic orders, because no ACL allows it")]
    public void ADenyWins_AndTheDecidingRuleIsNamed(string assigned, string? claimed, string explanation)
    {
        AclSet acls = AclsOf(
            assigned,
            new("Role:support", "*", AclOperation.Read, AclEffect.Allow),
            new("Role:intern", "*", AclOperation.All, AclEffect.Deny)
        );
        var request = new AccessRequest(Principal.User("alice"), "::1", AclOperation.Read, AclResourceType.Topic, "orders")
        {
            ClaimedRoles = claimed is null ? null : new HashSet<string> { Role.Prefix + claimed },
        };

        Assert.Contains(explanation, request.Explain(acls, Closed), StringComparison.Ordinal);
    }

    [Fact]
    public void ADenyOnTheRegistrysTopic_AlsoHoldsForAReadyRole()
    {
        AclSet acls = AclsOf("reader", new AclRule("User:alice", "*", AclOperation.Read, AclEffect.Deny));
        var options = new AuthorizationOptions { Enabled = true, SchemaTopic = "orders" };

        Assert.False(Authorizer.Allows(acls, options, "User:alice", "::1", AclOperation.Read, AclResourceType.Subject, "any"));
    }

    [Theory]
    [InlineData("""{"groups":["a",7,"/b c"]}""", "groups", "Role:/b c,Role:a")]
    [InlineData("""{"groups":"a b"}""", "groups", "Role:a b")]
    [InlineData("""{"scope":"a b"}""", "scope", "Role:a,Role:b")]
    [InlineData("""{"realm_access":{"roles":["a"]}}""", "realm_access.roles", "Role:a")]
    [InlineData("""{"https://example.org/roles":["a"]}""", "https://example.org/roles", "Role:a")]
    [InlineData("""{"realm_access":7}""", "realm_access.roles", "")]
    public void AClaim_IsAListOrAName(string claims, string name, string roles) =>
        Assert.Equal(
            roles,
            string.Join(',', RoleClaim.Read(JsonElement.Parse(claims), name)?.Order(StringComparer.Ordinal).ToArray() ?? [])
        );

    [Fact]
    public void TooManyRoles_RefuseTheToken() =>
        Assert.Throws<SaslException>(() =>
            RoleClaim.Read(
                JsonSerializer.SerializeToElement(new { groups = Enumerable.Range(0, Role.CountMax + 1).Select(i => $"{i}") }),
                "groups"
            )
        );

    private static AclSet AclsOf(string role, params AclRule[] rules) =>
        new([new(new AclPattern(AclResourceType.Topic, "orders", AclPatternType.Literal), rules)])
        {
            Roles = new Dictionary<string, IReadOnlySet<string>> { ["User:alice"] = new HashSet<string> { Role.Prefix + role } },
        };
}

namespace StreamCoord.Security.Tests.Acls;

public sealed class AddressRangeTests
{
    private static readonly AclPattern Orders = new(AclResourceType.Topic, "orders", AclPatternType.Literal);
    private static readonly AclRule Deny = new("User:alice", AclRule.AnyHost, AclOperation.Read, AclEffect.Deny);

    [Theory]
    [InlineData("0:0:0:0:0:0:0:1", "::1", "::2")]
    [InlineData("[::1]", "::1", "127.0.0.1")]
    [InlineData("::1", "0:0:0:0:0:0:0:1", "unknown")]
    [InlineData("FD00::A", "fd00::a", "fd00::b")]
    [InlineData("::ffff:10.0.0.1", "10.0.0.1", "10.0.0.2")]
    [InlineData("127.0.0.0/8", "127.255.0.1", "128.0.0.1")]
    [InlineData("10.1.2.3/16", "10.1.0.0", "10.2.2.3")]
    [InlineData("::ffff:10.0.0.0/104", "10.9.9.9", "11.0.0.0")]
    [InlineData("0.0.0.0/0", "10.0.0.1", "::1")]
    [InlineData("::/0", "::1", "10.0.0.1")]
    [InlineData("fd00::/8", "fdff::1", "fe00::1")]
    [InlineData("fe80::1", "fe80::1%2", "fe80::2%2")]
    [InlineData("fe80:0:0:0:0:0:0:1%2", "fe80::1%2", "fe80::1%3")]
    public void AnAcl_MatchesItsAddresses_InAnyNotation(string host, string inside, string outside)
    {
        AclRule rule = Deny with { Host = host };

        Assert.Equal(new AclRule(Deny.Principal, host, Deny.Operation, Deny.Permission), rule);
        Assert.Null(new AclBinding(Orders, rule).Check());
        Assert.True(rule.IsAbout(Deny.Principal, inside));
        Assert.False(rule.IsAbout(Deny.Principal, outside));
    }

    [Theory]
    [InlineData("localhost")]
    [InlineData("10.0.0.*")]
    [InlineData("10.1")]
    [InlineData("010.0.0.1")]
    [InlineData("10.0.0.1:9092")]
    [InlineData("[::1]:9092")]
    [InlineData("10.0.0.0/")]
    [InlineData("10.0.0.0/33")]
    [InlineData("::ffff:10.0.0.0/8")]
    [InlineData("10.0.0.1,10.0.0.2")]
    public void AHostThatCannotMatch_IsRefused(string host) =>
        Assert.Contains("matches no client", new AclBinding(Orders, Deny with { Host = host }).Check(), StringComparison.Ordinal);

    [Fact]
    public void AQuota_MatchesItsAddress_InKafkasNotation()
    {
        const QuotaKind Kind = QuotaKind.ConnectionCreationRate;
        var quotas = new QuotaTable(
            new Dictionary<QuotaEntity, IReadOnlyDictionary<QuotaKind, double>>
            {
                [new(null, null, "0:0:0:0:0:0:0:1")] = new Dictionary<QuotaKind, double> { [Kind] = 5 },
            }
        );

        Assert.Equal(5, quotas.Find(Kind, "::1")?.Limit);
        Assert.Null(quotas.Find(Kind, "::2"));
    }
}

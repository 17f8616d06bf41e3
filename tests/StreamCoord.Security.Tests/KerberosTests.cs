using StreamCoord.ZNodes;

namespace StreamCoord.Security.Tests;

/// <summary>Tests the names and the exchange. The conformance tests have real tickets.</summary>
public sealed class KerberosTests
{
    private static readonly byte[] Ticket = [0x60, 1];

    [Theory]
    [InlineData("DEFAULT", "alice@CORP", "alice")]
    [InlineData("DEFAULT", "hbase/node1@CORP", "hbase")]
    [InlineData("DEFAULT", "alice@OTHER", null)]
    [InlineData("RULE:[2:$1@$0](.*@OTHER)s/@.*///L,DEFAULT", "HBase/node1@OTHER", "hbase")]
    [InlineData("RULE:[2:$1@$0](.*@OTHER)s/@.*///L,DEFAULT", "HBase@CORP", "HBase")]
    [InlineData("RULE:[1:$1](a) RULE:[1:$1]/U", "alice@CORP", "ALICE")]
    [InlineData("RULE:[1:$1](a{1,2}.*)s/a(.)/$1_/g", "abac@CORP", "b_c_")]
    [InlineData("RULE:[1:$1]s/a/x/", "abac@CORP", "xbac")]
    [InlineData("DEFAULT,RULE:[1:$1@$0]s/@PARTNER$//L", "Alice@PARTNER", "alice")]
    [InlineData("RULE:[2:$2-$1]", "hbase/node1@CORP", "node1-hbase")]
    [InlineData("RULE:[1:$1@$0],DEFAULT", "alice@CORP", null)]
    [InlineData("RULE:[1:$1]s/.*//,DEFAULT", "alice@CORP", null)]
    public void TheFirstResult_IsTheName_IfItIsSimple(string rules, string principal, string? user) =>
        Assert.Equal(user, KerberosNameRules.Parse(rules).Map(KerberosName.TryParse(principal)!, "CORP"));

    [Theory]
    [InlineData("")]
    [InlineData("DEFAULTS")]
    [InlineData("DEFAULT,RULE:[1:$1")]
    [InlineData("RULE:[1:$2]")]
    [InlineData("RULE:[1:$]")]
    [InlineData("RULE:[1:$1](*)")]
    public void InvalidRules_AreRefused(string rules) => Assert.Throws<FormatException>(() => KerberosNameRules.Parse(rules));

    [Theory]
    [InlineData("alice")]
    [InlineData("a/b/c@CORP")]
    [InlineData("/b@CORP")]
    [InlineData(@"admin\/x@CORP")]
    [InlineData(@"admin\@CORP@OTHER")]
    public void OtherNames_AreNotParsed(string principal) => Assert.Null(KerberosName.TryParse(principal));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task TheUser_IsKnownOnlyAfterTheLastStep(bool isMutual)
    {
        using var ticket = new AcceptedTicket("zookeeper/silo1@CORP") { Reply = isMutual ? new byte[] { 7 } : default };
        var exchange = new GssapiExchange(new KerberosLogins(ticket, new()), KerberosProtocol.ZooKeeper);

        if (isMutual)
        {
            Assert.Equal([7], (await exchange.StepAsync(Ticket))!);
        }
        Assert.Equal([1, 0, 0, 0], (await exchange.StepAsync(isMutual ? [] : Ticket))!);
        Assert.Null(exchange.User);
        Assert.Null(await exchange.StepAsync("\u0001\0\0\0admin"u8.ToArray()));

        Assert.Equal(new KerberosUser("hbase", "hbase/node1@CORP"), exchange.User);
        Assert.True(ticket.IsDisposed);
        await Assert.ThrowsAsync<SaslException>(() => exchange.StepAsync(Ticket));
    }

    [Fact]
    public async Task ASecurityLayer_IsRefused()
    {
        using var ticket = new AcceptedTicket("kafka/silo1@CORP");
        var exchange = new GssapiExchange(new KerberosLogins(ticket, new()), KerberosProtocol.Kafka);
        await exchange.StepAsync(Ticket);

        await Assert.ThrowsAsync<SaslException>(() => exchange.StepAsync(new byte[] { 4, 0, 0, 0 }));

        Assert.Null(exchange.User);
    }

    [Fact]
    public void AClient_ChoosesNoSecurityLayer_IfItIsOffered()
    {
        using var key = new AcceptedTicket("kafka/silo1@CORP");

        Assert.Equal([1, 0, 0, 0], GssapiClient.Choose(key, [7, 1, 0, 0]));
        Assert.Throws<SaslException>(() => GssapiClient.Choose(key, [4, 1, 0, 0]));
        Assert.Throws<SaslException>(() => GssapiClient.Choose(key, []));
    }

    [Theory]
    [InlineData("HTTP/silo1@CORP")]
    [InlineData("kafka/silo1@OTHER")]
    public async Task ATicketOfAnotherServiceOrRealm_IsRefused_AndFreed(string service)
    {
        using var ticket = new AcceptedTicket(service);

        await Assert.ThrowsAsync<SaslException>(() => new KerberosLogins(ticket, new()).AcceptAsync(KerberosProtocol.Kafka, Ticket));

        Assert.True(ticket.IsDisposed);
    }

    [Fact]
    public void AZooKeeperClient_HasOnlyItsKafkaNameAsPrincipal() =>
        Assert.Equal(
            ["User:hbase"],
            ZNodePrincipals.Of(
                new(SessionId.None, [new AuthIdentity("sasl", "hbase/node1@CORP"), ZNodePrincipals.IdentityOf("hbase")]),
                PrincipalMapping.Default
            )
        );

    private sealed class AcceptedTicket(string service) : IKerberosAcceptor, IKerberosContext
    {
        public string Client => "hbase/node1@CORP";

        public string Service => service;

        public ReadOnlyMemory<byte> Reply { get; init; }

        public bool IsDisposed { get; private set; }

        public Task<IKerberosContext> AcceptAsync(byte[] token, bool isNegotiated, string? service) =>
            Task.FromResult<IKerberosContext>(this);

        public byte[] Wrap(ReadOnlySpan<byte> message) => message.ToArray();

        public byte[] Unwrap(ReadOnlySpan<byte> token) => token.ToArray();

        public void Dispose() => IsDisposed = true;
    }
}

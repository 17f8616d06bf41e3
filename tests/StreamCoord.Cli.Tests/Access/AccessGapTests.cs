using System.Net;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Cli.Tests.Undo;
using StreamCoord.Server;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Security;
using static StreamCoord.Cli.Tests.Access.UserRequests;

namespace StreamCoord.Cli.Tests.Access;

/// <summary>Options and ACLs that would restrict less than they seem to are guarded, or listed as a problem.</summary>
public sealed class AccessGapTests : IDisposable
{
    private readonly TemporaryDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task TheTreesTopic_NeedsItsOwnAcl_AndRequiredSchemesApplyToHttp()
    {
        await using Site site = await Site.StartAsync(
            WithUsers(null, ("ZNodes:TopicReadable", "true"), ("ZooKeeper:RequiredAuthSchemes", "sasl"))
        );
        string tree = RecordsOf("__znodes");
        Assert.Equal(HttpStatusCode.Forbidden, (await site.AskAsync("bob", tree)).Status);
        await site.RunAsync("acls add --principal User:* --operation read --topic *");
        await site.RunAsync("acls add --principal alice --operation read --topic __znodes");
        await site.RunAsync("acls add --principal Role:guest --operation read --topic orders --deny");

        Assert.Equal(HttpStatusCode.Forbidden, (await site.AskAsync("bob", tree)).Status);
        Assert.Equal(HttpStatusCode.OK, (await site.AskAsync("alice", tree)).Status);
        Assert.Equal(HttpStatusCode.OK, (await site.AskAsync("bob", "/topics/__znodes/partitions/0/offsets")).Status);
        Assert.Equal(HttpStatusCode.Unauthorized, (await site.AskAsync(null, "/v1/znodes/zookeeper")).Status);
        Assert.Equal(HttpStatusCode.Unauthorized, (await site.AskAsync("made-up", "/v1/znodes/zookeeper")).Status);
        Assert.Equal(HttpStatusCode.OK, (await site.AskAsync("alice", "/v1/znodes/zookeeper")).Status);
        Assert.DoesNotMatch("znodes-exposed", await AwaitProblemAsync(site, "role-without-users"));

        await site.RunAsync("acls add --principal User:* --operation read --topic __znodes");

        Assert.Equal(HttpStatusCode.OK, (await site.AskAsync("bob", tree)).Status);
        await AwaitProblemAsync(site, "znodes-exposed");
    }

    [Theory]
    [InlineData(null, null)]
    [InlineData("Authorization:AllowIfNoAcl", "true")]
    [InlineData("Authorization:ReportOnly", "true")]
    public async Task BackupsAndChangesOfAcls_AlwaysNeedAnAcl_AndTheRestByDefault(string? option, string? value)
    {
        StreamCoordServerOptions options = WithUsers(null, ("Authorization:Enabled", "true"), ("Authorization:SuperUsers", "User:alice"));
        if (option is not null)
        {
            options.Settings[option] = value!;
        }
        await using var site = new Site(await StreamCoordServer.StartAsync(options, TestContext.Current.CancellationToken));
        (string alice, string bob) = ($"--user alice:{UndoSite.Password}", $"--user bob:{UndoSite.Password}");
        const string Grant = "acls add --principal bob --operation alter --cluster";
        await site.RunAsync($"topics create orders {alice}");

        Assert.Equal(
            option is null ? HttpStatusCode.Forbidden : HttpStatusCode.OK,
            (await site.AskAsync("bob", RecordsOf("orders"))).Status
        );
        Assert.Equal(HttpStatusCode.Unauthorized, (await site.AskAsync(null, "/v1/backups", "")).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await site.AskAsync("bob", "/v1/backups", "")).Status);
        Assert.Contains("needs Alter", (await site.TryAsync($"{Grant} {bob}")).Error);

        await site.RunAsync($"{Grant} {alice}");

        await site.RunAsync($"cluster backup {_files.Combine("backup.tar")} {bob}");
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ARestore_RevivesNoToken_AndLaterOnesOutlastARestart()
    {
        (string archive, string data) = (_files.Combine("backup.tar"), _files.Combine("data"));
        await using (Site lost = await Site.StartAsync(WithUsers()))
        {
            Assert.Equal(HttpStatusCode.Created, (await lost.AskAsync("alice", "/v1/tokens", "{}")).Status);
            await lost.RunAsync($"cluster backup {archive}");
        }
        (await Tool.RunAsync(["backups", "restore", archive, "--data", data])).Done();

        await using (Site restored = await Site.StartAsync(WithUsers(data)))
        {
            Assert.Contains("\"items\":[]", (await restored.AskAsync("alice", "/v1/tokens")).Body);
            Assert.Equal(HttpStatusCode.Created, (await restored.AskAsync("alice", "/v1/tokens", "{}")).Status);
        }

        await using Site restarted = await Site.StartAsync(WithUsers(data));
        Assert.Contains("alice", (await restarted.AskAsync("alice", "/v1/tokens")).Body);
    }

    [Fact]
    public async Task AnExpiredIntermediate_IsListed_AlthoughTheSilosOwnCertificateIsValid()
    {
        TestChain own = TestChain.SelfSigned("CN=Root").Issue("CN=Issuing", isAuthority: true, hasExpired: true).Issue("CN=silo");
        await File.WriteAllTextAsync(_files.Combine("silo.pem"), own.ChainPem + own.KeyPem, TestContext.Current.CancellationToken);

        await using Site site = await Site.StartAsync(
            WithUsers(null, ("Tls:CertificatePath", _files.Combine("silo.pem")), ("Http:SecureEndpoint", "127.0.0.1:0"))
        );

        Assert.Contains("CN=Issuing is valid until", await AwaitProblemAsync(site, "certificate-expires"));
    }

    private static async Task<string> AwaitProblemAsync(Site site, string kind) =>
        (await Poll.ForAsync(() => site.TryAsync("problems --output json"), listed => listed.Out.Contains(kind))).Out;
}

using StreamCoord.Gateway.ZooKeeper.Connections;
using StreamCoord.Gateway.ZooKeeper.Tests.Client;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Messages;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;
using StreamCoord.TestSupport.Sasl;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.ZooKeeper.Tests;

/// <summary>Tests a silo that requires authentication and has a larger request limit and custom session timeouts.</summary>
[RunsIn(TestTier.Gate)]
public sealed class RequiredAuthenticationTests : IAsyncLifetime
{
    private const int MiB = 1_048_576;
    private readonly TemporaryDirectory _directory = new();
    private ITestSilo _silo = null!;

    public async ValueTask InitializeAsync() =>
        _silo = await InProcessSilo.StartAsync(
            _directory.Path,
            "--StreamCoord:ZooKeeper:RequiredAuthSchemes=sasl,digest",
            "--StreamCoord:ZooKeeper:SaslUsers=root:r",
            "--StreamCoord:ZooKeeper:SuperUsers=sasl:root",
            $"--StreamCoord:ZooKeeper:JuteMaxBufferBytes={8 * MiB}",
            "--StreamCoord:ZooKeeper:SessionTimeoutMsMin=5000",
            "--StreamCoord:ZooKeeper:SessionTimeoutMsMax=90000"
        );

    public async ValueTask DisposeAsync()
    {
        await _silo.DisposeAsync();
        _directory.Dispose();
    }

    [Fact]
    public async Task OnlyClientsThatHaveAuthenticated_AreServed()
    {
        await using ZooKeeperClient nobody = await ConnectAsync();
        (await nobody.ExistsAsync("/")).AssertError(ZNodeError.SessionClosedRequireAuth);
        Assert.Equal(0, await nobody.ReadToEndAsync());

        await using ZooKeeperClient alice = await ConnectAsync("alice:a");
        Assert.Equal(
            ZNodeError.Ok,
            (
                await alice.AskAsync(OpCode.Create, new CreateRequest("/hers", null, [new AclEntry(ZNodePermissions.All, "auth", "")], 0))
            ).Error
        );

        await using ZooKeeperClient bob = await ConnectAsync("bob:b");
        (await bob.AskAsync(OpCode.GetData, new GetDataRequest("/hers", false))).AssertError(ZNodeError.NoAuth);

        await using ZooKeeperClient root = await ConnectAsync();
        await ProveRootAsync(root);
        Assert.Equal(ZNodeError.Ok, (await root.AskAsync(OpCode.GetData, new GetDataRequest("/hers", false))).Error);
    }

    [Fact]
    public async Task OneOptionRaisesTheSizeOfRequests()
    {
        await using ZooKeeperClient client = await ConnectAsync("alice:a");
        byte[] data = new byte[7 * MiB];
        Assert.Equal(ZNodeError.Ok, (await client.CreateAsync("/large", data: data)).Error);
        Assert.Equal(
            data.Length,
            (await client.AskAsync(OpCode.GetData, new GetDataRequest("/large", false))).Body<GetDataResponse>().Data!.Value.Length
        );

        Message created = await client.AskAsync(
            OpCode.Multi,
            new MultiRequest([
                .. Enumerable
                    .Range(0, 40_000)
                    .Select(i => MultiRequest.Of(OpCode.Create, new CreateRequest($"/large/{i}", null, AclEntry.Open, 0))),
            ])
        );
        Assert.Equal(ZNodeError.Ok, created.Error);
        Assert.Equal(40_000, (await client.ExistsAsync("/large")).Body<ExistsResponse>().Stat.ChildCount);
    }

    [Theory, RunsIn(TestTier.Soak)]
    [InlineData(1_000, 5_000)]
    [InlineData(90_000, 90_000)]
    [InlineData(100_000, 90_000)]
    public async Task TheBoundsOfSessionTimeouts_DoNotDependOnTheTick(int askedMs, int givenMs)
    {
        await using ZooKeeperClient client = await ZooKeeperClient.DialAsync(_silo.ZooKeeper);

        Assert.Equal(givenMs, (await client.ConnectAsync(askedMs)).TimeoutMs);
    }

    [Fact]
    public void ASuperUser_MayBeOneOfACertificate()
    {
        var root = new AuthIdentity("x509", "CN=root,O=Example");
        var options = new ZooKeeperGatewayOptions { SuperUsers = new HashSet<AuthIdentity> { root } };

        Assert.Equal([new AuthIdentity("super", ""), root], options.Recognise([root]));
        Assert.Single(options.Recognise([new AuthIdentity("sasl", "CN=root,O=Example")]));
    }

    private async Task<ZooKeeperClient> ConnectAsync(string? credentials = null)
    {
        ZooKeeperClient client = await ZooKeeperClient.DialAsync(_silo.ZooKeeper);
        await client.ConnectAsync(10_000);
        if (credentials is not null)
        {
            Message answer = await client.AskAsync(
                OpCode.Auth,
                new AuthPacket(0, "digest", System.Text.Encoding.UTF8.GetBytes(credentials)),
                Xids.Auth
            );
            Assert.Equal(ZNodeError.Ok, answer.Error);
        }
        return client;
    }

    private static async Task ProveRootAsync(ZooKeeperClient client)
    {
        var challenge = (await client.AskAsync(OpCode.Sasl, new SaslRequest(Array.Empty<byte>()))).Body<SaslResponse>();
        byte[] answer = DigestMd5TestClient.Answer(challenge.Token!.Value.Span, "root", "r");
        Assert.Equal(ZNodeError.Ok, (await client.AskAsync(OpCode.Sasl, new SaslRequest(answer))).Error);
    }
}

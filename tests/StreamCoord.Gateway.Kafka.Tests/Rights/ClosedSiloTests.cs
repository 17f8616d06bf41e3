using System.Net;
using System.Text.Json;
using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Gateway.ZooKeeper.Tests.Client;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Messages;
using StreamCoord.Security;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Kafka.Tests.Rights;

/// <summary>Calls a silo that was started with <c>--secure</c>. Dave can log in, and has no rights.</summary>
[RunsIn(TestTier.Soak)]
public sealed class ClosedSiloTests : IAsyncLifetime
{
    private const string Secret = "merger-plans";

    private readonly SecureSiloFixture _fixture = new() { IsClosed = true };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await _fixture.InitializeAsync();
        await using KafkaClient admin = await _fixture.LogInAsync("admin");
        await RightsMatrixTests.PrepareAsync(admin, Secret);
        await admin.AllowAsync($"User:{Secret}", Secret, KafkaOperations.Topic(AclOperation.Read));
    }

    public ValueTask DisposeAsync() => _fixture.DisposeAsync();

    /// <summary><see cref="RightsMatrixTests"/> checks that these are all operations.</summary>
    [Fact]
    public async Task WithoutRights_EveryOperationThatNeedsOneIsRefused_AndNoneRevealsAName()
    {
        await using var grains = new GrainOperations(_fixture);
        await using KafkaClient admin = await _fixture.LogInAsync("admin");
        using HttpClient root = _fixture.CreateHttp("admin"),
            dave = _fixture.CreateHttp("dave");
        List<string> served = [];

        foreach (
            Operation operation in (Operation[])
                [
                    .. new KafkaOperations(_fixture).All(),
                    .. new ZooKeeperOperations(_fixture).All(),
                    .. new HttpOperations(_fixture).All(),
                    .. grains.All(),
                ]
        )
        {
            string name = _fixture.NewName();
            await RightsMatrixTests.PrepareAsync(admin, name);
            await (operation.NeedsTable ? new HttpOperations(_fixture).CreateTableAsync(name) : Task.CompletedTask);
            string[] before = await ReadStateAsync(root, admin, name);
            served.AddRange(await operation.CallAsync(null, name) == Outcome.Allowed ? [operation.Name] : []);
            served.AddRange(
                await operation.CallAsync("dave", name) == Outcome.Allowed && operation.Needs is not [] ? [$"dave: {operation.Name}"] : []
            );
            Assert.False(
                _fixture.Shown.Exists(text => text.Contains(Secret, StringComparison.Ordinal)),
                $"{operation.Name} reveals a name."
            );
            _fixture.Shown.Clear();
            string[] after = await ReadStateAsync(root, admin, name);
            Assert.True(before.SequenceEqual(after), $"{operation.Name} changes: {string.Join('\n', after.Except(before))}");
        }

        // SaslHandshake, ApiVersions and SaslAuthenticate come first. Each part of /v1/live is admitted by itself.
        string[] logins =
        [
            "Kafka 17",
            "Kafka 18",
            "Kafka 36",
            "ZooKeeper Ping",
            "ZooKeeper Auth",
            "ZooKeeper CloseSession",
            "ZooKeeper Sasl",
            "HTTP POST /v1/login",
            "HTTP POST /v1/login/kerberos",
            "HTTP GET /v1/login/provider",
            "HTTP POST /v1/login/provider",
            "HTTP GET /v1/me",
            "HTTP GET /v1/live",
        ];
        Assert.Equal(logins, served);
        Assert.Equal(HttpStatusCode.Forbidden, (await dave.GetAsync("/metrics", Stop)).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await root.GetAsync("/metrics", Stop)).StatusCode);
    }

    [Fact]
    public async Task ATeamsMember_GetsOnlyItsOwnMetrics()
    {
        using HttpClient root = _fixture.CreateHttp("admin"),
            dave = _fixture.CreateHttp("dave");
        await using KafkaClient admin = await _fixture.LogInAsync("admin");
        await admin.CreateTopicAsync("crew.shifts");
        (await root.PutAsJsonAsync("/v1/teams/crew", new { prefix = "crew." }, Stop)).EnsureSuccessStatusCode();
        (await root.PutAsync("/v1/roles/crew/users/dave", null, Stop)).EnsureSuccessStatusCode();

        string seen = await Poll.ForAsync(
            () => dave.GetStringAsync("/metrics", Stop),
            text => text.Contains("crew.shifts", StringComparison.Ordinal)
        );

        Assert.DoesNotContain(Secret, seen, StringComparison.Ordinal);
        Assert.DoesNotContain("streamcoord_log_open", seen, StringComparison.Ordinal);
    }

    [Fact]
    public async Task ServiceZNodes_DoNotEvenShowWhetherTheyExist_UntilTheUserMayDescribeTheCluster()
    {
        await using ZooKeeperClient dave = await new ZooKeeperOperations(_fixture).ConnectAsync("dave");
        await using KafkaClient admin = await _fixture.LogInAsync("admin");
        await dave.AskAsync(OpCode.AddWatch, new AddWatchRequest("/", 1));

        // An event would arrive before the next reply, and fail the test.
        await admin.CreateTopicAsync("another");
        foreach (
            string path in (string[])
                [
                    "/brokers/topics",
                    $"/brokers/topics/{Secret}",
                    "/brokers/topics/none",
                    $"/kafka-acl/Topic/{Secret}",
                    "/config/topics/none/below",
                ]
        )
        {
            Message[] replies =
            [
                await dave.ExistsAsync(path),
                await dave.AskAsync(OpCode.GetChildren, new GetChildrenRequest(path, false)),
                await dave.AskAsync(OpCode.Create, new CreateRequest(path, null, AclEntry.Open, 0)),
                await dave.AskAsync(OpCode.Delete, new DeleteRequest(path, -1)),
            ];
            Assert.All(replies, reply => Assert.Equal(ZNodeError.NoAuth, reply.Error));
            await dave.AskAsync(OpCode.SetWatches, new SetWatchesRequest(default, [path], [path], []), Xids.SetWatches);
        }
        Assert.Equal(ZNodeError.Ok, (await dave.ExistsAsync("/brokers/ids/1")).Error);

        await admin.AllowAsync("User:erin", "", KafkaOperations.Cluster(AclOperation.Describe));
        using HttpClient erin = _fixture.CreateHttp("erin");
        Assert.Equal(HttpStatusCode.OK, (await erin.GetAsync($"/v1/znodes/brokers/topics/{Secret}", Stop)).StatusCode);
    }

    [Fact]
    public async Task AUsersConnections_OutlastANewPassword_ButNotANewUserOfThatName()
    {
        using HttpClient admin = _fixture.CreateHttp("admin");
        await SetPasswordAsync("frank-secret");
        await using KafkaClient kafka = await _fixture.LogInAsync("frank");
        await using ZooKeeperClient tree = await new ZooKeeperOperations(_fixture).ConnectAsync(null),
            guesser = await new ZooKeeperOperations(_fixture).ConnectAsync(null);
        await tree.AskAsync(OpCode.Auth, new AuthPacket(0, "digest", "app:own"u8.ToArray()), Xids.Auth);
        await tree.AskAsync(OpCode.Auth, new AuthPacket(0, "digest", "frank:frank-secret"u8.ToArray()), Xids.Auth);
        await guesser.AskAsync(OpCode.Auth, new AuthPacket(0, "digest", "frank:guess"u8.ToArray()), Xids.Auth);
        Assert.Equal(ZNodeError.AuthFailed, (await guesser.ExistsAsync("/")).Error);

        await SetPasswordAsync("another");
        Assert.Equal(ZNodeError.Ok, (await tree.ExistsAsync("/")).Error);
        Assert.Single((await kafka.AskAsync<MetadataRequest, MetadataResponse>(new(), 12)).Brokers);

        (await admin.DeleteAsync("/v1/users/frank", Stop)).EnsureSuccessStatusCode();
        await SetPasswordAsync("frank-secret");
        Assert.Equal(ZNodeError.AuthFailed, (await tree.ExistsAsync("/")).Error);
        await Assert.ThrowsAnyAsync<IOException>(() => kafka.AskAsync<MetadataRequest, MetadataResponse>(new(), 12));

        async Task SetPasswordAsync(string password) =>
            (await admin.PutAsJsonAsync("/v1/users/frank", new { password }, Stop)).EnsureSuccessStatusCode();
    }

    // What the operations aim at: the topic, group and transactional id of that name, and the settings of the cluster.
    private async Task<string[]> ReadStateAsync(HttpClient http, KafkaClient kafka, string name)
    {
        string cluster = $"/v3/clusters/{_fixture.ClusterId}";
        string[] paths =
        [
            $"{cluster}/topics",
            $"{cluster}/topics/{name}/configs",
            $"{cluster}/acls",
            $"{cluster}/broker-configs",
            $"{cluster}/consumer-groups/{name}/lags",
            $"{cluster}/consumer-groups/{name}/consumers",
            "/v1/users",
            "/v1/roles",
            "/v1/teams",
            "/v1/mirrors",
            "/v1/client-subscriptions",
            "/subjects",
        ];
        DescribeTransactionsResponse transaction = await kafka.AskAsync<DescribeTransactionsRequest, DescribeTransactionsResponse>(
            new() { TransactionalIds = [name] },
            0
        );
        return
        [
            .. await Task.WhenAll(paths.Select(path => http.GetStringAsync(path, Stop))),
            JsonSerializer.Serialize(transaction.TransactionStates),
        ];
    }
}

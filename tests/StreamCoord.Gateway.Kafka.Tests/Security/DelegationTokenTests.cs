using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Gateway.Kafka.Tests.Rights;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Gateway.Kafka.Tests.Security;

/// <summary>Tests delegation tokens over Kafka's protocol and HTTP.</summary>
[RunsIn(TestTier.Gate)]
public sealed class DelegationTokenTests(SecureSiloFixture fixture)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("SCRAM-SHA-256")]
    [InlineData("SCRAM-SHA-512")]
    public async Task AToken_LogsInAsItsOwner_UntilItIsRevoked(string mechanism)
    {
        (string owner, string topic) = (fixture.NewName(), fixture.NewName());
        await using KafkaClient admin = await fixture.LogInAsync("admin");
        await admin.CreateTopicAsync(topic);
        CreateDelegationTokenResponse token = await admin.CreateTokenAsync(owner);
        await using KafkaClient job = await fixture.ConnectAsync();

        Assert.Equal(ErrorCode.None, await job.TryLogInAsync(token, mechanism));

        Assert.Equal(ErrorCode.TopicAuthorizationFailed, await ProduceAsync());
        await admin.AllowAsync($"User:{owner}", topic, KafkaOperations.Topic(AclOperation.Write));
        Assert.Equal(ErrorCode.None, await ProduceAsync());
        Assert.Equal(ErrorCode.DelegationTokenRequestNotAllowed, (ErrorCode)(await job.CreateTokenAsync()).ErrorCode);
        Assert.Equal(ErrorCode.DelegationTokenRequestNotAllowed, (ErrorCode)(await job.RenewAsync(token, -1)).ErrorCode);

        Assert.Equal(ErrorCode.None, await admin.ExpireAsync(token, -1));

        await Assert.ThrowsAnyAsync<IOException>(ProduceAsync);
        Assert.Equal(ErrorCode.SaslAuthenticationFailed, await TryLogInAsync(fixture.Silo, token));
        Assert.Equal(ErrorCode.DelegationTokenNotFound, await admin.ExpireAsync(token, -1));

        async Task<ErrorCode> ProduceAsync() => (ErrorCode)(await job.ProduceAsync(Requests.Produce(topic, Requests.Batch("a")))).ErrorCode;
    }

    [Fact]
    public async Task AFetch_ThatWaitsWhileItsTokenIsRevoked_GetsNoRecords()
    {
        string topic = fixture.NewName();
        await using KafkaClient admin = await fixture.LogInAsync("admin");
        await admin.CreateTopicAsync(topic);
        CreateDelegationTokenResponse token = await admin.CreateTokenAsync();
        await using KafkaClient job = await fixture.ConnectAsync();
        Assert.Equal(ErrorCode.None, await job.TryLogInAsync(token, "SCRAM-SHA-256"));
        FetchRequest fetch = Requests.Fetch(topic, 0);
        fetch.SessionEpoch = 0;
        fetch.SessionId = (await job.AskAsync<FetchRequest, FetchResponse>(fetch, Requests.FetchVersion)).SessionId;
        (fetch.SessionEpoch, fetch.MaxWaitMs) = (1, 600_000);
        int waiting = await job.SendAsync(fetch, Requests.FetchVersion);
        // The session accepts its next epoch once the fetch has been admitted.
        (fetch.SessionEpoch, fetch.MaxWaitMs) = (2, 0);
        await Poll.UntilAsync(async () => (await admin.AskAsync<FetchRequest, FetchResponse>(fetch, Requests.FetchVersion)).ErrorCode == 0);

        Assert.Equal(ErrorCode.None, await admin.ExpireAsync(token, -1));
        await admin.ProduceAsync(Requests.Produce(topic, Requests.Batch("secret")));

        Assert.Empty((await job.ReceiveAsync<FetchResponse>(waiting, Requests.FetchVersion)).Responses);
    }

    [Fact]
    public async Task AToken_AndAPassword_CannotStandInForEachOther()
    {
        await using KafkaClient alice = await fixture.LogInAsync("alice");
        CreateDelegationTokenResponse token = await alice.CreateTokenAsync();

        await RefuseAsync(token.TokenId, Convert.ToBase64String(token.Hmac.Span), "");
        await RefuseAsync(token.TokenId, "wrong", ",tokenauth=true");
        await RefuseAsync("alice", "alice-secret", ",tokenauth=true");

        async Task RefuseAsync(string user, string password, string extensions)
        {
            await using KafkaClient client = await fixture.ConnectAsync();
            Assert.Equal(
                ErrorCode.SaslAuthenticationFailed,
                (ErrorCode)await client.TryScramAsync("SCRAM-SHA-512", user, password, 2, extensions)
            );
        }
    }

    [Fact]
    public async Task OnlyItsOwnerAndRenewers_ChangeAToken_AndOnlyBeforeItExpires()
    {
        await using KafkaClient alice = await fixture.LogInAsync("alice");
        await using KafkaClient bob = await fixture.LogInAsync("bob");
        await using KafkaClient admin = await fixture.LogInAsync("admin");
        CreateDelegationTokenResponse token = await alice.CreateTokenAsync(renewer: "bob");
        Assert.Equal(
            (86_400_000, 604_800_000),
            (token.ExpiryTimestampMs - token.IssueTimestampMs, token.MaxTimestampMs - token.IssueTimestampMs)
        );

        Assert.InRange(
            (await bob.RenewAsync(token, 3_600_000)).ExpiryTimestampMs,
            token.IssueTimestampMs + 3_600_000,
            token.ExpiryTimestampMs - 1
        );
        Assert.Equal(ErrorCode.DelegationTokenOwnerMismatch, await admin.ExpireAsync(token, -1));
        Assert.Equal(ErrorCode.None, await alice.ExpireAsync(token, 0));

        Assert.Equal(ErrorCode.DelegationTokenExpired, (ErrorCode)(await bob.RenewAsync(token, -1)).ErrorCode);
        Assert.Equal(ErrorCode.SaslAuthenticationFailed, await TryLogInAsync(fixture.Silo, token));
    }

    [Fact]
    public async Task TheTokensOfOthers_NeedAnAcl()
    {
        (string owner, string other) = (fixture.NewName(), fixture.NewName());
        await using KafkaClient admin = await fixture.LogInAsync("admin");
        await using KafkaClient bob = await fixture.LogInAsync("bob");
        string[] ids = [(await admin.CreateTokenAsync(owner)).TokenId, (await admin.CreateTokenAsync(other)).TokenId];
        Assert.Empty(await bob.ListTokensAsync(owner, other));
        Assert.Equal(ErrorCode.DelegationTokenAuthorizationFailed, (ErrorCode)(await bob.CreateTokenAsync(owner)).ErrorCode);

        await admin.AllowAsync("User:bob", ids[1], new Right(AclOperation.Describe, AclResourceType.DelegationToken));
        Assert.Equal([ids[1]], await bob.ListTokensAsync(owner, other));
        await admin.AllowAsync("User:bob", $"User:{owner}", new Right(AclOperation.DescribeTokens, AclResourceType.User));
        Assert.Equal([ids[0]], await bob.ListTokensAsync(owner));
        Assert.Subset((await bob.ListTokensAsync(null)).ToHashSet(), ids.ToHashSet());
        Assert.Empty(await bob.ListTokensAsync([]));

        await admin.AllowAsync("User:bob", $"User:{owner}", new Right(AclOperation.CreateTokens, AclResourceType.User));
        CreateDelegationTokenResponse created = await bob.CreateTokenAsync(owner);
        Assert.Equal((0, owner, "bob"), (created.ErrorCode, created.PrincipalName, created.TokenRequesterPrincipalName));
    }

    [Fact]
    public async Task OverHttp_OnlyTheCreatorGetsThePassword_AndAnAdministratorRevokes()
    {
        JsonNode created = (await SendAsync("alice", HttpMethod.Post, "/v1/tokens", new JsonObject())).Body!;
        (string id, string password) = ($"{created["token"]!["id"]}", $"{created["password"]}");
        var token = new CreateDelegationTokenResponse { TokenId = id, Hmac = Convert.FromBase64String(password) };
        Assert.Equal(ErrorCode.None, await TryLogInAsync(fixture.Silo, token));

        Assert.Equal(HttpStatusCode.OK, (await SendAsync("alice", HttpMethod.Post, $"/v1/tokens/{id}/renew")).Status);
        Assert.Equal(0, (int)(await SendAsync("bob", HttpMethod.Get, $"/v1/tokens?filter={id}")).Body!["total"]!);
        Assert.Equal(HttpStatusCode.Forbidden, (await SendAsync("bob", HttpMethod.Delete, $"/v1/tokens/{id}")).Status);
        foreach (string znode in (string[])["", $"/{id}"])
        {
            Assert.Equal(
                HttpStatusCode.Forbidden,
                (await SendAsync("admin", HttpMethod.Get, $"/v1/znodes/streamcoord/delegation-tokens{znode}")).Status
            );
        }
        Assert.Equal(1, (int)(await SendAsync("admin", HttpMethod.Get, $"/v1/tokens?filter={id}")).Body!["total"]!);
        Assert.Equal(HttpStatusCode.NoContent, (await SendAsync("admin", HttpMethod.Delete, $"/v1/tokens/{id}")).Status);

        JsonArray changes = (await SendAsync("admin", HttpMethod.Get, $"/v1/changes?kind=token&filter={id}")).Body!["items"]!.AsArray();
        Assert.Equal(
            ["admin Revoked", "alice Renewed", "alice Created"],
            changes.Select(each => $"{each!["actor"]!["user"]} {each["action"]}")
        );
        Assert.DoesNotContain(changes, each => $"{each!["before"]}{each["after"]}".Contains(password, StringComparison.Ordinal));
    }

    [Fact]
    public async Task DeletingAUser_RevokesItsTokens_ButANewPasswordDoesNot()
    {
        string user = fixture.NewName();
        await using KafkaClient admin = await fixture.LogInAsync("admin");
        CreateDelegationTokenResponse token = await admin.CreateTokenAsync(user);

        await SendAsync("admin", HttpMethod.Put, $"/v1/users/{user}", new JsonObject { ["password"] = "secret" });
        Assert.Equal([token.TokenId], await admin.ListTokensAsync(user));

        await SendAsync("admin", HttpMethod.Delete, $"/v1/users/{user}");
        Assert.Empty(await admin.ListTokensAsync(user));
    }

    [Fact]
    public async Task ADeletedUser_LosesItsConnection_AndGetsNoToken()
    {
        string user = fixture.NewName();
        await using KafkaClient admin = await fixture.LogInAsync("admin");
        await SendAsync("admin", HttpMethod.Put, $"/v1/users/{user}", new JsonObject { ["password"] = $"{user}-secret" });
        await using KafkaClient client = await fixture.LogInAsync(user);
        Task<CreateDelegationTokenResponse> CreateAsync() =>
            client.AskAsync<CreateDelegationTokenRequest, CreateDelegationTokenResponse>(new(), 2);
        Assert.Equal(0, (await CreateAsync()).ErrorCode);

        await SendAsync("admin", HttpMethod.Delete, $"/v1/users/{user}");

        await Assert.ThrowsAnyAsync<IOException>(CreateAsync);
        Assert.Empty(await admin.ListTokensAsync(user));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task Tokens_OutliveARestart_AndExpiredOnesMakeRoom()
    {
        using var directory = new TemporaryDirectory();
        string[] options =
        [
            "--StreamCoord:Kafka:Security=SaslPlaintext",
            "--StreamCoord:Kafka:SaslUsers=alice:secret",
            "--StreamCoord:DelegationTokens:CountMax=1",
        ];
        CreateDelegationTokenResponse token;
        await using (ITestSilo first = await InProcessSilo.StartAsync(directory.Path, options))
        {
            await using KafkaClient creator = await LogInAsync(first);
            token = await creator.CreateTokenAsync(renewer: "CN=bob,O=shop");
        }
        await using ITestSilo silo = await InProcessSilo.StartAsync(directory.Path, options);
        await using KafkaClient alice = await LogInAsync(silo);

        Assert.Equal(ErrorCode.None, await TryLogInAsync(silo, token));
        Assert.Equal([token.TokenId], await alice.ListTokensAsync("CN=bob,O=shop"));
        Assert.Equal(ErrorCode.PolicyViolation, (ErrorCode)(await alice.CreateTokenAsync()).ErrorCode);
        using HttpResponseMessage problems = await silo.Http.GetAsync("/health/problems", Stop);
        Assert.Contains("delegation tokens are in use", await problems.Content.ReadAsStringAsync(Stop), StringComparison.Ordinal);

        await alice.ExpireAsync(token, 0);
        Assert.Equal([(await alice.CreateTokenAsync()).TokenId], await alice.ListTokensAsync(null));

        static async Task<KafkaClient> LogInAsync(ITestSilo silo)
        {
            KafkaClient client = await KafkaClient.ConnectAsync(silo.Kafka);
            await client.LogInAsync("alice", "secret");
            return client;
        }
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ATokenLogin_WhileTokensAreOff_IsRefusedWithThatReason()
    {
        using var directory = new TemporaryDirectory();
        await using ITestSilo silo = await InProcessSilo.StartAsync(
            directory.Path,
            "--StreamCoord:Kafka:Security=SaslPlaintext",
            "--StreamCoord:Kafka:SaslUsers=alice:secret",
            "--StreamCoord:DelegationTokens:CountMax=0"
        );
        await using KafkaClient client = await KafkaClient.ConnectAsync(silo.Kafka);
        await client.HandshakeAsync("SCRAM-SHA-512");

        SaslAuthenticateResponse refusal = await client.TokenAsync("n,,n=token,r=nonce,tokenauth=true"u8.ToArray(), 2);

        Assert.Equal(ErrorCode.SaslAuthenticationFailed, (ErrorCode)refusal.ErrorCode);
        Assert.Contains("Delegation tokens are turned off", refusal.ErrorMessage, StringComparison.Ordinal);
    }

    private static async Task<ErrorCode> TryLogInAsync(ITestSilo silo, CreateDelegationTokenResponse token)
    {
        await using KafkaClient client = await KafkaClient.ConnectAsync(silo.Kafka);
        return await client.TryLogInAsync(token);
    }

    private async Task<(HttpStatusCode Status, JsonNode? Body)> SendAsync(
        string user,
        HttpMethod method,
        string path,
        JsonNode? body = null
    )
    {
        using var request = new HttpRequestMessage(method, path) { Content = body is null ? null : JsonContent.Create(body) };
        request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{user}-secret")));
        using HttpResponseMessage response = await fixture.Silo.Http.SendAsync(request, Stop);
        return (response.StatusCode, await response.Content.ReadAsStringAsync(Stop) is [_, ..] text ? JsonNode.Parse(text) : null);
    }
}

using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text.Json;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Conformance.Tests.Kafka;

/// <summary>Tests login with OpenID access tokens over the Kafka protocol and HTTP.</summary>
public sealed class OAuthTests : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private OpenIdProvider _provider = null!;
    private ITestSilo _silo = null!;

    public async ValueTask InitializeAsync()
    {
        _provider = await OpenIdProvider.StartAsync();
        _silo = await InProcessSilo.StartAsync(
            _directory.Path,
            "--StreamCoord:Kafka:Security=SaslPlaintext",
            $"--StreamCoord:OAuth:Issuer={_provider.Issuer}",
            "--StreamCoord:OAuth:Audience=kafka",
            "--StreamCoord:OAuth:RolesClaim=realm_access.roles",
            "--StreamCoord:OAuth:ClockSkewMs=50000",
            "--StreamCoord:Authorization:Enabled=true",
            "--StreamCoord:Authorization:SuperUsers=User:admin",
            "--StreamCoord:Authorization:AllowIfNoAcl=false"
        );
    }

    public async ValueTask DisposeAsync()
    {
        await _silo.DisposeAsync();
        await _provider.DisposeAsync();
        _directory.Dispose();
    }

    [Fact]
    public async Task AKafkaClient_HasThePermissionsOfItsTokensUser()
    {
        using IAdminClient admin = Connect(_provider.Issue("admin"));
        await admin.CreateTopicsAsync([new TopicSpecification { Name = "of-admin", NumPartitions = 1 }]);
        using IAdminClient alice = Connect(_provider.Issue("alice"));

        CreateTopicsException refusal = await Assert.ThrowsAsync<CreateTopicsException>(() =>
            alice.CreateTopicsAsync([new TopicSpecification { Name = "of-alice", NumPartitions = 1 }])
        );

        Assert.Equal(KafkaError.TopicAuthorizationFailed, refusal.Results[0].Error.Code);
    }

    [Fact]
    public async Task ARole_FromATokenOrAnAssignment_HoldsForKafkaHttpAndServiceZNodes()
    {
        string claimed = _provider.Issue("olga", roles: ["operator"]);
        string plain = _provider.Issue("olga");
        using IAdminClient withRole = Connect(claimed);
        using IAdminClient without = Connect(plain);

        await withRole.CreateTopicsAsync([new TopicSpecification { Name = "by-claim", NumPartitions = 1 }]);
        await Assert.ThrowsAsync<DeleteTopicsException>(() => without.DeleteTopicsAsync(["by-claim"]));
        Assert.Equal(HttpStatusCode.Created, await AskAsync(HttpMethod.Post, "/v1/znodes/zookeeper/quota/a", claimed));
        Assert.Equal(HttpStatusCode.Forbidden, await AskAsync(HttpMethod.Post, "/v1/znodes/zookeeper/quota/b", plain));
        Assert.Equal(HttpStatusCode.Forbidden, await AskAsync(HttpMethod.Put, "/v1/roles/operator/users/olga", plain));

        Assert.Equal(HttpStatusCode.NoContent, await AskAsync(HttpMethod.Put, "/v1/roles/operator/users/olga", claimed));
        await without.DeleteTopicsAsync(["by-claim"]);
        Assert.Equal(HttpStatusCode.Created, await AskAsync(HttpMethod.Post, "/v1/znodes/zookeeper/quota/b", plain));
        Assert.Equal(HttpStatusCode.NoContent, await AskAsync(HttpMethod.Delete, "/v1/roles/operator/users/olga", plain));
        Assert.Equal(HttpStatusCode.Forbidden, await AskAsync(HttpMethod.Get, "/v1/roles", plain));
    }

    [Fact]
    public async Task AKafkaClient_KeepsItsSession_WithinTheClockSkew()
    {
        using IAdminClient admin = Connect(_provider.Issue("admin", lifetime: TimeSpan.FromSeconds(-1)));

        await admin.CreateTopicsAsync([new TopicSpecification { Name = "late", NumPartitions = 1 }]);

        Assert.Equal(
            "late",
            Assert.Single((await admin.DescribeTopicsAsync(TopicCollection.OfTopicNames(["late"]))).TopicDescriptions).Name
        );
    }

    [Fact]
    public async Task AKafkaClientWithAWrongToken_GetsAnError()
    {
        using var stranger = RSA.Create(2048);
        foreach (string token in new[] { _provider.Issue("admin", audience: "another"), _provider.Issue("admin", signer: stranger) })
        {
            var failed = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
            using IAdminClient client = Connect(token, failure => failed.TrySetResult(failure));

            Assert.Contains(
                "token",
                await failed.Task.WaitAsync(RealTime.Limit(seconds: 30), TestContext.Current.CancellationToken),
                StringComparison.Ordinal
            );
        }
    }

    [Fact]
    public async Task AnHttpClient_SendsItsTokenAsBearer()
    {
        Assert.Equal(HttpStatusCode.OK, await ListBrokersAsync(_provider.Issue("admin")));
        Assert.Equal(HttpStatusCode.Forbidden, await ListBrokersAsync(_provider.Issue("alice")));
        Assert.Equal(HttpStatusCode.Unauthorized, await ListBrokersAsync(_provider.Issue("admin", lifetime: TimeSpan.FromMinutes(-2))));
        Assert.Equal(HttpStatusCode.Unauthorized, await ListBrokersAsync("no-token"));
    }

    private async Task<HttpStatusCode> ListBrokersAsync(string token)
    {
        using JsonDocument clusters = JsonDocument.Parse(await SendAsync("/v3/clusters", _provider.Issue("admin")));
        string cluster = clusters.RootElement.GetProperty("data")[0].GetProperty("cluster_id").GetString()!;
        using var request = new HttpRequestMessage(HttpMethod.Get, $"/v3/clusters/{cluster}/acls");
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        using HttpResponseMessage response = await _silo.Http.SendAsync(request, TestContext.Current.CancellationToken);
        return response.StatusCode;
    }

    private async Task<string> SendAsync(string path, string token)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        using HttpResponseMessage response = await _silo.Http.SendAsync(request, TestContext.Current.CancellationToken);
        return await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
    }

    private async Task<HttpStatusCode> AskAsync(HttpMethod method, string path, string token)
    {
        using var request = new HttpRequestMessage(method, path) { Headers = { Authorization = new("Bearer", token) } };
        using HttpResponseMessage response = await _silo.Http.SendAsync(request, TestContext.Current.CancellationToken);
        return response.StatusCode;
    }

    private IAdminClient Connect(string token, Action<string>? failed = null)
    {
        var config = new AdminClientConfig
        {
            BootstrapServers = _silo.Kafka,
            SecurityProtocol = SecurityProtocol.SaslPlaintext,
            SaslMechanism = SaslMechanism.OAuthBearer,
        };
        return new AdminClientBuilder(config)
            .SetOAuthBearerTokenRefreshHandler(
                (client, _) =>
                    client.OAuthBearerSetToken(token, TimeProvider.System.GetUtcNow().AddMinutes(5).ToUnixTimeMilliseconds(), "test")
            )
            .SetLogHandler((_, _) => { })
            .SetErrorHandler((_, error) => failed?.Invoke(error.Reason))
            .Build();
    }
}

using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using StreamCoord.Security;
using StreamCoord.TestSupport;

namespace StreamCoord.Gateway.Http.Tests;

/// <summary>Record transfers and wrong passwords are subject to the same rules as on the Kafka port.</summary>
public sealed class TransferTests
{
    private static readonly QuotaKind[] Limited =
    [
        QuotaKind.ProducerByteRate,
        QuotaKind.ConsumerByteRate,
        QuotaKind.ControllerMutationRate,
    ];

    private const string Import = "/v1/topics/t/records:import";

    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task AWrongPassword_IsAnsweredLate()
    {
        await using GatewayHost host = await GatewayHost.StartAsync(_time, GatewayHost.Authorized);
        As(host, "alice:wrong");
        DateTimeOffset begun = _time.GetUtcNow();

        Answer answer = await AdvanceUntilAsync(host.GetAsync("/topics"));

        Assert.Equal(401, answer.Status);
        Assert.True(_time.GetUtcNow() - begun >= TimeSpan.FromMilliseconds(new AuthorizationOptions().FailedAuthenticationDelayMs));
    }

    [Fact]
    public async Task AnUpload_GoesAsFastAsItsUsersQuota()
    {
        await using GatewayHost host = await GatewayHost.StartAsync(_time, GatewayHost.Authorized);
        host.Cluster.Create("t");
        As(host, "admin:admin");
        Limit(host, "admin", 100_000);
        DateTimeOffset begun = _time.GetUtcNow();

        Answer answer = await AdvanceUntilAsync(
            host.ImportAsync("t", string.Concat(Enumerable.Repeat(new string('a', 99) + "\n", 50_000))),
            stepMs: 50
        );

        Assert.Equal(200, answer.Status);
        Assert.True(_time.GetUtcNow() - begun > TimeSpan.FromSeconds(20));
    }

    [Fact]
    public async Task AUser_FarAboveTheQuota_GetsARetryDelay()
    {
        await using GatewayHost host = await GatewayHost.StartAsync(_time, GatewayHost.Authorized);
        host.Cluster.Create("t");
        As(host, "admin:admin");
        Limit(host, "admin", 10);

        // A single chunk is not delayed. The next request is throttled instead.
        Assert.Equal(200, (await host.ImportAsync("t", new string('a', 1_000))).Status);
        using HttpResponseMessage refused = await host.Client.PostAsync(
            Import,
            new StringContent("a"),
            TestContext.Current.CancellationToken
        );
        Assert.Equal((429, 90), ((int)refused.StatusCode, refused.Headers.RetryAfter!.Delta!.Value.TotalSeconds));

        _time.Advance(TimeSpan.FromSeconds(90));
        Assert.Equal(200, (await host.ImportAsync("t", "a")).Status);
    }

    [Fact]
    public async Task AnUpload_Ends_WhenItsUsersTokenExpires()
    {
        await using GatewayHost host = await GatewayHost.StartAsync(_time, GatewayHost.Authorized);
        host.Cluster.Create("t");
        host.Client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", "admin");
        var goesOn = new TaskCompletionSource();
        Task<Answer> upload = host.SendAsync(HttpMethod.Post, $"{GatewayHost.V3Topics}/t/records", new TwoRecords(goesOn.Task));
        await Poll.UntilAsync(() => host.Cluster.Partition("t", 0).Values.Count > 0);

        _time.Advance(Fakes.FakeTokens.Lifetime);
        goesOn.SetResult();

        await Record.ExceptionAsync(() => upload);
        Assert.Single(host.Cluster.Partition("t", 0).Values);
    }

    [Fact]
    public async Task AnUpload_Ends_WhenItsUserLosesThePermission()
    {
        await using GatewayHost host = await GatewayHost.StartAsync(null, GatewayHost.Authorized);
        host.Cluster.Create("t");
        As(host, "alice:wonder:land");
        Allow(host, AclOperation.Write);
        var goesOn = new TaskCompletionSource();
        Task<Answer> upload = host.SendAsync(HttpMethod.Post, $"{GatewayHost.V3Topics}/t/records", new TwoRecords(goesOn.Task));
        await Poll.UntilAsync(() => host.Cluster.Partition("t", 0).Values.Count > 0);

        host.Security.Current = host.Security.Current with { Acls = AclSet.Empty };
        goesOn.SetResult();

        Assert.True(await IsRefusedAsync(upload));
        Assert.Single(host.Cluster.Partition("t", 0).Values);
    }

    [Fact]
    public async Task AStream_Ends_WhenItsUserLosesThePermission()
    {
        await using GatewayHost host = await GatewayHost.StartAsync(null, GatewayHost.Authorized);
        host.Cluster.Create("t");
        As(host, "alice:wonder:land");
        Allow(host, AclOperation.Read);
        using HttpResponseMessage answer = await host.Client.GetAsync(
            "/v1/topics/t/records:stream",
            HttpCompletionOption.ResponseHeadersRead,
            TestContext.Current.CancellationToken
        );
        using var events = new StreamReader(await answer.Content.ReadAsStreamAsync(TestContext.Current.CancellationToken));
        host.Cluster.Partition("t", 0).Add("seen");
        while (!(await events.ReadLineAsync(TestContext.Current.CancellationToken))!.Contains("seen", StringComparison.Ordinal)) { }

        host.Security.Current = host.Security.Current with { Acls = AclSet.Empty };
        host.Cluster.Partition("t", 0).Add("secret");

        var rest = new StringBuilder();
        await Assert.ThrowsAnyAsync<IOException>(async () =>
        {
            while (await events.ReadLineAsync(TestContext.Current.CancellationToken) is { } line)
            {
                rest.AppendLine(line);
            }
        });
        Assert.DoesNotContain("secret", rest.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task AQuietStream_Ends_AtItsFirstHeartbeatWithoutThePermission()
    {
        await using GatewayHost host = await GatewayHost.StartAsync(_time, GatewayHost.Authorized, ("StreamHeartbeatMs", "1000"));
        host.Cluster.Create("t");
        As(host, "alice:wonder:land");
        Allow(host, AclOperation.Read);
        using HttpResponseMessage answer = await host.Client.GetAsync(
            "/v1/topics/t/records:stream",
            HttpCompletionOption.ResponseHeadersRead,
            TestContext.Current.CancellationToken
        );
        Task reading = answer.Content.CopyToAsync(Stream.Null, TestContext.Current.CancellationToken);

        host.Security.Current = host.Security.Current with { Acls = AclSet.Empty };

        await Poll.AdvanceUntilAsync(() => _time.Advance(TimeSpan.FromSeconds(1)), () => reading.IsCompleted);
        await Assert.ThrowsAsync<HttpRequestException>(() => reading);
    }

    [Fact]
    public async Task AUser_CreatingTooManyPartitions_GetsARetryDelay()
    {
        await using GatewayHost host = await GatewayHost.StartAsync(_time, GatewayHost.Authorized);
        host.Cluster.Create("old");
        As(host, "admin:admin");
        Limit(host, "admin", 0.1);

        await CreateAsync(host, "none", -7);
        Assert.Equal(201, (await CreateAsync(host, "first", 4)).Status);
        string[] refused =
        [
            (await CreateAsync(host, "second", 1)).Confluent(429, 429),
            (await host.JsonAsync(HttpMethod.Patch, $"{GatewayHost.V3Topics}/old", """{"partitions_count":9}""")).Confluent(429, 429),
            (await host.SendAsync(HttpMethod.Delete, $"{GatewayHost.V3Topics}/old", null)).Confluent(429, 429),
        ];
        Assert.All(refused, message => Assert.Equal("User 'admin' exceeded the controller_mutation_rate quota. Retry in 29 s.", message));

        _time.Advance(TimeSpan.FromSeconds(30));
        Assert.Equal(204, (await host.SendAsync(HttpMethod.Delete, $"{GatewayHost.V3Topics}/old", null)).Status);
    }

    private static Task<Answer> CreateAsync(GatewayHost host, string topic, int partitionCount) =>
        host.JsonAsync(HttpMethod.Post, GatewayHost.V3Topics, $$"""{"topic_name":"{{topic}}","partitions_count":{{partitionCount}}}""");

    private static void As(GatewayHost host, string user) =>
        host.Client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue(
            "Basic",
            Convert.ToBase64String(Encoding.UTF8.GetBytes(user))
        );

    private static void Allow(GatewayHost host, AclOperation operation) =>
        host.Security.Current = host.Security.Current with
        {
            Acls = new AclSet([
                KeyValuePair.Create(
                    new AclPattern(AclResourceType.Topic, "t", AclPatternType.Literal),
                    (IReadOnlyList<AclRule>)[new AclRule("User:alice", "*", operation, AclEffect.Allow)]
                ),
            ]),
        };

    private static void Limit(GatewayHost host, string user, double perSecond) =>
        host.Security.Current = host.Security.Current with
        {
            Quotas = new QuotaTable(
                new Dictionary<QuotaEntity, IReadOnlyDictionary<QuotaKind, double>>
                {
                    [new QuotaEntity(user, null)] = Limited.ToDictionary(kind => kind, _ => perSecond),
                }
            ),
        };

    // Once the response has started, a rejection appears as its last report or as an aborted response.
    private static async Task<bool> IsRefusedAsync(Task<Answer> upload)
    {
        try
        {
            Answer answer = await upload;
            return answer.Status == 403 || answer.Body.Contains("40301", StringComparison.Ordinal);
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException)
        {
            return true;
        }
    }

    private async Task<T> AdvanceUntilAsync<T>(Task<T> task, int stepMs = 10)
    {
        await Poll.AdvanceUntilAsync(() => _time.Advance(TimeSpan.FromMilliseconds(stepMs)), () => task.IsCompleted);
        return await task;
    }

    /// <summary>A record that is sent at once, and one that waits.</summary>
    private sealed class TwoRecords : HttpContent
    {
        private readonly Task _goesOn;

        public TwoRecords(Task goesOn)
        {
            _goesOn = goesOn;
            Headers.ContentType = new MediaTypeHeaderValue("application/json");
        }

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await WriteAsync(stream, "first");
            await _goesOn;
            await WriteAsync(stream, "second");
        }

        protected override bool TryComputeLength(out long length)
        {
            length = -1;
            return false;
        }

        private static async Task WriteAsync(Stream stream, string value)
        {
            await stream.WriteAsync(Encoding.UTF8.GetBytes($$$"""{"value":{"type":"STRING","data":"{{{value}}}"}}"""));
            await stream.FlushAsync();
        }
    }
}

using System.Net;
using System.Net.Http.Headers;
using Confluent.Kafka;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Testing;
using StreamCoord.TestSupport;

namespace StreamCoord.Silo.Tests.Browsing;

public sealed class FigureTests(BrowsedServer server) : IClassFixture<BrowsedServer>
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private static long NowMs => TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();

    [Fact]
    public async Task Writers_AreNamedForEachProtocol_UnlessRefusedOrOfADeletedTopic()
    {
        await server.Server.Client.Topics.CreateAsync("named", 1, cancellationToken: Stop);
        await ProduceAsync("former", "a");
        await server.Server.Client.Topics.DeleteAsync("named", Stop);
        await server.ProduceAsync("named", new { value = "b" });
        await Assert.ThrowsAsync<ProduceException<Null, string>>(() => ProduceAsync("refused", new string('c', 2_000_000)));
        await ProduceAsync("k8s-billing-17", "d");
        await server.Server.Client.Topic<int, int>("named").ProduceAsync(1, Stop);

        TopicUsage usage = await server.AwaitAsync<TopicUsage>("/v1/topics/named/usage", found => found.Writers.Count >= 3);

        Assert.Equal(
            ["ANONYMOUS at 127.0.0.1 (client id k8s-billing*)", "ANONYMOUS at 127.0.0.1 (http)", "C# app 'StreamCoord.Silo.Tests'"],
            usage.Writers.Select(writer => writer.Description)
        );

        async Task ProduceAsync(string clientId, string value)
        {
            var config = new ProducerConfig
            {
                BootstrapServers = server.Server.BootstrapServers,
                ClientId = clientId,
                MessageMaxBytes = 3_000_000,
            };
            using IProducer<Null, string> producer = new ProducerBuilder<Null, string>(config).Build();
            await producer.ProduceAsync("named", new() { Value = value }, Stop);
        }
    }

    [Fact]
    public async Task Lag_FollowsAResetAtOnce_AndIsNeverNegative()
    {
        await server.ProduceAsync("lagging", new { timestamp = NowMs - 600_000 }, new { timestamp = NowMs + 600_000, value = "future" });
        await server.CommitAsync("a/<b>", "lagging", 0);
        TopicSummary topic = await server.AwaitAsync<TopicSummary>("/v1/topics/lagging", found => found.LagSeconds > 0);
        PlannedOffset planned = Assert.Single(
            (await server.GetAsync<Page<PlannedOffset>>($"/v1/groups/a%2F<b>/reset-plan?to={NowMs}")).Items
        );

        await server.CommitAsync("a/<b>", "lagging", planned.Offset);

        GroupSummary group = Assert.Single((await server.GetAsync<Page<GroupSummary>>("/v1/groups?topic=lagging&sort=-lag_seconds")).Items);
        Assert.Equal((2, 1, 2), (topic.Records, topic.Groups, topic.LagRecords));
        Assert.InRange(topic.LagSeconds, 600, 700);
        Assert.Equal(("future", 1, 0), (planned.Next!.Value!.Text, group.LagRecords, group.LagSeconds));
        Assert.Equal([new("a/<b>", 1)], (await server.GetAsync<RecordDetail>("/v1/topics/lagging/partitions/0/records/0")).Groups);
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task MemberFarBehind_IsListedAndReported(GroupProtocol protocol)
    {
        string name = $"{protocol}";
        await server.ProduceAsync(name, new { timestamp = NowMs - 600_000 });
        await server.CommitAsync(name, name, 0);
        var config = new ConsumerConfig
        {
            BootstrapServers = server.Server.BootstrapServers,
            GroupId = name,
            ClientId = "slow",
            GroupProtocol = protocol,
            EnableAutoCommit = false,
        };
        using IConsumer<Ignore, Ignore> consumer = new ConsumerBuilder<Ignore, Ignore>(config).Build();
        consumer.Subscribe(name);
        Assert.NotNull(consumer.Consume(RealTime.Limit(seconds: 30)));

        await server.AwaitAsync<Overview>("/v1/overview", found =>
            found.Problems.Any(problem => problem.Subject == new Subject("group", name))
        );
        MemberSummary member = Assert.Single((await server.GetAsync<Page<MemberSummary>>($"/v1/groups/{name}/members")).Items);
        PartitionLag lag = Assert.Single((await server.GetAsync<Page<PartitionLag>>($"/v1/groups/{name}/lags")).Items);
        Assert.Equal(("127.0.0.1", 1, "slow", 1), (member.Address, member.Partitions, lag.ClientId, lag.LagRecords));
        Assert.True(
            Assert.Single((await server.GetAsync<Page<BrokerSummary>>("/v1/brokers")).Items) is { IsAlive: true, DiskFreeBytes: > 0 }
        );
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task MemberWithoutACommit_ShowsWhatItMayNotHaveRead(GroupProtocol protocol)
    {
        string name = $"new-{protocol}";
        await server.ProduceAsync(name, new { value = "a" }, new { value = "b" });
        var config = new ConsumerConfig
        {
            BootstrapServers = server.Server.BootstrapServers,
            GroupId = name,
            GroupProtocol = protocol,
            EnableAutoCommit = false,
        };
        using IConsumer<Ignore, Ignore> consumer = new ConsumerBuilder<Ignore, Ignore>(config).Build();
        consumer.Subscribe(name);
        await Poll.UntilAsync(() => consumer.Consume(TimeSpan.Zero) is null && consumer.Assignment.Count > 0);

        await server.AwaitAsync<GroupSummary>($"/v1/groups/{name}", group => group is { UncommittedRecords: 2, Topics.Count: 1 });
        await server.AwaitAsync<TopicSummary>($"/v1/topics/{name}", topic => topic is { Groups: 1, UncommittedRecords: 2 });
        Assert.Equal(
            $"group '{name}', with 1 member and up to 2 unread records",
            Assert.Single((await server.GetAsync<TopicUsage>($"/v1/topics/{name}/usage")).Readers).Description
        );
    }

    [Fact]
    public async Task AGroupThatHasCommittedInOnePartition_HasTheSameLagEverywhere()
    {
        await server.CreateAsync("partly", 3);
        await server.ProduceAsync("partly", Enumerable.Range(0, 12).Select(i => new { value = "v", partition = i % 3 }));
        await server.CommitAsync("partly", "partly", 1);
        var config = new ConsumerConfig
        {
            BootstrapServers = server.Server.BootstrapServers,
            GroupId = "partly",
            GroupProtocol = GroupProtocol.Consumer,
            EnableAutoCommit = false,
        };
        using IConsumer<Ignore, Ignore> consumer = new ConsumerBuilder<Ignore, Ignore>(config).Build();
        consumer.Subscribe("partly");
        Assert.NotNull(consumer.Consume(RealTime.Limit(seconds: 30)));

        await server.AwaitAsync<GroupSummary>("/v1/groups/partly", group => group is { LagRecords: 3, UncommittedRecords: 8 });

        Assert.StartsWith(
            "The group is up to 11 records behind",
            (await server.GetAsync<Explanation>("/v1/explain/groups/partly")).Summary
        );
        Assert.Equal(11, (await server.GetAsync<Series>("/v1/series?group=partly")).Values["lag_records"][^1]);
    }

    [Fact]
    public async Task User_SeesOnlyWhatAclsAllow()
    {
        await using var own = new BrowsedServer { Options = { Settings = { ["Kafka:SaslUsers"] = "alice:secret" } } };
        await own.InitializeAsync();
        await own.ProduceAsync("open", new { value = "v" });
        await own.ProduceAsync("hidden", new { value = "v" });
        await own.CommitAsync("hidden", "open", 0);
        await AllowReadAsync("TOPIC", "open");
        using ApiClient alice = own.Connect();
        alice.Headers.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String("alice:secret"u8));

        TopicSummary topic = Assert.Single((await alice.GetAsync<Page<TopicSummary>>("/v1/topics?internal=true", Stop)).Items);
        Assert.Equal(("open", 0), (topic.Name, topic.Groups));
        Assert.Empty((await alice.GetAsync<Page<GroupSummary>>("/v1/groups", Stop)).Items);
        Assert.Empty((await alice.GetAsync<RecordDetail>("/v1/topics/open/partitions/0/records/0", Stop)).Groups);
        Assert.Equal("open", Assert.Single((await own.SearchAsync("text=v", alice)).Hits).Topic);
        string[] refused =
        [
            "topics/hidden",
            "topics/hidden/records",
            "topics/hidden/partitions/0/records/0/value",
            "groups/hidden/lags",
            "series",
            "series?topic=hidden",
            "series?group=hidden",
            "records:export?topic=hidden",
            "records:copy?topic=open&target=open",
        ];
        await Assert.AllAsync(refused, async path =>
            Assert.Equal(HttpStatusCode.Forbidden, await BrowsedServer.RefusalAsync(alice, $"/v1/{path}"))
        );

        await AllowReadAsync("GROUP", "open");
        await own.CommitAsync("open", "open", 0);
        Assert.Contains("lag_records", (await alice.GetAsync<Series>("/v1/series?group=open", Stop)).Values.Keys);
        await own.CommitAsync("open", "hidden", 0);
        Assert.Equal(HttpStatusCode.Forbidden, await BrowsedServer.RefusalAsync(alice, "/v1/series?group=open"));

        Task AllowReadAsync(string type, string name) =>
            own.PostAsync(
                $"/v3/clusters/{own.Server.ClusterId}/acls",
                new
                {
                    resource_type = type,
                    resource_name = name,
                    pattern_type = "LITERAL",
                    principal = "User:alice",
                    host = "*",
                    operation = "READ",
                    permission = "ALLOW",
                }
            );
    }

    [Fact]
    public async Task AnonymousLiveStreams_LeaveSlotsForUsers()
    {
        const string Live = "/v1/live?part=/v1/me";
        await using var own = new BrowsedServer
        {
            Options = { Settings = { ["Kafka:SaslUsers"] = "alice:secret", ["Http:StreamsMax"] = "2" } },
        };
        await own.InitializeAsync();
        using ApiClient alice = own.Connect();
        alice.Headers.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String("alice:secret"u8));

        using HttpResponseMessage anonymous = await own.Api.OpenAsync(HttpMethod.Get, Live, Stop);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await BrowsedServer.RefusalAsync(own.Api, Live));

        using HttpResponseMessage signedIn = await alice.OpenAsync(HttpMethod.Get, Live, Stop);
        Assert.Equal(HttpStatusCode.OK, signedIn.StatusCode);
    }

    [Fact]
    public async Task SeriesAndSizes_AreBackAfterARestart()
    {
        using var directory = new TemporaryDirectory();
        var clock = new TestClock();
        await using var own = new BrowsedServer { Options = { DataDirectory = directory.Path, TimeProvider = clock } };
        await own.InitializeAsync();
        await own.ProduceAsync("sampled", Enumerable.Repeat(new { value = "v" }, 100));
        await own.CommitAsync("reader", "sampled", 40);
        // A sample waits only briefly for the timestamp at a new position, so it must have been read before.
        await own.AwaitAsync<TopicSummary>("/v1/topics/sampled", topic => topic.LagSeconds > 0);
        clock.Advance(TimeSpan.FromSeconds(10));
        Series before = await own.AwaitAsync<Series>("/v1/series?topic=sampled", series => series.Values["records_in"].Sum() > 0);

        await own.DisposeAsync();
        clock.Advance(TimeSpan.FromMinutes(1));
        await own.InitializeAsync();

        await own.AwaitAsync<Page<PartitionSummary>>("/v1/topics/sampled/partitions", page =>
            page.Items is [{ EndOffset: 100, SizeBytes: > 0 }]
        );
        Series lag = await own.GetAsync<Series>("/v1/series?group=reader");
        Assert.Equal(before.Values["records_in"].Sum(), (await own.GetAsync<Series>("/v1/series")).Values["records_in"].Sum());
        Assert.Equal((60, 10), (lag.Values["lag_records"][^2], lag.Values["lag_seconds"][^2] - lag.Values["lag_seconds"][^3]));
    }

    [Fact]
    public async Task WithoutHistory_RatesAreStillMeasured()
    {
        var clock = new TestClock();
        await using var own = new BrowsedServer { Options = { TimeProvider = clock, Settings = { ["Figures:History"] = "false" } } };
        await own.InitializeAsync();
        await own.ProduceAsync("current", new { value = "v" });
        clock.Advance(TimeSpan.FromSeconds(10));

        await own.AwaitAsync<TopicSummary>("/v1/topics/current", topic => topic.Rates.BytesIn > 0);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await BrowsedServer.RefusalAsync(own.Api, "/v1/series"));
    }
}

using System.Net;
using System.Text;
using StreamCoord.Api.Models;
using StreamCoord.Client;
using StreamCoord.Records;
using StreamCoord.Shares;
using StreamCoord.TestSupport;
using StreamCoord.Topics;

namespace StreamCoord.Testing.Tests.Queues;

/// <summary>What an operator sees of a queue's jobs, and does with them.</summary>
public sealed class JobHandlingTests(QueueServer fixture) : QueueScenario(fixture)
{
    private const string All = """{"all":true}""";

    [Fact]
    public async Task Looking_ChangesNothing_AndABadIdStopsNoOther()
    {
        await CreateQueueAsync();
        OutgoingRecord undated = Job("undated") with { Headers = new RecordHeader[] { new(QueueHeaders.NotBefore, "soon"u8.ToArray()) } };
        await ProduceAsync(Job("held"), Job("later").NotBefore(Fixture.Clock.GetUtcNow().AddDays(9)), undated, Job("ready"), Job("last"));
        TakenJob held = await TakeAsync("held", 1);

        Assert.Equal(["held", "waiting", "waiting", "ready", "ready"], (await ListAsync("jobs")).Select(job => job.State));
        Assert.Equal([true, false], (await ListAsync("jobs?state=waiting")).Select(job => job.Due is not null));
        Assert.Equal("last", Assert.Single(await ListAsync($"jobs?state=ready&cursor={Name}:0:4")).Record!.Value!.Text);
        JobOutcome cancelled = await PostAsync<JobOutcome>(
            $"{Name}/jobs/purge",
            $$"""{"ids":["{{Name}}:0:0","x","{{Name}}:0:3","{{Name}}:0:9"]}"""
        );
        Assert.Equal((1, 3), (cancelled.Changed, cancelled.Refused));
        Assert.Contains($"{Name}:0:0: A worker holds it.", cancelled.Problems);
        await UntilProblemAsync($"Queue '{Name}' holds back 1 job", held);
        Assert.Equal(1, (await PostAsync<JobOutcome>($"{Name}/jobs/run", $$"""{"ids":["{{Name}}:0:2"]}""")).Changed);
        await ChangeLeaderAsync();
        await AnswerAsync("complete", await TakeAsync("held", 1));
        await TakeAsync("undated", 1);

        Assert.Equal(2, (await PostAsync<JobOutcome>($"{Name}/jobs/purge", All)).Changed);
        await UntilAsync(progress => progress is { Depth: 1, InFlight: 1, Purged: 3, Completed: 1 });
        Assert.Equal(
            HttpStatusCode.Conflict,
            (await Assert.ThrowsAnyAsync<HttpRequestException>(() => AnswerAsync("reject", held))).StatusCode
        );
    }

    [Fact]
    public async Task DeadLetters_AreListedCountedAndPutBack_ByReasonOrId()
    {
        await CreateQueueAsync();
        await ProduceAsync(Job("a"), Job("b"), Job("c"), Job("d"));
        foreach ((string value, string reason) in new[] { ("a", "Timeout"), ("b", "no address"), ("c", "timeout again"), ("d", "spam") })
        {
            await AnswerAsync("reject", await TakeAsync(value, 1), reason);
        }
        QueuedJob second = (await UntilDeadAsync(4))[1];

        Assert.Equal(
            ("no address", 1, $"{Name}:0:1", "b"),
            (second.Reason, second.Deliveries, second.Original, second.Record!.Value!.Text)
        );
        Assert.Equal(2, (await Api.GetAsync<JobCount>($"/v1/queues/{Name}/dead/count?reason=timeout", Stop)).Count);
        Assert.Equal(new RedriveResult(2, 0), await PostAsync<RedriveResult>($"{Name}/dead/redrive", """{"reason":"timeout"}"""));
        RedriveResult byId = await PostAsync<RedriveResult>($"{Name}/dead/redrive", $$"""{"ids":["{{Letters}}:0:0","{{second.Id}}"]}""");
        Assert.Equal(1, byId.Redriven);
        Assert.StartsWith($"{Letters}:0:0: There is no such dead letter.", Assert.Single(byId.Problems!), StringComparison.Ordinal);
        Assert.Equal(["a", "c", "b"], (await ListAsync("jobs")).Select(job => job.Record!.Value!.Text));
        Assert.Equal(1, Assert.Single((await Api.GetAsync<Page<QueueSummary>>($"/v1/queues?filter={Name}", Stop)).Items).Dead);
        Assert.Equal(1, (await PostAsync<JobOutcome>($"{Name}/dead/purge", All)).Changed);
        Assert.Empty(await ListAsync("dead"));
    }

    [Fact]
    public async Task AJobWithAStaleCondition_BecomesADeadLetter_AndIsPutBack()
    {
        await CreateQueueAsync();
        await Client.Topics.AlterConfigsAsync(Name, [new(TopicConfigs.KeyIndex, "true")], Stop);
        await Client.Topics.AlterConfigsAsync(Letters, [new(TopicConfigs.KeyIndex, "true")], Stop);
        await ProduceAsync(
            Job("done"),
            Job("a") with
            {
                Headers = new RecordHeader[] { new("streamcoord.if", "next-offset=1"u8.ToArray()) },
            }
        );
        await AnswerAsync("complete", await TakeAsync("done", 1));

        await AnswerAsync("reject", await TakeAsync("a", 1));
        await UntilDeadAsync(1);

        Assert.Equal(new RedriveResult(1, 0), await PostAsync<RedriveResult>($"{Name}/dead/redrive", All));
        await TakeAsync("a", 1);
    }

    [Fact]
    public async Task AJobThatFitsOnlyCompressed_Returns_AndItsHeadersHideNoResult()
    {
        string large = new('x', 200_000);
        await ProduceAsync(Job(large));
        await Client.Topics.AlterConfigsAsync(Name, [new(TopicConfigs.MaxMessageBytes, "10000")], Stop);
        await CreateQueueAsync();
        await AnswerAsync("reject", await TakeAsync(large, 1));
        await UntilDeadAsync(1);

        Assert.Equal(new RedriveResult(1, 0), await PostAsync<RedriveResult>($"{Name}/redrive"));
        RecordHeader[] copied =
        [
            .. (await TakeAsync(large, 1)).Record.Headers.Select(each => new RecordHeader(
                each.Name,
                Encoding.UTF8.GetBytes(each.Value!.Text!)
            )),
        ];
        await ProduceAsync(Job("result") with { Headers = copied });

        TakenJobs others = await PostAsync<TakenJobs>($"other-{Name}/topics/{Name}/take?limit=9");
        Assert.Equal([0, 2], others.Jobs.Select(job => job.Record.Offset));
    }

    [Fact]
    public async Task ARedrive_BringsNoDeletedKeyBack()
    {
        await Client.Topics.AlterConfigsAsync(Name, [new(TopicConfigs.CleanupPolicy, "compact,delete")], Stop);
        await CreateQueueAsync();
        await ProduceAsync(OutgoingRecord.Of("user1", "gone"), OutgoingRecord.Of("user2", "old"), OutgoingRecord.Of("user2", null));
        await AnswerAsync("reject", await TakeAsync("gone", 1));
        await AnswerAsync("reject", await TakeAsync("old", 1));
        await UntilDeadAsync(2);
        await Client.Topics.DeleteRecordsAsync(new(Name, 0), new Offset(1), Stop);

        RedriveResult result = await PostAsync<RedriveResult>($"{Name}/redrive");

        Assert.Equal((1, 1), (result.Redriven, result.Missing));
        Assert.Equal([$"{Name}:0:1", $"{Name}:0:2"], (await ListAsync("jobs")).Select(job => job.Id));
        Assert.Equal("gone", Assert.Single(await ListAsync("dead")).Record!.Value!.Text);
    }

    [Fact]
    public async Task Retention_WaitsForAQueue_AndAGroupThatLosesJobsIsListed()
    {
        await Client.Topics.AlterConfigsAsync(Name, [new(TopicConfigs.RetentionMs, "1")], Stop);
        await CreateQueueAsync();
        await ProduceAsync(Job("kept") with { TimestampMs = 1 });
        await ConfigureAsync(new ConfigChange(ShareConfigs.RetainedBytesMax, "200"));

        await MaintainAsync();
        await UntilProblemAsync($"waits for unfinished jobs of queue '{Name}'");
        await ConfigureAsync(new ConfigChange(ShareConfigs.DeadLetterTopic, ""));
        await AnswerAsync("reject", await TakeAsync("kept", 1));
        await UntilAsync(progress => progress.Dropped == 1);
        await ProduceAsync(Job("lost") with { TimestampMs = 1 });
        await ConfigureAsync(new ConfigChange(ShareConfigs.RetentionWaits, "false"));
        await MaintainAsync();

        await UntilAsync(progress => progress is { Depth: 0, Deleted: 1, Dropped: 1 });
        await UntilProblemAsync($"Up to 1 job of queue '{Name}' disappeared");
    }

    [Fact]
    public async Task AFullQueue_RefusesProducers_AndLosesNoJob()
    {
        await FillAsync();

        await UntilProblemAsync($"Queue '{Name}' is full");
        await using Producer producer = Client.CreateProducer();
        StreamCoordException refusal = await Assert.ThrowsAnyAsync<StreamCoordException>(() =>
            producer.ProduceAsync(Name, Job("more"), Stop).AsTask()
        );
        Assert.Equal(ErrorCode.PolicyViolation, refusal.Code);
        Assert.Contains($"Queue '{Name}' is full", refusal.Message, StringComparison.Ordinal);

        await AnswerAsync("complete", await TakeAsync("oldest", 1));
        await ConfigureAsync(new ConfigChange(ShareConfigs.RetainedBytesMax, "1000000"));
        await MaintainAsync();
        await producer.ProduceAsync(Name, Job("more"), Stop);
        await TakeAsync("more", 1);
    }

    [Fact]
    public async Task AGroupThatHoldsRetention_RefusesProducers_WithoutASettingForThat()
    {
        await FillAsync();
        await ConfigureAsync(new ConfigChange(ShareConfigs.Overflow, null));

        await MaintainAsync();

        await UntilProblemAsync($"Queue '{Name}' is full");
        await TakeAsync("oldest", 1);
    }

    [Fact]
    public async Task AQueueThatIsSetToDelete_DeletesItsOldestJobs()
    {
        await ConfigureAsync(new ConfigChange(ShareConfigs.Overflow, "delete"));

        await FillAsync();

        await UntilAsync(progress => progress is { Depth: 0, Deleted: 1 });
    }

    [Fact]
    public async Task JobsBehindATransaction_AreNotReady_AndAbortedOnesStayPassed()
    {
        await CreateQueueAsync();
        await using Producer producer = Client.CreateProducer(new() { TransactionalId = $"tx-{Name}" });
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
        await producer.ProduceAsync(Name, Job("aborted"), Stop);

        await UntilAsync(progress => progress is { Depth: 1, Ready: 0, Blocked: 1 });
        Assert.Contains(
            $"tx-{Name}",
            (await Api.GetAsync<Explanation>($"/v1/explain/groups/{Name}", Stop)).Summary,
            StringComparison.Ordinal
        );
        await transaction.AbortAsync(Stop);
        await UntilAsync(progress => progress is { Depth: 0, Blocked: 0 });
        Assert.Empty((await PostAsync<TakenJobs>($"{Name}/topics/{Name}/take")).Jobs);
        // This waits for the stored state.
        await PostAsync<JobOutcome>($"{Name}/jobs/purge", $$"""{"ids":["{{Name}}:0:0"]}""");
        await ChangeLeaderAsync();

        await UntilAsync(progress => progress is { Start: 2, Depth: 0 });
    }

    [Fact]
    public async Task APurge_CountsOnlyJobs()
    {
        await CreateQueueAsync();
        await ProduceAsync(Job("first"));
        await using Producer producer = Client.CreateProducer(new() { TransactionalId = $"tx-{Name}" });
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
        await producer.ProduceAsync(Name, Job("aborted"), Stop);
        await transaction.AbortAsync(Stop);
        await ProduceAsync(Job("far").NotBefore(Fixture.Clock.GetUtcNow().AddDays(400)));
        await UntilAsync(progress => progress is { Depth: 4, Blocked: 0 });

        Assert.Null(Assert.Single(await ListAsync("jobs?state=waiting")).Due);
        Assert.Equal(2, (await PostAsync<JobOutcome>($"{Name}/jobs/purge", All)).Changed);
    }

    [Fact]
    public async Task AQueue_FollowsItsTopics_WhenTheyAreCreatedAgain()
    {
        await CreateQueueAsync();
        foreach (string topic in new[] { Name, Letters })
        {
            await Client.Topics.DeleteAsync(topic, Stop);
            await CreateExpiringAsync(topic);
        }
        await ProduceAsync(Job("kept") with { TimestampMs = 1 });

        await MaintainAsync();
        await UntilAsync(progress => progress is { Depth: 1, Deleted: 0 });
        await AnswerAsync("reject", await TakeAsync("kept", 1));
        await UntilAsync(progress => progress.Archiving == 0);
        Fixture.Clock.Advance(TimeSpan.FromSeconds(10));
        await MaintainAsync(Letters);

        Assert.Equal(1, (await Api.GetAsync<QueueDetail>($"/v1/queues/{Name}", Stop)).Queue.Dead);
    }

    [Fact]
    public async Task DeadLetters_AreNotLeftBehind_AndAreKeptInANewTopic()
    {
        var change = new ConfigChange(ShareConfigs.DeadLetterTopic, $"{Letters}-new");
        await CreateQueueAsync();
        await CreateExpiringAsync(change.Value!);
        await ProduceAsync(Job("old"), Job("new"));
        await AnswerAsync("reject", await TakeAsync("old", 1));
        await UntilDeadAsync(1);

        Assert.Contains("Redrive or purge", (await Record.ExceptionAsync(() => ConfigureAsync(change)))!.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<HttpRequestException>(() => Api.SendAsync(HttpMethod.Delete, $"/v1/queues/{Name}.redrive", null, Stop));
        await PostAsync<JobOutcome>($"{Name}/dead/purge", All);
        await ConfigureAsync(change);
        await AnswerAsync("reject", await TakeAsync("new", 1));
        await UntilAsync(progress => progress.Archiving == 0);
        Fixture.Clock.Advance(TimeSpan.FromSeconds(10));
        await MaintainAsync(change.Value);

        Assert.Equal(1, (await Api.GetAsync<QueueDetail>($"/v1/queues/{Name}", Stop)).Queue.Dead);
    }

    [Theory]
    [InlineData("by_duration:pt1h", true)]
    [InlineData("by_duration:P2DT5M", true)]
    [InlineData("by_duration:P1M", false)]
    public async Task ADuration_IsReadAsKafkaReadsIt(string value, bool isValid) =>
        Assert.Equal(isValid, await Record.ExceptionAsync(() => ConfigureAsync(new ConfigChange(ShareConfigs.OffsetReset, value))) is null);

    private Task<TopicDescription> CreateExpiringAsync(string topic) =>
        Client.Topics.CreateAsync(
            topic,
            1,
            null,
            new Dictionary<string, string> { [TopicConfigs.RetentionMs] = "1", [TopicConfigs.AcceptsDeadLetters] = "true" },
            Stop
        );

    // Each poll skips time, and a slow machine polls more often. Without a renewal, the lock of a held job would expire there.
    private Task UntilProblemAsync(string text, TakenJob? held = null) =>
        Poll.UntilAsync(async () =>
        {
            if (held is not null)
            {
                await AnswerAsync("renew", held);
            }
            Fixture.Clock.Advance(TimeSpan.FromSeconds(10));
            using var http = new HttpClient();
            using HttpResponseMessage response = await http.GetAsync(new Uri(Fixture.Server.HttpAddress, "/health/problems"), Stop);
            return (await response.Content.ReadAsStringAsync(Stop)).Contains(text, StringComparison.Ordinal);
        });

    // A limit of 0 keeps nothing beyond the topic's retention.
    private async Task FillAsync()
    {
        await Client.Topics.AlterConfigsAsync(Name, [new(TopicConfigs.RetentionMs, "1")], Stop);
        await CreateQueueAsync();
        await ProduceAsync(Job("oldest") with { TimestampMs = 1 });
        await ConfigureAsync(new ConfigChange(ShareConfigs.RetainedBytesMax, "0"));
        await MaintainAsync();
    }
}

using System.Collections.Concurrent;
using System.Net;
using StreamCoord.Api.Models;
using StreamCoord.Client;
using StreamCoord.Shares;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Kafka;
using StreamCoord.Topics;

namespace StreamCoord.Testing.Tests.Queues;

public sealed class QueueTests(QueueServer fixture) : QueueScenario(fixture)
{
    [Fact]
    public async Task MoreLibrdkafkaWorkersThanPartitions_FinishEveryRecordOnce_InTheOrderOfItsKey()
    {
        await ConfigureAsync(new(ShareConfigs.OffsetReset, "earliest"), new(ShareConfigs.KeyOrder, "true"));
        await ProduceAsync([.. Enumerable.Range(0, 200).Select(i => OutgoingRecord.Of($"{i % 20}", $"{i % 20:00} {i:000}"))]);
        ConcurrentQueue<string> done = [];
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        Task workers = Task.WhenAll(WorkAsync(), WorkAsync(), WorkAsync());

        await Poll.UntilAsync(() => workers.IsCompleted || done.Count >= 200);
        await enough.CancelAsync();
        await workers;

        Assert.Equal(done.Distinct().Order(StringComparer.Ordinal), done.OrderBy(value => value[..2], StringComparer.Ordinal));
        await UntilAsync(progress => progress is { Depth: 0, Retries: 20, Failures: 0 });

        async Task WorkAsync()
        {
            using var consumer = new ShareConsumer(Fixture.Server.BootstrapServers, Name, Name);
            await consumer.RunAsync(
                (value, deliveries) =>
                {
                    if (value[^1] == '7' && deliveries == 1)
                    {
                        return AcknowledgeType.Release;
                    }
                    done.Enqueue(value);
                    return AcknowledgeType.Accept;
                },
                enough.Token
            );
        }
    }

    [Fact]
    public async Task AGroupThatAClientStarts_KeepsAFailedJobAsADeadLetter_AndHoldsUpNoRetention()
    {
        await ConfigureAsync(new ConfigChange(ShareConfigs.OffsetReset, "earliest"));
        // The silo also applies retention in the background, which would delete so old a job before its delivery.
        await Client.Topics.AlterConfigsAsync(Name, [new(TopicConfigs.RetentionMs, "-1")], Stop);
        await ProduceAsync(Job("poison") with { TimestampMs = 1 });
        await MaintainAsync();
        using (var enough = CancellationTokenSource.CreateLinkedTokenSource(Stop))
        {
            using var consumer = new ShareConsumer(Fixture.Server.BootstrapServers, Name, Name);
            var delivered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            Task working = consumer.RunAsync(
                (_, _) =>
                {
                    delivered.TrySetResult();
                    return AcknowledgeType.Reject;
                },
                enough.Token
            );
            await Task.WhenAny(delivered.Task, working).Unwrap().WaitAsync(RealTime.Limit(seconds: 60), Stop);
            await UntilAsync(progress => progress is { Failures: 1, Depth: 0, Dropped: 0 });
            await enough.CancelAsync();
            await working;
        }
        await ProduceAsync(Job("unread") with { TimestampMs = 1 });
        await Client.Topics.AlterConfigsAsync(Name, [new(TopicConfigs.RetentionMs, "1")], Stop);

        await MaintainAsync();

        await UntilAsync(progress => progress is { Depth: 0, Deleted: 1 });
        Assert.Equal("poison", Assert.Single(await UntilDeadAsync(1)).Record!.Value!.Text);
    }

    [Fact]
    public async Task AGroupWithoutAFailure_HasNoDeadLetters()
    {
        await ProduceAsync(Job("fine"));
        await AnswerAsync("complete", await TakeAsync("fine", 1));

        Assert.Empty(await ListAsync("dead"));
    }

    [Fact]
    public async Task Delays_HoldUpOnlyTheirKey_AndOutlastTheLeader()
    {
        await ConfigureAsync(new ConfigChange(ShareConfigs.KeyOrder, "true"));
        await ProduceAsync(
            OutgoingRecord.Of("a", "a1"),
            OutgoingRecord.Of("a", "a2"),
            OutgoingRecord.Of("b", "b1").NotBefore(Fixture.Clock.GetUtcNow().AddHours(1)),
            OutgoingRecord.Of("c", "c1")
        );
        await using (IAsyncEnumerator<QueueJob> jobs = Consume())
        {
            Assert.True(await (await NextAsync(jobs, "a1", 1)).RetryAsync(TimeSpan.FromDays(2), cancellationToken: Stop));
            QueueJob held = await NextAsync(jobs, "c1", 1);
            await ChangeLeaderAsync();
            Assert.False(await held.CompleteAsync(Stop));
            Assert.True(await (await NextAsync(jobs, "c1", 1)).CompleteAsync(Stop));
        }
        await UntilAsync(progress => progress is { Depth: 3, Waiting: 2, Withheld: 1 });

        Fixture.Clock.Advance(TimeSpan.FromHours(1));
        await AnswerAsync("complete", await TakeAsync("b1", 1));
        Fixture.Clock.Advance(TimeSpan.FromDays(2));
        await AnswerAsync("complete", await TakeAsync("a1", 2));
        await TakeAsync("a2", 1);
    }

    [Fact]
    public async Task ALock_IsRenewed_OrExpires()
    {
        await ConfigureAsync(new ConfigChange(ShareConfigs.LockDurationMs, "60000"));
        await ProduceAsync(Job("renewed"), Job("stalled"));
        (TakenJob renewed, TakenJob stalled) = (await TakeAsync("renewed", 1), await TakeAsync("stalled", 1));

        Fixture.Clock.Advance(TimeSpan.FromSeconds(31));
        await AnswerAsync("renew", renewed);
        Fixture.Clock.Advance(TimeSpan.FromSeconds(31));

        await TakeAsync("stalled", 2);
        Assert.Equal(
            HttpStatusCode.Conflict,
            (await Assert.ThrowsAnyAsync<HttpRequestException>(() => AnswerAsync("complete", stalled))).StatusCode
        );
        await AnswerAsync("complete", renewed);
    }

    [Fact]
    public async Task AWorkerThatEnds_ReleasesItsJob_AndReturnsThoseItNeverSaw()
    {
        await ProduceAsync(Job("begun"), Job("prefetched"));
        QueueJob begun = await Client.Queue(Name).ConsumeAsync(Name, new() { Prefetch = 2 }, Stop).FirstAsync(Stop);

        Assert.True(begun.LockLost.IsCancellationRequested);
        await TakeAsync("begun", 2);
        await TakeAsync("prefetched", 1);
    }

    [Theory]
    [InlineData("true", "poison")]
    [InlineData("false", null)]
    public async Task ADeadLetter_WaitsForItsTopic_AndIsPutBackForItsGroupAlone(string copies, string? value)
    {
        ConfigChange[] configs = [new(ShareConfigs.DeadLetterTopic, Letters), new(ShareConfigs.CopiesRecords, copies)];
        Assert.Equal(ErrorCode.InvalidConfig, (await Assert.ThrowsAsync<StreamCoordException>(() => ConfigureAsync(configs))).Code);
        await CreateLettersAsync();
        await ConfigureAsync(configs);
        await Client.Topics.DeleteAsync(Letters, Stop);
        await ProduceAsync(Job("poison"), Job("good"));

        await AnswerAsync("reject", await TakeAsync("poison", 1));
        await AnswerAsync("complete", await TakeAsync("good", 1));
        await ChangeLeaderAsync();
        await UntilAsync(progress => progress is { Archiving: 1, Problem: not null });
        await CreateLettersAsync();
        await UntilAsync(progress => progress is { Depth: 0, Failures: 1 });

        ConsumedRecord letter = (await Client.Queue(Letters).ConsumeAsync(Letters, null, Stop).FirstAsync(Stop)).Record;
        Assert.Equal(
            (value, "why", "0"),
            (letter.ValueText, letter.HeaderText("__dlq.errors.message"), letter.HeaderText("__dlq.errors.offset"))
        );
        Assert.Equal(new RedriveResult(1, 0), await PostAsync<RedriveResult>($"{Name}/redrive"));
        Assert.Equal(new RedriveResult(0, 0), await PostAsync<RedriveResult>($"{Name}/redrive"));
        await TakeAsync("poison", 1);
        Assert.Equal(2, (await PostAsync<TakenJobs>($"other-{Name}/topics/{Name}/take?limit=9")).Jobs.Count);
    }

    [Fact]
    public async Task AbortedAndDeletedRecords_AreSkipped_AndARecreatedTopicStartsAnew()
    {
        await ProduceAsync(Job("deleted"));
        await AnswerAsync("retry", await TakeAsync("deleted", 1));
        await Client.Topics.DeleteRecordsAsync(new(Name, 0), new Offset(1), Stop);
        await using (Producer producer = Client.CreateProducer(new() { TransactionalId = Name }))
        {
            await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Stop);
            await producer.ProduceAsync(Name, Job("aborted"), Stop);
            await transaction.AbortAsync(Stop);
        }
        await ProduceAsync(Job("kept"));
        await AnswerAsync("complete", await TakeAsync("kept", 1));

        await Client.Topics.DeleteAsync(Name, Stop);
        await Poll.UntilAsync(async () => await Client.Queue(Name).DescribeAsync(Name, Stop) is []);
        await ProduceAsync(Job("new"));

        await TakeAsync("new", 1);
    }

    [Fact]
    public async Task AnAddedPartition_StartsAtZero()
    {
        await ConfigureAsync(new ConfigChange(ShareConfigs.OffsetReset, "by_duration:PT1H"));
        await ProduceAsync(
            Job("old") with
            {
                TimestampMs = Fixture.Clock.GetUtcNow().AddHours(-2).ToUnixTimeMilliseconds(),
            },
            Job("recent") with
            {
                TimestampMs = Fixture.Clock.GetUtcNow().ToUnixTimeMilliseconds(),
            }
        );
        await AnswerAsync("complete", await TakeAsync("recent", 1));
        await ConfigureAsync(new ConfigChange(ShareConfigs.OffsetReset, "latest"));

        await Client.Topics.SetPartitionCountAsync(Name, 2, Stop);
        await ProduceAsync(Job("added") with { Partition = 1 });

        await using IAsyncEnumerator<QueueJob> jobs = Consume();
        await NextAsync(jobs, "added", 1);
    }
}

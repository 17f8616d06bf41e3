using System.Text;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.TestSupport;
using StreamCoord.Topics;

namespace StreamCoord.Client.Tests.Producing;

/// <summary>Tests conditional writes inside a silo that intercepts partition calls.</summary>
public sealed class ConditionalWriteTests(InsideSilo silo) : IClassFixture<InsideSilo>, IDisposable
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private static AppendCondition Absent => AppendCondition.KeyAbsent;

    public void Dispose()
    {
        (silo.Gate.Faults, silo.Gate.BeforeAppend) = (null, null);
        silo.Gate.Open();
    }

    [Fact]
    public async Task AStaleWriter_LearnsTheCurrentOffset_AndContinues()
    {
        await silo.CreateIndexedTopicAsync("stale", 3);
        await using Producer producer = silo.Client.CreateProducer(new ProducerOptions { LingerMs = 600_000 });
        // Not the partition that the partitioner would choose.
        int partition = (Partitioner.ForKey("a"u8, 3) + 1) % 3;
        await producer.ProduceAsync("stale", Record("a", "1") with { Partition = partition }, Offset.None, Stop);
        ConsumedRecord? seen = await silo.Client.Keys.ReadLatestAsync("stale", "a", cancellationToken: Stop);
        DeliveryReport last = await producer.ProduceAsync("stale", [Record("a", "2"), Record("a", "3")], seen, Stop);

        AppendConflictException conflict = await Assert.ThrowsAsync<AppendConflictException>(() =>
            producer.ProduceAsync("stale", Record("a", "lost"), seen, Stop).AsTask()
        );
        await producer.ProduceAsync("stale", Record("a", "4") with { Partition = partition }, conflict.CurrentOffset, Stop);

        Assert.Equal((new TopicPartition("stale", partition), new Offset(2)), (last.Partition, last.Offset));
        Assert.Equal((last.Partition, last.Offset), (conflict.Partition, conflict.CurrentOffset));
        Assert.Contains(
            $"key-offset=0 does not hold in partition {partition} of topic 'stale': the key's last offset is 2.",
            conflict.Message
        );
        Assert.Equal(["1", "2", "3", "4"], await HistoryAsync("stale", "a"));
    }

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Lz4)]
    public async Task OfWritersThatCreateAKeyInDifferentPartitions_ExactlyOneSucceeds(CompressionCodec codec)
    {
        string topic = $"raced-{codec}";
        await silo.CreateIndexedTopicAsync(topic, 4);
        await using Producer producer = silo.Client.CreateProducer(new ProducerOptions { Compression = codec });

        foreach (int[] keys in Enumerable.Range(0, 60).Chunk(3))
        {
            await Task.WhenAll(keys.Select(key => RaceAsync($"key-{key}")));
        }

        async Task RaceAsync(string key)
        {
            Exception?[] failures = await Task.WhenAll(
                from partition in Enumerable.Range(0, 4)
                let record = Record(key, new string('v', 200)) with
                {
                    Partition = partition,
                }
                select Xunit.Record.ExceptionAsync(() => producer.ProduceAsync(topic, record, Absent, Stop).AsTask()).AsTask()
            );
            ConsumedRecord created = Assert.Single(await silo.Client.Keys.FindAsync(topic, Encoding.UTF8.GetBytes(key), Stop));
            Assert.Equal(
                Enumerable.Repeat((created.Partition, created.Offset), 3),
                failures.OfType<AppendConflictException>().Select(conflict => (conflict.Partition, conflict.CurrentOffset))
            );
        }
    }

    [Fact]
    public async Task AKey_IsAbsent_IfAnotherPartitionHasOnlyItsTombstoneOrAnAbortedRecord()
    {
        await silo.CreateIndexedTopicAsync("elsewhere", 2);
        await using Producer producer = silo.Client.CreateProducer();
        await using Producer other = silo.Client.CreateProducer(new ProducerOptions { TransactionalId = "elsewhere" });
        await producer.ProduceAsync("elsewhere", Record("deleted", "1") with { Partition = 0 }, Stop);
        await producer.ProduceAsync("elsewhere", OutgoingRecord.Of("deleted", null) with { Partition = 0 }, Stop);
        await CreateAsync("deleted");

        await using (ProducerTransaction aborted = await other.BeginTransactionAsync(Stop))
        {
            await other.ProduceAsync("elsewhere", Record("aborted", "1") with { Partition = 0 }, Stop);
            Task creating = CreateAsync("aborted");
            await aborted.AbortAsync(Stop);
            await creating;
        }

        await using ProducerTransaction open = await other.BeginTransactionAsync(Stop);
        await other.ProduceAsync("elsewhere", Record("open", "1") with { Partition = 0 }, Stop);
        using var batch = new RecordBatchBuilder();
        batch.Append(0, "open"u8, "2"u8, [new RecordHeader(AppendCondition.HeaderName, Absent.ToHeaderValue())]);
        AppendReply reply = await silo.Grains.GetGrain<IPartitionGrain>("elsewhere/1").Append(new(batch.Build(), RequiredAcks.All));
        Assert.Equal(ErrorCode.ConcurrentTransactions, reply.Error);
        await open.CommitAsync(Stop);
        await Assert.ThrowsAsync<AppendConflictException>(() => CreateAsync("open"));

        Task CreateAsync(string key) => producer.ProduceAsync("elsewhere", Record(key, "2") with { Partition = 1 }, Absent, Stop).AsTask();
    }

    [Fact]
    public async Task ARecordOfADeletedTopic_IsNotTheLastInItsSuccessor_AndFailsOnlyItsCall()
    {
        await using Producer producer = silo.Client.CreateProducer();
        ConsumedRecord? old = await CreateAsync("old");
        await silo.Client.Topics.DeleteAsync("reborn", Stop);
        ConsumedRecord? current = await CreateAsync("new");

        silo.Gate.Close();
        Task other = producer.ProduceAsync("reborn", Record("b", "other"), Absent, Stop).AsTask();
        Task stale = producer.ProduceAsync("reborn", Record("a", "lost"), old, Stop).AsTask();
        Task fresh = producer.ProduceAsync("reborn", Record("a", "next"), current, Stop).AsTask();
        silo.Gate.Open();

        Assert.Contains("deleted and created again", (await Assert.ThrowsAsync<AppendConflictException>(() => stale)).Message);
        await Task.WhenAll(other, fresh);
        Assert.Equal(["new", "other", "next"], await LogAsync("reborn"));

        async Task<ConsumedRecord?> CreateAsync(string value)
        {
            await silo.CreateIndexedTopicAsync("reborn");
            await producer.ProduceAsync("reborn", Record("a", value), Absent, Stop);
            return await silo.Client.Keys.ReadLatestAsync("reborn", "a", cancellationToken: Stop);
        }
    }

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Lz4)]
    public async Task AConflict_FailsOnlyItsCall_AndTheOthersKeepTheirOrder(CompressionCodec codec)
    {
        string topic = $"shared-{codec}";
        List<int> reported = [];
        await using Producer producer = await BeginBatchAsync(
            topic,
            new ProducerOptions { Compression = codec, DeliveryFailed = (_, count, _) => reported.Add(count) }
        );
        Task<DeliveryReport>[] calls =
        [
            producer.ProduceAsync(topic, Record("plain", "p1"), Stop).AsTask(),
            producer.ProduceAsync(topic, [Record("taken", "x"), Record("taken", "y")], Absent, Stop).AsTask(),
            producer.ProduceAsync(topic, [Record("a", "a1"), Record("a", "a2")], Absent, Stop).AsTask(),
            producer.ProduceAsync(topic, Record("a", "loser"), Absent, Stop).AsTask(),
            producer.ProduceAsync(topic, Record("taken", null), Stop).AsTask(),
            producer.ProduceAsync(topic, Record("taken", "header") with { Headers = Header("key-offset=9") }, Stop).AsTask(),
            producer.ProduceAsync(topic, Record("b", "b1"), Absent, Stop).AsTask(),
        ];
        silo.Gate.Open();

        Assert.Equal(["1", "conflict at 0", "3", "conflict at 3", "4", "conflict at 0", "5"], await OutcomesAsync(calls));
        await producer.ProduceNowAsync(topic, "later");
        Assert.Equal(["first", "p1", "a1", "a2", null, "b1", "later"], await LogAsync(topic));
        Assert.Equal(4, reported.Sum());
        Assert.Equal(32 * 1024 * 1024, producer.FreeBufferBytes);
    }

    [Fact]
    public async Task ARaceForOneKey_TakesThreeRequests()
    {
        await using Producer producer = await BeginBatchAsync("race");
        int before = silo.Gate.Appends;
        Task<DeliveryReport>[] calls =
        [
            .. Enumerable.Range(0, 64).Select(i => producer.ProduceAsync("race", Record("a", $"{i}"), Absent, Stop).AsTask()),
        ];
        silo.Gate.Open();

        Assert.Equal(["1", .. Enumerable.Repeat("conflict at 1", 63)], await OutcomesAsync(calls));
        Assert.Equal(3, silo.Gate.Appends - before);
    }

    [Fact]
    public async Task CompetingWriters_LoseNoUpdate_WhateverResponsesGetLost()
    {
        var random = new Random(TestSeed.Next());
        await silo.CreateIndexedTopicAsync("counters", 2);
        await using Producer one = silo.Client.CreateProducer();
        await using Producer two = silo.Client.CreateProducer();
        for (int key = 0; key < 4; key++)
        {
            await one.ProduceAsync("counters", Record($"{key}", "0"), Absent, Stop);
        }
        silo.Gate.Faults = _ =>
        {
            lock (random)
            {
                return random.Next(8) == 0 ? (AppendFault)random.Next(1, 4) : AppendFault.None;
            }
        };

        await Task.WhenAll(Enumerable.Range(0, 16).Select(writer => CountAsync(writer < 8 ? one : two, $"{writer % 4}")));

        for (int key = 0; key < 4; key++)
        {
            Assert.Equal(Enumerable.Range(0, 41).Select(count => $"{count}"), await HistoryAsync("counters", $"{key}"));
        }

        async Task CountAsync(Producer producer, string key)
        {
            for (int done = 0; done < 10; )
            {
                ConsumedRecord? seen = await silo.Client.Keys.ReadLatestAsync("counters", key, cancellationToken: Stop);
                try
                {
                    await producer.ProduceAsync("counters", Record(key, $"{int.Parse(seen!.Value.ValueText!) + 1}"), seen, Stop);
                    done++;
                }
                catch (AppendConflictException)
                {
                    // Read again.
                }
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task AnAttemptThatArrivesAfterItsRetryWasRefused_DuplicatesNothing(bool arrivesInTime)
    {
        string topic = $"late-{arrivesInTime}";
        await using Producer producer = await BeginBatchAsync(topic);
        Task<DeliveryReport>[] calls =
        [
            producer.ProduceAsync(topic, Record("taken", "again"), Absent, Stop).AsTask(),
            producer.ProduceAsync(topic, Record("b", "b1"), Absent, Stop).AsTask(),
        ];
        Func<Task<AppendReply>> arrive = DelayFirstAttempt(topic, recordCount: 2, arrivesBeforeSmaller: arrivesInTime);
        silo.Gate.Open();

        Assert.Equal(arrivesInTime ? ["2", "3"] : ["conflict at 0", "1"], await OutcomesAsync(calls));
        if (!arrivesInTime)
        {
            Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, (await arrive()).Error);
        }
        await producer.ProduceNowAsync(topic, "later");
        Assert.Equal(arrivesInTime ? ["first", null, "again", "b1", "later"] : ["first", "b1", null, "later"], await LogAsync(topic));
    }

    [Fact]
    public async Task ALostBatch_EndsInConflicts_OnceAnotherWriterHasPassedItsOffset()
    {
        await using Producer producer = await BeginBatchAsync("passed");
        await using Producer other = silo.Client.CreateProducer(new ProducerOptions { LingerMs = 0 });
        Task<DeliveryReport>[] calls =
        [
            producer.ProduceAsync("passed", Record("taken", "one"), Offset.Zero, Stop).AsTask(),
            producer.ProduceAsync("passed", Record("taken", "two"), Offset.Zero, Stop).AsTask(),
        ];
        int attempts = 0;
        // The first attempt is lost. The second is refused only because its two calls conflict, and the third has only one of them.
        silo.Gate.BeforeAppend = request =>
            (request.Conditions == ConditionHandling.Required ? ++attempts : 0) switch
            {
                1 => throw new TimeoutException("The request is lost."),
                3 => Task.Run(() => other.ProduceAsync("passed", Record("taken", "other"), Stop).AsTask()),
                _ => Task.CompletedTask,
            };
        silo.Gate.Open();

        Assert.Equal(["conflict at 1", "conflict at 1"], await OutcomesAsync(calls));
    }

    [Fact]
    public async Task ARefusedRetry_IsNoConflict_WhileItsFirstAttemptCanStillBeWritten()
    {
        await using Producer producer = await BeginBatchAsync("doubt");
        Task<DeliveryReport> call = producer.ProduceAsync("doubt", Record("taken", "again"), Absent, Stop).AsTask();
        Func<Task<AppendReply>> arrive = DelayFirstAttempt("doubt", recordCount: 1, arrivesBeforeSmaller: false);
        silo.Gate.Open();

        Assert.True((await Assert.ThrowsAsync<DeliveryFailedException>(() => call)).MayBeWritten);
        Assert.Equal(ErrorCode.None, (await arrive()).Error);
        // With the same producer id, this would be mistaken for a retry of the late attempt.
        await producer.ProduceNowAsync("doubt", "later");
        Assert.Equal(["first", null, "again", "later"], await LogAsync("doubt"));
    }

    [Fact]
    public async Task AConflict_FailsItsTransaction_AndTheNextSucceeds()
    {
        await silo.CreateIndexedTopicAsync("atomic");
        await using Producer producer = silo.Client.CreateProducer(new ProducerOptions { TransactionalId = "conditions" });
        await using (ProducerTransaction failed = await producer.BeginTransactionAsync(Stop))
        {
            await producer.ProduceAsync("atomic", Record("a", "aborted"), Absent, Stop);
            await Assert.ThrowsAsync<AppendConflictException>(() =>
                producer.ProduceAsync("atomic", Record("a", "x"), Absent, Stop).AsTask()
            );
            await Assert.ThrowsAsync<TransactionFailedException>(() => failed.CommitAsync(Stop));
        }

        await using ProducerTransaction next = await producer.BeginTransactionAsync(Stop);
        DeliveryReport first = await producer.ProduceAsync("atomic", Record("a", "1"), Absent, Stop);
        await producer.ProduceAsync("atomic", Record("a", "2"), first.Offset, Stop);
        await next.CommitAsync(Stop);

        Assert.Equal(["1", "2"], await HistoryAsync("atomic", "a"));
    }

    [Fact]
    public async Task TheIndex_IsRequired_AndAChangeOfItIsNoticed()
    {
        await silo.CreateTopicAsync("plain");
        await using Producer producer = silo.Client.CreateProducer();
        await producer.ProduceNowAsync("plain", "first");
        int before = silo.Gate.Appends;
        StreamCoordException refusal = await Assert.ThrowsAsync<StreamCoordException>(() =>
            producer.ProduceAsync("plain", Record("a", "x"), Absent, Stop).AsTask()
        );
        Assert.Contains(TopicConfigs.DescribeMissingKeyIndex("plain"), refusal.Message);
        Assert.Equal(before, silo.Gate.Appends);

        await SetIndexAsync("true");
        await producer.ProduceAsync("plain", Record("a", "1"), Absent, Stop);

        await SetIndexAsync("false");
        Delivery innocent = await producer.SendAsync("plain", Record("b", "2"), Stop);
        DeliveryFailedException failure = await Assert.ThrowsAsync<DeliveryFailedException>(() =>
            producer.ProduceAsync("plain", Record("c", "x"), Absent, Stop).AsTask()
        );
        await innocent.WaitAsync(Stop);
        Assert.Equal((ErrorCode.InvalidRequest, false), (failure.Code, failure.MayBeWritten));
        Assert.Equal(["first", "1", "2"], await LogAsync("plain"));

        Task SetIndexAsync(string value) =>
            silo.Client.Topics.AlterConfigsAsync("plain", [new ConfigChange(TopicConfigs.KeyIndex, value, ConfigOperation.Set)], Stop);
    }

    [Fact]
    public async Task AWriteThatCannotBeChecked_IsRefusedWithItsCause()
    {
        await silo.CreateIndexedTopicAsync("wrong", 2);
        await using Producer producer = silo.Client.CreateProducer(new ProducerOptions { RecordBytesMax = 1_000 });
        await using Producer sticky = silo.Client.CreateProducer(new ProducerOptions { Partitioner = KeyPartitioners.Sticky });
        await using Producer careless = silo.Client.CreateProducer(new ProducerOptions { IsIdempotent = false });
        OutgoingRecord a = Record("a", new string('x', 500));
#pragma warning disable xUnit1051 // A call with the default literal must still select the unconditional overload.
        await producer.ProduceAsync("wrong", a with { Partition = 0 }, default);
#pragma warning restore xUnit1051
        ConsumedRecord? seen = await silo.Client.Keys.ReadLatestAsync("wrong", "a", cancellationToken: Stop);

        await RefusedAsync<ArgumentException>("Set OutgoingRecord.Partition", () => producer.ProduceAsync("wrong", a, Offset.Zero, Stop));
        await RefusedAsync<ArgumentException>("another key or partition", () =>
            producer.ProduceAsync("wrong", a with { Partition = 1 }, seen, Stop)
        );
        await RefusedAsync<ArgumentException>("another key or partition", () =>
            producer.ProduceAsync("wrong", Record("b", ""), seen, Stop)
        );
        await RefusedAsync<ArgumentException>("without a key", () => producer.ProduceAsync("wrong", Record(null, ""), Absent, Stop));
        await RefusedAsync<ArgumentException>("different keys", () => producer.ProduceAsync("wrong", [a, Record("b", "")], Absent, Stop));
        await RefusedAsync<ArgumentException>("no records", () => producer.ProduceAsync("wrong", [], Absent, Stop));
        await RefusedAsync<ArgumentException>("already has", () =>
            producer.ProduceAsync("wrong", a with { Headers = Header("") }, Absent, Stop)
        );
        await RefusedAsync<ArgumentException>("ignores this key", () => sticky.ProduceAsync("wrong", a, Absent, Stop));
        await RefusedAsync<InvalidOperationException>("IsIdempotent", () => careless.ProduceAsync("wrong", a, Absent, Stop));
        await RefusedAsync<StreamCoordException>("The 2 records", () => producer.ProduceAsync("wrong", [a, a], Absent, Stop));
        await RefusedAsync<StreamCoordException>("'missing'", () => producer.ProduceAsync("missing", a, Absent, Stop));
        Assert.Null(await silo.Client.Topics.FindAsync("missing", Stop));

        static async Task RefusedAsync<T>(string cause, Func<ValueTask<DeliveryReport>> write)
            where T : Exception => Assert.Contains(cause, (await Assert.ThrowsAsync<T>(async () => await write())).Message);
    }

    private static OutgoingRecord Record(string? key, string? value) => OutgoingRecord.Of(key, value);

    private static RecordHeader[] Header(string value) => [new(AppendCondition.HeaderName, System.Text.Encoding.UTF8.GetBytes(value))];

    private static async Task<List<string>> OutcomesAsync(Task<DeliveryReport>[] calls)
    {
        List<string> outcomes = [];
        foreach (Task<DeliveryReport> call in calls)
        {
            try
            {
                outcomes.Add($"{(await call).Offset}");
            }
            catch (AppendConflictException conflict)
            {
                outcomes.Add($"conflict at {conflict.CurrentOffset}");
            }
        }
        return outcomes;
    }

    // Holds a write of the key "taken" in flight, so that the following calls share a batch until the gate opens.
    private async Task<Producer> BeginBatchAsync(string topic, ProducerOptions? options = null)
    {
        await silo.CreateIndexedTopicAsync(topic);
        // Waits for the index, so that no append is retried.
        await silo.Client.Keys.ReadLatestAsync(topic, "taken", cancellationToken: Stop);
        Producer producer = silo.Client.CreateProducer(options);
        int before = silo.Gate.Appends;
        silo.Gate.Close();
        await producer.SendAsync(topic, Record("taken", "first"), Stop);
        await Poll.UntilAsync(() => silo.Gate.Appends > before);
        return producer;
    }

    // Loses the first conditional append. The result deletes the key "taken", which makes its condition true, and delivers it after all.
    private Func<Task<AppendReply>> DelayFirstAttempt(string topic, int recordCount, bool arrivesBeforeSmaller)
    {
        AppendRequest? delayed = null;
        silo.Gate.BeforeAppend = async request =>
        {
            if (delayed is null && request.Conditions == ConditionHandling.Required)
            {
                delayed = request with { Data = new RecordData(request.Data.Bytes.ToArray()) };
                throw new TimeoutException("The request is delayed.");
            }
            if (arrivesBeforeSmaller && delayed is not null && new RecordCursor(request.Data.Bytes).Header.RecordCount < recordCount)
            {
                Assert.Equal(ErrorCode.None, (await Task.Run(ArriveAsync)).Error);
            }
        };
        return ArriveAsync;

        async Task<AppendReply> ArriveAsync()
        {
            silo.Gate.BeforeAppend = null;
            await using Producer other = silo.Client.CreateProducer(new ProducerOptions { LingerMs = 0 });
            await other.ProduceAsync(topic, Record("taken", null));
            return await silo.Grains.GetGrain<IPartitionGrain>(new TopicPartition(topic, 0).ToString()).Append(delayed!);
        }
    }

    private async Task<List<string?>> HistoryAsync(string topic, string key) =>
        await silo.Client.Keys.ReadKeyAsync(topic, key, cancellationToken: Stop).Select(record => record.ValueText).ToListAsync(Stop);

    private async Task<IEnumerable<string?>> LogAsync(string topic)
    {
        PartitionDescription partition = await silo.Client.Topics.DescribeAsync(new TopicPartition(topic, 0), Stop);
        await using Consumer consumer = silo.Client.ReadAll(topic, 1);
        return (await consumer.TakeAsync((int)partition.LogEndOffset.Value)).Select(record => record.ValueText);
    }
}

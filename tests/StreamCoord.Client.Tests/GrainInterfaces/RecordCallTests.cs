using StreamCoord.Client.Tests.Clusters;
using StreamCoord.Grains;
using StreamCoord.Records;

#pragma warning disable xUnit1051 // Apps make most of these calls without a token.

namespace StreamCoord.Client.Tests.GrainInterfaces;

public sealed class RecordCallTests(OutsideFixture outside)
{
    private readonly string _name = outside.NewName();

    private ITopic Topic => outside.Grains.GetGrain<ITopic>(_name);

    private IPartition First => outside.Grains.GetPartition(_name, 0);

    [Fact]
    public async Task ACall_TakesACopy_SoThatABufferCanBeReused()
    {
        await Topic.Create(1);
        byte[] buffer = [0];
        List<Task> calls = [];

        for (; buffer[0] < 50; buffer[0]++)
        {
            TopicRecord record = new(buffer, buffer) { Headers = [new("h", buffer)] };
            calls.AddRange(Topic.Produce(record), Topic.ProduceAll([record]));
        }
        await Task.WhenAll(calls);

        IEnumerable<byte> stored = (await First.Consume(0)).Records.SelectMany(each =>
            each.Key!.Concat(each.Value!).Concat(each.Headers[0].Value!)
        );
        Assert.Equal(Enumerable.Repeat(6, 50), stored.CountBy(each => each).Select(count => count.Value));
    }

    [Fact]
    public async Task ARecord_ComesBackWhole_AndNullIsNotEmpty()
    {
        await Topic.Create(1, new Dictionary<string, string> { ["retention.ms"] = "-1" });
        TopicRecord full = new("größe", "2 apples") { TimestampMs = 1_700_000_000_000, Headers = [new("a", "1"), new("a", null)] };

        IReadOnlyList<RecordPosition> at = await Topic.ProduceAll([full with { Partition = 0 }, new(null, ""), new("", null)]);
        RecordPage page = await First.Consume(0);

        Assert.Equal([new(_name, 0, 0), new(_name, 0, 1), new(_name, 0, 2)], at);
        Assert.Equal([("größe", "2 apples"), (null, ""), ("", null)], page.Records.Select(each => (each.KeyText, each.ValueText)));
        Assert.Equal([("a", "1"), ("a", null)], page.Records[0].Headers.Select(header => (header.Name, header.Text)));
        Assert.Equal((full.TimestampMs, 3L, 0L, 3L), (page.Records[0].TimestampMs, page.Next, page.Start, page.End));
        Assert.Equivalent(page.Records, new RecordPage(page.Records, next: 3, start: 0, end: 3).Records, strict: true);
    }

    [Fact]
    public async Task Keys_GoWhereKafkasPartitionerPutsThem_AlsoAfterTheTopicGrows()
    {
        Assert.True(await Topic.Create(3));
        Assert.False(await Topic.Create(5));
        TopicRecord[] records = [.. Enumerable.Range(0, 40).Select(i => new TopicRecord($"key {i}", "a"))];

        foreach (int count in (int[])[3, 7])
        {
            IEnumerable<int> expected = records.Select(record => Partitioner.ForKey(record.Key, count));
            Assert.Equal(count, await Topic.GetPartitionCount());
            Assert.Equal(expected, (await Task.WhenAll(records.Select(each => Topic.Produce(each)))).Select(at => at.Partition));
            Assert.Equal(expected, (await Topic.ProduceAll(records)).Select(at => at.Partition));
            await outside.Client.Topics.SetPartitionCountAsync(_name, count + 4);
        }
    }

    [Fact]
    public async Task ConcurrentCalls_EachGetTheirOwnOffset_AndOneBadRecordFailsAlone()
    {
        await Topic.Create(1, new Dictionary<string, string> { ["cleanup.policy"] = "compact" });

        Task<RecordPosition>[] calls = [.. Enumerable.Range(0, 200).Select(i => Topic.Produce(new(i == 77 ? null : "k", $"{i}")))];

        DeliveryFailedException refusal = await Assert.ThrowsAsync<DeliveryFailedException>(() => Task.WhenAll(calls));
        Assert.False(refusal.MayBeWritten);
        Assert.True(calls[77].IsFaulted);
        IReadOnlyList<StoredRecord> stored = (await First.Consume(0)).Records;
        Assert.Equal(199, stored.Count);
        foreach (StoredRecord record in stored)
        {
            Assert.Equal(record.Offset, (await calls[int.Parse(record.Value, provider: null)]).Offset);
        }
    }

    [Fact]
    public async Task ManyRecords_FillSeveralBatches_AndAFailureLeavesNoGap()
    {
        await Topic.Create(1, new Dictionary<string, string> { ["max.message.bytes"] = "2000" });
        TopicRecord[] records = [.. Enumerable.Range(0, 100).Select(i => new TopicRecord($"{i}", new string('x', i == 60 ? 3_000 : 100)))];

        DeliveryFailedException failure = await Assert.ThrowsAsync<DeliveryFailedException>(() => Topic.ProduceAll(records));

        Assert.Equal((ErrorCode.MessageTooLarge, true), (failure.Code, failure.MayBeWritten));
        Assert.StartsWith(
            "60 of 100 records were stored. The batch with the record at index 60 ",
            failure.Message,
            StringComparison.Ordinal
        );
        Assert.Equal(Enumerable.Range(0, 60).Select(i => $"{i}"), (await First.Consume(0)).Records.Select(record => record.KeyText));
    }

    [Fact]
    public async Task APage_HasOnlyCommittedRecords_FromItsOffset_UpToItsCount()
    {
        await Topic.ProduceAll([new(null, "a"), new(null, "b"), new(null, "c")]);
        await using Producer producer = outside.Client.CreateProducer(
            new() { TransactionalId = _name, Compression = CompressionCodec.Zstd }
        );
        foreach (string value in (string[])["aborted", "committed"])
        {
            await using ProducerTransaction transaction = await producer.BeginTransactionAsync();
            await producer.ProduceAsync(_name, OutgoingRecord.Of(null, value));
            await (value == "committed" ? transaction.CommitAsync() : Task.CompletedTask);
        }
        await using ProducerTransaction open = await producer.BeginTransactionAsync();
        await producer.ProduceAsync(_name, OutgoingRecord.Of(null, "open"));

        RecordPage one = await First.Consume(1, countMax: 1);
        RecordPage rest = await First.Consume(one.Next);

        Assert.Equal(("b", 2L), (Assert.Single(one.Records).ValueText, one.Next));
        Assert.Equal(["c", "committed"], rest.Records.Select(record => record.ValueText));
        Assert.Equal((7L, 7L, 7L), (rest.Next, rest.End, await First.GetEnd()));
    }

    [Fact]
    public async Task AReader_ContinuesAtTheOldestRecord_AndWaitsForTheNext()
    {
        await Topic.ProduceAll([new(null, "a"), new(null, "b")]);
        await outside.Client.Topics.DeleteRecordsAsync(new(_name, 0), new Offset(1));
        using var stop = new CancellationTokenSource();
        await using IAsyncEnumerator<StoredRecord> reader = First.ConsumeAll(0, stop.Token).GetAsyncEnumerator();

        Assert.True(await reader.MoveNextAsync());
        Assert.Equal("b", reader.Current.ValueText);
        ValueTask<bool> next = reader.MoveNextAsync();
        await Topic.Produce(new(null, "c"));
        Assert.True(await next);
        Assert.Equal("c", reader.Current.ValueText);
        next = reader.MoveNextAsync();
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(next.AsTask);
    }

    [Fact]
    public async Task AReader_NeverContinuesInTheNextTopicOfThatName()
    {
        await Topic.Produce(new(null, "old"));
        await using IAsyncEnumerator<StoredRecord> reader = First.ConsumeAll(0).GetAsyncEnumerator();
        await reader.MoveNextAsync();

        await outside.Client.Topics.DeleteAsync(_name);
        await Topic.ProduceAll([new(null, "new"), new(null, "newer")]);

        StreamCoordException refusal = await Assert.ThrowsAsync<StreamCoordException>(() => reader.MoveNextAsync().AsTask());
        Assert.Contains("created again", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task ACommittedOffset_IsThatOfTheConsumerGroup()
    {
        await Topic.ProduceAll([new(null, "a"), new(null, "b")]);
        Assert.Null(await First.GetCommitted(_name));

        await First.Commit(_name, 1);

        Assert.Equal(1, await First.GetCommitted(_name));
        await using Consumer member = outside.Client.CreateConsumer(new() { GroupId = _name, Topics = [_name] });
        await using IAsyncEnumerator<ConsumedRecord> records = member.ReadAsync().GetAsyncEnumerator();
        Assert.True(await records.MoveNextAsync());
        Assert.Equal("b", records.Current.ValueText);
        StreamCoordException refusal = await Assert.ThrowsAsync<StreamCoordException>(() => First.Commit(_name, 0));
        Assert.Contains("Only the members", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task AWrongCall_NamesItsCause_AndWritesNothing()
    {
        await Topic.Create(1);
        IGrainFactory grains = outside.Grains;
        (Func<Task> Call, string Cause)[] wrong =
        [
            (() => Topic.Produce(null!), "A record is null"),
            (() => Topic.ProduceAll(null!), "list of records is null"),
            (() => Topic.ProduceAll([new("a", "b"), new("a", "b") { Headers = [null!] }]), "A header or its name is null"),
            (() => Topic.ProduceAll([new("a", "b"), new("a", "b") { Partition = 1 }]), "partitions 0 to 0, not 1"),
            (() => Topic.Produce(new("a", "b") { TimestampMs = -5 }), "before 1970"),
            (() => Topic.Create(1, new Dictionary<string, string> { ["retention.ms"] = null! }), "'retention.ms' is null"),
            (() => grains.GetGrain<ITopic>($"{_name}-2").Create(1, new Dictionary<string, string> { ["retentoin"] = "1" }), "retentoin"),
            (() => grains.GetGrain<ITopic>("no spaces").Produce(new("a", "b")), "INVALID_TOPIC"),
            (() => grains.GetGrain<ITopic>("__consumer_offsets").Produce(new("a", "b")), "internal topic"),
            (() => grains.GetPartition("__znodes", 0).Consume(0), "TOPIC_AUTHORIZATION_FAILED"),
            (() => grains.GetGrain<IPartition>(_name).Consume(0), "like 'orders/0'"),
            (() => grains.GetPartition(_name, 1).Consume(0), "no partition 1"),
            (() => grains.GetPartition(_name, 1).Commit("g", 0), "no partition"),
            (() => First.Consume(-1), "must not be negative"),
            (() => First.Consume(5), "OFFSET_OUT_OF_RANGE"),
            (() => First.Commit("g", -1), "must not be negative"),
            (() => First.Commit(null!, 0), "name is empty"),
        ];

        foreach ((Func<Task> call, string cause) in wrong)
        {
            Assert.Contains(cause, (await Record.ExceptionAsync(call) as StreamCoordException)?.Message, StringComparison.Ordinal);
        }
        Assert.Equal(0, await First.GetEnd());
    }
}

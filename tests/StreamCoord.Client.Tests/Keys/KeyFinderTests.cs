using StreamCoord.Client.Tests.Clusters;
using StreamCoord.Partitions;
using StreamCoord.Topics;

namespace StreamCoord.Client.Tests.Keys;

/// <summary>Tests reads by key, with the client's finder and with one that has only a grain factory.</summary>
public sealed class KeyFinderTests(InsideSilo silo) : IClassFixture<InsideSilo>, IDisposable
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => silo.Gate.BeforeKeyRead = null;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task AKey_IsFoundInAnyPartition_ButNeverGuessedAmongSeveral(bool isPlain)
    {
        string topic = $"found-{isPlain}";
        KeyFinder keys = isPlain ? new KeyFinder(silo.Grains) : silo.Client.Keys;
        await silo.CreateIndexedTopicAsync(topic, 2);
        await WriteAsync(topic, At(1, 1_000, "old"), At(1, 2_000, "new"), At(1, 3_000, null));

        ConsumedRecord last = (await keys.ReadLatestAsync(topic, "a", cancellationToken: Stop))!.Value;
        Assert.Equal((new TopicPartition(topic, 1), new Offset(2), null), (last.Partition, last.Offset, last.ValueText));
        Assert.Equal("new", (await keys.ReadAtAsync(topic, "a", Time(2_000), cancellationToken: Stop))?.ValueText);
        Assert.Equal("old", (await keys.ReadAtAsync(topic, "a", Time(1_999), 1, Stop))?.ValueText);
        Assert.Null(await keys.ReadAtAsync(topic, "a", Time(999), cancellationToken: Stop));
        Assert.Null(await keys.ReadLatestAsync(topic, "a", 0, Stop));
        Assert.Empty(await keys.ReadKeyAsync(topic, "b", cancellationToken: Stop).ToListAsync(Stop));

        await silo.Client.Topics.SetPartitionCountAsync(topic, 4, Stop);
        await WriteAsync(topic, At(3, 4_000, "moved"));
        Assert.Equal("moved", (await keys.ReadLatestAsync(topic, "a", cancellationToken: Stop))?.ValueText);
        await WriteAsync(topic, At(2, 5_000, "stray"));
        AmbiguousKeyException failure = await Assert.ThrowsAsync<AmbiguousKeyException>(() =>
            keys.ReadLatestAsync(topic, "a", cancellationToken: Stop)
        );
        Assert.Equal([2, 3], failure.Partitions);
        Assert.Contains($"partitions 2, 3 of topic '{topic}'", failure.Message);
        Assert.Equal(["old", "new", null], await keys.ReadKeyAsync(topic, "a", 1, Stop).Select(each => each.ValueText).ToListAsync(Stop));
    }

    [Fact]
    public async Task AHistory_IsReadInPages_InBothDirections()
    {
        await silo.CreateIndexedTopicAsync("long");
        await WriteAsync("long", [.. Enumerable.Range(0, 30).Select(_ => OutgoingRecord.Of("a", new string('x', 100_000)))]);
        var query = new KeyQuery("a"u8.ToArray());
        int before = silo.Gate.KeyReads;

        Assert.Equal(Enumerable.Range(0, 30), await OffsetsAsync(query));
        Assert.InRange(silo.Gate.KeyReads - before, 3, 30);
        Assert.Equal(Enumerable.Range(5, 25).Reverse(), await OffsetsAsync(query with { IsNewestFirst = true, RecordsMax = 25 }));
        Assert.Equal([28, 29], await OffsetsAsync(query with { From = new Offset(28), RecordsMax = 20_000 }));

        ValueTask<List<int>> OffsetsAsync(KeyQuery selected) =>
            silo.Client.Keys.ReadKeyAsync("long", selected, 0, Stop).Select(record => (int)record.Offset.Value).ToListAsync(Stop);
    }

    [Fact]
    public async Task ConcurrentLookups_ShareRequests_EvenIfTheirRecordsDoNotFitOneReply()
    {
        const int Count = 2_500;
        await silo.CreateIndexedTopicAsync("many");
        await WriteAsync("many", [.. Enumerable.Range(0, Count).Select(i => OutgoingRecord.Of($"{i}", $"{i}".PadLeft(1_500)))]);
        await silo.Client.Keys.ReadLatestAsync("many", "0", 0, Stop);
        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        silo.Gate.BeforeKeyRead = () => held.Task;
        int before = silo.Gate.KeyReads;

        using var cancelled = new CancellationTokenSource();
        Task<ConsumedRecord?> givenUp = silo.Client.Keys.ReadLatestAsync("many", "0", 0, cancelled.Token);
        Task<ConsumedRecord?>[] reads =
        [
            .. Enumerable.Range(0, Count).Select(i => silo.Client.Keys.ReadLatestAsync("many", $"{i}", 0, Stop)),
        ];
        await cancelled.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => givenUp);
        held.SetResult();

        Assert.Equal(Enumerable.Range(0, Count), (await Task.WhenAll(reads)).Select(record => int.Parse(record!.Value.ValueText!)));
        Assert.InRange(silo.Gate.KeyReads - before, 3, Count / 4);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(0)]
    public async Task AReadThatCannotBeAnswered_SaysWhy(int? partition)
    {
        string topic = $"plain-{partition}";
        await silo.CreateTopicAsync(topic);

        Assert.Contains(TopicConfigs.DescribeMissingKeyIndex(topic), (await RefusalAsync(topic, partition)).Message);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, (await RefusalAsync("missing", partition)).Code);
        Assert.Equal(ErrorCode.InvalidTopicException, (await RefusalAsync("no name", partition)).Code);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, (await RefusalAsync(topic, partition is null ? -1 : 1)).Code);

        Task<StreamCoordException> RefusalAsync(string name, int? number) =>
            Assert.ThrowsAsync<StreamCoordException>(() => silo.Client.Keys.ReadLatestAsync(name, "a", number, Stop));
    }

    private static DateTimeOffset Time(long ms) => DateTimeOffset.FromUnixTimeMilliseconds(ms);

    private static OutgoingRecord At(int partition, long timestampMs, string? value) =>
        OutgoingRecord.Of("a", value) with
        {
            Partition = partition,
            TimestampMs = timestampMs,
        };

    private async Task WriteAsync(string topic, params OutgoingRecord[] records)
    {
        await using Producer producer = silo.Client.CreateProducer();
        foreach (OutgoingRecord record in records)
        {
            await producer.SendAsync(topic, record, Stop);
        }
    }
}

using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.TestSupport;
using StreamCoord.Topics;

namespace StreamCoord.Log.Tests;

public sealed class MirroredAppendTests
{
    [Fact]
    public async Task OffsetsAndGaps_SurviveCrashes_AndReachAFollower()
    {
        var random = new Random(TestSeed.Next());
        await using LogHarness leader = await LogHarness.StartAsync(
            configs: [(TopicConfigs.Mirror, "old"), (TopicConfigs.SegmentBytes, "500")]
        );
        List<(long, TestRecord)> expected = [];
        for (int i = 0; i < 200; i++)
        {
            Offset offset =
                leader.Log.EndOffset
                + (
                    random.Next(10) switch
                    {
                        0 => random.NextInt64(1L << 33),
                        < 4 => random.Next(5),
                        _ => 0,
                    }
                );
            expected.Add((offset.Value, leader.Record($"{i}")));
            RecordData batch = TestRecord.Batch(
                new RecordBatchBuilder { BaseOffset = offset, LeaderEpoch = new(random.Next(99)) },
                leader.Record($"{i}")
            );
            Assert.Null((await leader.Log.Appends.AppendMirroredAsync(batch.Bytes, leader.Log.EndOffset, leader.Log.Epoch)).Message);
            await (random.Next(15) == 0 ? leader.CrashAsync(random) : Task.CompletedTask);
        }
        await using LogHarness follower = await LogHarness.StartFollowerAsync();
        await follower.Log.Follower.FollowAsync(
            new() { Batches = ReplicaBatch.Join(await leader.ReadBatchesAsync(Offset.Zero)), MustFlush = true }
        );
        follower.Log.Replication.CommitLimit = leader.Log.EndOffset;

        Assert.Equal(expected, await leader.ReadAllAsync());
        Assert.Equal(expected, await follower.ReadAllAsync());
        Assert.Equal(expected[0].Item1, (await leader.Log.Lookups.FindOffsetAsync(leader.NowMs)).Offset.Value);
    }

    [Theory]
    [InlineData("lz4, linked blocks")]
    [InlineData("zstd, window of 256 MiB")]
    public async Task ABatchThatJavaCannotRead_IsRefusedFromAClient_AndCompressedAgainFromASource(string framing)
    {
        await using LogHarness plain = await LogHarness.StartAsync();
        await using LogHarness mirror = await LogHarness.StartAsync(configs: (TopicConfigs.Mirror, "old"));
        TestRecord record = mirror.Record("a");
        byte[] batch = Records.Tests.Framings.Unreadable[framing].Apply(TestRecord.Batch(new RecordBatchBuilder(), record).Bytes.ToArray());

        AppendReply refused = await plain.Log.Appends.AppendAsync(new RecordData(batch), RequiredAcks.All);
        AppendReply copied = await mirror.Log.Appends.AppendMirroredAsync(batch, Offset.Zero, mirror.Log.Epoch);

        Assert.Equal((ErrorCode.InvalidRecord, ErrorCode.None), (refused.Error, copied.Error));
        Assert.Equal([(0L, record)], await mirror.ReadAllAsync());
        Assert.Equal("", BatchValidator.Check(ReplicaBatch.Join(await mirror.ReadBatchesAsync(Offset.Zero)), new()).Message);
    }

    [Theory]
    [InlineData("old", 5, 5, ErrorCode.FencedLeaderEpoch)]
    [InlineData("", 0, 0, ErrorCode.FencedLeaderEpoch)]
    [InlineData("old", -1, 0, ErrorCode.CorruptMessage)]
    [InlineData("old", long.MaxValue, 0, ErrorCode.CorruptMessage)]
    public async Task ABatchThatDoesNotContinueAMirroredLog_IsRefused(string mirror, long offset, long end, ErrorCode error)
    {
        await using LogHarness harness = await LogHarness.StartAsync(configs: (TopicConfigs.Mirror, mirror));
        RecordData batch = TestRecord.Batch(new RecordBatchBuilder { BaseOffset = new(offset) }, harness.Record("a"));

        Assert.Equal(error, (await harness.Log.Appends.AppendMirroredAsync(batch.Bytes, new(end), harness.Log.Epoch)).Error);
        Assert.Equal(Offset.Zero, harness.Log.EndOffset);
    }

    [Fact]
    public async Task AProducerReset_SurvivesACrash()
    {
        await using LogHarness harness = await LogHarness.StartAsync(configs: (TopicConfigs.Mirror, "old"));
        using var batches = new PooledBuffer();
        batches.Write(
            TestRecord
                .Batch(
                    new RecordBatchBuilder
                    {
                        ProducerId = 1,
                        ProducerEpoch = 4,
                        BaseSequence = 9,
                        IsTransactional = true,
                    },
                    harness.Record("a")
                )
                .Bytes.Span
        );
        MirrorBatches.WriteProducerReset(new(7), harness.NowMs, batches);

        await harness.Log.Appends.AppendMirroredAsync(batches.WrittenMemory, Offset.Zero, harness.Log.Epoch);
        await harness.CrashAsync(new Random(TestSeed.Next()));

        Assert.Empty(await harness.Log.Lookups.ReadProducersAsync());
        Assert.Equal(8, harness.Log.LastStableOffset.Value);
    }
}

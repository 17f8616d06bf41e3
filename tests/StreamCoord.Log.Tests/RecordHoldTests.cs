using StreamCoord.Log.Tests.Tiering;
using StreamCoord.TestSupport;

namespace StreamCoord.Log.Tests;

/// <summary>Retention and compaction wait for readers, up to their limits.</summary>
public sealed class RecordHoldTests
{
    private const long Unlimited = long.MaxValue;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Retention_WaitsForTheLastReader_UpToItsLimit()
    {
        await using LogHarness harness = await StartAsync(("retention.ms", "1000"));
        long segmentBytes = harness.Log.Files.KnownSizeBytes!.Value / 10;
        harness.Time.Advance(TimeSpan.FromSeconds(2));

        Assert.Equal(3, await MaintainAsync(harness, new(new(6), Unlimited), new(new(3), Unlimited)));
        Assert.Equal(7 * segmentBytes, harness.Log.Maintenance.HeldSizeBytes);
        Assert.Equal(6, await MaintainAsync(harness, new(new(6), Unlimited), new(new(3), 2 * segmentBytes)));
        Assert.Equal(8, await MaintainAsync(harness, new RecordHold(new(3), 2 * segmentBytes)));
        Assert.Equal((10, 0), (await MaintainAsync(harness), harness.Log.Maintenance.HeldSizeBytes));
    }

    [Theory]
    [InlineData("delete")]
    [InlineData("compact")]
    public async Task AReaderThatRefusesProducers_KeepsItsRecords_BeyondItsLimit(string policy)
    {
        await using LogHarness harness = await StartAsync(
            ("cleanup.policy", policy),
            ("retention.ms", "1000"),
            ("min.cleanable.dirty.ratio", "0")
        );
        long segmentBytes = harness.Log.Files.KnownSizeBytes!.Value / 10;
        var refusal = new HoldRefusal("reader", "It is full.");
        harness.Time.Advance(TimeSpan.FromSeconds(2));

        await MaintainAsync(harness, new RecordHold(new(3), 3 * segmentBytes) { Refusal = refusal });
        Assert.Same(refusal, harness.Log.Maintenance.Refusal);
        Assert.Equal(7, (await harness.ReadAllAsync()).Count(each => each.Offset >= 3));

        // What another reader holds does not count.
        await MaintainAsync(harness, new(new(3), Unlimited), new(new(8), 3 * segmentBytes) { Refusal = refusal });
        Assert.Null(harness.Log.Maintenance.Refusal);
    }

    [Fact]
    public async Task TheTier_KeepsTheRecordsOfAReaderThatRefusesProducers()
    {
        await using var cluster = new TieredCluster("local.retention.bytes=0", "retention.ms=10000");
        TieredNode node = await UploadAsync(cluster);
        var refusal = new HoldRefusal("reader", "It is full.");
        cluster.Time.Advance(TimeSpan.FromSeconds(20));

        node.Holds = [new(new(40), 1) { Refusal = refusal }];
        await node.SettleAsync();
        Assert.InRange(node.Log.StartOffset.Value, 35, 40);
        Assert.Same(refusal, node.Log.Maintenance.Refusal);

        node.Holds = [];
        await node.SettleAsync();
        Assert.Null(node.Log.Maintenance.Refusal);
    }

    [Fact]
    public async Task Compaction_LeavesWhatAReaderNeeds()
    {
        await using LogHarness harness = await StartAsync(("cleanup.policy", "compact"), ("min.cleanable.dirty.ratio", "0"));

        await MaintainAsync(harness, new RecordHold(new(4), Unlimited));
        Assert.Equal([3, 4, 5, 6, 7, 8, 9], (await harness.ReadAllAsync()).Select(each => each.Offset));
        await MaintainAsync(harness);
        Assert.Equal([8, 9], (await harness.ReadAllAsync()).Select(each => each.Offset));
    }

    [Theory]
    [InlineData("false")]
    [InlineData("true")]
    public async Task NoHeldRecordGoes_WhateverExpiresIsOverwrittenOrCrashes(string deletesFinished)
    {
        var random = new Random(TestSeed.Next());
        await using LogHarness harness = await StartAsync(
            ("cleanup.policy", "compact,delete"),
            ("min.cleanable.dirty.ratio", "0"),
            ("retention.ms", "5000"),
            ("delete.retention.ms", "0"),
            ("streamcoord.delete.finished.jobs", deletesFinished)
        );
        (long start, long end) = (0, 10);
        for (int step = 0; step < 100; step++, end++)
        {
            await harness.AppendAsync(harness.Record(random.Next(5) == 0 ? null : new string('v', random.Next(300)), $"{random.Next(3)}"));
            start += random.Next(8) == 0 ? random.NextInt64(end - start + 1) : 0;
            harness.Time.Advance(TimeSpan.FromMilliseconds(random.Next(1_000)));
            await (random.Next(10) == 0 ? harness.CrashAsync(random) : MaintainAsync(harness, new RecordHold(new(start), Unlimited)));

            Assert.Equal(end + 1 - start, (await harness.ReadAllAsync()).Count(each => each.Offset >= start));
        }
        Assert.InRange((await harness.ReadAllAsync()).Count, 1, end - 1);
    }

    [Fact]
    public async Task FinishedRecords_GoEarly_OnlyIfThereIsAReader()
    {
        await using LogHarness harness = await StartAsync(("streamcoord.delete.finished.jobs", "true"));

        Assert.Equal(0, await MaintainAsync(harness));
        Assert.Equal(3, await MaintainAsync(harness, new(new(6), 0), new(new(3), 0)));
    }

    [Fact]
    public async Task TheTiersRetention_WaitsToo()
    {
        await using var cluster = new TieredCluster("local.retention.bytes=0", "retention.ms=10000");
        TieredNode node = await UploadAsync(cluster);
        cluster.Time.Advance(TimeSpan.FromSeconds(20));

        await node.SettleAsync();
        Assert.InRange(node.Log.StartOffset.Value, 35, 40);
        Assert.Equal(100, node.Log.LocalStartOffset.Value);
        node.Holds = [new(new(40), node.Log.Maintenance.HeldSizeBytes / 2)];
        await node.SettleAsync();
        Assert.InRange(node.Log.StartOffset.Value, 60, 70);
        node.Holds = [];
        await node.SettleAsync();
        Assert.Equal((100, 0), (node.Log.StartOffset.Value, node.Log.Maintenance.HeldSizeBytes));
    }

    [Fact]
    public async Task TheTiersCompaction_WaitsToo()
    {
        await using var cluster = new TieredCluster("local.retention.bytes=0", "cleanup.policy=compact");
        TieredNode node = await UploadAsync(cluster);

        await node.Writer.RewriteAsync(Stop);

        Assert.InRange((await node.ReadAsync()).Count, 61, 66);
    }

    // Ten segments, each with one record of the same key.
    private static async Task<LogHarness> StartAsync(params (string, string)[] configs)
    {
        LogHarness harness = await LogHarness.StartAsync(configs: [("segment.bytes", "500"), .. configs]);
        for (int i = 0; i < 10; i++)
        {
            await harness.AppendAsync(harness.Record(new string('v', 300), "k"));
        }
        return harness;
    }

    private static async Task<long> MaintainAsync(LogHarness harness, params RecordHold[] holds)
    {
        harness.Holds = holds;
        await harness.Log.Maintenance.MaintainAsync();
        return harness.Log.StartOffset.Value;
    }

    private static async Task<TieredNode> UploadAsync(TieredCluster cluster)
    {
        TieredNode node = await cluster.Add().LeadAsync();
        node.Holds = [new(new(40), Unlimited)];
        await node.WriteAsync(Enumerable.Range(0, 100));
        cluster.Time.Advance(TimeSpan.FromSeconds(1));
        await node.SettleAsync();
        return node;
    }
}

using StreamCoord.Log.Maintenance;
using StreamCoord.Log.Segments;
using StreamCoord.TestSupport;

namespace StreamCoord.Log.Tests;

/// <summary>Tests that the cost of a compaction follows its work, and that nothing waits for it.</summary>
public sealed class CompactionStepTests
{
    private const int BytesPerSecond = 64 * 1024;

    private static readonly (string, string)[] Compacted =
    [
        ("cleanup.policy", "compact"),
        ("segment.bytes", "20000"),
        ("min.cleanable.dirty.ratio", "0"),
    ];

    private static LogOptions Throttled =>
        new()
        {
            AppendThreads = 1,
            ReadThreads = 1,
            MaintenanceBytesPerSecond = BytesPerSecond,
            CompactionStepBytes = 4_000,
        };

    [Fact]
    public async Task Retention_DoesNotWaitForAThrottledCompaction()
    {
        await using LogHarness harness = await LogHarness.StartAsync(options: Throttled, configs: Compacted);
        await WriteAsync(harness, 300, i => $"k{i % 7}");
        PartitionLog other = harness.Manager.Get(LogHarness.Topic, 1, LogConfig.Default with { RetentionMs = 0 });
        await other.Replication.BeginEpochAsync(new LeaderEpoch(1));
        await other.Appends.AppendAsync(TestRecord.Batch(new TestRecord(null, "old", harness.NowMs - 1)), Partitions.RequiredAcks.All);
        long readBefore = harness.Simulated.ReadBytes;
        Task compacting = harness.Log.Maintenance.CompactAsync();
        await Poll.UntilAsync(() => harness.Simulated.ReadBytes > readBefore + BytesPerSecond / 2);

        await other.Maintenance.RetainAsync();

        Assert.Equal((1, false), (other.StartOffset.Value, compacting.IsCompleted));
        await Poll.AdvanceUntilAsync(() => harness.Time.Advance(TimeSpan.FromMilliseconds(200)), () => compacting.IsCompleted);
        await compacting;
        Assert.InRange((await harness.ReadAllAsync()).Count, 7, 30);
    }

    [Fact]
    public async Task RetentionOfTheSameLog_BetweenAnyTwoSteps_LetsThePassFinish_AndBringsNoKeyBack()
    {
        int seed = TestSeed.Next();
        var random = new Random(seed);
        for (int round = 0; round < 20; round++)
        {
            LogOptions options = Throttled;
            options.IdleCloseMs = int.MaxValue;
            await using LogHarness harness = await LogHarness.StartAsync(options: options, configs: Compacted);
            // Small segments, so that a group has several.
            for (int i = 0; i < 200; i++)
            {
                await harness.AppendAsync(harness.Record(i < 150 ? new string('v', 1_000) : null, $"k{i % 50}"));
                await (i % 5 == 4 ? harness.Log.Maintenance.RollAsync() : Task.CompletedTask);
            }
            Task<CompactionOutcome> compacting = harness.Log.Maintenance.CompactAsync(long.MaxValue);
            while (!compacting.IsCompleted)
            {
                await harness.Log.Maintenance.DeleteRecordsAsync(Offset.Min(harness.Log.StartOffset + random.Next(8), new Offset(140)));
                await harness.Log.Maintenance.RetainAsync();
                harness.Time.Advance(TimeSpan.FromMilliseconds(random.Next(200)));
            }

            Assert.True(await compacting == CompactionOutcome.CaughtUp, $"seed {seed}");
            await harness.RestartAsync();
            Assert.Equal(Enumerable.Range(150, 50), (await harness.ReadAllAsync()).Select(each => (int)each.Offset));
            Assert.Empty((await harness.Log.Lookups.VerifyAsync()).Damage);
            Assert.Empty(harness.Simulated.Find(SegmentFileName.CleanedSuffix));
        }
    }

    [Fact]
    public async Task ASegmentThatWouldNotChange_IsNotWritten_AndOneThatChangesLateIsWhole()
    {
        await using LogHarness harness = await LogHarness.StartAsync(configs: Compacted);
        await WriteAsync(harness, 180, i => $"k{i}");
        int flushesBefore = harness.Simulated.FlushCount;

        await harness.Log.Maintenance.CompactAsync();

        // Only the state file.
        Assert.InRange(harness.Simulated.FlushCount - flushesBefore, 1, 2);
        await WriteAsync(harness, 1, _ => "k15");
        await harness.Log.Maintenance.CompactAsync();
        Assert.Equal(Enumerable.Range(0, 181).Except([15]), (await harness.ReadAllAsync()).Select(each => (int)each.Offset));
    }

    [Fact]
    public async Task ALargeSegment_IsNotRewrittenToMergeASmallOne()
    {
        await using LogHarness harness = await LogHarness.StartAsync(configs: [Compacted[0], Compacted[2]]);
        await WriteAsync(harness, 20, i => $"k{i}", valueBytes: 900_000);
        await WriteAsync(harness, 1, _ => "first");
        await WriteAsync(harness, 1, _ => "second");

        await harness.Log.Maintenance.CompactAsync();

        // The large one, the two small ones together, and the active one.
        Assert.Equal(3, (await harness.Log.Lookups.MeasureAsync()).SegmentCount);
    }

    [Fact]
    public async Task APass_SaysWhetherItIsTooLarge_OrHasLeftKeysForTheNext()
    {
        await using LogHarness harness = await LogHarness.StartAsync(options: new() { CompactionKeysMax = 60 }, configs: Compacted);
        await WriteAsync(harness, 100, i => $"k{i}");

        Assert.Equal(CompactionOutcome.TooLarge, await harness.Log.Maintenance.CompactAsync(50_000));
        Assert.Equal(CompactionOutcome.Behind, await harness.Log.Maintenance.CompactAsync(500_000));
        Assert.Equal(CompactionOutcome.CaughtUp, await harness.Log.Maintenance.CompactAsync(500_000));
    }

    [Fact]
    public async Task History_IsCompactedBeforeItsTime_OnlyBeyondItsBytes()
    {
        await using LogHarness harness = await LogHarness.StartAsync(configs: [.. Compacted, ("min.compaction.lag.ms", "86400000")]);
        await WriteAsync(harness, 200, _ => "key");
        await harness.Log.Maintenance.CompactAsync();
        Assert.Equal((200, null), ((await harness.ReadAllAsync()).Count, harness.Log.Maintenance.History.CutMs));

        harness.Log.Maintenance.History.BytesMax = 50_000;
        await harness.Log.Maintenance.CompactAsync();

        Assert.InRange((await harness.Log.Lookups.MeasureAsync()).SizeBytes, 50_000, 72_000);
        Assert.Equal(harness.NowMs, harness.Log.Maintenance.History.CutMs);
    }

    private static async Task WriteAsync(LogHarness harness, int count, Func<int, string> keyOf, int valueBytes = 1_000)
    {
        for (int i = 0; i < count; i++)
        {
            await harness.AppendAsync(harness.Record(new string('v', valueBytes), keyOf(i)));
        }
        await harness.Log.Maintenance.RollAsync();
    }
}

using StreamCoord.Log.Segments;
using StreamCoord.Log.Storage;

namespace StreamCoord.Log.Tests;

/// <summary>Tests the age of reopened segments, and of segments whose records have no timestamp.</summary>
public sealed class SegmentAgeTests
{
    private static readonly TestRecord Untimed = new("key", "value", -1);

    [Fact]
    public async Task WithoutTimestamps_SegmentsRollByTheClock()
    {
        await using LogHarness harness = await LogHarness.StartAsync(configs: ("segment.ms", "1000"));
        Assert.Equal(ErrorCode.None, (await harness.AppendAsync(Untimed)).Error);
        Assert.Equal(ErrorCode.None, (await harness.AppendAsync(Untimed)).Error);
        Assert.Single(harness.Simulated.Find(SegmentFileName.LogSuffix));

        harness.Time.Advance(TimeSpan.FromMilliseconds(1001));
        Assert.Equal(ErrorCode.None, (await harness.AppendAsync(Untimed)).Error);
        Assert.Equal(ErrorCode.None, (await harness.AppendAsync(harness.Record("timed"))).Error);
        Assert.Equal(2, harness.Simulated.Find(SegmentFileName.LogSuffix).Count);
    }

    [Fact]
    public async Task WithoutTimestamps_RetentionUsesTheModificationTime()
    {
        DirectoryInfo root = Directory.CreateTempSubdirectory();
        try
        {
            await using LogHarness harness = await LogHarness.StartAsync(
                new PhysicalDisk(),
                root.FullName,
                configs: ("retention.ms", "1000")
            );
            await harness.AppendAsync(Untimed);
            File.SetLastWriteTimeUtc(
                Path.Combine(harness.Directory, SegmentFileName.Log(Offset.Zero)),
                harness.Time.GetUtcNow().UtcDateTime
            );
            await harness.Log.Maintenance.MaintainAsync();
            Assert.Equal(0, harness.Log.StartOffset.Value);

            harness.Time.Advance(TimeSpan.FromMilliseconds(1001));
            await harness.Log.Maintenance.MaintainAsync();
            Assert.Equal(1, harness.Log.StartOffset.Value);
        }
        finally
        {
            root.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task AReopenedSegment_IsCompactedOnlyAfterTheMaximumLag()
    {
        await using LogHarness harness = await LogHarness.StartAsync(
            configs:
            [
                ("cleanup.policy", "compact"),
                ("segment.bytes", "100"),
                ("min.cleanable.dirty.ratio", "0.9"),
                ("max.compaction.lag.ms", "1000"),
            ]
        );
        await harness.AppendAsync(harness.Record("0", "a"));
        await harness.AppendAsync(harness.Record("1", "a"));
        await harness.Log.Maintenance.CompactAsync();
        await harness.AppendAsync(harness.Record("2", "b"));
        await harness.RestartAsync();

        await harness.Log.Maintenance.CompactAsync();
        Assert.Equal([0L, 1, 2], (await harness.ReadAllAsync()).Select(pair => pair.Offset));

        harness.Time.Advance(TimeSpan.FromMilliseconds(1001));
        await harness.Log.Maintenance.CompactAsync();
        Assert.Equal([1L, 2], (await harness.ReadAllAsync()).Select(pair => pair.Offset));
    }
}

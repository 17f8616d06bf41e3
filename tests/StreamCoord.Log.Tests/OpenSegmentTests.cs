using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Log.Tests;

/// <summary>Tests that the finished segments of a busy log do not keep their descriptors.</summary>
public sealed class OpenSegmentTests
{
    private const int FilesMax = 40;

    [Fact]
    public async Task ManySegments_AreWrittenReadAndCompacted_WithFewDescriptors()
    {
        var disk = new SimulatedDisk { OpenFilesMax = FilesMax };
        int mostFiles = 0;
        disk.OnFlush = () => mostFiles = Math.Max(mostFiles, disk.OpenFiles);
        var options = new LogOptions { ReadThreads = 4, MaintenanceBytesPerSecond = 0 };
        await using LogHarness harness = await LogHarness.StartAsync(
            disk,
            options: options,
            configs: [("cleanup.policy", "compact"), ("min.cleanable.dirty.ratio", "0")]
        );
        await WriteSegmentsAsync(harness, 300);

        List<(long, TestRecord)>[] read = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(() => harness.ReadAllAsync())));

        Assert.All(read, records => Assert.Equal(300, records.Count));
        Assert.InRange(Math.Max(mostFiles, disk.OpenFiles), 1, FilesMax + 10);
        await harness.Log.Maintenance.MaintainAsync();
        // A group of segments is open as a whole.
        Assert.InRange(mostFiles, 1, FilesMax + 70);
        Assert.Equal(300, (await harness.ReadAllAsync()).Count);
    }

    [Fact]
    public async Task SegmentsWithoutReaders_AreClosed_WhileTheirLogStaysOpen()
    {
        await using LogHarness harness = await LogHarness.StartAsync(options: new() { IdleCloseMs = 1_000, WalBytes = 0 });
        await WriteSegmentsAsync(harness, 30);
        Assert.Equal(30, (await harness.ReadAllAsync()).Count);

        await Poll.UntilAsync(async () =>
        {
            await harness.AppendAsync(harness.Record("busy"));
            harness.Time.Advance(TimeSpan.FromMilliseconds(500));
            return harness.Simulated.OpenFiles <= 2;
        });

        Assert.True(harness.Log.Files.IsOpen);
        Assert.Equal(harness.Log.EndOffset.Value, (await harness.ReadAllAsync()).Count);
    }

    private static async Task WriteSegmentsAsync(LogHarness harness, int count)
    {
        for (int i = 0; i < count; i++)
        {
            await harness.AppendAsync(harness.Record("value", $"k{i}"));
            await harness.Log.Maintenance.RollAsync();
        }
    }
}

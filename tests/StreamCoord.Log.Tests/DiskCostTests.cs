using System.Runtime.InteropServices;
using StreamCoord.Partitions;

namespace StreamCoord.Log.Tests;

/// <summary>
/// Counts the disk calls, copied bytes and open files of common operations, so that a slower path fails without a timed test.
/// </summary>
public sealed class DiskCostTests
{
    [Fact]
    public async Task ASmallAppend_IsOneWriteAndOneFlush()
    {
        await using LogHarness harness = await StartAsync();

        Assert.Equal(2, await CountCallsAsync(harness, () => harness.AppendAsync(harness.Record("next"))));
        Assert.Equal(1, harness.Simulated.OpenFiles);
    }

    [Fact]
    public async Task Reopening_IsOneListingOneOpenAndOneRead()
    {
        await using LogHarness harness = await StartAsync();
        await harness.Log.Files.CloseAsync();

        Assert.Equal(3, await CountCallsAsync(harness, harness.Log.Files.RecoverAsync));
    }

    [Fact]
    public async Task AFetchAtTheEnd_NeedsNoDiskThread()
    {
        await using LogHarness harness = await StartAsync();
        harness.Io.Reads.Dispose();

        Assert.Equal(0, await CountCallsAsync(harness, () => harness.Log.Reads.ReadAsync(harness.Log.EndOffset, 1_000)));
    }

    [Fact]
    public async Task ACachedBacklog_NeedsNoDiskThread()
    {
        await using LogHarness harness = await StartAsync();
        for (int i = 0; i < 100; i++)
        {
            await harness.AppendAsync(harness.Record(new string('v', 5_000)));
        }
        harness.Io.Reads.Dispose();

        using RecordData data = (await harness.Log.Reads.ReadAsync(new Offset(10), 300_000, IsolationLevel.ReadCommitted)).Data;

        Assert.InRange(data.Bytes.Length, 290_000, 300_000);
    }

    [Fact]
    public async Task LocatingAMegabyte_CopiesOnlyHeadersAndIndexEntries()
    {
        await using LogHarness harness = await StartAsync();
        await Task.WhenAll(Enumerable.Range(0, 1_000).Select(_ => harness.AppendAsync(harness.Record(new string('v', 5_000)))));
        (int calls, long bytes) = (harness.Simulated.CallCount, harness.Simulated.ReadBytes);

        using RecordData data = harness.Log.Reads.TryLocate(new Offset(300), 1_000_000, IsolationLevel.ReadCommitted)!.Data;

        Assert.InRange(data.Bytes.Length, 990_000, 1_000_000);
        Assert.InRange(harness.Simulated.CallCount - calls, 1, 8);
        Assert.InRange(harness.Simulated.ReadBytes - bytes, 1, 17_000);
    }

    [Theory]
    [InlineData(ReadMode.InlineOrFiles, true)]
    [InlineData(ReadMode.Inline, false)]
    public async Task AnUncheckedBacklog_IsCopiedOnlyForItsCheck(ReadMode mode, bool isFile)
    {
        await using LogHarness harness = await StartAsync();
        await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => harness.AppendAsync(harness.Record(new string('v', 5_000)))));
        await harness.Log.Files.CloseAsync();
        await harness.Log.Files.RecoverAsync();
        Assert.Null(harness.Log.Reads.TryLocate(new Offset(10), 300_000, default));
        long before = harness.Simulated.ReadBytes;

        using RecordData data = (await harness.Log.Reads.ReadAsync(new Offset(10), 300_000, default, int.MaxValue, mode)).Data;
        // This may be a disk thread, for which the harness waits at its end.
        await Task.Yield();

        Assert.InRange(data.Bytes.Length, 290_000, 300_000);
        Assert.InRange(harness.Simulated.ReadBytes - before, 300_000, 400_000);
        Assert.Equal(isFile, MemoryMarshal.TryGetMemoryManager<byte, FileRecords>(data.Bytes, out _));
    }

    [Fact]
    public async Task TheProducersOfAClosedLog_AreCountedWithoutOpeningIt_UntilTheyExpire()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        await TransactionTests.MarkAsync(harness, producerId: 7, epoch: 0, isCommit: false);
        await harness.Log.Files.CloseAsync();
        Assert.Equal((1, false), (harness.Manager.CountProducers(), harness.Log.Files.IsOpen));

        harness.Time.Advance(TimeSpan.FromMilliseconds(harness.Options.ProducerIdExpirationMs));

        Assert.Equal(0, harness.Manager.CountProducers());
    }

    [Fact]
    public async Task Maintenance_LeavesAnIdleLogClosed_UntilRetentionIsDue()
    {
        await using LogHarness harness = await StartAsync();
        await harness.Log.Files.CloseAsync();
        await harness.Log.Maintenance.MaintainAsync();

        Assert.Equal(0, await CountCallsAsync(harness, harness.Log.Maintenance.MaintainAsync));

        harness.Time.Advance(TimeSpan.FromSeconds(61));
        await harness.Log.Maintenance.MaintainAsync();
        await harness.Log.Maintenance.MaintainAsync();
        Assert.Equal(1, harness.Log.StartOffset.Value);
        Assert.Single(harness.Simulated.Find(".deleted"));

        harness.Time.Advance(TimeSpan.FromSeconds(61));
        await harness.Log.Maintenance.MaintainAsync();
        Assert.Empty(harness.Simulated.Find(".deleted"));
    }

    [Fact]
    public async Task NearTheFileLimit_TheLeastRecentlyUsedLogsAreClosed()
    {
        await using LogHarness harness = await StartAsync();
        harness.Simulated.OpenFilesMax = 20;

        foreach (PartitionLog log in Enumerable.Range(1, 100).Select(harness.LogOf))
        {
            harness.Time.Advance(TimeSpan.FromMilliseconds(1));
            await log.Replication.BeginEpochAsync(new LeaderEpoch(1));
            Assert.Equal(
                ErrorCode.None,
                (await log.Appends.AppendAsync(TestRecord.Batch(harness.Record("value")), RequiredAcks.All)).Error
            );
            Assert.InRange(harness.Simulated.OpenFiles, 1, 21);
        }

        Assert.Equal((false, true), (harness.Log.Files.IsOpen, harness.LogOf(90).Files.IsOpen));
        Assert.Single(await harness.ReadAllAsync());
    }

    [Fact]
    public async Task ALog_StaysOpen_WhileItIsScanned()
    {
        await using LogHarness harness = await StartAsync();

        bool isOpen = await harness.Io.Appends.RunAsync(() =>
            harness.Log.Files.KeepOpen(() =>
            {
                harness.Log.Files.CloseUnlessBusy();
                return harness.Log.Files.IsOpen;
            })
        );

        Assert.True(isOpen);
        Assert.True(await harness.Log.Files.CloseIfIdleAsync(TimeSpan.Zero));
    }

    private static async Task<LogHarness> StartAsync()
    {
        LogHarness harness = await LogHarness.StartAsync(configs: ("retention.ms", "60000"));
        await harness.AppendAsync(harness.Record("first"));
        return harness;
    }

    private static async Task<int> CountCallsAsync(LogHarness harness, Func<Task> operation)
    {
        int before = harness.Simulated.CallCount;
        await operation();
        return harness.Simulated.CallCount - before;
    }
}

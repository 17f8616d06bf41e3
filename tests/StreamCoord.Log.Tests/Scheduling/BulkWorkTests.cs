using Microsoft.Extensions.Time.Testing;
using StreamCoord.Log.Scheduling;
using StreamCoord.Log.Storage;
using StreamCoord.Partitions;
using StreamCoord.TestSupport;

namespace StreamCoord.Log.Tests.Scheduling;

/// <summary>Tests what the bulk work of whole logs does to their disk, and to each other.</summary>
public sealed class BulkWorkTests
{
    private const int LargeBytes = 900_000;
    private const int StepBytesMax = 4 * BulkWindow.UnitBytes;
    private const string Never = "9223372036854775807";

    private readonly PagedDisk _disk = new();

    [Fact]
    public async Task LargeAppends_AndTheirBacklog_ReachTheDeviceInSteps()
    {
        await using LogHarness harness = await LogHarness.StartAsync(_disk);
        TestRecord[] records = [.. Enumerable.Range(0, 4).Select(i => harness.Record(new string((char)('a' + i), LargeBytes)))];
        foreach (TestRecord record in records)
        {
            await harness.AppendAsync(record);
        }
        _disk.Files.IsCached = false;

        Assert.Equal(records, (await harness.ReadAllAsync(maxBytes: 1_000_000)).Select(read => read.Record));

        Assert.All([_disk.WriteOuts, _disk.UncachedReads], requests =>
        {
            Assert.InRange(requests.Sum(), 3 * LargeBytes, 5 * LargeBytes);
            Assert.InRange(requests.Max(), BulkWindow.UnitBytes, StepBytesMax);
        });
        Assert.False(_disk.ReadsAhead);
    }

    [Fact]
    public async Task TheScanAfterACrash_ReachesTheDeviceInSteps()
    {
        await using LogHarness harness = await LogHarness.StartAsync(_disk);
        for (int i = 0; i < 4; i++)
        {
            await harness.AppendAsync(harness.Record(new string('v', LargeBytes)));
        }
        _disk.Files.IsCached = false;

        await harness.OpenAsync();

        Assert.Equal(4, harness.Log.EndOffset.Value);
        Assert.InRange(_disk.UncachedReads.Max(), BulkWindow.UnitBytes, StepBytesMax);
    }

    [Theory]
    [InlineData(200_000)]
    [InlineData(LargeBytes)]
    public async Task AFailedStep_IsAFailedFlush(int valueBytes)
    {
        await using LogHarness harness = await LogHarness.StartAsync(_disk);
        await harness.AppendAsync(harness.Record("kept"));
        _disk.OnWriteOut = () => (_disk.Files.FlushFailures, _disk.OnWriteOut) = (1, null);

        AppendReply reply = await harness.AppendAsync(harness.Record(new string('v', valueBytes)));
        await harness.LeadAsync();

        Assert.Equal((ErrorCode.KafkaStorageError, 1), (reply.Error, harness.Log.EndOffset.Value));
        Assert.Equal(ErrorCode.None, (await harness.AppendAsync(harness.Record(new string('v', valueBytes)))).Error);
    }

    [Fact]
    public async Task ASmallAppend_IsFlushed_WhileMoreLargeOnesThanThreadsWaitForTheDisk()
    {
        using var released = new ManualResetEventSlim();
        await using LogHarness harness = await LogHarness.StartAsync(_disk, options: new LogOptions { AppendThreads = 4 });
        PartitionLog[] heavy = [.. Enumerable.Range(1, 8).Select(harness.LogOf)];
        await Task.WhenAll(heavy.Select(log => log.Replication.BeginEpochAsync(new LeaderEpoch(1))));
        int stuckCount = 0;
        _disk.OnWriteOut = () =>
        {
            Interlocked.Increment(ref stuckCount);
            released.Wait(RealTime.Limit(seconds: 60));
        };
        Task<AppendReply>[] large = Array.ConvertAll(heavy, log =>
            log.Appends.AppendAsync(TestRecord.Batch(harness.Record(new string('v', 400_000))), RequiredAcks.All)
        );
        // Only one fits in the window. The others follow because it hangs, so that a stall is noticed.
        await Poll.UntilAsync(() => Volatile.Read(ref stuckCount) >= 3);

        AppendReply small = await harness.AppendAsync(harness.Record("live"));
        bool isAnyDone = large.Any(append => append.IsCompleted);
        released.Set();

        Assert.Equal((ErrorCode.None, false), (small.Error, isAnyDone));
        Assert.All(await Task.WhenAll(large), reply => Assert.Equal(ErrorCode.None, reply.Error));
    }

    [Fact]
    public async Task AnImportThatWaitsForNoFlush_LeavesABoundedAmountUnflushed()
    {
        using var released = new ManualResetEventSlim();
        await using LogHarness harness = await LogHarness.StartAsync(_disk, configs: ("flush.messages", Never));
        Task behind = harness.Io.Flushes.RunAsync(() => released.Wait(RealTime.Limit(seconds: 60)));
        TestRecord record = harness.Record(new string('v', LargeBytes));
        long unflushedMax = 0;

        for (int i = 0; i < 45; i++)
        {
            await harness.Log.Appends.AppendAsync(TestRecord.Batch(record), RequiredAcks.Leader);
            unflushedMax = Math.Max(unflushedMax, (harness.Log.EndOffset - harness.Log.FlushedOffset) * LargeBytes);
        }
        released.Set();
        await behind;
        await harness.Log.Files.CloseAsync();

        Assert.InRange(unflushedMax, DiskScheduler.UnflushedBytesMin / 2, DiskScheduler.UnflushedBytesMin + LargeBytes);
        Assert.Equal(0, harness.Manager.Scheduler.UnflushedBytes);
    }

    [Fact]
    public async Task AWriterThatStaysAheadOfItsFlush_WaitsForIt_SoThatReadersContinue()
    {
        using var released = new ManualResetEventSlim();
        await using LogHarness harness = await LogHarness.StartAsync(_disk);
        var flushing = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _disk.OnWriteOut = () => _ = flushing.TrySetResult() && released.Wait(RealTime.Limit(seconds: 60));
        await AppendAsync();
        harness.Log.Reads.WantFlush();
        await flushing.Task;
        await AppendAsync();
        await harness.Io.Appends.RunAsync(DiskClaim.Last, () => { });
        bool waitsAtFirst = harness.Log.Files.Demand.MustFlush;

        harness.Time.Advance(1.1 * LogDemand.BackgroundFlushTimeMax);
        (bool, DiskClass) later = (harness.Log.Files.Demand.MustFlush, harness.Log.Files.Demand.Write(sizeBytes: 1, flushes: false).Class);
        released.Set();

        Assert.False(waitsAtFirst);
        Assert.Equal((true, DiskClass.Bulk), later);
        await Poll.UntilAsync(() => harness.Log.HighWatermark > Offset.Zero && !harness.Log.Files.Demand.MustFlush);

        Task AppendAsync() =>
            harness.Log.Appends.AppendAsync(TestRecord.Batch(harness.Record(new string('v', LargeBytes))), RequiredAcks.Leader);
    }

    [Fact]
    public async Task TheNextFetchOfABacklog_IsCheckedAhead_UnlessItIsDamaged()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        for (int i = 0; i < 4; i++)
        {
            await harness.AppendAsync(harness.Record(new string('v', LargeBytes)));
        }
        await harness.Log.Files.CloseAsync();
        harness.Simulated.FlipBit(harness.Simulated.Find(".log").Single(), position: 5 * LargeBytes / 2, bit: 0);

        (await FetchAsync(0)).Data.Dispose();
        using RecordData? second = await LocateAsync(1);
        using RecordData? third = await LocateAsync(2);

        Assert.Equal((true, false), (second is not null, third is not null));
        Assert.Equal(ErrorCode.CorruptMessage, (await FetchAsync(2)).Error);

        Task<FetchReply> FetchAsync(long offset) =>
            harness.Log.Reads.ReadAsync(
                new Offset(offset),
                1_000_000,
                IsolationLevel.ReadUncommitted,
                int.MaxValue,
                ReadMode.InlineOrFiles
            );

        async Task<RecordData?> LocateAsync(long offset)
        {
            await harness.Io.Reads.RunAsync(DiskClaim.Bulk, () => { });
            return harness.Log.Reads.TryLocate(new Offset(offset), 1_000_000, IsolationLevel.ReadUncommitted)?.Data;
        }
    }

    [Theory]
    [InlineData("0.log", 1_000_000)]
    [InlineData("0.log", 20_000)]
    [InlineData("0.keys", 64 * 1024)]
    public async Task ASequentialBulkReader_FindsItsNextPagesLoaded_AndARandomOneLoadsNoMore(string name, int readBytes)
    {
        const int FileBytes = 5 * Prefetch.WindowBytes;
        using var threads = new IoThreadPool("loader", threadCount: 1);
        ILogDisk disk = new DiskScheduler(new FakeTimeProvider()) { Loaders = threads }.Schedule(_disk);
        _disk.CreateDirectory("/data");
        using (ILogFile written = _disk.Open($"/data/{name}"))
        {
            written.Write(new byte[FileBytes], position: 0);
        }
        _disk.Files.IsCached = false;
        using ILogFile file = name == "0.keys" ? disk.OpenRead($"/data/{name}") : disk.Open($"/data/{name}");

        await ReadAsync(FileBytes - readBytes);
        await ReadAsync(0);
        Assert.InRange(_disk.UncachedReads.Sum(), 2 * readBytes, 2 * Math.Max(readBytes, BulkWindow.UnitBytes));

        int missCount = 0;
        for (int position = readBytes; position < FileBytes - readBytes; position += readBytes)
        {
            missCount += await ReadAsync(position) ? 1 : 0;
        }
        Assert.Equal(1, missCount);
        Assert.InRange(_disk.UncachedReads.Max(), BulkWindow.UnitBytes, StepBytesMax);

        // Returns whether the read itself has needed the device, once the loads behind it have ended.
        async Task<bool> ReadAsync(int position)
        {
            bool hasMissed = await threads.RunAsync(DiskClaim.Bulk, () =>
            {
                int before = _disk.UncachedReads.Count;
                file.Read(new byte[readBytes], position);
                return _disk.UncachedReads.Count > before;
            });
            while (await threads.RunAsync(DiskClaim.Bulk, () => threads.IsContended)) { }
            return hasMissed;
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void PagesThatAreCached_OrBeyondTheEnd_DoNotCountAsMoved(bool isBulk)
    {
        const int FileBytes = 100 * 4096;
        var scheduler = new DiskScheduler(new FakeTimeProvider());
        DiskClass kind = isBulk ? DiskClass.Bulk : DiskClass.Live;
        _disk.CreateDirectory("/data");
        using ILogFile file = scheduler.Schedule(_disk).Open("/data/0.log");
        file.Write(new byte[FileBytes], position: 0);
        _disk.Files.IsCached = false;
        using DiskWork.Scope scope = DiskWork.As(kind);

        file.Read(new byte[FileBytes / 2], position: 0);
        file.Read(new byte[FileBytes + 8192], position: 0);

        Assert.Equal(FileBytes, scheduler.Moved[kind]);
    }

    [Fact]
    public void WritesAndReadsOfAnySize_KeepTheirBytes_OnARealDisk()
    {
        var random = new Random(TestSeed.Next());
        using var directory = new TemporaryDirectory();
        using ILogFile file = new DiskScheduler(TimeProvider.System).Schedule(new PhysicalDisk()).Open(directory.Combine("0.log"));
        using DiskWork.Scope scope = DiskWork.As(DiskClass.Bulk);
        List<byte> written = [];
        for (int i = 0; i < 12; i++)
        {
            byte[][] buffers =
            [
                .. Enumerable.Range(0, 1 + (i % 2 * 20)).Select(_ => new byte[random.Next(1 << random.Next(i % 2 == 0 ? 19 : 0, 20))]),
            ];
            Array.ForEach(buffers, random.NextBytes);
            if (buffers is [var only])
            {
                file.Write(only, written.Count);
            }
            else
            {
                file.Write([.. buffers.Select(buffer => (ReadOnlyMemory<byte>)buffer)], written.Count);
            }
            Array.ForEach(buffers, written.AddRange);
            file.Flush();
        }
        file.Evict(written.Count);

        List<byte> read = [];
        while (new byte[1 + random.Next(1 << random.Next(12, 21))] is var buffer && file.Read(buffer, read.Count) is > 0 and var count)
        {
            read.AddRange(buffer.AsSpan(0, count));
        }

        Assert.True(written.SequenceEqual(read));
    }
}

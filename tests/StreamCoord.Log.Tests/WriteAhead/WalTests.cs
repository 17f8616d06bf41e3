using System.Text;
using StreamCoord.Log.Scheduling;
using StreamCoord.Log.Storage;
using StreamCoord.Log.WriteAhead;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Log.Tests.WriteAhead;

public sealed class WalTests : IDisposable
{
    private const string Segment = "/data/0.log";
    private const int MiB = 1024 * 1024;

    private readonly WalHarness _process = new(new SimulatedDisk());

    private SimulatedDisk Simulated => _process.Simulated;

    public void Dispose() => _process.Dispose();

    [Fact]
    public async Task TheLogExists_OnlyWhileFlushesAreFrequent()
    {
        using ILogFile file = Open(Segment, "a");
        Append(file, "b");
        Assert.False(Simulated.Exists(WalHarness.WalPath));

        await _process.BusyAsync();
        await _process.EndPeriodAsync();
        Append(file, "c");
        Assert.Equal((true, "3\n"), (Simulated.Exists(WalHarness.WalPath), _process.FormatVersion));

        await _process.EndPeriodAsync();
        Assert.Equal((false, "1\n"), (Simulated.Exists(WalHarness.WalPath), _process.FormatVersion));
        Assert.Equal("abc", Text(LoseUnflushed().Read(Segment)));
    }

    [Theory]
    [InlineData(1, 4096)]
    [InlineData(5_000, 8192)]
    public void ABlock_IsWrittenInWholePages_WithoutOlderBytes(int sizeBytes, int writtenBytes)
    {
        using ILogFile file = Open(Segment, new string('a', sizeBytes));
        var block = new WalBlock(Enumerable.Repeat((byte)'x', 3 * 4096).ToArray());
        Assert.True(block.TryAdd("0.log", file, 0, sizeBytes));

        byte[] written = [.. block.Seal(generation: 1)];

        Assert.Equal(new byte[writtenBytes - block.SizeBytes], written[block.SizeBytes..]);
    }

    [Fact]
    public async Task ACleanStop_LeavesEverythingInTheSegments_InTheFormatOfOlderReleases()
    {
        await CoverAsync("b");

        _process.Wal.Dispose();

        Assert.Equal((false, "1\n", 0), (Simulated.Exists(WalHarness.WalPath), _process.FormatVersion, Simulated.OpenFiles));
        Assert.Equal("ab", Text(LoseUnflushed().Read(Segment)));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(65_536)]
    public async Task APowerFailure_IsRepairedFromTheLog_EvenIfItIsNowTurnedOff(int sizeBytes)
    {
        await CoverAsync("b", "c");
        using var next = new WalHarness(LoseUnflushed(), sizeBytes);
        Assert.Equal("a", Text(next.Simulated.Read(Segment)));

        Assert.Equal("abc", Text(next.Read(Segment)));

        Assert.Equal([LogEvents.WalReplayed], next.Events);
        Assert.Equal((false, "1\n"), (next.Simulated.Exists(WalHarness.WalPath), next.FormatVersion));
    }

    [Theory]
    [InlineData(new[] { 0 }, "abcd", false)]
    [InlineData(new[] { 0, 1 }, "a", true)]
    [InlineData(new[] { 3 }, "ab", true)]
    [InlineData(new[] { 4 }, "abc", false)]
    public async Task CorruptBlocks_AreReported_UnlessACrashCanCauseThem(int[] blocks, string restored, bool isReported)
    {
        await CoverAsync("b", "c", "d");
        using var next = new WalHarness(LoseUnflushed());
        byte[] log = next.Simulated.Read(WalHarness.WalPath);
        Array.ForEach(blocks, block => log[block * 4096 + WalBlock.HeaderSizeBytes - 1] ^= 1);
        next.Simulated.Overwrite(WalHarness.WalPath, log);

        Assert.Equal(restored, Text(next.Read(Segment)));
        Assert.Equal(isReported, next.Events.Contains(LogEvents.WalDamaged));
    }

    [Fact]
    public async Task ASegmentThatWasCutShort_IsReported()
    {
        await CoverAsync("b", "c");
        using var next = new WalHarness(LoseUnflushed());
        next.Simulated.Overwrite(Segment, []);

        Assert.Empty(next.Read(Segment));

        Assert.Equal([LogEvents.WalReplayed, LogEvents.WalSkipped], next.Events);
    }

    [Fact]
    public async Task ALogInOneFile_IsReplayed_WithoutALeftOverSecond()
    {
        await CoverAsync("b", "c");
        using var next = new WalHarness(LoseUnflushed());
        next.Simulated.Overwrite($"{WalHarness.Root}/{LogLayout.FormatFileName}", [.. "2\n"u8]);
        next.Simulated.Overwrite($"{WalHarness.WalPath}-2", [1]);

        Assert.Equal("abc", Text(next.Read(Segment)));

        Assert.Equal([LogEvents.WalReplayed], next.Events);
        Assert.Equal(("1\n", false), (next.FormatVersion, next.Simulated.Exists($"{WalHarness.WalPath}-2")));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, false)]
    [InlineData(0, true)]
    [InlineData(1, true)]
    public async Task DuringACheckpoint_TheOtherFileTakesAppends_AndLosesNoneIfThatFails(int earlierCheckpoints, bool fails)
    {
        await _process.BusyAsync();
        await _process.AdvanceAsync(earlierCheckpoints * WriteAheadLog.Period);
        await _process.BusyAsync();
        using ILogFile file = Open(Segment, "a");
        Append(file, "b");
        SimulatedDisk? during = null;
        Simulated.OnFlush = () =>
        {
            Simulated.OnFlush = null;
            Append(file, "c");
            during = LoseUnflushed();
            Simulated.FlushFailures = fails ? 1 : 0;
        };

        await _process.EndPeriodAsync();
        _process.Wal.Dispose();

        using var next = new WalHarness(during!);
        Assert.Equal("a", Text(next.Simulated.Read(Segment)));
        Assert.Equal("abc", Text(next.Read(Segment)));
        Assert.Equal("abc", Text(LoseUnflushed().Read(Segment)));
    }

    [Fact]
    public async Task ATruncation_RemovesTheEntriesOfBothFiles()
    {
        await _process.BusyAsync();
        using ILogFile file = Open(Segment, "a");
        using var resumed = new ManualResetEventSlim();
        _process.Stall(until: resumed);
        for (int i = 0; i < WalHarness.BlocksMax + 2; i++)
        {
            Append(file, "b");
        }
        int flushedBytes = FlushedBytes(_process);

        file.SetLength(1);
        Append(file, new string('c', 20));
        using var next = new WalHarness(LoseUnflushed());
        resumed.Set();
        await _process.SettleAsync();

        Assert.Equal((1, $"a{new string('c', 20)}"), (flushedBytes, Text(next.Read(Segment))));
    }

    [Fact]
    public async Task ALogOfANewerRelease_IsRefusedAndKept()
    {
        await CoverAsync("b");
        using var next = new WalHarness(LoseUnflushed());
        byte[] log = next.Simulated.Read(WalHarness.WalPath);
        log[7] = 2;
        next.Simulated.Overwrite(WalHarness.WalPath, log);

        Assert.Throws<NewerFormatException>(() => next.Read(Segment));
        Assert.Equal(log, next.Simulated.Read(WalHarness.WalPath));
    }

    [Fact]
    public async Task ASegmentThatWasDeletedByHand_IsNotRestored()
    {
        await CoverAsync("b");
        using var next = new WalHarness(LoseUnflushed());
        next.Simulated.Delete(Segment);

        Assert.False(next.Disk.Exists(Segment));
    }

    [Fact]
    public async Task ASegmentThatWasDeletedByHand_IsNotCreatedByABackgroundFlush()
    {
        await CoverAsync("b");
        Simulated.Delete(Segment);

        Assert.True(_process.Wal.TryFlushInBackground("0.log"));
        await _process.SettleAsync();

        Assert.False(Simulated.Exists(Segment));
    }

    [Fact]
    public async Task AFailureOfTheLog_FailsNoFlush()
    {
        await _process.BusyAsync();
        using ILogFile file = Open(Segment, "a");
        Simulated.FlushFailures = 1;

        Append(file, "b");

        await _process.SettleAsync();
        Assert.Equal([LogEvents.WalFailed], _process.Events);
        Assert.Equal("ab", Text(LoseUnflushed().Read(Segment)));
    }

    [Fact]
    public async Task ThereIsNoLog_OnANearlyFullDisk()
    {
        Simulated.CapacityBytes = 200_000;

        await _process.BusyAsync();

        Assert.False(Simulated.Exists(WalHarness.WalPath));
    }

    [Fact]
    public async Task TheLog_AlsoWorksWhereEveryReadMayBlock()
    {
        Simulated.IsCached = false;

        await CoverAsync("b", "c");

        Assert.Equal("a", Text(LoseUnflushed().Read(Segment)));
        using WalHarness next = _process.Crash(new NoSurvivors());
        Assert.Equal("abc", Text(next.Read(Segment)));
    }

    [Fact]
    public async Task AFullLog_IsEmptiedAndUsedAgain()
    {
        await _process.BusyAsync();
        using ILogFile file = Open(Segment, "a");
        for (int i = 0; i <= WalHarness.BlocksMax; i++)
        {
            Append(file, "b");
        }
        await _process.SettleAsync();

        Append(file, "c");

        using var next = new WalHarness(LoseUnflushed());
        Assert.EndsWith("b", Text(next.Simulated.Read(Segment)), StringComparison.Ordinal);
        Assert.Equal($"a{new string('b', WalHarness.BlocksMax + 1)}c", Text(next.Read(Segment)));
    }

    [Theory]
    [InlineData(WriteAheadDisk.AppendBytesMax, 15, 0)]
    [InlineData(WriteAheadDisk.AppendBytesMax, 31, 16)]
    [InlineData(WriteAheadDisk.AppendBytesMax, 32, 32)]
    [InlineData(WriteAheadDisk.AppendBytesMax + 1, 1, 1)]
    public async Task ASegment_IsFlushedEveryTwoMegabytes_AndAfterALargeAppend(int sizeBytes, int count, int flushedCount)
    {
        using var process = new WalHarness(new SimulatedDisk(), sizeBytes: 5 * MiB);
        using ILogFile file = await OpenBusyAsync(process);

        for (int i = 0; i < count; i++)
        {
            Append(file, new string('b', sizeBytes));
            await process.SettleAsync();
        }

        Assert.Equal(1 + (flushedCount * sizeBytes), FlushedBytes(process));
    }

    [Theory]
    [InlineData(8, MiB / 2)]
    [InlineData(40, MiB / 4)]
    public async Task OneOfManySegments_IsFlushedSooner_SoThatCheckpointsAreShort(int segmentCount, int dueBytes)
    {
        using var process = new WalHarness(new SimulatedDisk(), sizeBytes: 5 * MiB);
        using ILogFile file = await OpenBusyAsync(process);
        AppendMany(file, dueBytes - WriteAheadDisk.AppendBytesMax);
        for (int i = 1; process.Wal.Segments.Count < segmentCount; i++)
        {
            Assert.True(process.Wal.Segments.TryAdd($"other-{i}.log", isBusy: true, half: 0));
        }
        Append(file, "c");
        await process.SettleAsync();
        Assert.Equal(1, FlushedBytes(process));

        AppendMany(file, WriteAheadDisk.AppendBytesMax);
        await process.SettleAsync();

        Assert.Equal(2 + dueBytes, FlushedBytes(process));
    }

    [Fact]
    public async Task AWriter_FlushesItsSegmentOnlyAfterFourMegabytes_WhileTheBackgroundIsBusy()
    {
        using var process = new WalHarness(new SimulatedDisk(), sizeBytes: 5 * MiB);
        using ILogFile file = await OpenBusyAsync(process);
        using var resumed = new ManualResetEventSlim();
        process.Stall(until: resumed);
        Assert.True(process.Wal.TryFlushInBackground("other.log"));

        AppendMany(file, 4 * MiB);
        int flushedAtLimit = FlushedBytes(process);
        Append(file, "c");
        int flushedBeyond = FlushedBytes(process);
        resumed.Set();
        await process.SettleAsync();

        Assert.Equal((1, (4 * MiB) + 2), (flushedAtLimit, flushedBeyond));
    }

    [Fact]
    public async Task AFailedBackgroundFlush_IsReportedToTheWriter_AndRepairedByTheCheckpoint()
    {
        using var process = new WalHarness(new SimulatedDisk(), sizeBytes: 3 * MiB);
        using ILogFile file = await OpenBusyAsync(process);
        using var resumed = new ManualResetEventSlim();
        process.Stall(until: resumed);
        AppendMany(file, 2 * MiB);
        string flushed = Text(process.Read(Segment));

        process.Simulated.FlushFailures = 1;
        resumed.Set();
        await process.SettleAsync();
        Assert.Throws<IOException>(() => Append(file, "c"));
        // This one succeeds, but does not write the lost pages.
        Assert.True(process.Wal.TryFlushInBackground("0.log"));
        await process.EndPeriodAsync();

        using var next = new WalHarness(process.Simulated.Crash(new NoSurvivors()));
        Assert.StartsWith(flushed, Text(next.Read(Segment)), StringComparison.Ordinal);
        Assert.Empty(process.Events);
    }

    [Theory]
    [InlineData(CoveredSegments.QuietCountMax, false)]
    [InlineData(CoveredSegments.CountMax, true)]
    public async Task AReplay_FlushesABoundedNumberOfSegments_WhichIsHigherForBusyOnes(int countMax, bool areBusy)
    {
        await _process.BusyAsync();
        for (int i = 1; i < countMax; i++)
        {
            Assert.True(_process.Wal.Segments.TryAdd($"other{i}.log", areBusy, half: 0));
        }
        ILogFile[] files = [Open("/data/last.log", "a"), Open("/data/excess.log", "a")];
        await _process.AdvanceAsync(areBusy ? WriteAheadLog.BusyInterval / 2 : WriteAheadLog.BusyInterval);

        Array.ForEach(files, file => Append(file, "b"));

        SimulatedDisk crashed = LoseUnflushed();
        Assert.Equal(("a", "ab"), (Text(crashed.Read("/data/last.log")), Text(crashed.Read("/data/excess.log"))));
        await _process.EndPeriodAsync();
        Assert.True(_process.Wal.Segments.TryAdd("next.log", isBusy: false, half: 0));
    }

    [Theory]
    [InlineData(2, long.MaxValue, 2 * MiB)]
    [InlineData(5, long.MaxValue, 3 * MiB)]
    [InlineData(2, 8 * MiB, WalHarness.FirstBytes)]
    public async Task AFullLog_GrowsWithItsSegments_WithinItsLimitAndTheFreeSpace(int segmentCount, long capacityBytes, int grownBytes)
    {
        using var process = new WalHarness(new SimulatedDisk { CapacityBytes = capacityBytes }, grownBytes: 3 * MiB);
        await process.BusyAsync();
        ILogFile[] files = [.. Enumerable.Range(0, segmentCount).Select(i => process.OpenSegment($"/data/{i}.log"))];
        Array.ForEach(files, file => Append(file, "a"));

        for (int i = 0; i <= WalHarness.BlocksMax; i++)
        {
            Append(files[i % segmentCount], "b");
        }
        await process.SettleAsync();

        Assert.Equal(grownBytes, process.Simulated.Crash(new NoSurvivors()).Read(WalHarness.WalPath).Length);
    }

    [Fact]
    public async Task AGrownLog_IsReplayedToItsEnd()
    {
        using var process = new WalHarness(new SimulatedDisk(), grownBytes: 2 * MiB);
        await process.BusyAsync();
        using ILogFile other = process.OpenSegment("/data/other.log");
        using ILogFile file = process.OpenSegment(Segment);
        // Fills both files.
        for (int i = 0; i <= WalHarness.BlocksMax + 1; i++)
        {
            Array.ForEach([other, file], each => Append(each, "a"));
            await process.SettleAsync();
        }
        for (int i = 0; i < 12; i++)
        {
            Append(file, new string((char)('b' + i), WriteAheadDisk.AppendBytesMax));
        }

        using var next = new WalHarness(process.Simulated.Crash(new NoSurvivors()));

        Assert.InRange(next.Simulated.Read(Segment).Length, 1, WalHarness.BlocksMax + 2);
        Assert.Equal(process.Read(Segment), next.Read(Segment));
    }

    [Fact]
    public void AnUrgentCheckpoint_FlushesSeveralSegmentsAtOnce()
    {
        using var threads = new IoThreadPool("test-checkpoint", 2);
        using var together = new Barrier(2);
        using WalFile log = WalFiles.Create(Simulated, WalHarness.Root, WalHarness.FirstBytes)[0];
        var segments = new CoveredSegments(Simulated, WalHarness.Root, threads);
        foreach (string name in new[] { "0.log", "1.log" })
        {
            Simulated.Overwrite($"{WalHarness.Root}/{name}", [1]);
            Assert.True(segments.TryAdd(name, isBusy: false, half: 0));
        }
        Simulated.OnFlush = () => Assert.True(together.SignalAndWait(RealTime.Limit(seconds: 60)), "The other flush did not start.");

        segments.FlushAll(new WalHalf(0, log), () => DiskClass.Live);

        Assert.Equal(1, together.CurrentPhaseNumber);
    }

    [Fact]
    public async Task ACheckpoint_WritesTheEntriesThatNoOneWaitsForYet()
    {
        await _process.BusyAsync();
        using ILogFile file = Open("/data/0.log", "a");
        file.Write("b"u8, 1);
        Assert.True(file.TryShareFlush());

        await _process.EndPeriodAsync();
        file.Write("c"u8, 2);
        Assert.False(file.TryShareFlush());
        file.Flush();
        Append(file, "d");

        using WalHarness crashed = _process.Crash(new Random(TestSeed.Next()));
        Assert.Equal("abcd", Text(crashed.Read("/data/0.log")));
    }

    [Fact]
    public async Task SegmentsThatWaitTogether_ShareOneFlush()
    {
        await _process.BusyAsync();
        ILogFile[] files = [.. Enumerable.Range(0, 8).Select(i => Open($"/data/{i}.log", "a"))];
        (int flushes, long readBytes) = (Simulated.FlushCount, Simulated.ReadBytes);
        var flushing = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        // The first flush lasts until every file's byte is in a block.
        Simulated.OnFlush = () =>
        {
            flushing.TrySetResult();
            Assert.True(SpinWait.SpinUntil(() => Simulated.ReadBytes == readBytes + 8, RealTime.Limit(seconds: 60)));
        };
        using var threads = new IoThreadPool("test-append", files.Length);

        Task first = threads.RunAsync(() => Append(files[0], "b"));
        await Task.WhenAny(flushing.Task, first);
        await Task.WhenAll(files[1..].Select(file => threads.RunAsync(() => Append(file, "b"))).Append(first));

        Assert.Equal(2, Simulated.FlushCount - flushes);
    }

    [Fact]
    public async Task ConcurrentFlushesAndCheckpoints_LoseNothingInAPowerFailure()
    {
        int seed = TestSeed.Next();
        var random = new Random(seed);
        await _process.BusyAsync();
        int[] flushedBytes = new int[4];
        using var threads = new IoThreadPool("test-append", flushedBytes.Length);
        var writing = Task.WhenAll(Enumerable.Range(0, flushedBytes.Length).Select(i => threads.RunAsync(() => Write(i))));

        do
        {
            int[] before = [.. flushedBytes];
            using WalHarness next = _process.Crash(random);
            for (int i = 0; i < before.Length; i++)
            {
                byte[] found = next.Read($"/data/{i}.log");
                Assert.True(found.Length >= before[i] && !found.AsSpan().ContainsAnyExcept((byte)('a' + i)), $"seed {seed}");
            }
        } while (!writing.IsCompleted);
        await writing;

        void Write(int i)
        {
            using ILogFile file = _process.OpenSegment($"/data/{i}.log");
            for (int count = 1; count <= 1_000; count++)
            {
                Append(file, $"{(char)('a' + i)}");
                Volatile.Write(ref flushedBytes[i], count);
            }
        }
    }

    private static void Append(ILogFile file, string text)
    {
        file.Write(Encoding.ASCII.GetBytes(text), file.LengthBytes);
        file.Flush();
    }

    private static void AppendMany(ILogFile file, int totalBytes)
    {
        for (int i = 0; i < totalBytes / WriteAheadDisk.AppendBytesMax; i++)
        {
            Append(file, new string('b', WriteAheadDisk.AppendBytesMax));
        }
    }

    private static async Task<ILogFile> OpenBusyAsync(WalHarness process)
    {
        await process.BusyAsync();
        ILogFile file = process.OpenSegment(Segment);
        Append(file, "a");
        return file;
    }

    private static int FlushedBytes(WalHarness process) => process.Simulated.Crash(new NoSurvivors()).Read(Segment).Length;

    private static string Text(byte[] bytes) => Encoding.ASCII.GetString(bytes);

    // The first flush of a handle always goes to the segment.
    private ILogFile Open(string path, string text)
    {
        ILogFile file = _process.OpenSegment(path);
        Append(file, text);
        return file;
    }

    // Leaves "a" in the segment, and the given appends only in the log.
    private async Task CoverAsync(params string[] appends)
    {
        await _process.BusyAsync();
        using ILogFile file = Open(Segment, "a");
        Array.ForEach(appends, text => Append(file, text));
    }

    private SimulatedDisk LoseUnflushed() => Simulated.Crash(new NoSurvivors());

    private sealed class NoSurvivors : Random
    {
        public override int Next(int maxValue) => 0;
    }
}

using StreamCoord.Log.Scheduling;
using StreamCoord.Partitions;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Log.Tests;

/// <summary>
/// If appends are large or do not wait for the disk, data is flushed in the background. The flush result must reach all affected callers.
/// </summary>
public sealed class BackgroundFlushTests
{
    private const string Never = "9223372036854775807";

    [Fact]
    public async Task Append_Continues_WhileTheDiskFlushes()
    {
        await using LogHarness harness = await StartAsync();
        await harness.AppendAsync(harness.Record("flushed later"));
        using HeldFlush flush = await HoldAsync(harness);

        AppendReply reply = await harness.AppendAsync(harness.Record("beside")).WaitAsync(TestContext.Current.CancellationToken);

        Assert.Equal((ErrorCode.None, 1), (reply.Error, reply.BaseOffset.Value));
        Assert.Equal(2, (await harness.ReadAllAsync()).Count);
    }

    [Fact]
    public async Task WhatIsWrittenDuringAFlush_IsFlushedAnIntervalLater()
    {
        await using LogHarness harness = await StartAsync();
        await harness.AppendAsync(harness.Record("first"));
        using (HeldFlush flush = await HoldAsync(harness))
        {
            await harness.AppendAsync(harness.Record("second"));
        }
        await DoneAsync(harness);

        // The flush starts automatically, without another append.
        using (HeldFlush flush = await HoldAsync(harness)) { }
        await DoneAsync(harness);
        Assert.Equal(2, (await ReadAfterCrashAsync(harness)).Count);
    }

    [Fact]
    public async Task AFailedFlush_TakesTheLogBackToTheOneBefore()
    {
        await using LogHarness harness = await StartAsync();
        await harness.AppendAsync(harness.Record("certain"));
        using (HeldFlush flush = await HoldAsync(harness)) { }
        await DoneAsync(harness);
        await harness.AppendAsync(harness.Record("lost"));
        using (HeldFlush flush = await HoldAsync(harness))
        {
            await harness.AppendAsync(harness.Record("lost with it"));
            flush.Fails = true;
        }
        await DoneAsync(harness);

        Assert.True(harness.Log.NeedsEpoch);
        Assert.Equal(1, harness.Log.EndOffset.Value);
        Assert.Equal("certain", Assert.Single(await harness.ReadAllAsync()).Record.Value);
    }

    [Theory]
    [InlineData(0, ErrorCode.None, 3)]
    [InlineData(1, ErrorCode.KafkaStorageError, 1)]
    public async Task LargeAppends_AreWrittenDuringAFlush_AndWaitForItsResult(int failures, ErrorCode expected, int kept)
    {
        using var released = new ManualResetEventSlim();
        await using LogHarness harness = await LogHarness.StartAsync();
        await harness.AppendAsync(harness.Record("certain"));
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        harness.Simulated.FlushFailures = failures;
        harness.Simulated.OnFlush = () =>
        {
            started.TrySetResult();
            released.Wait();
        };

        Task<AppendReply> first = harness.AppendAsync(Large(harness));
        await started.Task;
        Task<AppendReply> second = harness.AppendAsync(Large(harness));
        await harness.Io.Appends.RunAsync(DiskClaim.Last, () => { });
        // A contended writer queues itself again, after the first marker.
        await harness.Io.Appends.RunAsync(DiskClaim.Last, () => { });
        (long, long, bool) during = (harness.Log.EndOffset.Value, harness.Log.HighWatermark.Value, first.IsCompleted || second.IsCompleted);
        released.Set();

        Assert.Equal((3, 1, false), during);
        Assert.Equal((expected, expected), ((await first).Error, (await second).Error));
        await harness.Log.Files.RecoverAsync();
        Assert.Equal(kept, (await ReadAfterCrashAsync(harness)).Count);
    }

    [Fact]
    public async Task AnAppendThatWaitsForItsFlush_IsRejected_IfTheDiskFailsForGood()
    {
        using var released = new ManualResetEventSlim();
        await using LogHarness harness = await LogHarness.StartAsync();
        Task holding = harness.Io.Flushes.RunAsync(released.Wait);
        Task<AppendReply> waiting = harness.AppendAsync(Large(harness));
        await harness.Io.Appends.RunAsync(DiskClaim.Last, () => harness.Simulated.ChangesLeft = 0);

        AppendReply failed = await harness.AppendAsync(Large(harness));
        released.Set();
        await holding;

        Assert.True(waiting.IsCompleted);
        Assert.Equal((ErrorCode.KafkaStorageError, ErrorCode.KafkaStorageError), ((await waiting).Error, failed.Error));
    }

    [Fact]
    public async Task OverlappedAppends_ThatAreAcknowledged_SurviveAFailedFlushAndACrash()
    {
        int seed = TestSeed.Next();
        TestContext.Current.TestOutputHelper?.WriteLine($"seed {seed}");
        var random = new Random(seed);
        for (int round = 0; round < 20; round++)
        {
            await using LogHarness harness = await LogHarness.StartAsync(configs: ("segment.bytes", "2000000"));
            SimulatedDisk disk = harness.Simulated;
            int flushesLeft = random.Next(1, 15);
            disk.OnFlush = () =>
            {
                if (Interlocked.Decrement(ref flushesLeft) == 0)
                {
                    disk.FlushFailures = 1;
                }
            };
            TestRecord[] records =
            [
                .. Enumerable
                    .Range(0, 12)
                    .Select(i => (random.Next(3) > 0 ? Large(harness) : harness.Record("small")) with { Key = $"{i}" }),
            ];

            AppendReply[] replies = await Task.WhenAll(
                records.Select(record =>
                    harness.Log.Appends.AppendInlineAsync(new AppendRequest(TestRecord.Batch(record), RequiredAcks.All))
                )
            );
            await harness.CrashAsync(random);

            string?[] acknowledged = [.. records.Where((_, i) => replies[i].Error == ErrorCode.None).Select(record => record.Key)];
            for (int i = 0; i < acknowledged.Length; i++)
            {
                using RecordData data = (await harness.Log.Reads.ReadAsync(new Offset(i), 1)).Data;
                Assert.Equal(acknowledged[i], TestRecord.Decode(data.Bytes)[0].Record.Key);
            }
        }
    }

    [Fact]
    public async Task AnAppendThatWaitsForTheDisk_ObservesTheFlushThatFailedBesideIt()
    {
        await using LogHarness harness = await StartAsync();
        await harness.AppendAsync(harness.Record("lost"));
        Task<AppendReply> append;
        using (HeldFlush flush = await HoldAsync(harness))
        {
            harness.Log.Config = LogConfig.Default;
            append = harness.AppendAsync(harness.Record("durable"));
            // It is written, and waits for the flush.
            await Poll.UntilAsync(() => harness.Log.EndOffset.Value >= 2);
            flush.Fails = true;
        }

        AppendReply reply = await append;

        Assert.Equal(ErrorCode.KafkaStorageError, reply.Error);
        Assert.Equal(0, harness.Log.EndOffset.Value);
    }

    [Fact]
    public async Task Truncate_DuringAFlushThatFails_GoesBackFurther()
    {
        await using LogHarness harness = await StartAsync();
        await harness.AppendAsync(harness.Record("lost"));
        await harness.AppendAsync(harness.Record("unwanted"));
        Task cut;
        using (HeldFlush flush = await HoldAsync(harness))
        {
            cut = harness.Log.Replication.TruncateAsync(new Offset(1));
            flush.Fails = true;
        }
        await cut;

        Assert.Equal(0, harness.Log.EndOffset.Value);
    }

    [Fact]
    public async Task DeleteRecords_ThatObservesAFailedFlush_TakesTheLogBack()
    {
        await using LogHarness harness = await StartAsync();
        await harness.AppendAsync(harness.Record("lost"));
        Task<DeleteRecordsReply> delete;
        using (HeldFlush flush = await HoldAsync(harness))
        {
            delete = harness.Log.Maintenance.DeleteRecordsAsync(new Offset(1));
            flush.Fails = true;
        }
        await delete;
        await DoneAsync(harness);

        Assert.True(harness.Log.NeedsEpoch);
        Assert.Equal(0, harness.Log.EndOffset.Value);
    }

    [Fact]
    public async Task Close_ThatObservesAFailedFlush_DoesNotBringBackWhatItLost()
    {
        await using LogHarness harness = await StartAsync();
        await harness.AppendAsync(harness.Record("lost"));
        Task close;
        using (HeldFlush flush = await HoldAsync(harness))
        {
            close = harness.Log.Files.CloseAsync();
            flush.Fails = true;
        }
        await close;
        await DoneAsync(harness);

        Assert.True(harness.Log.NeedsEpoch);
        await harness.LeadAsync();
        Assert.Equal(0, (await harness.AppendAsync(harness.Record("first again"))).BaseOffset.Value);
        Assert.Equal("first again", Assert.Single(await harness.ReadAllAsync()).Record.Value);
    }

    private static Task<LogHarness> StartAsync() =>
        LogHarness.StartAsync(
            options: new LogOptions
            {
                AppendThreads = 1,
                ReadThreads = 1,
                MaintenanceBytesPerSecond = 0,
            },
            configs: ("flush.messages", Never)
        );

    private static TestRecord Large(LogHarness harness) => harness.Record(new string('v', LogFlusher.OverlapBytesMin));

    // Blocks the flush triggered by flush.ms until the result is disposed.
    private static async Task<HeldFlush> HoldAsync(LogHarness harness)
    {
        // The timer is armed just after the append's reply, so wait for the append thread.
        await harness.Io.Appends.RunAsync(DiskClaim.Last, () => { });
        var held = new HeldFlush(harness);
        harness.Time.Advance(TimeSpan.FromMilliseconds(LogConfig.Default.FlushMs));
        await held.Begun.WaitAsync(TestContext.Current.CancellationToken);
        return held;
    }

    private static Task DoneAsync(LogHarness harness) => harness.Io.Flushes.RunAsync(DiskClaim.Last, () => { });

    private static async Task<List<(long Offset, TestRecord Record)>> ReadAfterCrashAsync(LogHarness harness)
    {
        // A random source that discards all unflushed data.
        var random = new NothingSurvives();
        await using LogHarness after = await LogHarness.StartAsync(harness.Simulated.Crash(random), configs: ("flush.messages", Never));
        return await after.ReadAllAsync();
    }

    private sealed class NothingSurvives : Random
    {
        public override int Next(int maxValue) => 0;
    }

    private sealed class HeldFlush : IDisposable
    {
        private readonly ManualResetEventSlim _released = new();
        private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public HeldFlush(LogHarness harness)
        {
            harness.Simulated.OnFlush = () =>
            {
                // Block only the first flush. Concurrent flushes succeed.
                if (_begun.TrySetResult())
                {
                    _released.Wait(TestContext.Current.CancellationToken);
                    if (Fails)
                    {
                        throw new IOException("Input/output error");
                    }
                }
            };
        }

        public bool Fails { get; set; }

        public Task Begun => _begun.Task;

        public void Dispose()
        {
            _released.Set();
        }
    }
}

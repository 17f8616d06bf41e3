using StreamCoord.Log.Storage;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.TestSupport;
using StreamCoord.Threads;

namespace StreamCoord.Log.Tests.WriteAhead;

/// <summary>Small writes to several logs share their flushes, and fail like any other write.</summary>
public sealed class WriteRoundsTests : IAsyncLifetime
{
    private static readonly LeaderEpoch Epoch = new(1);

    // The first write creates the segment and starts the write-ahead log.
    private static readonly Offset Start = new(1);

    private LogHarness _harness = null!;

    public async ValueTask InitializeAsync() =>
        _harness = await LogHarness.StartAsync(
            options: new LogOptions
            {
                AppendThreads = 1,
                ReadThreads = 1,
                WalBytes = 2 * 1024 * 1024,
                WalFlushesMin = 1,
            }
        );

    public ValueTask DisposeAsync() => _harness.DisposeAsync();

    [Theory]
    [InlineData("delete", "retention.ms")]
    [InlineData("compact", "max.compaction.lag.ms")]
    public async Task Maintenance_WaitsForItsCheckpoint_WithoutTheLogsLock(string policy, string limit)
    {
        await _harness.DisposeAsync();
        _harness = await LogHarness.StartAsync(
            options: new LogOptions
            {
                AppendThreads = 1,
                WalFlushesMin = 1,
                MaintenanceBytesPerSecond = 0,
            },
            configs: [("cleanup.policy", policy), (limit, "100")]
        );
        PartitionLog[] others = await OpenAsync(30, leads: true);
        await Task.WhenAll(others.Select(log => WriteAsync(log, leads: true)));
        await _harness.AppendAsync(_harness.Record("is covered", "key"));
        _harness.Time.Advance(TimeSpan.FromMilliseconds(200));
        Thread maintenance = await _harness.Io.Maintenance.RunAsync(() => Thread.CurrentThread);
        int unlockedCount = 0;
        _harness.Simulated.OnFlush = () =>
            Interlocked.Add(ref unlockedCount, Thread.CurrentThread == maintenance && !_harness.Log.Files.Writer.IsHeld ? 1 : 0);

        await _harness.Log.Maintenance.MaintainAsync();

        Assert.InRange(unlockedCount, others.Length, int.MaxValue);
        Assert.InRange((await _harness.ReadAllAsync()).Count, 0, 1);
    }

    [Theory]
    [InlineData(true, WriteRounds.WritesMax, 1)]
    [InlineData(false, WriteRounds.WritesMax, 1)]
    [InlineData(true, WriteRounds.WritesMax + 1, 2)]
    public async Task WritesThatWaitTogether_ShareAFlush_AndSurviveAPowerFailure(bool leads, int logCount, int flushCount)
    {
        PartitionLog[] logs = await OpenAsync(logCount, leads);
        int before = _harness.Simulated.FlushCount;

        bool[] written = await Task.WhenAll(await InOneRoundAsync(() => logs.Select(log => WriteAsync(log, leads))));

        Assert.All(written, Assert.True);
        Assert.Equal(flushCount, _harness.Simulated.FlushCount - before);
        Assert.All(await CrashAsync(logCount), end => Assert.Equal(Start + 1, end));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task AWrite_CompletesOnlyAfterTheFlush_UnlessItNeedsNone(bool leads)
    {
        PartitionLog[] logs = await OpenAsync(2, leads);
        using var flush = new Hold();
        _harness.Simulated.OnFlush = flush.Block;

        Task[] writes = await InOneRoundAsync<Task>(() =>
            [WriteAsync(logs[0], leads), _harness.Log.Appends.AppendAsync(Batch(), RequiredAcks.Leader), WriteAsync(logs[1], leads)]
        );
        await flush.Reached;

        await writes[1];
        Assert.False(writes[0].IsCompleted || writes[2].IsCompleted);
        Assert.All(logs, log => Assert.Equal((Start + 1, Start), (log.EndOffset, log.HighWatermark)));
        flush.Release();
        await Task.WhenAll(writes);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task WhenTheSharedFlushFails_EachLogFlushesItself_AndOnlyItsOwnFailureCounts(bool leads)
    {
        PartitionLog[] logs = await OpenAsync(3, leads);
        _harness.Simulated.FlushFailures = 2;

        bool[] written = await Task.WhenAll(await InOneRoundAsync(() => logs.Select(log => WriteAsync(log, leads))));

        Assert.Equal([false, true, true], written);
        Assert.Equal([Start, Start + 1, Start + 1], await CrashAsync(logs.Length));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task ATruncationBeforeTheFlush_FailsTheWrite(bool leads)
    {
        PartitionLog log = (await OpenAsync(1, leads))[0];

        Task<bool>[] writes = await InOneRoundAsync<Task<bool>>(() =>
        {
            Task<bool> write = WriteAsync(log, leads);
            _harness.Io.Rounds.TryPost(new Truncation(log));
            return [write];
        });

        Assert.False(await writes[0]);
        // The append is rejected before the files are truncated.
        await _harness.Io.Appends.RunAsync(() => { });
        Assert.Equal([Start], await CrashAsync(1));
    }

    [Fact]
    public async Task ANetworkThread_WritesItsAppendsWithOneFlush_AndResumesTheirCallers()
    {
        PartitionLog[] logs = await OpenAsync(3, leads: true);
        (var spare, int before) = (new SpareThreads(1), _harness.Simulated.FlushCount);
        IdleThreads.Await(_harness.Io.Appends);

        spare.Offer();
        Task<Thread>[] resumers = [.. logs.Concat(logs).Select(log => FindResumerAsync(log, Batch()))];
        spare.RunBorrowed();

        Assert.Equal(Enumerable.Repeat(Thread.CurrentThread, 6), await Task.WhenAll(resumers));
        Assert.Equal(1, _harness.Simulated.FlushCount - before);
        Assert.All(await CrashAsync(logs.Length), end => Assert.Equal(Start + 2, end));
    }

    [Fact]
    public async Task AnAppendFromAnotherThread_DoesNotWaitForTheNetworkThread()
    {
        PartitionLog log = (await OpenAsync(1, leads: true))[0];
        var spare = new SpareThreads(1);
        IdleThreads.Await(_harness.Io.Appends);

        spare.Offer();
        Task<bool> deferred = WriteAsync(log, leads: true);
        new Thread(() => _ = WriteAsync(log, leads: true)).Start();
        bool isWritten = SpinWait.SpinUntil(() => log.HighWatermark == Start + 2, RealTime.Limit(seconds: 60));
        spare.RunBorrowed();

        Assert.True(isWritten && await deferred);
    }

    [Fact]
    public async Task AnAppendThatNeedsNoFlush_UsesNoRound_WhileAThreadIsIdle()
    {
        PartitionLog log = (await OpenAsync(1, leads: true))[0];
        var spare = new SpareThreads(1);
        IdleThreads.Await(_harness.Io.Appends);

        spare.Offer();
        Task<Thread> resumer = WhenResumed(log.Appends.AppendInlineAsync(new AppendRequest(Batch(), RequiredAcks.Leader)), () =>
            Thread.CurrentThread
        );
        spare.RunBorrowed();

        // A round would pass the caller to the pool.
        Assert.Equal((true, Thread.CurrentThread), (resumer.IsCompleted, await resumer));
    }

    [Fact]
    public async Task AppendsThatFollowersCommitTogether_AreResumedLastFirst()
    {
        PartitionLog log = (await OpenAsync(1, leads: true))[0];
        log.Replication.CommitLimit = Start;
        Task<AppendReply>[] appends = await InOneRoundAsync(() =>
            Enumerable.Range(0, 50).Select(_ => log.Appends.AppendInlineAsync(new AppendRequest(Batch(), RequiredAcks.All)))
        );
        await _harness.Io.Appends.RunAsync(() => { });
        int count = 0;
        Task<int>[] turns = [.. appends.Select(append => WhenResumed(append, () => Interlocked.Increment(ref count)))];

        log.Replication.CommitLimit = log.EndOffset;

        Assert.Equal(Enumerable.Range(1, 50).Reverse(), await Task.WhenAll(turns));
    }

    [Fact]
    public async Task TheThreadOfAnOverlappedFlush_ResumesItsCallers()
    {
        PartitionLog log = (await OpenAsync(1, leads: true))[0];
        using var flush = new Hold();
        _harness.Simulated.OnFlush = flush.Block;

        Task<Thread> resumer = FindResumerAsync(log, Batch(LogFlusher.OverlapBytesMin));
        await flush.Reached;
        flush.Release();

        Assert.Equal("log-flush-0", (await resumer).Name);
    }

    [Theory]
    [InlineData(false, 10_000, 1)]
    [InlineData(false, 100_000, 2)]
    [InlineData(true, 1_000, 1)]
    [InlineData(true, 10_000, 7)]
    public async Task ARound_IsLimitedByTheSizeOfItsWrites(bool isReplicated, int valueBytes, int flushCount)
    {
        PartitionLog[] logs = await OpenAsync(7, leads: true);
        Array.ForEach(logs, log => log.Replication.CommitLimit = isReplicated ? Start + 1 : log.Replication.CommitLimit);
        int before = _harness.Simulated.FlushCount;

        await Task.WhenAll(await InOneRoundAsync(() => logs.Select(log => log.Appends.AppendAsync(Batch(valueBytes), RequiredAcks.All))));

        Assert.Equal(flushCount, _harness.Simulated.FlushCount - before);
        Assert.All(await CrashAsync(logs.Length), end => Assert.Equal(Start + 1, end));
    }

    [Fact]
    public async Task AnAppendThatNeedsNoFlush_DoesNotWaitForItsOwnGroupsFlush()
    {
        PartitionLog log = (await OpenAsync(1, leads: true))[0];
        using var flush = new Hold();
        _harness.Simulated.OnFlush = flush.Block;

        Task<AppendReply>[] appends = await InOneRoundAsync<Task<AppendReply>>(() =>
            [
                log.Appends.AppendInlineAsync(new AppendRequest(Batch(200_000), RequiredAcks.All)),
                log.Appends.AppendInlineAsync(new AppendRequest(Batch(), RequiredAcks.Leader)),
            ]
        );

        Assert.Equal(
            Start + 1,
            (await appends[1].WaitAsync(RealTime.Limit(seconds: 60), TestContext.Current.CancellationToken)).BaseOffset
        );
        Assert.False(appends[0].IsCompleted);
        flush.Release();
        await appends[0];
    }

    [Fact]
    public async Task AClosedGate_HoldsBackTheAppendsOfARound()
    {
        PartitionLog[] logs = await OpenAsync(2, leads: true);
        var holder = Guid.NewGuid();

        Task<bool>[] writes = await InOneRoundAsync(() =>
        {
            Assert.True(_harness.Gate.TryClose(holder, TimeSpan.FromMinutes(1)));
            return logs.Select(log => WriteAsync(log, leads: true));
        });
        await _harness.Io.Appends.RunAsync(() => { });

        Assert.All(logs, log => Assert.Equal(Start, log.EndOffset));
        Assert.True(_harness.Gate.Open(holder));
        Assert.All(await Task.WhenAll(writes), Assert.True);
    }

    [Fact]
    public async Task ConcurrentWriters_LoseNothingAcknowledged_InAPowerFailure()
    {
        const int LogCount = 12;
        int seed = TestSeed.Next();
        var random = new Random(seed);
        for (int life = 0; life < 20; life++)
        {
            await using LogHarness harness = await LogHarness.StartAsync(
                options: new LogOptions
                {
                    AppendThreads = 3,
                    WalBytes = 64 * 1024,
                    WalFlushesMin = 1,
                },
                configs: ("segment.bytes", "3000")
            );
            harness.Simulated.ChangesLeft = random.Next(100, 3_000);

            Offset[] acknowledged = await Task.WhenAll(
                Enumerable.Range(1, LogCount).Select(partition => WriteUntilFailureAsync(harness.LogOf(partition), partition % 2 == 0))
            );

            await harness.CrashAsync(random);
            for (int i = 0; i < LogCount; i++)
            {
                await harness.LogOf(i + 1).Files.RecoverAsync();
                Assert.InRange(harness.LogOf(i + 1).EndOffset - acknowledged[i], 0, 1);
            }
        }
    }

    private static RecordData Batch(int valueBytes = 5) => TestRecord.Batch([new TestRecord("key", new string('v', valueBytes), 0)]);

    // Appends as the Kafka gateway does. Returns the thread that delivers the result.
    private static Task<Thread> FindResumerAsync(PartitionLog log, RecordData batch) =>
        WhenResumed(log.Appends.AppendInlineAsync(new AppendRequest(batch, RequiredAcks.All)), () => Thread.CurrentThread);

    private static Task<T> WhenResumed<T>(Task append, Func<T> look) =>
        append.ContinueWith(_ => look(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    // Appends one record as a leader or follower. Returns whether it was acknowledged.
    private static async Task<bool> WriteAsync(PartitionLog log, bool leads)
    {
        RecordData batch = Batch();
        if (leads)
        {
            return (await log.Appends.AppendAsync(batch, RequiredAcks.All)).Error == ErrorCode.None;
        }
        BatchPatch.SetBaseOffset(batch.Bytes.Span, log.EndOffset);
        BatchPatch.SetLeaderEpoch(batch.Bytes.Span, Epoch);
        try
        {
            await log.Follower.FollowAsync(new FollowedChange { Batches = batch.Bytes, MustFlush = true });
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static async Task<Offset> WriteUntilFailureAsync(PartitionLog log, bool leads)
    {
        await log.Replication.BeginEpochAsync(Epoch);
        Offset acknowledged = Offset.Zero;
        while (await WriteAsync(log, leads))
        {
            acknowledged += 1;
        }
        return acknowledged;
    }

    private async Task<PartitionLog[]> OpenAsync(int count, bool leads)
    {
        await _harness.AppendAsync(_harness.Record("creates the segment", "key"));
        await _harness.AppendAsync(_harness.Record("starts the write-ahead log", "key"));
        await _harness.Io.Flushes.RunAsync(() => { });
        PartitionLog[] logs = [.. Enumerable.Range(1, count).Select(_harness.LogOf)];
        foreach (PartitionLog log in logs)
        {
            await log.Replication.BeginEpochAsync(Epoch);
            Assert.True(await WriteAsync(log, leads));
        }
        return logs;
    }

    // Starts writes while the only append thread is busy.
    private async Task<T[]> InOneRoundAsync<T>(Func<IEnumerable<T>> start)
    {
        using var thread = new Hold();
        Task held = _harness.Io.Appends.RunAsync(thread.Block);
        await thread.Reached;
        T[] started = [.. start()];
        thread.Release();
        await held;
        return started;
    }

    private async Task<Offset[]> CrashAsync(int logCount)
    {
        await _harness.CrashAsync(new Random(TestSeed.Next()));
        PartitionLog[] logs = [.. Enumerable.Range(1, logCount).Select(_harness.LogOf)];
        await Task.WhenAll(logs.Select(log => log.Files.RecoverAsync()));
        return [.. logs.Select(log => log.EndOffset)];
    }

    // Blocks a disk thread until it is released.
    private sealed class Hold : IDisposable
    {
        private readonly TaskCompletionSource _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _released = new();

        public Task Reached => _reached.Task;

        public void Block()
        {
            _reached.TrySetResult();
            _released.Task.Wait();
        }

        public void Release() => _released.TrySetResult();

        public void Dispose() => Release();
    }

    // Runs between the write and the flush of the work before it.
    private sealed class Truncation(PartitionLog log) : IRoundWork
    {
        public bool IsUrgent => false;

        public long WrittenBytes => 0;

        public bool Write()
        {
            lock (log.Files.Writer)
            {
                log.Files.Truncate(Start, ErrorCode.NotLeaderOrFollower, "The log was truncated.");
            }
            return true;
        }

        public void Flush() { }

        public void Complete() { }

        public void Run() => Write();
    }
}

using StreamCoord.Log.Storage;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.TestSupport;

namespace StreamCoord.Log.Tests;

/// <summary>Tests a leader's log whose commit limit is set externally.</summary>
public sealed class CommitLimitTests
{
    private const string Never = "9223372036854775807";

    [Theory]
    [InlineData("1")]
    [InlineData(Never)]
    public async Task AcksAll_IsAnswered_WhenItIsCommitted_AndAcksOneBefore(string flushMessages)
    {
        await using LogHarness harness = await StartAsync(flushMessages);
        Task<AppendReply> all = harness.AppendAsync(harness.Record("a"), harness.Record("b"));
        Assert.Equal(
            2,
            (await harness.Log.Appends.AppendAsync(TestRecord.Batch(harness.Record("c")), RequiredAcks.Leader)).BaseOffset.Value
        );
        Assert.Equal((0, 3), (harness.Log.HighWatermark.Value, harness.Log.EndOffset.Value));

        harness.Log.Replication.CommitLimit = new Offset(1);
        Assert.False(all.IsCompleted);
        harness.Log.Replication.CommitLimit = new Offset(2);
        AppendReply reply = await all;
        Assert.Equal((ErrorCode.None, 0, 1), (reply.Error, reply.BaseOffset.Value, reply.LastOffset.Value));
        Assert.Equal(2, harness.Log.HighWatermark.Value);
    }

    [Fact]
    public async Task WithoutFlushes_NoneIsMadeForACommit()
    {
        await using LogHarness harness = await StartAsync(Never);
        Task<AppendReply> append = harness.AppendAsync(harness.Record("a"));
        await EndAsync(harness, 1);
        harness.Log.Replication.CommitLimit = new Offset(1);
        await append;
        Assert.Equal(Offset.Zero, harness.Log.FlushedOffset);
    }

    [Fact]
    public async Task WhatIsNotFlushed_IsNotCommitted_WhateverTheLimit()
    {
        await using LogHarness harness = await StartAsync();
        harness.Log.Replication.CommitLimit = new Offset(100);
        await harness.Log.Appends.AppendAsync(TestRecord.Batch(harness.Record("written")), RequiredAcks.Leader);
        Assert.Equal((0, 1), (harness.Log.HighWatermark.Value, harness.Log.EndOffset.Value));
        await harness.AppendAsync(harness.Record("flushed"));
        Assert.Equal(2, harness.Log.HighWatermark.Value);
        harness.Log.Replication.CommitLimit = new Offset(1);
        Assert.Equal(2, harness.Log.HighWatermark.Value);
    }

    [Fact]
    public async Task Readers_WaitForTheCommit()
    {
        await using LogHarness harness = await StartAsync();
        _ = harness.AppendAsync(harness.Record("a"), harness.Record("b"));
        Task<AppendReply> second = harness.AppendAsync(harness.Record("c"));
        await EndAsync(harness, 3);
        Task wait = harness.Log.Reads.WaitForRecordsAsync(Offset.Zero, TestContext.Current.CancellationToken);
        Assert.Empty(await harness.ReadAllAsync());
        // A partially committed batch is not visible.
        harness.Log.Replication.CommitLimit = new Offset(1);
        Assert.Equal(0, (await harness.Log.Reads.ReadAsync(Offset.Zero, 1000)).Data.Bytes.Length);
        harness.Log.Replication.CommitLimit = new Offset(2);
        await wait;
        Assert.Equal(["a", "b"], (await harness.ReadAllAsync()).Select(pair => pair.Record.Value));
        Assert.False(second.IsCompleted);
    }

    [Fact]
    public async Task ADuplicate_IsAnswered_WhenTheOriginalIs()
    {
        await using LogHarness harness = await StartAsync();
        Task<AppendReply> first = SendAsync(harness, 0);
        await EndAsync(harness, 1);
        Task<AppendReply> next = SendAsync(harness, 1);
        await EndAsync(harness, 2);
        Task<AppendReply> again = SendAsync(harness, 0);
        await harness.Io.Appends.RunAsync(() => { });
        Assert.False(again.IsCompleted);
        harness.Log.Replication.CommitLimit = new Offset(1);
        Assert.Equal((0, 0), ((await first).BaseOffset.Value, (await again).BaseOffset.Value));
        Assert.False(next.IsCompleted);
        // The reply is immediate if the batch is already committed.
        Assert.Equal(0, (await SendAsync(harness, 0)).BaseOffset.Value);
        harness.Log.Replication.CommitLimit = new Offset(2);
        Assert.Equal(1, (await next).BaseOffset.Value);
    }

    [Fact]
    public async Task EndEpoch_RefusesWhatWaits_AndWhatComes()
    {
        await using LogHarness harness = await StartAsync();
        Task<AppendReply> waiting = harness.AppendAsync(harness.Record("a"));
        await EndAsync(harness, 1);
        harness.Log.Replication.EndEpoch(ErrorCode.FencedLeaderEpoch, "over");
        Assert.Equal((ErrorCode.FencedLeaderEpoch, "over"), ((await waiting).Error, (await waiting).Message));
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await harness.AppendAsync(harness.Record("b"))).Error);
        await harness.LeadAsync();
        Task<AppendReply> led = harness.AppendAsync(harness.Record("c"));
        await EndAsync(harness, 2);
        harness.Log.Replication.CommitLimit = new Offset(2);
        Assert.Equal(1, (await led).BaseOffset.Value);
        Assert.Equal(2, (await harness.ReadAllAsync()).Count);
    }

    [Fact]
    public async Task EndEpoch_InTheMiddleOfAWrite_RefusesThatAsWell()
    {
        await using LogHarness harness = await StartAsync();
        using var held = new ManualResetEventSlim();
        var begun = new TaskCompletionSource();
        harness.Simulated.OnFlush = () =>
        {
            begun.TrySetResult();
            held.Wait(TestContext.Current.CancellationToken);
        };
        Task<AppendReply> append = harness.AppendAsync(harness.Record("a"));
        await begun.Task;
        harness.Log.Replication.EndEpoch(ErrorCode.FencedLeaderEpoch, "over");
        harness.Simulated.OnFlush = null;
        held.Set();
        Assert.Equal(ErrorCode.FencedLeaderEpoch, (await append).Error);
    }

    [Fact]
    public async Task RefuseUncommitted_LeavesTheTermAlone()
    {
        await using LogHarness harness = await StartAsync();
        Task<AppendReply> waiting = harness.AppendAsync(harness.Record("a"));
        await EndAsync(harness, 1);
        harness.Log.Replication.RefuseUncommitted(ErrorCode.NotEnoughReplicasAfterAppend, "too few");
        Assert.Equal(ErrorCode.NotEnoughReplicasAfterAppend, (await waiting).Error);
        Task<AppendReply> next = harness.AppendAsync(harness.Record("b"));
        await EndAsync(harness, 2);
        harness.Log.Replication.CommitLimit = new Offset(2);
        Assert.Equal(1, (await next).BaseOffset.Value);
    }

    [Fact]
    public async Task Truncation_RefusesWhatItRemoves_AndNothingElse()
    {
        await using LogHarness harness = await StartAsync();
        Task<AppendReply> kept = harness.AppendAsync(harness.Record("kept"));
        await EndAsync(harness, 1);
        Task<AppendReply> cut = harness.AppendAsync(harness.Record("cut"));
        await EndAsync(harness, 2);
        await harness.Log.Replication.TruncateAsync(new Offset(1));
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await cut).Error);
        Assert.False(kept.IsCompleted);
        harness.Log.Replication.CommitLimit = new Offset(1);
        Assert.Equal(ErrorCode.None, (await kept).Error);
    }

    [Fact]
    public async Task AFailedDisk_RefusesWhatItLost()
    {
        await using LogHarness harness = await StartAsync(Never);
        Task<AppendReply> lost = harness.AppendAsync(harness.Record("lost"));
        await EndAsync(harness, 1);
        harness.Simulated.FlushFailures = 1;
        harness.Time.Advance(TimeSpan.FromMilliseconds(LogConfig.Default.FlushMs));
        Assert.Equal(ErrorCode.KafkaStorageError, (await lost).Error);
        Assert.Equal((0, 0), (harness.Log.EndOffset.Value, harness.Log.FlushedOffset.Value));
    }

    [Fact]
    public async Task AnIdleLog_StaysOpen_WhileCallersWait_AndACloseOrRemovalAnswersThem()
    {
        await using LogHarness harness = await StartAsync();
        Task<AppendReply> waiting = harness.AppendAsync(harness.Record("a"));
        await EndAsync(harness, 1);
        await harness.Io.Appends.RunAsync(() => { });
        Assert.False(await harness.Log.Files.CloseIfIdleAsync(TimeSpan.Zero));
        await harness.Log.Files.CloseAsync();
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await waiting).Error);

        Task<AppendReply> removed = harness.AppendAsync(harness.Record("b"));
        await EndAsync(harness, 2);
        await harness.Log.Files.RemoveAsync();
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await removed).Error);
    }

    [Fact]
    public async Task WhatWaits_IsLimited()
    {
        await using LogHarness harness = await LogHarness.StartAsync(
            options: new LogOptions
            {
                AppendThreads = 1,
                ReadThreads = 1,
                QueuedBytesMax = 1_000,
            }
        );
        harness.Log.Replication.CommitLimit = Offset.Zero;
        Task<AppendReply> waiting = harness.AppendAsync(harness.Record(new string('v', 2_000)));
        await EndAsync(harness, 1);
        await harness.Io.Appends.RunAsync(() => { });
        Assert.Equal(ErrorCode.RequestTimedOut, (await harness.AppendAsync(harness.Record("too much"))).Error);
        // A caller whose appends overlap must know this before it begins the next.
        var refused = new AppendRequest(TestRecord.Batch([harness.Record("too much")]), RequiredAcks.All);
        Assert.All(Enumerable.Range(0, 1_000), _ => Assert.True(harness.Log.Appends.AppendInlineAsync(refused).IsCompleted));
        harness.Log.Replication.CommitLimit = new Offset(1);
        await waiting;
        Task<AppendReply> next = harness.AppendAsync(harness.Record("again"));
        harness.Log.Replication.CommitLimit = new Offset(2);
        Assert.Equal(ErrorCode.None, (await next).Error);
    }

    [Fact]
    public async Task AfterARecovery_NothingIsKnownToBeCommitted()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        await harness.AppendAsync(harness.Record("a"), harness.Record("b"));
        TransactionTests.Admit(harness, 7, 0);
        await TransactionTests.AppendAsync(harness, 7, 0, 0);
        await TransactionTests.MarkAsync(harness, 7, 0, isCommit: true);
        await harness.AppendAsync(harness.Record(new string('v', 700_000)));
        await harness.AppendAsync(harness.Record(new string('v', 700_000)));
        harness.CommitLimit = Offset.Zero;
        await harness.RestartAsync();
        Assert.Equal((0, 0, 6), (harness.Log.HighWatermark.Value, harness.Log.LastStableOffset.Value, harness.Log.EndOffset.Value));
        // The marker precedes the snapshot written at shutdown.
        harness.Log.Replication.CommitLimit = new Offset(3);
        Assert.Equal((3, 0), (harness.Log.HighWatermark.Value, harness.Log.LastStableOffset.Value));
        harness.Log.Replication.CommitLimit = new Offset(6);
        Assert.Equal((6, 6), (harness.Log.HighWatermark.Value, harness.Log.LastStableOffset.Value));
    }

    [Fact]
    public async Task LastStableOffset_WaitsForTheCommitOfTheMarker_AlsoOverAnIdleTime()
    {
        await using LogHarness harness = await StartAsync();
        TransactionTests.Admit(harness, 7, 0);
        _ = TransactionTests.AppendAsync(harness, 7, 0, 0);
        await EndAsync(harness, 1);
        Task<AppendReply> marker = TransactionTests.MarkAsync(harness, 7, 0, isCommit: true);
        await EndAsync(harness, 2);
        _ = harness.AppendAsync(harness.Record(new string('v', 700_000)));
        _ = harness.AppendAsync(harness.Record(new string('v', 700_000)));
        await EndAsync(harness, 4);
        harness.Log.Replication.CommitLimit = new Offset(1);
        Assert.Equal((1, 0), (harness.Log.HighWatermark.Value, harness.Log.LastStableOffset.Value));
        Assert.False(marker.IsCompleted);
        await harness.Log.Files.CloseAsync();
        await harness.Log.Files.RecoverAsync();
        Assert.Equal((1, 0), (harness.Log.HighWatermark.Value, harness.Log.LastStableOffset.Value));
        harness.Log.Replication.CommitLimit = new Offset(2);
        Assert.Equal((2, 2), (harness.Log.HighWatermark.Value, harness.Log.LastStableOffset.Value));
    }

    [Fact]
    public async Task Moved_IsCalled_WhenTheEndMovesAndWhenTheFlushedEndDoes()
    {
        await using LogHarness harness = await StartAsync();
        List<(long End, long Flushed)> seen = [];
        harness.Log.Attach(new MoveWatcher(() => seen.Add((harness.Log.EndOffset.Value, harness.Log.FlushedOffset.Value))));
        _ = harness.AppendAsync(harness.Record("a"));
        await EndAsync(harness, 1);
        await harness.Io.Appends.RunAsync(() => { });
        await harness.Log.Replication.TruncateAsync(Offset.Zero);
        Assert.Equal([(1, 0), (1, 1), (0, 0)], seen);
    }

    // Another thread commits at random times. Reads and acknowledgements never pass the commit limit, and the high watermark never
    // decreases.
    [Theory]
    [InlineData("1")]
    [InlineData(Never)]
    public async Task RandomCommits_FromAnotherThread_AreKeptTo(string flushMessages)
    {
        int seed = TestSeed.Next();
        TestContext.Current.TestOutputHelper?.WriteLine($"seed {seed}");
        using var directory = new TemporaryDirectory();
        await using LogHarness harness = await LogHarness.StartAsync(
            new PhysicalDisk(),
            directory.Path,
            new LogOptions { MaintenanceBytesPerSecond = 0 },
            ("segment.bytes", "4000"),
            ("flush.messages", flushMessages),
            ("index.interval.bytes", "200")
        );
        harness.Log.Replication.CommitLimit = Offset.Zero;
        long committed = 0;
        using var done = new CancellationTokenSource();
        Task committing = Task.Run(() => Commit(new Random(seed)), CancellationToken.None);
        Task[] reading =
        [
            .. Enumerable.Range(0, 2).Select(reader => Task.Run(() => ReadAsync(new Random(seed + reader)), CancellationToken.None)),
        ];

        await Task.WhenAll(Enumerable.Range(0, 4).Select(writer => Task.Run(() => WriteAsync(new Random(seed - writer)))));
        await done.CancelAsync();
        await Task.WhenAll([committing, .. reading]);
        Assert.True(harness.Log.HighWatermark <= harness.Log.Replication.CommitLimit);

        void Commit(Random random)
        {
            while (!done.IsCancellationRequested)
            {
                long end = harness.Log.EndOffset.Value;
                // Record the limit before applying it, so that a thread that sees its effect also sees the recorded value.
                long next = random.NextInt64(committed, end + 1 + random.Next(2));
                Interlocked.Exchange(ref committed, next);
                harness.Log.Replication.CommitLimit = new Offset(next);
                Thread.Yield();
            }
        }

        async Task WriteAsync(Random random)
        {
            for (int i = 0; i < 150; i++)
            {
                AppendReply reply = await harness.AppendAsync([
                    .. Enumerable.Range(0, random.Next(1, 5)).Select(_ => harness.Record($"value {i}")),
                ]);
                Assert.True(reply.Error == ErrorCode.None, reply.Message);
                Assert.True(
                    reply.LastOffset.Value < Interlocked.Read(ref committed),
                    $"{reply.LastOffset} was answered, {committed} is committed"
                );
            }
        }

        async Task ReadAsync(Random random)
        {
            Offset seen = Offset.Zero;
            while (!done.IsCancellationRequested)
            {
                Offset highWatermark = harness.Log.HighWatermark;
                Assert.True(highWatermark >= seen, $"the high watermark fell from {seen} to {highWatermark}");
                seen = highWatermark;
                using RecordData data = (await harness.Log.Reads.ReadAsync(new Offset(random.NextInt64(0, seen.Value + 1)), 2_000)).Data;
                var batches = new BatchSequence(data.Bytes.Span);
                while (batches.MoveNext(out BatchHeader header, out _))
                {
                    Assert.True(
                        header.NextOffset.Value <= Interlocked.Read(ref committed),
                        $"{header.LastOffset} was read, {committed} is committed"
                    );
                }
            }
        }
    }

    private static async Task<LogHarness> StartAsync(string flushMessages = "1")
    {
        LogHarness harness = await LogHarness.StartAsync(configs: ("flush.messages", flushMessages));
        harness.CommitLimit = harness.Log.Replication.CommitLimit = Offset.Zero;
        return harness;
    }

    // Waits until the records are written, and flushed if the configuration requires it.
    private static async Task EndAsync(LogHarness harness, long end)
    {
        await Poll.UntilAsync(() => (harness.Config.WaitsForFlush ? harness.Log.FlushedOffset : harness.Log.EndOffset).Value >= end);
        Assert.True(harness.Log.EndOffset.Value >= end, $"the log ends at {harness.Log.EndOffset}");
        // Wait until the writer has registered the waiting callers.
        await harness.Io.Appends.RunAsync(() => { });
    }

    private static Task<AppendReply> SendAsync(LogHarness harness, int sequence) =>
        harness.Log.Appends.AppendAsync(
            TestRecord.Batch(
                new RecordBatchBuilder
                {
                    ProducerId = 7,
                    ProducerEpoch = 0,
                    BaseSequence = sequence,
                },
                harness.Record("v")
            ),
            RequiredAcks.All
        );

    private sealed class MoveWatcher(Action moved) : ILogOwner
    {
        public bool IsReplicaAway => false;

        public long UnnoticedLagMs => 0;

        public bool KeepsTombstones => false;

        public void OnMoved() => moved();

        public void OnChanged() { }

        public void OnEpochEnded() { }
    }
}

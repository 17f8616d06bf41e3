using StreamCoord.Log.Producers;
using StreamCoord.Log.Tests.Keys;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Tests;

/// <summary>Tests transactional appends and <c>read_committed</c> visibility in one log.</summary>
public sealed class TransactionTests
{
    private const int CoordinatorEpoch = 3;

    [Fact]
    public async Task Append_WithoutTheCoordinatorsApproval_IsRefused()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        Assert.Equal(ErrorCode.InvalidTxnState, (await AppendAsync(harness, 7, 0, 0)).Error);
        Admit(harness, 7, 0);
        Assert.Equal(ErrorCode.None, (await AppendAsync(harness, 7, 0, 0)).Error);
        Assert.Equal(ErrorCode.None, (await MarkAsync(harness, 7, 0, isCommit: true)).Error);
        // The transaction is over: a late batch of it must not begin another one.
        Assert.Equal(ErrorCode.InvalidTxnState, (await AppendAsync(harness, 7, 0, 1)).Error);
    }

    [Fact]
    public async Task ASearchByTime_FindsNoUncommittedRecord_AfterADeletionWithinItsBatch()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        Admit(harness, 7, 0);
        await AppendAsync(harness, 7, 0, 0, harness.Record("deleted"), harness.Record("open"));
        await harness.Log.Maintenance.DeleteRecordsAsync(new Offset(1));

        Assert.Equal(Offset.None, (await harness.Log.Lookups.FindOffsetAsync(0, IsolationLevel.ReadCommitted)).Offset);
        await MarkAsync(harness, 7, 0, isCommit: true);
        Assert.Equal(new Offset(1), (await harness.Log.Lookups.FindOffsetAsync(0, IsolationLevel.ReadCommitted)).Offset);
    }

    [Fact]
    public async Task ACopyOfACompactedLog_HasNoOpenTransaction_ThoughTheMarkerIsGone()
    {
        await using LogHarness leader = await LogHarness.StartAsync(
            configs: [("cleanup.policy", "compact"), ("delete.retention.ms", "1000"), ("min.cleanable.dirty.ratio", "0")]
        );
        await leader.Log.ProduceAsync((7, 0, true), new("a", "aborted", TimestampMs: leader.NowMs));
        await leader.Log.EndAsync(7, isCommit: false);
        for (int pass = 0; pass < 4; pass++)
        {
            await leader.AppendAsync(leader.Record("plain", $"k{pass}"));
            await leader.Log.Maintenance.RollAsync();
            leader.Time.Advance(TimeSpan.FromSeconds(2));
            await leader.Log.Maintenance.MaintainAsync();
        }
        List<ReplicaBatch> batches = await leader.ReadBatchesAsync(Offset.Zero);
        await using LogHarness copy = await LogHarness.StartFollowerAsync(("cleanup.policy", "compact"));

        await copy.Log.Follower.FollowAsync(
            new FollowedChange { Batches = batches.SelectMany(batch => batch.Bytes).ToArray(), MustFlush = true }
        );
        copy.Log.Replication.CommitLimit = copy.Log.EndOffset;

        // The empty batch keeps the producer's sequence number.
        Assert.Equal((5, BatchLayout.HeaderSizeBytes), (batches.Count, batches[0].Bytes.Length));
        Assert.Equal(leader.Log.EndOffset, copy.Log.LastStableOffset);

        // An older version opened a transaction there, and kept it in its snapshots.
        copy.Log.Files.UnderLock(open =>
        {
            open.Producers.Producers[7].Open(Offset.Zero);
            open.Producers.Undecided.Opened(7, Offset.Zero);
        });
        await copy.Log.Maintenance.RollAsync();
        await copy.RestartAsync();
        copy.Log.Replication.CommitLimit = copy.Log.EndOffset;
        Assert.Equal(Offset.None, Assert.Single(await copy.Log.Lookups.ReadProducersAsync()).OpenTransactionFrom);
        Assert.Equal(leader.Log.EndOffset, copy.Log.LastStableOffset);
    }

    [Fact]
    public async Task TryAdmit_AfterAMarkerInBetween_IsRefused()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        TransactionAdmission.Inquiry inquiry = harness.Log.Appends.Transactions.Begin(7, 0);
        await MarkAsync(harness, 7, 0, isCommit: false);
        Assert.False(harness.Log.Appends.Transactions.TryAdmit(inquiry));
        Assert.False(harness.Log.Appends.Transactions.IsKnown(7, 0));
    }

    [Fact]
    public async Task Append_OutsideOfTheOpenTransaction_IsRefused()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        Admit(harness, 7, 0);
        await AppendAsync(harness, 7, 0, 0);
        AppendReply outside = await harness.Log.Appends.AppendAsync(
            TestRecord.Batch(
                new RecordBatchBuilder
                {
                    ProducerId = 7,
                    ProducerEpoch = 0,
                    BaseSequence = 1,
                },
                harness.Record("a")
            ),
            RequiredAcks.All
        );
        Assert.Equal(ErrorCode.InvalidTxnState, outside.Error);
    }

    [Fact]
    public async Task Marker_OfAnOldProducerOrCoordinator_IsRefused()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        await MarkAsync(harness, 7, 2, isCommit: true);
        Assert.Equal(ErrorCode.InvalidProducerEpoch, (await MarkAsync(harness, 7, 1, isCommit: true)).Error);
        Assert.Equal(
            ErrorCode.TransactionCoordinatorFenced,
            (await harness.Log.Appends.AppendMarkerAsync(new ProducerMarker(7, 2, true, CoordinatorEpoch - 1))).Error
        );
        Admit(harness, 7, 1);
        Assert.Equal(ErrorCode.InvalidProducerEpoch, (await AppendAsync(harness, 7, 1, 0)).Error);
    }

    [Fact]
    public async Task Marker_IsWritten_WhateverTheTopicsLimitsAre()
    {
        await using LogHarness harness = await LogHarness.StartAsync(configs: [("max.message.bytes", "10"), ("segment.bytes", "14")]);
        Assert.Equal(ErrorCode.None, (await MarkAsync(harness, 7, 0, isCommit: true)).Error);
    }

    [Fact]
    public async Task Control_FromAClient_IsRefused()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        using RecordData marker = new TransactionMarker(true, 0).ToBatch(7, 0, harness.NowMs);
        Assert.Equal(ErrorCode.InvalidRecord, (await harness.Log.Appends.AppendAsync(marker, RequiredAcks.All)).Error);
    }

    [Fact]
    public async Task LastStableOffset_StandsAtTheOldestOpenTransaction_AlsoAfterACrash()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        await harness.AppendAsync(harness.Record("plain"));
        Admit(harness, 7, 0);
        Admit(harness, 8, 0);
        await AppendAsync(harness, 7, 0, 0);
        await AppendAsync(harness, 8, 0, 0);
        await MarkAsync(harness, 8, 0, isCommit: true);
        Assert.Equal(new Offset(1), harness.Log.LastStableOffset);
        await harness.CrashAsync(new Random(1));
        Assert.Equal(new Offset(1), harness.Log.LastStableOffset);
        // An open transaction continues after the crash without being verified again.
        Assert.Equal(ErrorCode.None, (await AppendAsync(harness, 7, 0, 1)).Error);
        await MarkAsync(harness, 7, 0, isCommit: false);
        Assert.Equal(harness.Log.EndOffset, harness.Log.LastStableOffset);
    }

    [Fact]
    public async Task WaitForRecords_Committed_WaitsForTheMarker()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        Admit(harness, 7, 0);
        Task wait = harness.Log.Reads.WaitForRecordsAsync(Offset.Zero, IsolationLevel.ReadCommitted, TestContext.Current.CancellationToken);
        await AppendAsync(harness, 7, 0, 0);
        FetchReply open = await harness.Log.Reads.ReadAsync(Offset.Zero, 1000, IsolationLevel.ReadCommitted);
        Assert.True(open.Data.Bytes.IsEmpty);
        Assert.Equal(new Offset(1), open.HighWatermark);
        Assert.Equal(Offset.Zero, open.LastStableOffset);
        await MarkAsync(harness, 7, 0, isCommit: true);
        await wait;
        Assert.False((await harness.Log.Reads.ReadAsync(Offset.Zero, 1000, IsolationLevel.ReadCommitted)).Data.Bytes.IsEmpty);
    }

    [Fact]
    public async Task Expire_LeavesAnOpenTransactionAlone()
    {
        await using LogHarness harness = await LogHarness.StartAsync(
            options: new LogOptions
            {
                AppendThreads = 1,
                ReadThreads = 1,
                ProducerIdExpirationMs = 1000,
            }
        );
        Admit(harness, 7, 0);
        await AppendAsync(harness, 7, 0, 0);
        harness.Time.Advance(TimeSpan.FromHours(1));
        await harness.Log.Maintenance.MaintainAsync();
        ProducerDescription producer = Assert.Single(await harness.Log.Lookups.ReadProducersAsync());
        Assert.Equal(Offset.Zero, producer.OpenTransactionFrom);
    }

    [Fact]
    public async Task Compaction_DropsAMarker_WhenNothingOfItsTransactionIsLeftForLongEnough()
    {
        await using LogHarness harness = await LogHarness.StartAsync(
            configs: [("cleanup.policy", "compact"), ("min.cleanable.dirty.ratio", "0"), ("delete.retention.ms", "1000")]
        );
        Admit(harness, 7, 0);
        await AppendAsync(harness, 7, 0, 0);
        await MarkAsync(harness, 7, 0, isCommit: false);
        for (int round = 0; round < 4; round++)
        {
            await harness.AppendAsync(harness.Record("x", "other"));
            await harness.Log.Maintenance.RollAsync();
            await harness.Log.Maintenance.MaintainAsync();
            harness.Time.Advance(TimeSpan.FromMinutes(1));
        }
        using RecordData left = (await harness.Log.Reads.ReadAsync(Offset.Zero, 100_000)).Data;
        Assert.DoesNotContain(Batches(left), header => header.IsControl);
        Assert.Empty((await harness.Log.Reads.ReadAsync(Offset.Zero, 100_000, IsolationLevel.ReadCommitted)).Aborted);
    }

    [Fact]
    public async Task Aborted_IsReadOffTheSegment_WhenItsIndexIsDamaged()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        Admit(harness, 7, 0);
        await AppendAsync(harness, 7, 0, 0);
        await harness.Log.Maintenance.RollAsync();
        await MarkAsync(harness, 7, 0, isCommit: false);
        await harness.Log.Maintenance.RollAsync();
        await harness.RestartAsync();
        FetchReply sound = await harness.Log.Reads.ReadAsync(Offset.Zero, 1, IsolationLevel.ReadCommitted);
        Assert.Equal([new AbortedTransaction(7, Offset.Zero)], sound.Aborted);
        await harness.Log.Files.CloseAsync();
        string path = harness
            .Disk.List(harness.Directory)
            .Select(entry => Path.Combine(harness.Directory, entry.Name))
            .Single(name => name.EndsWith(".txnindex", StringComparison.Ordinal));
        using (Storage.ILogFile file = harness.Disk.Open(path))
        {
            file.Write([0xff], 20);
        }
        await harness.OpenAsync();
        Assert.Equal(
            [new AbortedTransaction(7, Offset.Zero)],
            (await harness.Log.Reads.ReadAsync(Offset.Zero, 1, IsolationLevel.ReadCommitted)).Aborted
        );
    }

    [Fact]
    public async Task Aborted_IsKnown_WhereTheIndexAndTheSnapshotAreDamaged()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        Admit(harness, 7, 0);
        await AppendAsync(harness, 7, 0, 0);
        await harness.Log.Maintenance.RollAsync();
        await MarkAsync(harness, 7, 0, isCommit: false);
        await harness.Log.Maintenance.RollAsync();
        await harness.Log.Files.CloseAsync();
        string index = Assert.Single(harness.Simulated.Find(".txnindex"));

        harness.Simulated.Overwrite(index, [0]);
        harness.Simulated.Overwrite(Path.ChangeExtension(index, Segments.SegmentFileName.SnapshotSuffix), [0]);
        await harness.OpenAsync();

        FetchReply reply = await harness.Log.Reads.ReadAsync(Offset.Zero, 1, IsolationLevel.ReadCommitted);
        Assert.Equal([new AbortedTransaction(7, Offset.Zero)], reply.Aborted);
    }

    [Fact]
    public async Task Aborted_IsKnown_WhereACheckpointSavesTheScan()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        Admit(harness, 7, 0);
        await AppendAsync(harness, 7, 0, 0);
        await MarkAsync(harness, 7, 0, isCommit: false);
        // Enough data that a clean close writes a checkpoint.
        await harness.AppendAsync(harness.Record(new string('x', 700_000)));
        await harness.AppendAsync(harness.Record(new string('x', 700_000)));
        await harness.RestartAsync();
        Admit(harness, 8, 0);
        await AppendAsync(harness, 8, 0, 0);
        await MarkAsync(harness, 8, 0, isCommit: false);
        await harness.RestartAsync();
        FetchReply all = await harness.Log.Reads.ReadAsync(Offset.Zero, 2_000_000, IsolationLevel.ReadCommitted);
        Assert.Equal([new AbortedTransaction(7, Offset.Zero), new AbortedTransaction(8, new Offset(4))], all.Aborted);
    }

    internal static void Admit(LogHarness harness, long producerId, short epoch) =>
        Assert.True(harness.Log.Appends.Transactions.TryAdmit(harness.Log.Appends.Transactions.Begin(producerId, epoch)));

    internal static Task<AppendReply> AppendAsync(
        LogHarness harness,
        long producerId,
        short epoch,
        int sequence,
        params IEnumerable<TestRecord> records
    )
    {
        TestRecord[] all = [.. records];
        var builder = new RecordBatchBuilder
        {
            ProducerId = producerId,
            ProducerEpoch = epoch,
            BaseSequence = sequence,
            IsTransactional = true,
        };
        return harness.Log.Appends.AppendAsync(
            TestRecord.Batch(builder, all.Length == 0 ? [harness.Record("v", "k")] : all),
            RequiredAcks.All
        );
    }

    internal static Task<AppendReply> MarkAsync(LogHarness harness, long producerId, short epoch, bool isCommit) =>
        harness.Log.Appends.AppendMarkerAsync(new ProducerMarker(producerId, epoch, isCommit, CoordinatorEpoch));

    private static List<BatchHeader> Batches(RecordData data)
    {
        List<BatchHeader> headers = [];
        var sequence = new BatchSequence(data.Bytes.Span);
        while (sequence.MoveNext(out BatchHeader header, out _))
        {
            headers.Add(header);
        }
        return headers;
    }
}

using StreamCoord.Log.Segments;
using StreamCoord.Log.Tests.Keys;
using StreamCoord.Partitions;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Log.Tests;

/// <summary>Tests that a restart after a crash reads a bounded amount, and loses nothing by skipping the rest.</summary>
public sealed class RecoveryBudgetTests
{
    private const int BudgetBytes = 100_000;

    [Fact]
    public async Task ManyBusyLogs_TogetherLeaveAtMostTheBudgetToRead()
    {
        const int Partitions = 10;
        await using LogHarness harness = await LogHarness.StartAsync(options: Budget(BudgetBytes));
        PartitionLog[] logs = [.. Enumerable.Range(1, Partitions).Select(harness.LogOf)];
        await Task.WhenAll(logs.Select(log => log.Replication.BeginEpochAsync(new LeaderEpoch(1))));
        for (int i = 0; i < 200; i++)
        {
            await Task.WhenAll(
                logs.Select(log => log.Appends.AppendAsync(TestRecord.Batch(harness.Record(new string('v', 1_000))), RequiredAcks.All))
            );
        }
        await harness.Manager.Recovery.Saving;

        await harness.CrashAsync(new Random(TestSeed.Next()));

        long[] tails = await harness.Manager.MeasureRecoveryAsync([
            .. Enumerable.Range(1, Partitions).Select(each => (LogHarness.Topic, each)),
        ]);
        Assert.InRange(tails.Sum(), 0, BudgetBytes);
        long readBefore = harness.Simulated.ReadBytes;
        for (int partition = 1; partition <= Partitions; partition++)
        {
            await harness.LogOf(partition).Files.RecoverAsync();
            Assert.Equal(200, harness.LogOf(partition).EndOffset.Value);
        }
        Assert.InRange(harness.Simulated.ReadBytes - readBefore, tails.Sum(), 2 * BudgetBytes);
        Assert.Equal(tails.Sum(), harness.Manager.Recovery.TotalBytes);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task ALogThatCannotSaveItsRecoveryPoint_DoesNotStopTheOthers(bool isDiskError)
    {
        await using LogHarness harness = await LogHarness.StartAsync(options: Budget(BudgetBytes));
        int failures = 0;
        harness.Simulated.OnOpen = path =>
        {
            if (Path.GetFullPath(path) == Path.GetFullPath(Path.Combine(harness.Directory, "recovery-point.tmp")))
            {
                Interlocked.Increment(ref failures);
                throw isDiskError ? new IOException("Input/output error") : new UnauthorizedAccessException("Permission denied");
            }
        };
        PartitionLog[] logs = [harness.Log, harness.LogOf(1), harness.LogOf(2)];
        await Task.WhenAll(logs[1..].Select(log => log.Replication.BeginEpochAsync(new LeaderEpoch(1))));

        // The failing log exceeds the budget first, and stays the largest, so every round begins with it.
        foreach (PartitionLog log in logs)
        {
            for (int i = 0; i < 20; i++)
            {
                await log.Appends.AppendAsync(TestRecord.Batch(harness.Record(new string('v', BudgetBytes / 10))), RequiredAcks.All);
                await harness.Manager.Recovery.Saving;
            }
        }

        long[] tails = await harness.Manager.MeasureRecoveryAsync([(LogHarness.Topic, 0), (LogHarness.Topic, 1), (LogHarness.Topic, 2)]);
        Assert.True(failures > 0 && tails[0] > 2 * BudgetBytes);
        Assert.InRange(tails[1] + tails[2], 0, BudgetBytes);
    }

    [Theory]
    [InlineData("1")]
    [InlineData("1000000")]
    public async Task AKillAtEveryChangeOfTheDisk_LosesNoProducerTransactionOrEpoch(string flushMessages)
    {
        int seed = TestSeed.Next();
        for (int changes = 0; ; changes++)
        {
            await using LogHarness harness = await LogHarness.StartAsync(
                options: Budget(200),
                configs: [("segment.bytes", "900"), ("index.interval.bytes", "1"), ("flush.messages", flushMessages)]
            );
            SimulatedDisk disk = harness.Simulated;
            disk.ChangesLeft = changes;
            List<(AppendReply Reply, LeaderEpoch Epoch)> written = await WriteTransactionsAsync(harness);
            (bool isFinished, Offset flushed) = (disk.ChangesLeft > 0, harness.Log.FlushedOffset);

            await harness.CrashAsync(new Random(seed + changes));

            string where = $"seed {seed}, killed after {changes} changes";
            PartitionLog log = harness.Log;
            Assert.True(log.EndOffset >= flushed && log.Health.DamagedFrom is null, where);
            List<string?> committed = [.. (await CommittedScan.ReadAsync(log, 1_000)).Select(each => each.Record.Value)];
            Assert.True(committed.Count >= flushed.Value / 4 && committed.TrueForAll(value => value == "committed"), where);
            foreach (
                (int sequence, (AppendReply reply, LeaderEpoch epoch)) in written
                    .Index()
                    .Where(each => each.Item.Reply.BaseOffset < flushed)
            )
            {
                Assert.True(log.EpochBefore(reply.BaseOffset + 1) == epoch, where);
                // A producer's last five batches are remembered.
                if (sequence >= written.Count - 2)
                {
                    AppendReply again = await log.ProduceAsync((7, sequence, true), new("k", "repeated", TimestampMs: harness.NowMs));
                    Assert.True(again.BaseOffset == reply.BaseOffset, $"{where}: {again}");
                }
            }
            if (isFinished)
            {
                Assert.True(harness.Manager.Recovery.TotalBytes <= 200, where);
                // One for each segment but the first, and one within the last.
                Assert.InRange(disk.Find(SegmentFileName.SnapshotSuffix).Count, 1, disk.Find(SegmentFileName.LogSuffix).Count);
                return;
            }
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task TheAbortedRecordsOfARestoredLog_StayHidden_AfterItsFirstSnapshot(bool rolls)
    {
        await using LogHarness original = await LogHarness.StartAsync(configs: ("segment.bytes", "400"));
        await WriteTransactionsAsync(original);
        // A backup has only the segments and the state.
        SimulatedDisk disk = original.Simulated.Copy();
        string[] suffixes = [SegmentFileName.SnapshotSuffix, SegmentFileName.AbortedSuffix, SegmentFileName.IndexSuffix];
        suffixes.SelectMany(disk.Find).ToList().ForEach(disk.Delete);
        await using LogHarness restored = await LogHarness.StartAsync(disk, options: Budget(rolls ? BudgetBytes : 200));

        await (rolls ? restored.Log.Maintenance.RollAsync() : restored.Manager.Recovery.Saving);
        await restored.RestartAsync();

        Assert.Equal(0, restored.Manager.Recovery.TotalBytes);
        Assert.Equal(
            Enumerable.Repeat("committed", 4),
            (await CommittedScan.ReadAsync(restored.Log, 1_000)).Select(each => each.Record.Value)
        );
    }

    [Fact]
    public async Task ARemovedLog_LeavesTheBudget()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        await harness.AppendAsync(harness.Record("value"));
        Assert.Equal((await harness.Log.Lookups.MeasureAsync()).SizeBytes, harness.Manager.Recovery.TotalBytes);

        await harness.Manager.RemoveAsync(LogHarness.Topic, 0);

        Assert.Equal(0, harness.Manager.Recovery.TotalBytes);
    }

    private static LogOptions Budget(long sizeBytes) =>
        new()
        {
            AppendThreads = 1,
            ReadThreads = 1,
            RecoveryBytes = sizeBytes,
        };

    // Each transaction has one record, and every second is aborted. Stops at the first failure.
    private static async Task<List<(AppendReply, LeaderEpoch)>> WriteTransactionsAsync(LogHarness harness)
    {
        List<(AppendReply, LeaderEpoch)> written = [];
        for (int i = 0; i < 8 && !harness.Log.NeedsEpoch; i++)
        {
            await (i % 3 == 2 ? harness.LeadAsync() : Task.CompletedTask);
            (bool isCommit, LeaderEpoch epoch) = (i % 2 == 0, harness.Log.Epoch);
            var record = new Keyed("k", isCommit ? "committed" : "aborted", TimestampMs: harness.NowMs);
            AppendReply reply = await harness.Log.ProduceAsync((7, i, true), record);
            await harness.Manager.Recovery.Saving;
            if (reply.Error != ErrorCode.None)
            {
                break;
            }
            written.Add((reply, epoch));
            await harness.Log.EndAsync(7, isCommit);
            await harness.Manager.Recovery.Saving;
        }
        return written;
    }
}

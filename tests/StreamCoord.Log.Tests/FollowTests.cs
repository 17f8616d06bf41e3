using StreamCoord.Log.Segments;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Replication;
using StreamCoord.TestSupport;

namespace StreamCoord.Log.Tests;

/// <summary>Tests how a follower's log validates and applies pushes.</summary>
public sealed class FollowTests
{
    [Fact]
    public async Task Batches_KeepTheirOffsetsEpochsAndBytes()
    {
        await using LogHarness follower = await LogHarness.StartFollowerAsync();
        byte[] batches = [.. Batch(0, 3, 2), .. Batch(3, 5, 4)];
        await FollowAsync(follower, batches);

        Assert.Equal([Mark(0, 3, 2), Mark(3, 5, 4)], (await follower.ReadBatchesAsync(Offset.Zero)).Select(batch => batch.Mark));
        Assert.Equal(batches, ReplicaBatch.Join(await follower.ReadBatchesAsync(Offset.Zero)));
        Assert.Equal(
            (new Offset(5), new Offset(5), new LeaderEpoch(4)),
            (follower.Log.EndOffset, follower.Log.FlushedOffset, follower.Log.LastEpoch)
        );
        Assert.True(follower.Log.NeedsEpoch);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await follower.AppendAsync(follower.Record("from a client"))).Error);
    }

    [Fact]
    public async Task WhatIsNotFlushed_IsAfterAWhile()
    {
        await using LogHarness follower = await LogHarness.StartFollowerAsync();
        await FollowAsync(follower, Batch(0, 3, 1), mustFlush: false);
        Assert.Equal((new Offset(3), Offset.Zero), (follower.Log.EndOffset, follower.Log.FlushedOffset));
        follower.Time.Advance(TimeSpan.FromMilliseconds(LogConfig.Default.FlushMs));
        await follower.Io.Appends.RunAsync(() => { });
        Assert.Equal(new Offset(3), follower.Log.FlushedOffset);
    }

    [Fact]
    public async Task AnInvalidChange_IsRefused_AndNothingIsDone()
    {
        await using LogHarness follower = await LogHarness.StartFollowerAsync();
        await FollowAsync(follower, [.. Batch(0, 3, 2), .. Batch(3, 6, 5)]);
        byte[] damaged = Batch(6, 9, 5);
        damaged[^1] ^= 1;
        byte[][] wrong =
        [
            damaged,
            Batch(6, 9, 5)[..^1],
            Batch(5, 8, 5),
            Batch(6, 9, 4),
            [.. Batch(8, 9, 5), .. Batch(6, 7, 5)],
            [.. Batch(6, 7, 6), .. Batch(7, 9, 5)],
        ];
        foreach (byte[] batches in wrong)
        {
            await Assert.ThrowsAsync<InvalidDataException>(() =>
                follower.Log.Follower.FollowAsync(new FollowedChange { Batches = batches, MustFlush = true })
            );
        }
        await Assert.ThrowsAsync<InvalidDataException>(() =>
            follower.Log.Follower.FollowAsync(
                new FollowedChange
                {
                    BeginAt = new Offset(3),
                    CutTo = new Offset(5),
                    Batches = Batch(4, 8, 5),
                }
            )
        );
        Assert.Equal((Offset.Zero, new Offset(6)), (follower.Log.StartOffset, follower.Log.EndOffset));

        // Truncated batches are ignored.
        await follower.Log.Follower.FollowAsync(new FollowedChange { CutTo = new Offset(3), Batches = Batch(3, 4, 3) });
        Assert.Equal([Mark(0, 3, 2), Mark(3, 4, 3)], (await follower.ReadBatchesAsync(Offset.Zero)).Select(batch => batch.Mark));
    }

    [Fact]
    public async Task Gaps_OutliveEverything()
    {
        await using LogHarness follower = await LogHarness.StartFollowerAsync(("segment.bytes", "400"));
        byte[] batches =
        [
            .. Batch(2, 3, 1),
            .. Batch(7, 9, 1),
            .. Batch(20, 21, 2),
            .. Batch(21, 24, 2),
            .. Batch(90, 91, 2),
            .. Batch(95, 99, 3),
        ];
        await FollowAsync(follower, batches);
        await follower.CrashAsync(new Random(1));

        Assert.Equal(batches, ReplicaBatch.Join(await follower.ReadBatchesAsync(Offset.Zero)));
        Assert.Equal((Offset.Zero, new Offset(99)), (follower.Log.StartOffset, follower.Log.EndOffset));
        Assert.Empty((await follower.Log.Lookups.VerifyAsync()).Damage);
        Assert.NotEqual(1, (await follower.Log.Lookups.MeasureAsync()).SegmentCount);
    }

    [Fact]
    public async Task Truncation_WithTheBatchesAfterIt_IsOneStep()
    {
        await using LogHarness follower = await LogHarness.StartFollowerAsync();
        await FollowAsync(follower, [.. Batch(0, 3, 1), .. Batch(3, 6, 2), .. Batch(6, 8, 2)]);
        await follower.Log.Follower.FollowAsync(
            new FollowedChange
            {
                CutTo = new Offset(3),
                Batches = Batch(3, 5, 4),
                MustFlush = true,
            }
        );

        await follower.CrashAsync(new Random(1));
        Assert.Equal([Mark(0, 3, 1), Mark(3, 5, 4)], (await follower.ReadBatchesAsync(Offset.Zero)).Select(batch => batch.Mark));
        Assert.Equal(new LeaderEpoch(1), follower.Log.EpochBefore(new Offset(3)));
        Assert.Equal(new LeaderEpoch(4), follower.Log.EpochBefore(new Offset(4)));
    }

    [Fact]
    public async Task ACutBehindADamagedBatch_LeavesNoHole()
    {
        await using LogHarness follower = await LogHarness.StartFollowerAsync();
        byte[] first = Batch(0, 3, 1);
        await FollowAsync(follower, [.. first, .. Batch(3, 6, 1), .. Batch(6, 9, 1)]);
        // No checksum covers a batch's first offset, which becomes 19.
        follower.Simulated.FlipBit(follower.Simulated.Find("00000.log").Single(), first.Length + 7, 4);

        await Assert.ThrowsAsync<IOException>(() =>
            follower.Log.Follower.FollowAsync(new FollowedChange { CutTo = new Offset(6), Batches = Batch(6, 8, 2) })
        );

        Assert.Equal(3, follower.Log.EndOffset.Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task ALogThatIsShorterWhenItOpensAgain_GetsNoHole(bool isOpenedByAReader)
    {
        await using LogHarness follower = await LogHarness.StartFollowerAsync();
        byte[] first = Batch(0, 3, 1);
        await FollowAsync(follower, [.. first, .. Batch(3, 6, 1)]);
        follower.Simulated.FlushFailures = int.MaxValue;
        await Assert.ThrowsAnyAsync<IOException>(() => FollowAsync(follower, Batch(6, 8, 1)));
        follower.Simulated.FlushFailures = 0;
        // No checksum covers a batch's first offset, which becomes 19.
        follower.Simulated.FlipBit(follower.Simulated.Find("00000.log").Single(), first.Length + 7, 4);
        var change = new FollowedChange { PlannedFor = follower.Log.EndOffset, Batches = Batch(6, 8, 1) };
        if (isOpenedByAReader)
        {
            (await follower.Log.Reads.ReadForReplicaAsync(Offset.Zero, 1_000)).Data.Dispose();
            Assert.Equal(3, follower.Log.EndOffset.Value);
        }

        await Assert.ThrowsAsync<IOException>(() => follower.Log.Follower.FollowAsync(change));

        Assert.Equal(3, follower.Log.EndOffset.Value);
        await FollowAsync(follower, [.. Batch(3, 6, 1), .. Batch(6, 8, 1)]);
        Assert.Equal(8, follower.Log.EndOffset.Value);
    }

    [Fact]
    public async Task BeginAt_AfterTheEnd_EmptiesTheLog()
    {
        await using LogHarness follower = await LogHarness.StartFollowerAsync();
        await FollowAsync(follower, [.. Batch(0, 3, 1), .. Batch(3, 6, 1)]);
        await follower.Log.Follower.FollowAsync(new FollowedChange { BeginAt = new Offset(10) });
        foreach (bool isAnotherProcess in new[] { false, true })
        {
            if (isAnotherProcess)
            {
                await follower.CrashAsync(new Random(1));
            }
            Assert.Equal(
                (new Offset(10), new Offset(10), new Offset(10)),
                (follower.Log.StartOffset, follower.Log.EndOffset, follower.Log.FlushedOffset)
            );
            Assert.Equal(new Offset(10), follower.Log.HighWatermark);
            Assert.Empty(follower.Simulated.Find(SegmentFileName.LogSuffix));
        }
        // The leader's log begins within a batch.
        await FollowAsync(follower, Batch(8, 12, 3));
        await follower.RestartAsync();
        Assert.Equal((new Offset(10), new Offset(12)), (follower.Log.StartOffset, follower.Log.EndOffset));
        Assert.Equal(
            (LeaderEpoch.Unknown, new LeaderEpoch(3)),
            (follower.Log.EpochBefore(new Offset(10)), follower.Log.EpochBefore(new Offset(11)))
        );
    }

    [Fact]
    public async Task BeginAt_WithinTheLog_KeepsWhatIsThere_AlsoWhenThePushIsAnOldOne()
    {
        await using LogHarness follower = await LogHarness.StartFollowerAsync();
        await FollowAsync(follower, [.. Batch(0, 3, 1), .. Batch(3, 6, 1), .. Batch(8, 9, 1)]);
        foreach (int beginAt in new[] { 3, 5, 7, 4 })
        {
            await follower.Log.Follower.FollowAsync(new FollowedChange { BeginAt = new Offset(beginAt) });
            Assert.Equal((Math.Max(beginAt, beginAt == 4 ? 7 : 0), 9), (follower.Log.StartOffset.Value, follower.Log.EndOffset.Value));
        }
        await follower.Log.Follower.FollowAsync(new FollowedChange { BeginAt = new Offset(9) });
        Assert.Equal((9, 9), (follower.Log.StartOffset.Value, follower.Log.EndOffset.Value));
    }

    [Fact]
    public async Task BeginAt_WithATruncationBelowIt_EmptiesTheLog()
    {
        await using LogHarness follower = await LogHarness.StartFollowerAsync();
        await FollowAsync(follower, [.. Batch(0, 3, 1), .. Batch(3, 10, 1), .. Batch(10, 16, 1)]);
        await follower.Log.Follower.FollowAsync(
            new FollowedChange
            {
                BeginAt = new Offset(10),
                CutTo = new Offset(8),
                Batches = Batch(8, 12, 2),
                MustFlush = true,
            }
        );
        Assert.Equal((10, 12), (follower.Log.StartOffset.Value, follower.Log.EndOffset.Value));
        Assert.Equal([Mark(8, 12, 2)], (await follower.ReadBatchesAsync(new Offset(10))).Select(batch => batch.Mark));
    }

    [Fact]
    public async Task BeginAt_TheEndOfAnotherHistory_AcceptsAnOlderEpoch()
    {
        await using LogHarness follower = await LogHarness.StartFollowerAsync();
        await FollowAsync(follower, [.. Batch(0, 3, 1), .. Batch(3, 6, 3)]);
        await follower.Log.Follower.FollowAsync(new FollowedChange { BeginAt = new Offset(6) });

        await FollowAsync(follower, Batch(6, 9, 2));
        await follower.CrashAsync(new Random(TestSeed.Next()));

        Assert.Null(follower.Log.Health.DamagedFrom);
        Assert.Equal(new LeaderEpoch(2), follower.Log.EpochBefore(new Offset(9)));
        Assert.Equal([Mark(6, 9, 2)], (await follower.ReadBatchesAsync(new Offset(6))).Select(batch => batch.Mark));
    }

    [Fact]
    public async Task FailedDisk_TakesTheLogBack_AndSaysSo()
    {
        await using LogHarness follower = await LogHarness.StartFollowerAsync();
        await FollowAsync(follower, Batch(0, 3, 1));
        await FollowAsync(follower, Batch(3, 6, 1), mustFlush: false);
        follower.Simulated.FlushFailures = 1;
        await Assert.ThrowsAnyAsync<IOException>(() => FollowAsync(follower, Batch(6, 8, 1)));
        Assert.Equal((3, 3), (follower.Log.EndOffset.Value, follower.Log.FlushedOffset.Value));

        follower.Simulated.CapacityBytes = follower.Simulated.UsedBytes + 10;
        await Assert.ThrowsAnyAsync<IOException>(() => FollowAsync(follower, Batch(3, 6, 1)));
        Assert.Equal(3, follower.Log.EndOffset.Value);
        follower.Simulated.CapacityBytes = long.MaxValue;
        await FollowAsync(follower, Batch(3, 6, 1));
        await follower.CrashAsync(new Random(1));
        Assert.Equal(6, follower.Log.EndOffset.Value);
    }

    [Fact]
    public async Task Lead_AfterFollowing_AndFollowAfterLeading()
    {
        await using LogHarness harness = await LogHarness.StartFollowerAsync();
        harness.Log.Replication.CommitLimit = new Offset(long.MaxValue);
        await FollowAsync(harness, Batch(0, 3, 4));
        Assert.Equal(new LeaderEpoch(4), await harness.Log.Files.RecoverAsync());
        await harness.Log.Replication.BeginEpochAsync(new LeaderEpoch(5));
        Assert.Equal((new LeaderEpoch(5), new LeaderEpoch(4)), (harness.Log.LastEpoch, harness.Log.EpochBefore(new Offset(3))));
        Assert.Equal(3, (await harness.AppendAsync(harness.Record("led"))).BaseOffset.Value);
        harness.Log.Replication.CommitLimit = Offset.Zero;
        Task<AppendReply> waiting = harness.AppendAsync(harness.Record("not committed"));
        await Poll.UntilAsync(() => harness.Log.FlushedOffset.Value >= 5);
        Assert.False(waiting.IsCompleted);

        await harness.Log.Follower.FollowAsync(new FollowedChange { CutTo = new Offset(4), Batches = Batch(4, 6, 7) });
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await waiting).Error);
        Assert.True(harness.Log.NeedsEpoch);
        Assert.Equal(
            [new LeaderEpoch(4), new LeaderEpoch(5), new LeaderEpoch(7)],
            new[] { 3, 4, 5 }.Select(offset => harness.Log.EpochBefore(new Offset(offset)))
        );
        Assert.Equal([0, 3, 4, 4, 6], new[] { 3, 4, 5, 6, 9 }.Select(epoch => harness.Log.EndOfEpoch(new LeaderEpoch(epoch)).Value));
    }

    [Fact]
    public async Task Epochs_AreKnown_WhileTheLogIsClosed()
    {
        await using LogHarness follower = await LogHarness.StartFollowerAsync();
        await FollowAsync(follower, [.. Batch(0, 3, 2), .. Batch(3, 6, 5)], mustFlush: false);
        Assert.True(await follower.Log.Files.CloseIfIdleAsync(TimeSpan.Zero));
        Assert.Equal((new LeaderEpoch(5), new Offset(6)), (follower.Log.LastEpoch, follower.Log.FlushedOffset));
        Assert.Equal(
            (new LeaderEpoch(2), new LeaderEpoch(5)),
            (follower.Log.EpochBefore(new Offset(3)), follower.Log.EpochBefore(new Offset(4)))
        );
        Assert.Equal(
            (new Offset(3), new Offset(6)),
            (follower.Log.EndOfEpoch(new LeaderEpoch(4)), follower.Log.EndOfEpoch(new LeaderEpoch(5)))
        );
        Assert.False(follower.Log.Files.IsOpen);
    }

    [Fact]
    public async Task Start_FollowsTheLeaders_AsFarAsThatIsCommitted()
    {
        await using LogHarness follower = await LogHarness.StartFollowerAsync();
        await FollowAsync(follower, [.. Batch(0, 3, 2), .. Batch(3, 6, 5)]);
        follower.Log.Replication.CommitLimit = new Offset(3);
        await follower.Log.Maintenance.RaiseStartOffsetAsync(new Offset(2));
        Assert.Equal(2, follower.Log.StartOffset.Value);
        await follower.Log.Maintenance.RaiseStartOffsetAsync(new Offset(1));
        Assert.Equal(2, follower.Log.StartOffset.Value);
        await follower.Log.Maintenance.RaiseStartOffsetAsync(new Offset(6));
        Assert.Equal(3, follower.Log.StartOffset.Value);
        await follower.CrashAsync(new Random(1));
        Assert.Equal(3, follower.Log.StartOffset.Value);
    }

    // An expired tombstone must not be removed before the record it deletes, which this log received before the leader compacted it.
    [Fact]
    public async Task Maintain_OfAFollower_DoesNotTakeItsOwnRecordsForCompacted()
    {
        await using LogHarness follower = await LogHarness.StartFollowerAsync(
            ("cleanup.policy", "compact"),
            ("min.cleanable.dirty.ratio", "0"),
            ("delete.retention.ms", "1000")
        );
        long nowMs = follower.NowMs;
        await FollowAsync(follower, Keyed(0, 1, new TestRecord("deleted", "value", nowMs)));
        await FollowAsync(
            follower,
            [.. Keyed(5, 1, new TestRecord("deleted", null, nowMs)), .. Keyed(9, 1, new TestRecord("other", "a", nowMs))]
        );
        follower.Log.Replication.CommitLimit = new Offset(10);
        for (int round = 0; round < 4; round++)
        {
            await follower.Log.Maintenance.RollAsync();
            await follower.Log.Maintenance.MaintainAsync();
            await FollowAsync(follower, Keyed(10 + round, 1, new TestRecord("other", $"{round}", nowMs)));
            follower.Log.Replication.CommitLimit = new Offset(11 + round);
            follower.Time.Advance(TimeSpan.FromMinutes(1));
        }
        Assert.DoesNotContain(await follower.ReadAllAsync(), pair => pair.Record.Key == "deleted");
    }

    [Fact]
    public async Task ReplicaRead_ShowsWhatIsNotCommitted_AndWhereItMayNotBegin()
    {
        await using LogHarness follower = await LogHarness.StartFollowerAsync();
        Assert.Empty((await follower.Log.Reads.ReadForReplicaAsync(Offset.Zero, 1000)).Batches);
        await FollowAsync(follower, [.. Batch(0, 3, 2), .. Batch(3, 6, 5), .. Batch(9, 12, 5)], mustFlush: false);
        Assert.Equal((0, 0), (follower.Log.HighWatermark.Value, (await follower.Log.Reads.ReadAsync(Offset.Zero, 1000)).Data.Bytes.Length));

        ReplicaRead one = await follower.Log.Reads.ReadForReplicaAsync(new Offset(4), 1);
        Assert.Equal([Mark(3, 6, 5)], one.Batches);
        Assert.Equal(Batch(3, 6, 5), one.Data.Bytes.ToArray());
        Assert.Equal([Mark(9, 12, 5)], (await follower.Log.Reads.ReadForReplicaAsync(new Offset(7), 1000)).Batches);
        Assert.Empty((await follower.Log.Reads.ReadForReplicaAsync(new Offset(12), 1000)).Batches);
        await follower.Log.Follower.FollowAsync(new FollowedChange { BeginAt = new Offset(3) });
        Assert.Equal(ErrorCode.OffsetOutOfRange, (await follower.Log.Reads.ReadForReplicaAsync(Offset.Zero, 1000)).Error);
    }

    [Fact]
    public async Task ReplicaRead_OfTheNewest_TakesNoThreadOfTheDisk()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        await harness.AppendAsync(harness.Record("a"));
        using var held = new ManualResetEventSlim();
        Task holding = harness.Io.Reads.RunAsync(held.Wait);
        Task<ReplicaRead> read = harness.Log.Reads.ReadForReplicaAsync(Offset.Zero, 1000);
        Assert.True(read.IsCompletedSuccessfully);
        held.Set();
        await holding;
        Assert.Equal([Mark(0, 1, harness.Log.Epoch.Value)], (await read).Batches);
    }

    [Fact]
    public async Task ReplicaRead_OfDamage_SaysWhere()
    {
        await using LogHarness follower = await LogHarness.StartFollowerAsync();
        await FollowAsync(follower, [.. Batch(0, 3, 2), .. Batch(3, 6, 5)]);
        await follower.RestartAsync();
        string path = Assert.Single(follower.Simulated.Find(SegmentFileName.LogSuffix));
        byte[] content = follower.Simulated.Read(path);
        content[70] ^= 1;
        follower.Simulated.Overwrite(path, content);
        await follower.RestartAsync();

        ReplicaRead read = await follower.Log.Reads.ReadForReplicaAsync(Offset.Zero, 1000);
        Assert.Equal((ErrorCode.CorruptMessage, new Offset(3)), (read.Error, read.Damage!.To));
        Assert.Equal([Mark(3, 6, 5)], (await follower.Log.Reads.ReadForReplicaAsync(new Offset(3), 1000)).Batches);
    }

    // A crash at any point during truncation leaves a log without holes.
    [Fact]
    public async Task Truncation_ThatIsInterrupted_LeavesNoHole()
    {
        for (int changes = 0; changes < 40; changes++)
        {
            await using LogHarness follower = await LogHarness.StartFollowerAsync(("segment.bytes", "100"));
            for (int i = 0; i < 8; i++)
            {
                await FollowAsync(follower, Batch(2 * i, 2 * i + 2, 1));
            }
            follower.Simulated.ChangesLeft = changes;
            try
            {
                await follower.Log.Follower.FollowAsync(new FollowedChange { CutTo = new Offset(6) });
            }
            catch (IOException)
            {
                // The simulated kill.
            }
            await follower.CrashAsync(new Random(changes));
            List<ReplicaBatch> left = await follower.ReadBatchesAsync(Offset.Zero);
            Assert.InRange(left.Count, 3, 8);
            Assert.Equal(Enumerable.Range(0, left.Count).Select(i => Mark(2 * i, 2 * i + 2, 1)), left.Select(batch => batch.Mark));
            Assert.Equal(left.Count * 2, follower.Log.EndOffset.Value);
        }
    }

    // A state file in the format that predates gaps.
    [Fact]
    public async Task State_OfTheFirstVersion_IsRead()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        await harness.AppendAsync(harness.Record("a"), harness.Record("b"));
        await harness.Log.Maintenance.DeleteRecordsAsync(new Offset(1));
        await harness.Log.Files.CloseAsync();
        string path = Assert.Single(harness.Simulated.Find(LogState.FileName));
        byte[] content = harness.Simulated.Read(path);
        byte[] old = [.. content[..28], .. content[36..]];
        old[5] = 1;
        System.Buffers.Binary.BinaryPrimitives.WriteUInt32BigEndian(old.AsSpan(8), Crc32C.Compute(old.AsSpan(12)));
        harness.Simulated.Overwrite(path, old);
        await harness.OpenAsync();
        Assert.Equal((1, 2), (harness.Log.StartOffset.Value, harness.Log.EndOffset.Value));
        await harness.Log.Maintenance.RollAsync();
        Assert.Equal(2, harness.Simulated.Read(path)[5]);
    }

    private static Task FollowAsync(LogHarness follower, byte[] batches, bool mustFlush = true) =>
        follower.Log.Follower.FollowAsync(new FollowedChange { Batches = batches, MustFlush = mustFlush });

    private static BatchMark Mark(long baseOffset, long nextOffset, int epoch) =>
        new(new Offset(baseOffset), new Offset(nextOffset), new LeaderEpoch(epoch));

    private static byte[] Batch(long baseOffset, long nextOffset, int epoch) =>
        Keyed(
            baseOffset,
            epoch,
            [
                .. Enumerable
                    .Range(0, (int)(nextOffset - baseOffset))
                    .Select(i => new TestRecord("k", $"{epoch}:{baseOffset + i}", 1_767_225_600_000)),
            ]
        );

    private static byte[] Keyed(long baseOffset, int epoch, params TestRecord[] records)
    {
        byte[] batch = TestRecord.Batch(records).Bytes.ToArray();
        BatchPatch.SetBaseOffset(batch, new Offset(baseOffset));
        BatchPatch.SetLeaderEpoch(batch, new LeaderEpoch(epoch));
        return batch;
    }
}
